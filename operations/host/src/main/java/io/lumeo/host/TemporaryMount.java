package io.lumeo.host;

import io.lumeo.block.StorageException;
import io.lumeo.filesystem.FileSystemTools;
import io.lumeo.filesystem.MountEntry;
import io.lumeo.filesystem.MountTable;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// The plaintext of an encrypted block device, attached until it is closed. Requires root. Not
/// thread-safe.
///
/// Each has a directory named after its process. What a killed process leaves is removed when the
/// next one starts.
public final class TemporaryMount implements Closeable {
  private static final DeviceAttacher DEVICES = DeviceAttacher.SYSTEM;
  private static final FileSystemTools FILE_SYSTEMS = DEVICES.fileSystems();
  private static final Path RECORDS = Path.of("/run/lumeo-temporary-mounts");

  private final Path record;

  private TemporaryMount() throws IOException {
    removeLeftovers();
    record = Files.createTempDirectory(RECORDS, ProcessHandle.current().pid() + "-");
  }

  /// Attaches the plaintext of a disposable LUKS1 block device, writable, with a key that this host
  /// knows.
  ///
  /// @throws StorageException.Denied if it knows none
  public static TemporaryMount decrypt(Path device, String name) throws IOException {
    var mount = new TemporaryMount();
    try {
      DEVICES.attach(
          Attachment.of(
                  mount.record.toString(),
                  name,
                  null,
                  Optional.of(mount.record),
                  Attachment.Purpose.MANAGED_MOUNT,
                  new VolumeSource(device.toString(), false))
              .decrypted(Decryption.with(null)));
      return mount;
    } catch (IOException | RuntimeException e) {
      try (mount) {
        throw e;
      }
    }
  }

  /// The block device.
  public Path device() throws IOException {
    return DEVICES.device(record.toString()).orElseThrow();
  }

  /// Detaches it even if it is in use; its I/O then fails.
  @Override
  public void close() throws IOException {
    remove(record);
  }

  /// Removes what killed processes have left.
  public static void removeLeftovers() throws IOException {
    try (var records = Files.list(Files.createDirectories(RECORDS))) {
      for (var other : records.toList()) {
        var pid = String.valueOf(other.getFileName()).split("-", 2)[0];
        if (pid.matches("\\d{1,9}") && ProcessHandle.of(Long.parseLong(pid)).isEmpty()) {
          DEVICES.abort(other.toString());
          remove(other);
        }
      }
    }
  }

  /// A device that is still in use loses its server, and a later call removes it.
  private static void remove(Path record) throws IOException {
    var device = DEVICES.device(record.toString());
    for (var mount :
        device.isEmpty() ? List.<MountEntry>of() : MountTable.read().of(device.get())) {
      FILE_SYSTEMS.unmountLazily(mount.target());
    }
    try {
      DEVICES.detach(record.toString());
    } catch (StorageException.Busy _) {
      DEVICES.abort(record.toString());
      return;
    }
    Files.deleteIfExists(record);
  }
}
