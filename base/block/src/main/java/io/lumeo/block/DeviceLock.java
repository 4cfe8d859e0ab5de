package io.lumeo.block;

import io.lumeo.block.linux.Errno;
import io.lumeo.block.linux.LinuxSyscalls;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/// An exclusive lock on a file or block device, held until it is closed or the process exits.
///
/// It uses `flock(2)`, which belongs to the open file: a second open conflicts even within one
/// process, and unlike a POSIX lock it is not dropped when another descriptor is closed. The lock
/// is advisory; every Lumeo process takes it.
///
/// Locking a loop device also locks its backing file, and locking a file claims the loop devices
/// that it backs, because both give access to the same data.
final class DeviceLock implements Closeable {
  private static final Path KERNEL_LOCKS = Path.of("/proc/locks");

  private final NativeFileHandle descriptor;

  /// A lock that is acquired and released together with this one.
  private final @Nullable DeviceLock related;

  private DeviceLock(NativeFileHandle descriptor, @Nullable DeviceLock related) {
    this.descriptor = descriptor;
    this.related = related;
  }

  /// Exclusively locks the existing file at `path`.
  ///
  /// @throws StorageException.Busy if it is already locked; the message names the holder
  static DeviceLock acquire(Path path) throws IOException {
    return acquire(path, null);
  }

  /// @param ownLoopDevice a loop device backed by that file that the caller has already opened
  private static DeviceLock acquire(Path path, @Nullable DeviceNumber ownLoopDevice)
      throws IOException {
    var descriptor = new NativeFileHandle(path, LinuxSyscalls.O_RDONLY);
    try {
      return new DeviceLock(descriptor, lock(descriptor, ownLoopDevice));
    } catch (IOException failure) {
      descriptor.close();
      throw failure;
    }
  }

  /// Locks the file of `descriptor` until it is closed. Returns the lock on its backing file or
  /// loop devices, which must be held equally long, or null if there are none.
  static @Nullable DeviceLock lock(NativeFileHandle descriptor) throws IOException {
    return lock(descriptor, null);
  }

  /// Like [#lock(NativeFileHandle)], but also claims a block device that was opened without
  /// `O_EXCL`, so that the kernel cannot modify it while it is read.
  static @Nullable DeviceLock lockAndClaim(NativeFileHandle descriptor) throws IOException {
    var related = lock(descriptor);
    try {
      return claim(descriptor.path(), descriptor.deviceNumber(), related);
    } catch (IOException e) {
      closeAll(related, e);
      throw e;
    }
  }

  private static @Nullable DeviceLock lock(
      NativeFileHandle descriptor, @Nullable DeviceNumber ownLoopDevice) throws IOException {
    int result = tryLock(descriptor::lock);
    if (result == -Errno.EAGAIN) {
      throw new StorageException.Busy(
          "%s is in use by %s; stop it or use another pool"
              .formatted(descriptor.path().getFileName(), holder(descriptor)));
    }
    if (result < 0) {
      throw new IOException(
          "cannot lock %s: %s".formatted(descriptor.path(), Errno.describe(-result)));
    }
    var number = descriptor.deviceNumber();
    var backing = LoopDevice.wholeBackingFile(number);
    return backing.isPresent()
        ? lockBackingFile(descriptor.path(), number, backing.get())
        : claimLoopDevices(descriptor.path(), ownLoopDevice);
  }

  /// Returns the result of `flock`. NFS locks a file exclusively only if it is open for writing. A
  /// reader there takes a shared lock, which excludes every writer as well.
  static int tryLock(IntUnaryOperator flock) {
    int result = flock.applyAsInt(LinuxSyscalls.LOCK_EX | LinuxSyscalls.LOCK_NB);
    return result == -Errno.EBADF
        ? flock.applyAsInt(LinuxSyscalls.LOCK_SH | LinuxSyscalls.LOCK_NB)
        : result;
  }

