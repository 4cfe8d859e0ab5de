package io.lumeo.cluster.node.rocksdb;

import io.lumeo.block.StorageException;
import java.util.List;
import java.util.Properties;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.IndexType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.TablePropertiesCollectorFactory;
import org.rocksdb.WriteOptions;

/// The native configuration of a [RocksDbStore], with the reasons for overriding the defaults.
final class RocksDbOptions implements AutoCloseable {
  /// Indexes and filters count against it, so memory does not grow with the number of files.
  private static final long CACHE_BYTES = 512 << 20;

  private static final int FILTER_BITS_PER_KEY = 10;

  /// A scan steps over deleted keys until they are compacted, which by default only later writes
  /// cause. A run of this many is flushed once a scan has met it, and compacted once it is flushed.
  private static final int TOMBSTONE_RUN = 10_000;

  /// The Raft log is the write-ahead log.
  final WriteOptions write = new WriteOptions().setDisableWAL(true);

  final Options existing;
  final Options fresh;
  private final LRUCache cache = new LRUCache(CACHE_BYTES);
  private final BloomFilter filter = new BloomFilter(FILTER_BITS_PER_KEY);

  private RocksDbOptions() {
    existing = options();
    fresh = options().setCreateIfMissing(true);
  }

  static RocksDbOptions create() throws StorageException {
    try {
      RocksDB.loadLibrary();
    } catch (UnsatisfiedLinkError | RuntimeException e) {
      throw new StorageException.Unsupported(
          "cannot load the RocksDB library, which a master needs: %s; install libstdc++, or reinstall Lumeo"
              .formatted(e.getMessage()));
    }
    return new RocksDbOptions();
  }

  private Options options() {
    // With partitions, opening a file reads only the top of its index and filter.
    var tables =
        new BlockBasedTableConfig()
            .setBlockCache(cache)
            .setCacheIndexAndFilterBlocks(true)
            .setFilterPolicy(filter)
            .setIndexType(IndexType.kTwoLevelIndexSearch)
            .setPartitionFilters(true);
    return withTombstoneCompaction()
        .setTableFormatConfig(tables)
        .setCompressionType(CompressionType.LZ4_COMPRESSION)
        // A large write-back would delay the flushes of the Raft log.
        .setBytesPerSync(1 << 20)
        // Every checkpoint copies the manifest.
        .setMaxManifestFileSize(4 << 20)
        .setManifestPreallocationSize(0)
        .setAllowFAllocate(false)
        .setAvoidFlushDuringShutdown(true)
        .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
        .setMaxLogFileSize(1 << 20)
        .setKeepLogFileNum(2)
        .setStatsDumpPeriodSec(0);
  }

  private static Options withTombstoneCompaction() {
    var settings = new Properties(); // the Java API has no setter for this one
    settings.setProperty("memtable_op_scan_flush_trigger", String.valueOf(TOMBSTONE_RUN));
    try (var database = new DBOptions();
        var family = ColumnFamilyOptions.getColumnFamilyOptionsFromProps(settings);
        var collector =
            TablePropertiesCollectorFactory.NewCompactOnDeletionCollectorFactory(
                TOMBSTONE_RUN, TOMBSTONE_RUN * 9L / 10, 0)) {
      var options = new Options(database, family);
      options.setTablePropertiesCollectorFactory(List.of(collector));
      return options;
    }
  }

  @Override
  public void close() {
    existing.close();
    fresh.close();
    write.close();
    filter.close();
    cache.close();
  }
}
