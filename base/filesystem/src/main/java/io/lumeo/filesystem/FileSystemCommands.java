package io.lumeo.filesystem;

import java.util.List;

/// The commands and mount options of each type of file system, as `blkid` names it.
/// [FileSystemTools] runs them on this host, and drivers put them into plans for any host.
public final class FileSystemCommands {
  private FileSystemCommands() {}

  /// Whether the type is ext2, ext3 or ext4.
  public static boolean isExt(String type) {
    return type.matches("ext[234]");
  }

  /// Whether flushed writes may be only in a journal until the next mount.
  public static boolean hasJournal(String type) {
    return type.matches("ext[34]|xfs|btrfs");
  }

  /// Grows a mounted file system to the size of its device; empty if the type cannot grow online.
  public static List<String> grow(String type, String device, String mountPoint) {
    return switch (type) {
      case "ext3", "ext4" -> growExt(device);
      case "xfs" -> growXfs(mountPoint);
      case "btrfs" -> List.of("btrfs", "filesystem", "resize", "max", mountPoint);
      default -> List.of();
    };
  }

  /// Grows an ext file system. If it is unmounted, it needs a forced [#repairExt] first.
  public static List<String> growExt(String device) {
    return List.of("resize2fs", device);
  }

  /// Grows a mounted XFS. By its device, newer tools do not find it in another mount namespace.
  public static List<String> growXfs(String mountPoint) {
    return List.of("xfs_growfs", mountPoint);
  }

  /// Discards the free space of a mounted file system.
  public static List<String> trim(String mountPoint) {
    return List.of("fstrim", "-v", mountPoint);
  }

  /// Checks an unmounted ext or XFS file system without changing it.
  public static List<String> check(String type, String device) {
    return isExt(type) ? List.of("e2fsck", "-fn", device) : List.of("xfs_repair", "-n", device);
  }

  /// Replays the journal of an unmounted ext file system, and makes the repairs that lose nothing.
  /// It exits with 1 after repairs, and with 4 or more if errors remain.
  ///
  /// @param force whether to check one that is marked clean
  public static List<String> repairExt(String device, boolean force) {
    return force ? List.of("e2fsck", "-f", "-p", device) : List.of("e2fsck", "-p", device);
  }

  /// The options that every mount needs. The superblock of ext could otherwise make the host panic
  /// or continue after an error. A snapshot or clone has its origin's UUID, which XFS would not
  /// mount twice.
  ///
  /// @param writableDevice if false, the journal cannot be replayed and is skipped
  public static List<String> mountOptions(String type, boolean writableDevice) {
    return switch (type) {
      case "ext2" -> List.of("errors=remount-ro");
      case "ext3", "ext4" ->
          writableDevice ? List.of("errors=remount-ro") : List.of("errors=remount-ro", "noload");
      case "xfs" -> writableDevice ? List.of("nouuid") : List.of("nouuid", "norecovery");
      default -> List.of();
    };
  }

  /// The Debian package with the tools for a type.
  static String debianPackage(String type) {
    return isExt(type) ? "e2fsprogs" : type.equals("xfs") ? "xfsprogs" : type + "-progs";
  }
}
