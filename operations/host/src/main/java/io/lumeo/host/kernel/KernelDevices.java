package io.lumeo.host.kernel;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;

/// The kernel's NBD and loop devices. Thread-safe.
public interface KernelDevices {
  /// How long requests wait for a server before they fail.
  int RECONNECT_SECONDS = 600;

  static boolean isLoop(Path device) {
    return device.toString().startsWith("/dev/loop");
  }

  static boolean isNbd(Path device) {
    return device.toString().startsWith("/dev/nbd");
  }

  /// The NBD devices by their names, and the loop devices by their files. Needs no privileges.
  Map<String, Path> byBackend() throws IOException;

  /// Loads the NBD client if necessary, and returns whether it is usable.
  boolean enableNbd() throws IOException;

  /// Connects a free NBD device to a socket's default export, and gives it a name.
  Path createNbd(Path socket, String name, boolean readOnly) throws IOException;

  Path createLoop(Path file, boolean readOnly, boolean withPartitions) throws IOException;

  /// Replaces an NBD device's connection if it is dead, and adopts the export's size.
  void reconnect(Path device, Path socket, String name) throws IOException;

  /// Fails all pending and future requests of an NBD device. It disappears when it is closed.
  void disconnect(Path device) throws IOException;

  /// Makes a device disappear when its last user closes it.
  void removeOnClose(Path device, String name) throws IOException;

  /// Opens a device if it exists, so that its number cannot pass to another volume.
  Closeable pin(Path device);

  /// Whether a device is neither mounted in any namespace nor held by another device.
  boolean isUnclaimed(Path device);

  /// Whether a read that bypasses the cache succeeds within a few seconds.
  boolean completesRead(Path device) throws IOException;
}
