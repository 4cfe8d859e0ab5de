package io.lumeo.copies.buckets;

import io.lumeo.common.text.Words;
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

/// The copies in a bucket, as one look found them.
///
/// @param place the bucket's name for people
/// @param copies oldest first, without those in the trash
/// @param trash oldest first
/// @param unreadable why a manifest cannot be read, by its id
/// @param readAt when the bucket was listed
public record BucketContents(
    String place,
    List<StoredCopy> copies,
    List<TrashedCopy> trash,
    SortedMap<String, String> unreadable,
    Instant readAt) {
  private static final String LATEST = "@latest";

  /// Finds a copy by `VOLUME@SNAPSHOT`, `VOLUME@latest`, or at least eight digits of its id.
  ///
  /// @throws StorageFailure if that is none, or several
  public StoredCopy find(String name) throws StorageFailure {
    var meant = meant(name, copies);
    if (meant.isEmpty() && !meant(name, trashed()).isEmpty()) {
      throw new NotFound(
          "%s is in the trash of %s".formatted(name, place),
          RemedyAction.RESTORE_TRASHED_BACKUP
              .of(place, name)
              .withInstruction("'{command}' brings it back"));
    }
    return only(name, meant);
  }

  /// The same in the trash.
  public StoredCopy findInTrash(String name) throws StorageFailure {
    var meant = meant(name, trashed());
    if (meant.isEmpty()) {
      throw new NotFound(
          "the trash of %s has no copy %s".formatted(place, Words.printable(name)),
          RemedyAction.LIST_TRASHED_BACKUPS
              .of(place)
              .withInstruction("'{command}' shows those it has"));
    }
    return only(name, meant);
  }

  /// The same in both. A name that is in both is ambiguous, and the latest is never in the trash.
  public StoredCopy findAnywhere(String name) throws StorageFailure {
    return name.endsWith(LATEST) ? find(name) : only(name, meant(name, withTrash()));
  }

  /// The copies whose time in the trash is over.
  public List<StoredCopy> expired(Instant now) {
    return trash.stream().filter(it -> !it.until().isAfter(now)).map(TrashedCopy::copy).toList();
  }

  /// All copies that need their chunks.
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
          "%s has no copy %s".formatted(place, Words.printable(name)),
          RemedyAction.LIST_BACKUPS.of(place).withInstruction("'{command}' shows those it has"));
    }
    if (meant.size() > 1) {
      throw new Refused(
          "%s has several copies that %s may mean; name one by its id: %s"
              .formatted(
                  place,
                  name,
                  meant.stream().map(StoredCopy::shortId).collect(Collectors.joining(", "))));
    }
    return meant.getFirst();
  }

  /// The newest copy of each volume with that name: two hosts may share a prefix.
  private List<StoredCopy> latest(String name, List<StoredCopy> among) throws Refused {
    if (name.endsWith(LATEST) && !unreadable.isEmpty()) {
      throw new Refused(
          "a manifest in %s cannot be read, and may be the latest".formatted(place),
          RemedyAction.LIST_BACKUPS
              .of(place)
              .withInstruction("name a copy that '{command}' shows"));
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
