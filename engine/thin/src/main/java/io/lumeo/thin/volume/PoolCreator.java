package io.lumeo.thin.volume;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.FileDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.thin.ThinPool;
import io.lumeo.thin.disk.PoolDisk;
import io.lumeo.thin.metadata.DataBlockSize;
import io.lumeo.thin.metadata.PoolMetadata;
import io.lumeo.thin.metadata.Superblock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/// Creates the files of a new pool. On failure it deletes the files that it created and leaves
/// existing ones as they were.
public final class PoolCreator {
  private static final long MIN_METADATA_BYTES = 16L << 20;
  private static final long METADATA_BYTES_PER_DATA_BLOCK = 64;

  private PoolCreator() {}

  static void create(PoolFiles files, ThinVolumeManager.FormatOptions format, Instant now)
      throws IOException {
    DataBlockSize.sectorsOf(format.dataBlockBytes());
    files.requireNoCatalog();
    var created = new ArrayList<Path>();
    try {
      try (var data = openOrCreate(files, files.data(), format.dataBytes(), "data", created);
          var metadata =
              openOrCreate(
                  files,
                  files.metadata(),
                  metadataBytes(format, data.sizeBytes()),
                  "metadata",
                  created)) {
        data.lockExclusively();
        metadata.lockExclusively();
        requireUnformatted(metadata, files.metadata());
        grow(data, format.dataBytes());
        grow(metadata, Math.min(format.metadataBytes(), PoolMetadata.maxBytes()));
        if (created.contains(files.metadata())) {
          metadata.writeZeroes(0, metadata.sizeBytes(), WriteZeroesMode.KEEP_ALLOCATED);
        } else {
          metadata.allocate(0, metadata.sizeBytes()); // a file from truncate(1) is sparse
        }
        if (format.options().reserveSpace()) {
          PoolDisk.reserveAll(data);
        }
        try {
          ThinPool.format(metadata, data, format.dataBlockBytes());
          createCatalog(files.catalog(), format, now, created);
        } catch (IOException | RuntimeException e) {
          unformat(metadata, e);
          throw e;
        }
      }
    } catch (IOException | RuntimeException e) {
      for (var path : created) {
        Files.deleteIfExists(path);
      }
      throw e;
    }
  }

  private static void createCatalog(
      Path path, ThinVolumeManager.FormatOptions format, Instant now, List<Path> created)
      throws IOException {
    if (!Files.exists(path)) {
      created.add(path);
    }
    try (var catalog = VolumeCatalog.open(path)) {
      catalog.initialize(format.options(), format.dataBlockBytes(), now);
    }
  }

  /// Erases the superblock, so that a retry does not find an existing pool.
  private static void unformat(BlockDevice metadata, Exception cause) {
    try {
      metadata.writeZeroes(0, Superblock.BLOCK_BYTES, WriteZeroesMode.KEEP_ALLOCATED);
      metadata.flush();
    } catch (IOException e) {
      cause.addSuppressed(e);
    }
  }

  private static FileDevice openOrCreate(
      PoolFiles files, Path path, long sizeBytes, String kind, List<Path> created)
      throws IOException {
    if (Files.exists(path)) {
      return files.open(path, FileDevice.AccessMode.READ_WRITE);
    }
    if (sizeBytes <= 0) {
      throw new StorageException.InvalidArgument(
          "%s file %s does not exist; specify a size to create it".formatted(kind, path));
    }
    var device = FileDevice.createForOverwrites(path, sizeBytes);
    created.add(path);
    return device;
  }

  /// Extends an existing file. Call only after checking that it holds no other pool.
  private static void grow(FileDevice device, long sizeBytes) throws IOException {
    if (device.sizeBytes() < sizeBytes) {
      device.extend(sizeBytes);
    }
  }

  public static long metadataBytes(ThinVolumeManager.FormatOptions format, long dataDeviceBytes) {
    if (format.metadataBytes() != 0) {
      return Math.min(format.metadataBytes(), PoolMetadata.maxBytes());
    }
    long dataBytes = Math.max(dataDeviceBytes, format.dataBytes());
    var extension = format.options().autoExtension();
    long largest =
        extension == null || extension.limitBytes() == null
            ? dataBytes
            : Math.max(dataBytes, extension.maximumBytes());
    long estimate = largest / format.dataBlockBytes() * METADATA_BYTES_PER_DATA_BLOCK;
    long rounded = Math.ceilDiv(estimate, Superblock.BLOCK_BYTES) * Superblock.BLOCK_BYTES;
    return Math.clamp(rounded, MIN_METADATA_BYTES, PoolMetadata.maxBytes());
  }

  private static void requireUnformatted(BlockDevice metadata, Path path) throws IOException {
    if (PoolMetadata.isFormatted(metadata)) {
      throw new StorageException.AlreadyExists(
          "%s is not empty; open it as a pool, or zero its first 4 KiB to create a new one"
              .formatted(path));
    }
  }
}
