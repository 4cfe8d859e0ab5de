package io.lumeo.service.pool;

import io.lumeo.block.FileDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.text.Words;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.Volumes;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/// Validates and describes a new pool before creating it. Validating changes nothing.
public final class NewPool {
  private static final int SUPERBLOCK_BYTES = 4096;

  private final PoolFiles files;
  private final Volumes.Format format;

  NewPool(PoolFiles files, Volumes.Format format) {
    this.files = files;
    this.format = format;
  }

  /// Makes a pool with the defaults of `lumeo pool create`: sparse, and about as large as the free
  /// space. Unlike that command it adopts no file that is there.
  ///
  /// @return its size in bytes
  public static long makeIn(Path directory) throws IOException {
    var files = PoolFiles.in(directory);
    if (Files.exists(files.data())) {
      throw new StorageException.AlreadyExists(
          "%s belongs to no pool and is not overwritten; name another directory"
              .formatted(files.data()));
    }
    var format = PoolSpec.DEFAULT.format(files);
    new NewPool(files, format).check();
    TrustedDirectory.make(directory).close();
    Volumes.create(files, format).close();
    return format.dataBytes();
  }

  /// Refuses what would fail or harm: a pool that is there, files that are in use, places that
  /// cannot be written or are too small.
  void check() throws IOException {
    files.requireNoCatalog();
    requirePlace(files.catalog());
    checkMetadata();
    checkData();
  }

  private void checkMetadata() throws IOException {
    if (Files.notExists(files.metadata())) {
      requirePlace(files.metadata());
      requireSpace(files.metadata(), metadataBytes());
      return;
    }
    try (var metadata = open(files.metadata())) {
      var start = new byte[(int) Math.min(SUPERBLOCK_BYTES, metadata.sizeBytes())];
      metadata.read(0, MemorySegment.ofArray(start));
      if (!Arrays.equals(start, new byte[start.length])) {
        throw new StorageException.AlreadyExists(
            "%s has something in it already; open it as a pool, or zero its first 4 KiB to make a"
                    .formatted(files.metadata())
                + " new one");
      }
    }
  }

  private void checkData() throws IOException {
    if (Files.notExists(files.data())) {
      requirePlace(files.data());
    } else {
      open(files.data()).close();
    }
    if (dataBytes() < format.dataBlockBytes()) {
      throw new StorageException.InvalidArgument(
          "data of %s holds no data block of %s; make it larger or the blocks smaller"
              .formatted(
                  Words.flooredBytes(dataBytes()), Words.flooredBytes(format.dataBlockBytes())));
    }
  }

  private FileDevice open(Path path) throws IOException {
    var device = files.open(path, FileDevice.Access.READ_WRITE);
    try {
      device.lockExclusively();
      return device;
    } catch (IOException | RuntimeException e) {
      device.close();
      throw e;
    }
  }

  /// A new file needs a directory that can be written, or can be made.
  private static void requirePlace(Path path) throws IOException {
    var directory = existingDirectory(path);
    if (!Files.isDirectory(directory)) {
      throw new StorageException.InvalidArgument(
          "%s cannot be made: %s is not a directory".formatted(path, directory));
    }
    if (Files.notExists(path) && !Files.isWritable(directory)) {
      throw new AccessDeniedException(directory.toString());
    }
  }

  /// The metadata is written whole, the data is sparse.
  private static void requireSpace(Path path, long sizeBytes) throws IOException {
    var free = existingDirectory(path).toFile().getUsableSpace();
    if (free < sizeBytes) {
      throw new StorageException.OutOfSpace(
          "%s of metadata does not fit beside %s: %s are free there; choose another place or a smaller --meta-size"
              .formatted(Words.flooredBytes(sizeBytes), path, Words.flooredBytes(free)));
    }
  }

  /// The nearest directory above `path` that exists.
  static Path existingDirectory(Path path) throws IOException {
    for (var directory = path.toAbsolutePath().getParent();
        directory != null;
        directory = directory.getParent()) {
      if (Files.exists(directory)) {
        return directory;
      }
    }
    throw new IOException("no directory above " + path + " exists");
  }

  /// As an order: "create a pool of … in …".
  ///
  /// @param where as the user wrote it
  String describe(String where) throws IOException {
    return "create a pool of %s in blocks of %s in %s: %s of metadata in %s, data in %s"
        .formatted(
            Words.flooredBytes(dataBytes()),
            Words.flooredBytes(format.dataBlockBytes()),
            where,
            Words.flooredBytes(metadataBytes()),
            file(files.metadata()),
            file(files.data()));
  }

  private static String file(Path path) {
    return path + (Files.exists(path) ? " (there already)" : " (new)");
  }

  private long metadataBytes() throws IOException {
    return Math.max(sizeBytes(files.metadata()), Volumes.metadataBytes(format, dataBytes()));
  }

  private long dataBytes() throws IOException {
    return Math.max(sizeBytes(files.data()), format.dataBytes());
  }

  private long sizeBytes(Path path) throws IOException {
    if (Files.notExists(path)) {
      return 0;
    }
    try (var device = files.open(path, FileDevice.Access.READ_ONLY)) {
      return device.sizeBytes();
    }
  }
}
