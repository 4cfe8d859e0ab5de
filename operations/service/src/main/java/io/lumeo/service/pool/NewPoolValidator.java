package io.lumeo.service.pool;

import io.lumeo.block.FileDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.host.DeviceAttacher;
import io.lumeo.service.client.PoolLocationRecord;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/// Validates and describes a new pool before creating it. Validating changes nothing.
public final class NewPoolValidator {
  private static final int SUPERBLOCK_BYTES = 4096;

  private final PoolFiles files;
  private final ThinVolumeManager.FormatOptions format;

  NewPoolValidator(PoolFiles files, ThinVolumeManager.FormatOptions format) {
    this.files = files;
    this.format = format;
  }

  /// Creates a pool. Unlike `lumeo pool create`, it never reuses an existing file.
  ///
  /// @return the size in bytes
  /// @throws IOException if a pool file exists or cannot be created
  public static long createIn(Path directory, PoolSpec spec) throws IOException {
    var files = PoolFiles.in(directory);
    if (Files.exists(files.data())) {
      throw new StorageException.AlreadyExists(
          "%s already exists and does not belong to a pool; choose another directory"
              .formatted(files.data()));
    }
    var format = spec.format(files);
    new NewPoolValidator(files, format).check();
    TrustedDirectory.openOrCreate(directory).close();
    ThinVolumeManager.create(files, format).close();
    return format.dataBytes();
  }

  /// The disk space that a new pool would have for data, in bytes.
  public static long freeBytes(Path directory, PoolSpec spec) throws IOException {
    var files = PoolFiles.in(directory);
    return Math.max(
        0,
        existingDirectory(files.data()).toFile().getUsableSpace()
            - ThinVolumeManager.metadataBytes(spec.format(files), 0));
  }

  /// Rejects an existing pool, the place of one whose disk is not mounted, files that are in use or
  /// have other content, and locations that are read-only or too small.
  void check() throws IOException {
    PoolLocationRecord.requireMounted(files);
    files.requireNoCatalog();
    requireWritableDirectory(files.catalog());
    checkMetadata();
    checkData();
    requireNoSignature(files.metadata());
    requireNoSignature(files.data());
  }

  private void requireNoSignature(Path path) throws IOException {
    if (sizeBytes(path) == 0) {
      return;
    }
    var signature = DeviceAttacher.SYSTEM.fileSystems().probe(path);
    if (signature.isPresent()) {
      throw new StorageException.AlreadyExists(
          "%s contains %s, which a new pool would destroy; if it is not needed, erase it with 'wipefs --all %s'"
              .formatted(path, signature.get(), HumanFormat.shellQuote(path.toString())));
    }
  }

  private void checkMetadata() throws IOException {
    if (Files.notExists(files.metadata())) {
      requireWritableDirectory(files.metadata());
      requireSpace(files.metadata(), metadataBytes());
      return;
    }
    try (var metadata = open(files.metadata())) {
      var start = new byte[(int) Math.min(SUPERBLOCK_BYTES, metadata.sizeBytes())];
      metadata.read(0, MemorySegment.ofArray(start));
      if (!Arrays.equals(start, new byte[start.length])) {
        throw new StorageException.AlreadyExists(
            "%s is not empty; open it as a pool, or zero its first 4 KiB to create a"
                    .formatted(files.metadata())
                + " new one");
      }
    }
  }

  private void checkData() throws IOException {
    if (Files.notExists(files.data())) {
      requireWritableDirectory(files.data());
    } else {
      open(files.data()).close();
    }
    if (dataBytes() < format.dataBlockBytes()) {
      throw new StorageException.InvalidArgument(
          ("the data size %s is smaller than one block of %s; increase the size or reduce"
                  + " the block size")
              .formatted(
                  HumanFormat.bytes(dataBytes()), HumanFormat.bytes(format.dataBlockBytes())));
    }
  }

  private FileDevice open(Path path) throws IOException {
    var device = files.open(path, FileDevice.AccessMode.READ_WRITE);
    try {
      device.lockExclusively();
      return device;
    } catch (IOException | RuntimeException e) {
      device.close();
      throw e;
    }
  }

  /// A new file needs a directory that is writable or can be created.
  private static void requireWritableDirectory(Path path) throws IOException {
    var directory = existingDirectory(path);
    if (!Files.isDirectory(directory)) {
      throw new StorageException.InvalidArgument(
          "cannot create %s: %s is not a directory".formatted(path, directory));
    }
    if (Files.notExists(path) && !Files.isWritable(directory)) {
      throw new AccessDeniedException(directory.toString());
    }
  }

  /// The metadata file is fully allocated; the data file is sparse.
  private static void requireSpace(Path path, long sizeBytes) throws IOException {
    var free = existingDirectory(path).toFile().getUsableSpace();
    if (free < sizeBytes) {
      throw new StorageException.OutOfSpace(
          ("not enough space for %s of metadata at %s: %s free; choose another location or"
                  + " a smaller --meta-size")
              .formatted(HumanFormat.bytes(sizeBytes), path, HumanFormat.bytes(free)));
    }
  }

  /// The nearest directory above `path` that exists.
  ///
  /// @throws IOException if there is none
  public static Path existingDirectory(Path path) throws IOException {
    for (var directory = path.toAbsolutePath().getParent();
        directory != null;
        directory = directory.getParent()) {
      if (Files.exists(directory)) {
        return directory;
      }
    }
    throw new IOException("no directory above " + path + " exists");
  }

  /// Describes the creation in the imperative.
  ///
  /// @param location the location as the user typed it
  String describe(String location) throws IOException {
    return "create a pool of %s in blocks of %s in %s: %s of metadata in %s, data in %s"
        .formatted(
            HumanFormat.bytes(dataBytes()),
            HumanFormat.bytes(format.dataBlockBytes()),
            location,
            HumanFormat.bytes(metadataBytes()),
            file(files.metadata()),
            file(files.data()));
  }

  private static String file(Path path) {
    return path + (Files.exists(path) ? " (existing)" : " (new)");
  }

  private long metadataBytes() throws IOException {
    return Math.max(
        sizeBytes(files.metadata()), ThinVolumeManager.metadataBytes(format, dataBytes()));
  }

  private long dataBytes() throws IOException {
    return Math.max(sizeBytes(files.data()), format.dataBytes());
  }

  private long sizeBytes(Path path) throws IOException {
    if (Files.notExists(path)) {
      return 0;
    }
    try (var device = files.open(path, FileDevice.AccessMode.READ_ONLY)) {
      return device.sizeBytes();
    }
  }
}
