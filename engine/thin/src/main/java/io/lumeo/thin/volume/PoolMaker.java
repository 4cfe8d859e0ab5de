package io.lumeo.thin.volume;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.FileDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.ZeroMode;
import io.lumeo.thin.Pool;
import io.lumeo.thin.metadata.DataBlocks;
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
public final class PoolMaker {
  private static final long MIN_METADATA_BYTES = 16L << 20;
  private static final long METADATA_BYTES_PER_DATA_BLOCK = 64;

  private PoolMaker() {}

  static void make(PoolFiles files, Volumes.Format format, Instant now) throws IOException {
    DataBlocks.sectorsOf(format.dataBlockBytes());
    files.requireNoCatalog();
    var made = new ArrayList<Path>();
    try {
      try (var data = openOrMake(files, files.data(), format.dataBytes(), "data", made);
          var metadata =
              openOrMake(
                  files,
                  files.metadata(),
                  metadataBytes(format, data.sizeBytes()),
                  "metadata",
                  made)) {
        data.lockExclusively();
        metadata.lockExclusively();
        requireUnformatted(metadata, files.metadata());
        grow(data, format.dataBytes());
        grow(metadata, Math.min(format.metadataBytes(), PoolMetadata.maxBytes()));
        if (made.contains(files.metadata())) {
          metadata.writeZeroes(0, metadata.sizeBytes(), ZeroMode.KEEP_ALLOCATED);
        } else {
          metadata.allocate(0, metadata.sizeBytes()); // a file from truncate(1) is sparse
        }
        try {
          Pool.format(metadata, data, format.dataBlockBytes());
          beginCatalog(files.catalog(), format, now, made);
        } catch (IOException | RuntimeException e) {
          unformat(metadata, e);
          throw e;
        }
      }
    } catch (IOException | RuntimeException e) {
      for (var path : made) {
        Files.deleteIfExists(path);
      }
      throw e;
    }
  }

  private static void beginCatalog(Path path, Volumes.Format format, Instant now, List<Path> made)
      throws IOException {
    if (!Files.exists(path)) {
      made.add(path);
    }
    try (var catalog = Catalog.open(path)) {
      catalog.begin(format.options(), format.dataBlockBytes(), now);
    }
  }

  /// Erases the superblock, so that a retry does not find an existing pool.
  private static void unformat(BlockDevice metadata, Exception cause) {
    try {
      metadata.writeZeroes(0, Superblock.BLOCK_BYTES, ZeroMode.KEEP_ALLOCATED);
      metadata.flush();
    } catch (IOException e) {
      cause.addSuppressed(e);
    }
  }

  private static FileDevice openOrMake(
      PoolFiles files, Path path, long sizeBytes, String what, List<Path> made) throws IOException {
    if (Files.exists(path)) {
      return files.open(path, FileDevice.AccessMode.READ_WRITE);
    }
    if (sizeBytes <= 0) {
      throw new StorageException.InvalidArgument(
          "%s file %s does not exist; specify a size to create it".formatted(what, path));
    }
    var device = FileDevice.create(path, sizeBytes);
    made.add(path);
    return device;
  }

  /// Extends an existing file. Call only after checking that it holds no other pool.
  private static void grow(FileDevice device, long sizeBytes) throws IOException {
    if (device.sizeBytes() < sizeBytes) {
      device.extend(sizeBytes);
    }
  }

  public static long metadataBytes(Volumes.Format format, long dataDeviceBytes) {
    if (format.metadataBytes() != 0) {
      return Math.min(format.metadataBytes(), PoolMetadata.maxBytes());
    }
    long dataBytes = Math.max(dataDeviceBytes, format.dataBytes());
    var extension = format.options().autoExtension();
    long largest = extension == null ? dataBytes : Math.max(dataBytes, extension.maximumBytes());
    long wanted = largest / format.dataBlockBytes() * METADATA_BYTES_PER_DATA_BLOCK;
    long rounded = Math.ceilDiv(wanted, Superblock.BLOCK_BYTES) * Superblock.BLOCK_BYTES;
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
