package io.lumeo.storage;

import org.jspecify.annotations.Nullable;

/// A file system or other signature found on a volume. An encrypted volume's content is known while
/// it is unlocked.
///
/// @param type the `blkid` type: `ext4`, `xfs`, `swap`, `LVM2_member`; [#ENCRYPTED] for an
///   encrypted volume that is locked or still empty
/// @param uuid the file system's UUID, not the volume's; null if it has none
/// @param mountPoint its mount point in the host's namespace, or null
/// @param usage as reported by the file system; null unless it is mounted
/// @param unlockedDevice the dm-crypt device of an unlocked volume; otherwise null
public record FileSystemInfo(
    String type,
    @Nullable String uuid,
    @Nullable String mountPoint,
    @Nullable SpaceUsage usage,
    @Nullable String unlockedDevice) {

  /// The `blkid` type of a LUKS volume.
  public static final String ENCRYPTED = "crypto_LUKS";

  /// A file system directly on the volume.
  public FileSystemInfo(
      String type, @Nullable String uuid, @Nullable String mountPoint, @Nullable SpaceUsage usage) {
    this(type, uuid, mountPoint, usage, null);
  }

  /// Whether its volume is encrypted.
  public boolean isEncrypted() {
    return type.equals(ENCRYPTED) || unlockedDevice != null;
  }

  /// Whether the volume is encrypted and locked, so that its content is unknown.
  public boolean isLocked() {
    return type.equals(ENCRYPTED) && unlockedDevice == null;
  }
}
