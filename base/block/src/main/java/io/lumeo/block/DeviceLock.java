package io.lumeo.block;

import io.lumeo.block.linux.Errno;
import io.lumeo.block.linux.Linux;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// An exclusive lock on a file or block device, held until it is closed or the process ends.
///
/// It is a `flock(2)`: it belongs to the open file, so that a second opening conflicts in the same
/// process too, and nothing another part of the process closes can drop it, as it would a POSIX
/// lock. It is advisory: it keeps out those who ask, which every Lumeo process does.
///
/// The lock of a loop device is also one of the file that it shows, and the lock of a file claims
/// the loop devices that show it: who opens the other, the kernel among them, would write the same
/// bytes.
final class DeviceLock implements Closeable {
  private static final Path KERNEL_LOCKS = Path.of("/proc/locks");

  private final Descriptor descriptor;

  /// What is locked with it, and let go of with it.
  private final @Nullable DeviceLock other;

  private DeviceLock(Descriptor descriptor, @Nullable DeviceLock other) {
    this.descriptor = descriptor;
    this.other = other;
  }

  /// Locks the file at `path`, which must exist, for this opener alone.
  ///
  /// @throws StorageException.Busy if another holds it; the message names the holder
  static DeviceLock acquire(Path path) throws IOException {
    return acquire(path, null);
  }

  /// @param ours a loop device of that file that we have already
  private static DeviceLock acquire(Path path, @Nullable DeviceNumber ours) throws IOException {
    var descriptor = new Descriptor(path, Linux.O_RDONLY);
    try {
      return new DeviceLock(descriptor, lock(descriptor, ours));
    } catch (IOException failure) {
      descriptor.close();
      throw failure;
    }
  }

  /// Locks what `descriptor` has open, until it is closed. Returns the lock of what shows the same
  /// bytes, to be held as long, or null when there is nothing.
  static @Nullable DeviceLock lock(Descriptor descriptor) throws IOException {
    return lock(descriptor, null);
  }

  /// As [#lock(Descriptor)], of a block device that was opened without claiming it: the kernel
  /// would go on changing what is read.
  static @Nullable DeviceLock lockAndClaim(Descriptor descriptor) throws IOException {
    var other = lock(descriptor);
    try {
      return claim(descriptor.path(), descriptor.deviceNumber(), other);
    } catch (IOException e) {
      closeAll(other, e);
      throw e;
    }
  }

  private static @Nullable DeviceLock lock(Descriptor descriptor, @Nullable DeviceNumber ours)
      throws IOException {
    int result = descriptor.lock(Linux.LOCK_EX | Linux.LOCK_NB);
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
    var backing = LoopDevice.wholeFile(number);
    return backing.isPresent()
        ? lockBelow(descriptor.path(), number, backing.get())
        : claimLoopDevices(descriptor.path(), ours);
  }

  /// Keeps the kernel from using `file` through a loop device meanwhile: a thin pool that is active
  /// there would change the same metadata.
  ///
  /// @throws StorageException.Busy if it does already
  private static @Nullable DeviceLock claimLoopDevices(Path file, @Nullable DeviceNumber ours)
      throws IOException {
    DeviceLock claimed = null;
    try {
      for (var device : LoopDevice.showing(file)) {
        var number = DeviceNumber.at(device);
        if (!number.equals(ours)) {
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

  /// Who may not open the device can still be told whether the kernel uses it.
  private static @Nullable DeviceLock claim(
      Path device, DeviceNumber number, @Nullable DeviceLock others) throws IOException {
    try {
      return new DeviceLock(new Descriptor(device, Linux.O_RDONLY | Linux.O_EXCL), others);
    } catch (StorageException.Denied denied) {
      var use = new DeviceUse().byKernel(device, number);
      if (use.isPresent()) {
        throw new StorageException.Busy(use.get());
      }
      return others;
    }
  }

  private static @Nullable DeviceLock lockBelow(Path loopDevice, DeviceNumber number, Path backing)
      throws IOException {
    try {
      return acquire(backing, number);
    } catch (StorageException.Busy e) {
      throw new StorageException.Busy("%s shows a file: %s".formatted(loopDevice, e.getMessage()));
    } catch (StorageException.NotFound _) {
      return null; // deleted, or out of this process's sight: nobody here opens it by name either
    }
  }

  private static String holder(Descriptor descriptor) throws IOException {
    long pid = holderPid(Files.readAllLines(KERNEL_LOCKS), descriptor.device(), descriptor.inode());
    return pid <= 0 ? "another process" : process(pid);
  }

  /// A process, as people know it: by its number and its command line.
  static String process(long pid) throws IOException {
    return pid == ProcessHandle.current().pid()
        ? "this process (%d), which has it open already".formatted(pid)
        : "process %d%s".formatted(pid, commandLine(pid));
  }

  /// Finds who holds the `flock` of a file in the lines of `/proc/locks`, such as `1: FLOCK
  /// ADVISORY WRITE 4711 08:01:131204 0 EOF`; lines with `->` only wait for it. Some file systems
  /// (overlay, btrfs) show another device there than to `stat`: then the inode alone decides, if
  /// only one holder has it. Answers 0 if nobody is found, or if the holder is of another process
  /// namespace.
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
      return arguments.isEmpty() ? "" : " (" + abbreviated(arguments) + ")";
    } catch (NoSuchFileException gone) {
      return "";
    }
  }

  /// A Java process has a long command line whose ends say most.
  static String abbreviated(String commandLine) {
    if (commandLine.length() <= 100) {
      return commandLine;
    }
    return commandLine.substring(0, 40) + " … " + commandLine.substring(commandLine.length() - 57);
  }

  @Override
  public void close() throws IOException {
    try (other) {
      descriptor.close();
    }
  }
}
