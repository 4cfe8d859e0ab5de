package io.lumeo.host.share;

import io.lumeo.filesystem.MountEntry;
import io.lumeo.storage.property.ShareAccess;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/// The share that the properties of a mounted volume ask for. The owner of its pool chooses the
/// names, so each [ShareServer] checks those that it uses.
///
/// @param attachment the ID of the volume's attachment
/// @param snapshots null if they are not shown
public record VolumeShare(
    String attachment,
    String name,
    Mount mount,
    ShareAccess smb,
    ShareAccess nfs,
    @Nullable SnapshotList snapshots) {

  /// The volume's mount.
  ///
  /// @param source its device
  /// @param isRestricted whether it is `nosuid` and `nodev`
  public record Mount(String path, String source, String type, boolean isRestricted) {
    public static Mount of(MountEntry entry) {
      return new Mount(
          entry.target(),
          entry.source(),
          entry.type(),
          entry.options().containsAll(List.of("nosuid", "nodev")));
    }
  }

  /// The volume's snapshots, and what mounting them needs.
  ///
  /// @param system the directory of the pool or cluster
  /// @param keyFile null unless the volume is encrypted
  public record SnapshotList(String system, @Nullable String keyFile, List<Snapshot> entries) {}

  /// One snapshot.
  public record Snapshot(String uuid, String name, Instant takenAt) {}

  /// Whether it asks for nothing.
  public boolean isEmpty() {
    return !smb.isOn() && !nfs.isOn() && snapshots == null;
  }

  /// The directory that shows the snapshots. It lies beside the mount point, so the same parents
  /// protect it, and neither `umount` nor a program that walks the volume meets it.
  public String snapshotDirectory() {
    return mount.path() + ".snapshots";
  }

  /// Names its files, and its file system in NFS file handles. It is the same on every host.
  String key() {
    return keyOf(attachment);
  }

  static String keyOf(String attachment) {
    return UUID.nameUUIDFromBytes(attachment.getBytes(StandardCharsets.UTF_8)).toString();
  }
}
