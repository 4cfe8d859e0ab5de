package io.lumeo.block.linux;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;

/// Identifies the page cache of a file, which outlives a process but not its mount. Thread-safe.
///
/// A mount ID would not do, because each start of a sandboxed service gets new ones. These file
/// systems create a directory in `/sys/fs` when they are mounted, and sysfs numbers its inodes
/// cyclically.
public final class PageCacheIdentity {
  // From `linux/magic.h`, `linux/fs.h` and `linux/btrfs.h`.
  static final int EXT4 = 0xef53;
  static final int XFS = 0x5846_5342;
  static final int BTRFS = 0x9123_683e;
  static final int TMPFS = 0x0102_1994;
  private static final long FS_IOC_GETVERSION = 0x8008_7601L;
  private static final long BTRFS_IOC_FS_INFO = 0x8400_941fL;
  private static final int BTRFS_FSID_OFFSET = 16;
  private static final int STATFS_FSID_OFFSET = 56;
  private static final int BUFFER_BYTES = 1024;

  private PageCacheIdentity() {}

  /// Returns text that changes with a reboot, a new mount, or another file at the same path. It is
  /// empty unless the regular file is on ext4, XFS, Btrfs or tmpfs, and `syncfs(2)` reports errors,
  /// as it does since Linux 5.8.
  ///
  /// @param device the number of the file's file system, as in `8:1`
  public static Optional<String> of(int descriptor, String device, long inode) throws IOException {
    try (var arena = Arena.ofConfined()) {
      var buffer = arena.allocate(BUFFER_BYTES, Long.BYTES);
      if (!LinuxSyscalls.isKernelAtLeast(5, 8)
          || LinuxSyscalls.call(LinuxSyscalls.find("fstatfs"), descriptor, buffer.address(), 0, 0)
              < 0) {
        return Optional.empty();
      }
      Optional<?> mount =
          switch ((int) buffer.get(JAVA_LONG, 0)) {
            case EXT4 -> sysfsInode("ext4", nameOf(device));
            case XFS -> sysfsInode("xfs", nameOf(device));
            case BTRFS -> {
              var info = ioctl(descriptor, BTRFS_IOC_FS_INFO, buffer).position(BTRFS_FSID_OFFSET);
              yield sysfsInode("btrfs", new UUID(info.getLong(), info.getLong()).toString());
            }
            case TMPFS -> Optional.of(buffer.get(JAVA_LONG, STATFS_FSID_OFFSET));
            default -> Optional.empty();
          };
      var boot = Files.readAllLines(Path.of("/proc/sys/kernel/random/boot_id")).getFirst();
      int generation = ioctl(descriptor, FS_IOC_GETVERSION, buffer).getInt();
      return mount.map(it -> "%s %s %s %d %d".formatted(boot, it, device, inode, generation));
    } catch (NoSuchFileException _) {
      return Optional.empty(); // sysfs is not mounted
    }
  }

  private static String nameOf(String device) throws IOException {
    return String.valueOf(Path.of("/sys/dev/block", device).toRealPath().getFileName());
  }

  private static Optional<?> sysfsInode(String type, String name) throws IOException {
    return Optional.of(Files.getAttribute(Path.of("/sys/fs", type, name), "unix:ino"));
  }

  /// Returns zeroes if the file system does not know the request.
  private static ByteBuffer ioctl(int descriptor, long request, MemorySegment buffer) {
    LinuxSyscalls.call(
        LinuxSyscalls.find("ioctl"), descriptor, request, buffer.fill((byte) 0).address(), 0);
    return buffer.asByteBuffer();
  }
}
