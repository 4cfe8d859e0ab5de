package io.lumeo.storage;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A file system or other signature found on a volume. An encrypted volume's content is known while
/// it is unlocked.
///
/// @param type the `blkid` type: `ext4`, `xfs`, `swap`, `LVM2_member`; [#ENCRYPTED] for an
///   encrypted volume that is locked or still empty
/// @param uuid the file system's UUID, not the volume's; null if it has none
/// @param mountPoint the first of `mountPoints`, or null
/// @param usage as reported by the file system; null unless it is mounted and responds
/// @param unlockedDevice the dm-crypt device of an unlocked volume; otherwise null
/// @param mountPoints all its mount points in the host's namespace, the shortest reachable one
///   first
/// @param problem the reason for the state `WAITING` or `FAILED`; otherwise null
@RecordBuilder
public record FileSystemInfo(
    String type,
    @Nullable String uuid,
    @Nullable String mountPoint,
    @Nullable SpaceUsage usage,
    @Nullable String unlockedDevice,
    List<String> mountPoints,
    MountState state,
    @Nullable String problem)
    implements FileSystemInfoRecordBuilder.With {

  /// The `blkid` type of a LUKS volume.
  public static final String ENCRYPTED = "crypto_LUKS";

  /// Whether a file system is mounted and works.
  public enum MountState {
    UNMOUNTED,
    READ_WRITE,
    READ_ONLY,
    /// I/O waits for the volume's server, and continues when that is back.
    WAITING,
    /// I/O fails until it is mounted again.
    FAILED;

    /// The state of a mounted file system whose storage is reachable.
    ///
    /// @param failure why it has stopped working, or null
    public static MountState of(boolean readOnly, @Nullable String failure) {
      return failure != null ? FAILED : readOnly ? READ_ONLY : READ_WRITE;
    }
  }

  /// A file system directly on the volume.
  public FileSystemInfo(
      String type, @Nullable String uuid, @Nullable String mountPoint, @Nullable SpaceUsage usage) {
    this(
        type,
        uuid,
        mountPoint,
        usage,
        null,
        mountPoint == null ? List.of() : List.of(mountPoint),
        mountPoint == null ? MountState.UNMOUNTED : MountState.READ_WRITE,
        null);
  }

  /// Whether its volume is encrypted.
  public boolean isEncrypted() {
    return type.equals(ENCRYPTED) || unlockedDevice != null;
  }

  /// Whether the volume is encrypted and locked, so that its content is unknown.
  public boolean isLocked() {
    return type.equals(ENCRYPTED) && unlockedDevice == null;
  }

  /// Returns a copy with another mount state and the problem that explains it.
  public FileSystemInfo withState(MountState state, @Nullable String problem) {
    return with().state(state).problem(problem).build();
  }
}
