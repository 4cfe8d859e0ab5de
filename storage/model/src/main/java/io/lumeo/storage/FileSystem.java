package io.lumeo.storage;

import org.jspecify.annotations.Nullable;

/// A file system or other signature found on a volume. An encrypted volume's content is known while
/// it is unlocked.
///
/// @param type as `blkid` names it: `ext4`, `xfs`, `swap`, `LVM2_member`; [#ENCRYPTED] of a volume
///   that is locked, or on which nothing is yet
/// @param uuid its own, not the volume's; null when it has none
/// @param mountPoint where it is mounted in the host's own namespace, or null
/// @param usage what the file system says of itself; null unless it is mounted
/// @param unlockedDevice through which device it is read and written when its volume is encrypted
///   and unlocked; null when it lies on the volume itself
public record FileSystem(
    String type,
    @Nullable String uuid,
    @Nullable String mountPoint,
    @Nullable Usage usage,
    @Nullable String unlockedDevice) {

  /// What `blkid` calls a volume that LUKS encrypts.
  public static final String ENCRYPTED = "crypto_LUKS";

  /// One that lies on the volume itself.
  public FileSystem(
      String type, @Nullable String uuid, @Nullable String mountPoint, @Nullable Usage usage) {
    this(type, uuid, mountPoint, usage, null);
  }

  /// Whether its volume is encrypted.
  public boolean isEncrypted() {
    return type.equals(ENCRYPTED) || unlockedDevice != null;
  }

  /// Whether nobody can see what is on its volume before that is unlocked.
  public boolean isLocked() {
    return type.equals(ENCRYPTED) && unlockedDevice == null;
  }
}
