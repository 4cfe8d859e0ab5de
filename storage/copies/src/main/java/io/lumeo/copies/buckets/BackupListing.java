package io.lumeo.copies.buckets;

import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.StorageSystemException.NotFound;
import io.lumeo.storage.StorageSystemException.Refused;
import io.lumeo.storage.naming.SnapshotSelector;
import java.time.Instant;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// A point-in-time listing of the backups in a bucket.
///
/// @param location the bucket's display name
/// @param backups oldest first, excluding the trash
/// @param trash oldest first
/// @param unreadable the error of each unreadable manifest, by id
/// @param readAt the time of the listing
public record BackupListing(
    String location,
    List<SnapshotBackup> backups,
    List<TrashedBackup> trash,
    SortedMap<String, String> unreadable,
    Instant readAt) {
  private static final String LATEST = "@latest";

  /// Finds a backup by `VOLUME@SNAPSHOT`, `VOLUME@latest`, or at least eight digits of its id.
  ///
  /// @throws NotFound if no backup outside the trash matches
  /// @throws Refused if the name is ambiguous
  public SnapshotBackup find(String name) throws StorageSystemException {
    var matching = matching(name, backups);
    if (matching.isEmpty() && !matching(name, trashed()).isEmpty()) {
      throw new NotFound(
          "%s is in the trash of %s".formatted(name, location),
          RemedyAction.RESTORE_TRASHED_BACKUP
              .of(location, name)
              .withInstruction("restore it with '{command}'"));
    }
    return requireOne(name, matching);
  }

  /// Like [#find], but searches the trash.
  ///
  /// @throws NotFound if no trashed backup matches
  /// @throws Refused if the name is ambiguous
  public SnapshotBackup findInTrash(String name) throws StorageSystemException {
    var matching = matching(name, trashed());
    if (matching.isEmpty()) {
      throw new NotFound(
          "the trash of %s has no backup %s".formatted(location, HumanFormat.sanitize(name)),
          RemedyAction.LIST_TRASHED_BACKUPS
              .of(location)
              .withInstruction("list the backups with '{command}'"));
    }
    return requireOne(name, matching);
  }

  /// Like [#find], but also searches the trash. `@latest` never selects a trashed backup.
  ///
  /// @throws NotFound if no backup matches
  /// @throws Refused if the name is ambiguous, as when it matches both inside and outside the trash
  public SnapshotBackup findAnywhere(String name) throws StorageSystemException {
    return name.endsWith(LATEST) ? find(name) : requireOne(name, matching(name, withTrash()));
  }

  /// The trashed backups whose retention has expired.
  public List<SnapshotBackup> expired(Instant now) {
    return trash.stream()
        .filter(it -> !it.expiresAt().isAfter(now))
        .map(TrashedBackup::backup)
        .toList();
  }

  /// All backups that reference chunks.
  List<SnapshotBackup> withTrash() {
    return Stream.concat(backups.stream(), trashed().stream()).toList();
  }

  private List<SnapshotBackup> trashed() {
    return trash.stream().map(TrashedBackup::backup).toList();
  }

  private List<SnapshotBackup> matching(String name, List<SnapshotBackup> candidates)
      throws Refused {
    var matching =
        candidates.stream()
            .filter(backup ->
                backup.manifest().name().equals(name)
                    || (name.length() >= 8 && backup.id().startsWith(name)))
            .toList();
    return matching.isEmpty() ? latest(name, candidates) : matching;
  }

  private SnapshotBackup requireOne(String name, List<SnapshotBackup> matching)
      throws StorageSystemException {
    if (matching.isEmpty()) {
      throw new NotFound(
          "%s has no backup %s".formatted(location, HumanFormat.sanitize(name)),
          RemedyAction.LIST_BACKUPS
              .of(location)
              .withInstruction("list the backups with '{command}'"));
    }
    if (matching.size() > 1) {
      throw new Refused(
          "%s has several backups that match %s; specify one by its id: %s"
              .formatted(
                  location,
                  name,
                  matching.stream()
                      .map(SnapshotBackup::shortId)
                      .collect(Collectors.joining(", "))));
    }
    return matching.getFirst();
  }

  /// The newest backup of each volume with that name: two hosts may share a prefix.
  private List<SnapshotBackup> latest(String name, List<SnapshotBackup> candidates) throws Refused {
    if (name.endsWith(LATEST) && !unreadable.isEmpty()) {
      throw new Refused(
          "cannot determine the latest backup because a manifest in %s is unreadable"
              .formatted(location),
          RemedyAction.LIST_BACKUPS
              .of(location)
              .withInstruction("specify a backup listed by '{command}'"));
    }
    var newest = new TreeMap<String, SnapshotBackup>();
    for (var backup : candidates) {
      if (name.equals(backup.manifest().volume() + LATEST)) {
        if (SnapshotSelector.isInFuture(backup.manifest().takenAt(), readAt)) {
          throw new Refused(
              "the selection is ambiguous, because %s is dated in the future (%s); check the clock, and select the snapshot by name"
                  .formatted(backup.manifest().name(), backup.manifest().takenAt()));
        }
        newest.put(backup.manifest().volumeUuid(), backup);
      }
    }
    return List.copyOf(newest.values());
  }
}
