package io.lumeo.storage.naming;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthStatus;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Selects a snapshot by name or by [time][TimeExpression]: `photos@before-upgrade`,
/// `photos@latest`, `photos@2026-12-24T18:00`. A real name wins over a time.
///
/// [Timeline] decides which snapshot is newer.
///
/// On a system that holds copies of a volume's snapshots but not the volume, its name selects among
/// the copies.
///
/// @param now in the zone whose days are meant
public record SnapshotSelector(VolumeNameResolver names, ZonedDateTime now) {

  /// The snapshot that the [path][StorageAddress#path] of an address selects.
  ///
  /// @throws StorageException.NotFound if no snapshot matches
  /// @throws StorageException.Refused if the selection is ambiguous
  public Volume select(String path) throws StorageException {
    int at = path.lastIndexOf('@');
    if (at < 0 || names.isVolumeOrSnapshot(path)) {
      return names.snapshot(path);
    }
    var volume = path.substring(0, at);
    var selector = path.substring(at + 1);
    var all = snapshotsOf(volume);
    var named = all.stream().filter(snapshot -> snapshot.name().equals(selector)).toList();
    if (named.size() == 1) {
      return named.getFirst();
    }
    if (!TimeExpression.matches(selector)) {
      return names.snapshot(path);
    }
    var cutoff = TimeExpression.end(selector, now);
    if (TimeExpression.isWeekday(selector)
        && (names.isInTrash(path) || all.stream().noneMatch(it -> takenAt(it).isBefore(cutoff)))) {
      return names.snapshot(path); // reports it as a name
    }
    var newest = newestBefore(cutoff, volume, all);
    if (newest.tags().contains(VolumeTags.SALVAGED)) {
      throw new StorageException.Damaged(
          "%s is %s, which was salvaged from damaged data; specify that or an older snapshot by name"
              .formatted(HumanFormat.sanitize(path), names.address(newest).quoted()));
    }
    return newest;
  }

  /// The readable snapshots of a volume, or else its copies on this system, in no order.
  ///
  /// @throws StorageException.Refused if the name is ambiguous
  public List<Volume> snapshotsOf(String volume) throws StorageException {
    var snapshots =
        names.isVolumeOrSnapshot(volume)
            ? names.inventory().snapshotsOf(names.volumeOrSnapshot(volume).uuid()).stream()
            : copiesOf(volume);
    var readable = snapshots.filter(SnapshotSelector::isReadable).toList();
    var uuids = readable.stream().map(Volume::uuid).collect(Collectors.toSet());
    return readable.stream()
        .filter(one -> VolumeTags.copySourceIn(one.tags()).filter(uuids::contains).isEmpty())
        .toList();
  }

  private Stream<Volume> copiesOf(String volume) throws StorageException {
    var copies = names.copiesOf(volume).stream().filter(SnapshotSelector::isReadable).toList();
    if (copies.stream().map(Volume::origin).distinct().count() > 1) {
      throw new StorageException.Refused(
          ("several volumes named %s have copies here; specify the copy by its own name,"
                  + " such as %s")
              .formatted(HumanFormat.sanitize(volume), names.address(copies.getLast()).quoted()));
    }
    return copies.stream();
  }

  /// Whether an object is a snapshot or complete copy that has its original content, and is not in
  /// the trash.
  public static boolean isReadable(Volume snapshot) {
    return snapshot.isSnapshot()
        && snapshot.createdAt() != null
        && snapshot.health().state() != HealthStatus.State.INVALID
        && !VolumeNameResolver.isTrashed(snapshot)
        && !VolumeTags.isIncompleteCopy(snapshot.tags())
        && !snapshot.tags().contains(VolumeTags.DIVERGED)
        && !snapshot.tags().contains(VolumeTags.VERIFY);
  }

  private static Instant takenAt(Volume snapshot) {
    return Objects.requireNonNull(snapshot.createdAt());
  }

  private Volume newestBefore(Instant cutoff, String volume, List<Volume> all)
      throws StorageException {
    if (all.isEmpty()) {
      throw new StorageException.NotFound(
          "%s has no snapshot".formatted(names.address(names.volumeOrSnapshot(volume)).quoted()),
          RemedyAction.CREATE_SNAPSHOT.of().withInstruction("create one with '{command}'"));
    }
    var timeline = Timeline.ofSnapshots(all);
    var oldest = timeline.oldestFirst().getFirst();
    return timeline
        .newestBefore(cutoff, now.toInstant(), one -> names.address(one).quoted())
        .orElseThrow(() ->
            new StorageException.NotFound(
                "%s has no snapshot that old; its oldest is %s, from %s"
                    .formatted(
                        HumanFormat.sanitize(volume),
                        names.address(oldest).quoted(),
                        LocalDate.ofInstant(takenAt(oldest), now.getZone()))));
  }
}