  /// Prevents the kernel from using `file` through a loop device, where an active thin pool would
  /// modify the same metadata.
  ///
  /// @throws StorageException.Busy if such a loop device is already in use
  private static @Nullable DeviceLock claimLoopDevices(
      Path file, @Nullable DeviceNumber ownLoopDevice) throws IOException {
    DeviceLock claimed = null;
    try {
      for (var device : LoopDevice.backedBy(file)) {
        var number = DeviceNumber.at(device);
        if (!number.equals(ownLoopDevice)) {
          claimed = claim(device, number, claimed);
        }
      }
      return claimed;
    } catch (StorageException.Busy e) {
      closeAll(claimed, e);
      throw new StorageException.Busy(
          "%s is in use through a loop device: %s".formatted(file.getFileName(), e.getMessage()));
    } catch (IOException e) {
      closeAll(claimed, e);
      throw e;
    }
  }

  private static void closeAll(@Nullable DeviceLock claimed, IOException cause) {
    try (claimed) {
      // only to close it
    } catch (IOException e) {
      cause.addSuppressed(e);
    }
  }

  /// Claims a device. Without permission to open it, only checks that the kernel does not use it.
  private static @Nullable DeviceLock claim(
      Path device, DeviceNumber number, @Nullable DeviceLock others) throws IOException {
    try {
      return new DeviceLock(
          new NativeFileHandle(device, LinuxSyscalls.O_RDONLY | LinuxSyscalls.O_EXCL), others);
    } catch (StorageException.Denied denied) {
      var use = new DeviceHolderFinder().describeKernelUse(device, number);
      if (use.isPresent()) {
        throw new StorageException.Busy(use.get());
      }
      return others;
    }
  }

  private static @Nullable DeviceLock lockBackingFile(
      Path loopDevice, DeviceNumber number, Path backing) throws IOException {
    try {
      return acquire(backing, number);
    } catch (StorageException.Busy e) {
      throw new StorageException.Busy(
          "%s is backed by a locked file: %s".formatted(loopDevice, e.getMessage()));
    } catch (StorageException.NotFound _) {
      return null; // deleted or not visible here, so it cannot be opened by name
    }
  }

  private static String holder(NativeFileHandle descriptor) throws IOException {
    long pid = holderPid(Files.readAllLines(KERNEL_LOCKS), descriptor.device(), descriptor.inode());
    return pid <= 0 ? "another process" : describeProcess(pid);
  }

  /// Describes a process by its id and command line.
  static String describeProcess(long pid) throws IOException {
    return pid == ProcessHandle.current().pid()
        ? "this process (%d), which already has it open".formatted(pid)
        : "process %d%s".formatted(pid, commandLine(pid));
  }

  /// Finds the holder of a file's `flock` in the lines of `/proc/locks`, such as `1: FLOCK ADVISORY
  /// WRITE 4711 08:01:131204 0 EOF`; lines with `->` are waiters. Some file systems (overlay,
  /// btrfs) report a different device there than to `stat`; the inode alone then decides, if it is
  /// unambiguous. Returns 0 if no holder is found or it is in another PID namespace.
  static long holderPid(List<String> kernelLocks, long device, long inode) {
    var number = DeviceNumber.of(device);
    String exact = "%02x:%02x:%d".formatted(number.major(), number.minor(), inode);
    long candidate = 0;
    for (String line : kernelLocks) {
      var fields = line.trim().split("\\s+", -1);
      if (fields.length < 6 || !fields[1].equals("FLOCK")) {
        continue;
      }
      long pid = Long.parseLong(fields[4]);
      if (fields[5].equals(exact)) {
        return Math.max(pid, 0);
      }
      if (fields[5].endsWith(":" + inode)) {
        candidate = candidate == 0 ? pid : -1;
      }
    }
    return Math.max(candidate, 0);
  }

  private static String commandLine(long pid) throws IOException {
    try {
      var arguments =
          Files.readString(Path.of("/proc/" + pid + "/cmdline"), StandardCharsets.ISO_8859_1)
              .replace('\0', ' ')
              .strip();
      return arguments.isEmpty() ? "" : " (" + abbreviate(arguments) + ")";
    } catch (NoSuchFileException gone) {
      return "";
    }
  }

  /// Keeps the start and the end, which are the informative parts of a long Java command line.
  static String abbreviate(String commandLine) {
    if (commandLine.length() <= 100) {
      return commandLine;
    }
    return commandLine.substring(0, 40) + " … " + commandLine.substring(commandLine.length() - 57);
  }

  @Override
  public void close() throws IOException {
    try (related) {
      descriptor.close();
    }
  }
}
