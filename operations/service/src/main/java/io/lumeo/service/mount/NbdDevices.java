package io.lumeo.service.mount;

import io.lumeo.block.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// The kernel's NBD devices, `/dev/nbd0` and on, read from `/sys` and `/proc`.
final class NbdDevices {
  private static final int MAX_DEVICES = 1024;

  /// The index of the start time among the fields of `/proc/PID/stat` after the name.
  private static final int START_FIELD = 19;

  private final Path root;

  /// @param root `/`, or a test directory
  NbdDevices(Path root) {
    this.root = root;
  }

  /// A device that is connected.
  ///
  /// @param pid the process that connected it. It stays the same until the device is disconnected,
  ///   whether the process has ended or not
  /// @param startTicks when that process began, in clock ticks since the machine started; null when
  ///   it has ended
  record DeviceConnection(long pid, @Nullable Long startTicks) {

    /// Whether `now`, seen later on the same device, is still this connection. Pids are reused, so
    /// a known process must also have the same start time.
    boolean matches(DeviceConnection now) {
      return pid == now.pid && (startTicks == null || startTicks.equals(now.startTicks));
    }
  }

  /// Whether the kernel has NBD devices.
  boolean exist() {
    return Files.exists(root.resolve("dev/nbd0"));
  }

  /// The first unconnected device.
  String findFree() throws StorageException {
    return IntStream.range(0, MAX_DEVICES)
        .mapToObj(i -> "/dev/nbd" + i)
        .filter(device -> Files.exists(root.resolve(device.substring(1))))
        .filter(device -> Files.notExists(pidFile(device)))
        .findFirst()
        .orElseThrow(() ->
            new StorageException.Busy(
                "every /dev/nbd device is in use; disconnect one with 'nbd-client -d'"));
  }

  /// The device's current connection, if any.
  Optional<DeviceConnection> connection(String device) throws IOException {
    try {
      var pid = Long.parseLong(Files.readString(pidFile(device)).strip());
      return Optional.of(new DeviceConnection(pid, startTicks(pid)));
    } catch (NoSuchFileException _) {
      return Optional.empty();
    }
  }

  private Path pidFile(String device) {
    return root.resolve("sys/block").resolve(Path.of(device).getFileName()).resolve("pid");
  }

  private @Nullable Long startTicks(long pid) throws IOException {
    try {
      var line = Files.readString(root.resolve("proc/" + pid + "/stat"));
      var afterName = line.substring(line.lastIndexOf(')') + 2);
      return Long.valueOf(afterName.split(" ", -1)[START_FIELD]);
    } catch (NoSuchFileException _) {
      return null;
    }
  }
}
