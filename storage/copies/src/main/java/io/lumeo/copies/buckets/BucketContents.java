package io.lumeo.copies.buckets;

import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.NotFound;
import io.lumeo.storage.StorageFailure.Refused;
import io.lumeo.storage.naming.SnapshotSelector;
import java.time.Instant;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// A point-in-time listing of the backups in a bucket.
///
/// @param place the bucket's display name
/// @param copies oldest first, excluding the trash
/// @param trash oldest first
/// @param unreadable the error of each unreadable manifest, by id
/// @param readAt the time of the listing
public record BucketContents(
    String place,
    List<StoredCopy> copies,
    List<TrashedCopy> trash,
    SortedMap<String, String> unreadable,
    Instant readAt) {
  private static final String LATEST = "@latest";

  /// Finds a backup by `VOLUME@SNAPSHOT`, `VOLUME@latest`, or at least eight digits of its id.
  ///
  /// @throws NotFound if no backup outside the trash matches
  /// @throws Refused if the name is ambiguous
  public StoredCopy find(String name) throws StorageFailure {
    var meant = meant(name, copies);
    if (meant.isEmpty() && !meant(name, trashed()).isEmpty()) {
      throw new NotFound(
          "%s is in the trash of %s".formatted(name, place),
          RemedyAction.RESTORE_TRASHED_BACKUP
              .of(place, name)
              .withInstruction("restore it with '{command}'"));
    }
    return only(name, meant);
  }

  /// Like [#find], but searches the trash.
  ///
  /// @throws NotFound if no trashed backup matches
  /// @throws Refused if the name is ambiguous
  public StoredCopy findInTrash(String name) throws StorageFailure {
    var meant = meant(name, trashed());
    if (meant.isEmpty()) {
      throw new NotFound(
          "the trash of %s has no backup %s".formatted(place, HumanFormat.sanitize(name)),
          RemedyAction.LIST_TRASHED_BACKUPS
              .of(place)
              .withInstruction("list the backups with '{command}'"));
    }
    return only(name, meant);
  }

  /// Like [#find], but also searches the trash. `@latest` never selects a trashed backup.
  ///
  /// @throws NotFound if no backup matches
  /// @throws Refused if the name is ambiguous, as when it matches both inside and outside the trash
  public StoredCopy findAnywhere(String name) throws StorageFailure {
    return name.endsWith(LATEST) ? find(name) : only(name, meant(name, withTrash()));
  }

  /// The trashed backups whose retention has expired.
  public List<StoredCopy> expired(Instant now) {
    return trash.stream().filter(it -> !it.until().isAfter(now)).map(TrashedCopy::copy).toList();
  }

  /// All backups that reference chunks.
  List<StoredCopy> withTrash() {
    return Stream.concat(copies.stream(), trashed().stream()).toList();
  }

  private List<StoredCopy> trashed() {
    return trash.stream().map(TrashedCopy::copy).toList();
  }

  private List<StoredCopy> meant(String name, List<StoredCopy> among) throws Refused {
    var meant =
        among.stream()
            .filter(copy ->
                copy.manifest().name().equals(name)
                    || (name.length() >= 8 && copy.id().startsWith(name)))
            .toList();
    return meant.isEmpty() ? latest(name, among) : meant;
  }

  private StoredCopy only(String name, List<StoredCopy> meant) throws StorageFailure {
    if (meant.isEmpty()) {
      throw new NotFound(
          "%s has no backup %s".formatted(place, HumanFormat.sanitize(name)),
          RemedyAction.LIST_BACKUPS.of(place).withInstruction("list the backups with '{command}'"));
    }
    if (meant.size() > 1) {
      throw new Refused(
          "%s has several backups that match %s; specify one by its id: %s"
              .formatted(
                  place,
                  name,
                  meant.stream().map(StoredCopy::shortId).collect(Collectors.joining(", "))));
    }
    return meant.getFirst();
  }

  /// The newest backup of each volume with that name: two hosts may share a prefix.
  private List<StoredCopy> latest(String name, List<StoredCopy> among) throws Refused {
    if (name.endsWith(LATEST) && !unreadable.isEmpty()) {
      throw new Refused(
          "cannot determine the latest backup because a manifest in %s is unreadable".formatted(place),
          RemedyAction.LIST_BACKUPS
              .of(place)
              .withInstruction("specify a backup listed by '{command}'"));
    }
    var newest = new TreeMap<String, StoredCopy>();
    for (var copy : among) {
      if (name.equals(copy.manifest().volume() + LATEST)) {
        if (SnapshotSelector.isInFuture(copy.manifest().takenAt(), readAt)) {
          throw new Refused(
              "the selection is ambiguous, because %s is dated in the future (%s); check the clock, and select the snapshot by name"
                  .formatted(copy.manifest().name(), copy.manifest().takenAt()));
        }
        newest.put(copy.manifest().volumeUuid(), copy);
      }
    }
    return List.copyOf(newest.values());
  }
}
