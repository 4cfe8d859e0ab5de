package io.lumeo.service.local;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Cancelled;
import io.lumeo.block.StorageException.CommandFailed;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.HostCommand;
import io.lumeo.lvm.DeviceFileSystemInspector;
import io.lumeo.lvm.HostCommandRunner;
import io.lumeo.lvm.LoopDeviceManager;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/// An NBD volume attached as a block device of a host, until closed.
///
/// `nbdfuse` exposes it as a file and `losetup` makes that a device. This needs no contended device
/// such as `/dev/nbd0`, and one directory's name finds all of it again.
final class AttachedVolume implements AutoCloseable {
  private static final Duration MAX_LIFETIME = Duration.ofDays(1);
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final long POLL_MILLIS = 50;

  private final HostCommandRunner host;
  private final Path directory;
  private final FutureTask<CommandResult> nbdfuse;
  private final Thread thread;
  private String device = "";

  private AttachedVolume(HostCommandRunner host, Path directory, String address) {
    this.host = host;
    this.directory = directory;
    var command = HostCommand.of("nbdfuse", disk(directory), address).withTimeout(MAX_LIFETIME);
    this.nbdfuse = new FutureTask<>(() -> host.run(command));
    this.thread = Thread.ofPlatform().daemon().name("nbdfuse").unstarted(nbdfuse);
  }

  /// Attaches a volume.
  ///
  /// @param directory a private directory, created here and removed by [#close]
  /// @param address the NBD URI
  /// @param sectorBytes the device's sector size; null for 512
  static AttachedVolume attach(
      HostCommandRunner host, Path directory, String address, @Nullable Integer sectorBytes)
      throws StorageException {
    host.expectSuccess(HostCommand.of("mkdir", "-p", "-m", "700", directory.toString()));
    var volume = new AttachedVolume(host, directory, address);
    try {
      volume.thread.start();
      volume.device = volume.awaitDevice(sectorBytes);
      return volume;
    } catch (StorageException e) {
      volume.close();
      throw e;
    }
  }

  /// The file is named after its directory, because a loop device reports only the file name once
  /// `nbdfuse` has exited.
  private static String disk(Path directory) {
    return directory.resolve(directory.getFileName()).toString();
  }

  String device() {
    return device;
  }

  /// Waits for the file, and makes it a device. A physical volume or a member of a RAID stays a
  /// file: udev would activate a guest's volume group on the host.
  private String awaitDevice(@Nullable Integer sectorBytes) throws StorageException {
    var file = disk(directory);
    var attach = LoopDeviceManager.attach(file, sectorBytes);
    long end = System.nanoTime() + TIMEOUT.toNanos();
    while (true) {
      var result = host.run(HostCommand.of("test", "-f", file));
      if (result.succeeded()) {
        if (DeviceFileSystemInspector.isMemberDevice(host, file)) {
          return file;
        }
        result = host.run(attach);
      }
      if (result.succeeded()) {
        return result.stdout().strip();
      }
      if (awaitExit(POLL_MILLIS)) {
        throw new CommandFailed(
            "nbdfuse failed to attach the volume on %s: %s"
                .formatted(host.host(), nbdfuse.resultNow().errorLine()));
      }
      if (System.nanoTime() > end) {
        throw host.toFailure(attach, result);
      }
    }
  }

  /// Returns whether `nbdfuse` exits within the timeout.
  private boolean awaitExit(long millis) throws StorageException {
    try {
      nbdfuse.get(millis, TimeUnit.MILLISECONDS);
      return true;
    } catch (TimeoutException stillRunning) {
      return false;
    } catch (ExecutionException e) {
      if (e.getCause() instanceof StorageException failure) {
        throw failure;
      }
      throw new IllegalStateException("cannot run nbdfuse", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new Cancelled("interrupted while attaching or detaching a volume");
    }
  }

  /// Detaches the volume. `nbdfuse` exits when the kernel releases its file, and is terminated if
  /// that takes too long.
  @Override
  public void close() throws StorageException {
    boolean interrupted = Thread.interrupted();
    try {
      removeLeftover(host, directory);
      if (!awaitExit(TIMEOUT.toMillis())) {
        thread.interrupt();
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /// Removes an attachment, including a partial one left by a killed process.
  static void removeLeftover(HostCommandRunner host, Path directory) throws StorageException {
    for (var device : devicesOf(host, directory)) {
      host.run(HostCommand.of("losetup", "--detach", device));
    }
    host.run(HostCommand.of("umount", "--lazy", directory.toString()));
    host.run(HostCommand.of("rmdir", directory.toString()));
  }

  /// Matches by file name: `losetup --associated` accesses the file and finds nothing once
  /// `nbdfuse` has exited.
  private static List<String> devicesOf(HostCommandRunner host, Path directory)
      throws StorageException {
    var end = "/" + directory.getFileName();
    return host.run(
            HostCommand.of("losetup", "--noheadings", "--list", "--output", "NAME,BACK-FILE"))
        .stdout()
        .lines()
        .map(String::strip)
        .filter(line -> line.endsWith(end) || line.endsWith(end + " (deleted)"))
        .map(line -> line.split(" ", 2)[0])
        .toList();
  }
}
