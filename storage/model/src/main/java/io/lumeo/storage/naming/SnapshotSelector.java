package io.lumeo.storage.naming;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthStatus;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZonedDateTime;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Selects a snapshot by name or by time: `photos@monday`, `photos@latest`, `photos@yesterday`,
/// `photos@2026-12-24`. A day means the newest snapshot at the end of that day. A real name wins
/// over a time.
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
    var cutoff = cutoff(selector);
    if (cutoff.isEmpty()) {
      return names.snapshot(path);
    }
    var newest = newestBefore(cutoff.get(), volume, all);
    if (newest.tags().contains(VolumeTags.SALVAGED)) {
      throw new StorageException.Damaged(
          "%s is %s, which was salvaged from damaged data; specify that or an older snapshot by name"
              .formatted(HumanFormat.sanitize(path), names.address(newest).quoted()));
    }
    return newest;
  }

  /// Whether the text after `@` is a time expression. A snapshot with that name takes precedence.
  public static boolean isTime(String selector) {
    return selector.equals("latest") || selector.equals("yesterday") || isDay(selector);
  }

  private static boolean isDay(String selector) {
    return selector.matches("\\d{4}-\\d\\d-\\d\\d");
  }

  /// The volume's readable snapshots.
  private List<Volume> snapshotsOf(String volume) throws StorageException {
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

  private static boolean isReadable(Volume snapshot) {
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

  /// The exclusive upper time bound; empty if the text is not a time expression.
  private Optional<Instant> cutoff(String selector) throws StorageException {
    if (selector.equals("latest")) {
      return Optional.of(Instant.MAX);
    }
    if (selector.equals("yesterday")) {
      return Optional.of(endOf(now.toLocalDate().minusDays(1)));
    }
    try {
      return isDay(selector) ? Optional.of(endOf(LocalDate.parse(selector))) : Optional.empty();
    } catch (DateTimeParseException e) {
      throw new StorageException.NotFound(
          "%s is neither a snapshot nor a valid date; expected YEAR-MONTH-DAY".formatted(selector));
    }
  }

  private Instant endOf(LocalDate day) {
    return day.plusDays(1).atStartOfDay(now.getZone()).toInstant();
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
