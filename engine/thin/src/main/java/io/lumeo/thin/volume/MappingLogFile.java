package io.lumeo.thin.volume;

import io.lumeo.block.FileDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.thin.MappingLogReplayer;
import io.lumeo.thin.disk.PoolDisk;
import io.lumeo.thin.log.MappingLogStore;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/// The [MappingLogStore] of a pool of files.
record MappingLogFile(FileDevice file, PoolDisk metadata, PoolDisk data)
    implements MappingLogStore, Closeable {
  static boolean isPending(PoolFiles files) throws IOException {
    try (var directory = TrustedDirectory.openParentOf(files.mappingLog());
        var file = directory.openDevice(nameIn(files), FileDevice.AccessMode.READ_ONLY)) {
      return MappingLogReplayer.isPending(file);
    } catch (NoSuchFileException _) {
      return false;
    }
  }

  /// Creates an empty file if there is none.
  static MappingLogFile open(PoolFiles files, PoolDisk metadata, PoolDisk data) throws IOException {
    var name = nameIn(files);
    try (var directory = TrustedDirectory.openParentOf(files.mappingLog())) {
      if (!directory.exists(name)) {
        directory.create(name, TrustedDirectory.READABLE).close();
        directory.chownToOwner(name);
        directory.flush();
      }
      return new MappingLogFile(
          directory.openDevice(name, FileDevice.AccessMode.READ_WRITE), metadata, data);
    }
  }

  @Override
  public Optional<UUID> cacheId() throws IOException {
    var text = new StringJoiner("\n");
    for (var each : all()) {
      var identity = each.pageCacheIdentity();
      if (identity.isEmpty()) {
        return Optional.empty();
      }
      text.add(identity.get());
    }
    // With the size, a truncated log does not pass for a shorter one.
    return Optional.of(
        UUID.nameUUIDFromBytes((text + " " + file.sizeBytes()).getBytes(StandardCharsets.UTF_8)));
  }

  @Override
  public long metadataVersion() throws IOException {
    return fileOf(metadata).modificationTime().to(TimeUnit.NANOSECONDS);
  }

  @Override
  public void flushAll() throws IOException {
    for (var each : all()) {
      try {
        each.flush();
        each.flushFileSystem();
      } catch (StorageException.OutOfSpace e) {
        throw new IOException(e.getMessage(), e); // the writes are lost, so space would not help
      }
    }
  }

  @Override
  public void close() throws IOException {
    file.close();
  }

  private List<FileDevice> all() throws StorageException {
    return List.of(fileOf(data), fileOf(metadata), file);
  }

  private static FileDevice fileOf(PoolDisk disk) throws StorageException {
    return disk.file()
        .orElseThrow(() -> new StorageException.Unsupported("the pool is not stored in files"));
  }

  private static String nameIn(PoolFiles files) {
    return String.valueOf(files.mappingLog().getFileName());
  }
}
