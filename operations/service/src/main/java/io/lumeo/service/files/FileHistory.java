package io.lumeo.service.files;

import io.lumeo.storage.naming.StorageAddress;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The versions of files in the snapshots, copies and backups of a volume.
///
/// @param versions by path, and then oldest first
/// @param snapshots how many were searched; a copy or backup counts only if its snapshot is gone
/// @param mounted how many of those had to be mounted
/// @param skipped why a place, snapshot or partition was not searched; versions there are missing
public record FileHistory(
    List<FileVersion> versions, int snapshots, int mounted, List<String> skipped) {
  /// The kind of place that has a version.
  public enum PlaceKind {
    SNAPSHOT,
    COPY,
    BACKUP
  }

  /// A snapshot, copy or backup.
  ///
  /// @param system the SYSTEM of its address, or its repository
  /// @param name `VOLUME@SNAPSHOT`
  /// @param id the UUID of a snapshot or copy, or the short ID of a backup
  public record VersionPlace(
      PlaceKind kind, String system, String name, String id, Instant takenAt) {
    /// `[SYSTEM:]VOLUME@SNAPSHOT`, or `REPOSITORY:VOLUME@SNAPSHOT`.
    public StorageAddress address() {
      return new StorageAddress(system, name);
    }
  }

  /// A state of a file. States differ in their type, size, modification time or change time.
  ///
  /// @param path from the root of its partition
  /// @param partition null if the volume has none
  /// @param snapshots how many have it
  /// @param first the oldest of those
  /// @param last the newest of those
  /// @param deletedIn the one after `last`, if that has nothing at the path
  public record FileVersion(
      String path,
      @Nullable Integer partition,
      FileBrowserService.EntryType type,
      long sizeBytes,
      Instant modifiedAt,
      int snapshots,
      VersionPlace first,
      VersionPlace last,
      @Nullable VersionPlace deletedIn) {
    /// The path as a restore takes it: `/etc/fstab`, or `2:/etc/fstab`.
    public String diskPath() {
      return new DiskPath(partition, path).toString();
    }
  }
}
