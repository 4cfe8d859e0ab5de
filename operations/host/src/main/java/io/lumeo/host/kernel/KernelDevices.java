package io.lumeo.host.kernel;

import io.lumeo.block.StorageException;
import io.lumeo.nbd.client.LocalNbdExport;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.Predicate;

/// The kernel's NBD, loop and dm-crypt devices. Thread-safe.
public interface KernelDevices {
  /// How long requests wait for a server: until the attachment is forced off, like a hard NFS
  /// mount. Neither the kernel nor QEMU has a value for that, so this is 68 years.
  int RECONNECT_SECONDS = Integer.MAX_VALUE;

  /// The kernel's reports of NBD devices that have lost their connections. Not thread-safe.
  interface LinkMonitor extends Closeable {
    /// Selects at least the devices that were reported since the last call. Does not block.
    Predicate<Path> poll() throws IOException;
  }

  static boolean isMapped(Path device) {
    return device.toString().startsWith("/dev/dm-");
  }

  static boolean isLoop(Path device) {
    return device.toString().startsWith("/dev/loop");
  }

  static boolean isNbd(Path device) {
    return device.toString().startsWith("/dev/nbd");
  }

  /// The NBD and mapped devices by their names, and the loop devices by their files. Needs no
  /// privileges.
  ///
  /// @throws IOException if sysfs is unreadable
  Map<String, Path> byBackend() throws IOException;

  /// Loads the NBD client if necessary, and returns whether it is usable.
  boolean enableNbd() throws IOException;

  /// Connects a free NBD device to an export, and gives it a name.
  ///
  /// @throws IOException if the server or the kernel refuses
  Path createNbd(LocalNbdExport export, String name, boolean readOnly) throws IOException;

  /// Connects a free loop device to a file.
  ///
  /// @throws IOException if no device is available
  Path createLoop(Path file, boolean readOnly, boolean withPartitions) throws IOException;

  /// Replaces an NBD device's connection if it is dead, and otherwise changes nothing.
  ///
  /// @throws IOException if the server is unreachable, or the device has another name
  void reconnect(Path device, LocalNbdExport export, String name) throws IOException;

  /// Gives an NBD device the size of its export, if that is larger.
  ///
  /// @throws IOException if the server is unreachable, or the device has another name
  void growNbd(Path device, LocalNbdExport export, String name) throws IOException;

  /// Gives a loop or dm-crypt device the size of what is below it.
  ///
  /// @throws IOException if the device is gone
  void grow(Path device, String name) throws IOException;

  /// Subscribes to the reports of dead connections.
  ///
  /// @throws IOException if NBD is not usable here
  LinkMonitor monitorLinks() throws IOException;

  /// Loads dm-crypt if necessary, and returns whether it is usable.
  boolean enableCrypt() throws IOException;

  /// Maps the plaintext of a LUKS1 device, with discards.
  ///
  /// @throws StorageException.Denied if the key is wrong
  void createCrypt(Path ciphertext, String name, String keyFile) throws IOException;

  /// Fails all pending and future requests of an NBD device. It disappears when it is closed. The
  /// server need not respond.
  ///
  /// @throws IOException if the device is gone
  void disconnect(Path device, String name) throws IOException;

  /// Makes a device disappear when its last user closes it.
  ///
  /// @throws IOException if the device is gone
  void removeOnClose(Path device, String name) throws IOException;

  /// Makes a device's completed writes durable.
  ///
  /// @throws IOException if they may be lost
  void flush(Path device) throws IOException;

  /// Opens a device if it exists, so that its number cannot pass to another volume.
  Closeable pin(Path device);

  /// Whether a device is neither mounted in any namespace nor held by another device.
  boolean isUnclaimed(Path device);

  /// Whether a read that bypasses the cache succeeds within a few seconds.
  boolean completesRead(Path device) throws IOException;
}
