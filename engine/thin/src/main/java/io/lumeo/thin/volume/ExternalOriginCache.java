package io.lumeo.thin.volume;

import io.lumeo.block.FileDevice;
import io.lumeo.block.StorageException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/// A cache of open external origins: the files and devices outside the pool that serve reads of
/// holes. Each is opened once, on first use. Not thread-safe: [ThinVolumeManager] holds its lock.
final class ExternalOriginCache implements Closeable {
  private final Map<String, FileDevice> opened = new HashMap<>();

  /// Fails if there is no such file or device, or it cannot be read.
  static void check(String path) throws IOException {
    FileDevice.open(pathOf(path), FileDevice.AccessMode.READ_ONLY).close();
  }

  private static Path pathOf(String text) throws StorageException {
    try {
      return Path.of(text);
    } catch (InvalidPathException e) {
      throw new StorageException.InvalidArgument(
          "invalid path '%s': %s".formatted(VolumeValidator.printable(text), e.getReason()));
    }
  }

  /// @param foreignOwner the other user who can write the catalog, if there is one: that user could
  ///   name any file there, and have it copied into the pool with the caller's rights
  FileDevice open(String path, Optional<String> foreignOwner) throws IOException {
    if (foreignOwner.isPresent()) {
      throw new StorageException.Denied(
          "cannot open external origin %s: the pool belongs to user %s; run this as that user"
              .formatted(VolumeValidator.printable(path), foreignOwner.get()));
    }
    var known = opened.get(path);
    if (known != null) {
      return known;
    }
    var device = FileDevice.open(Path.of(path), FileDevice.AccessMode.READ_ONLY);
    opened.put(path, device);
    return device;
  }

  void close(String path) throws IOException {
    var device = opened.remove(path);
    if (device != null) {
      device.close();
    }
  }

  @Override
  public void close() throws IOException {
    for (var origin : opened.values()) {
      origin.close();
    }
    opened.clear();
  }
}
