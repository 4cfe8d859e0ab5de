package io.lumeo.storage.naming;

import io.lumeo.block.StorageException;
import io.lumeo.storage.Volume;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/// Snapshots or backups in the order of their creation. Every decision about which one is newer
/// goes through this class, because a recorded date may come from a wrong clock.
///
/// A sequence number decides wherever all items have one. A selection that depends on an
/// implausible date is refused.
public final class Timeline<T> {
  /// How far the clocks of two hosts may differ.
  private static final Duration CLOCK_TOLERANCE = Duration.ofMinutes(5);

  private final List<T> oldestFirst;
  private final Function<T, Instant> dateOf;
  private final boolean isSequenced;

  private Timeline(List<T> oldestFirst, Function<T, Instant> dateOf, boolean isSequenced) {
    this.oldestFirst = oldestFirst;
    this.dateOf = dateOf;
    this.isSequenced = isSequenced;
  }

  /// Orders items. Equal ones keep their order.
  ///
  /// @param sequenceOf a number that increases with each item, independently of any clock
  public static <T> Timeline<T> of(
      Collection<T> items, Function<T, Optional<Long>> sequenceOf, Function<T, Instant> dateOf) {
    boolean isSequenced = items.stream().map(sequenceOf).allMatch(Optional::isPresent);
    var order =
        Comparator.comparingLong((T item) -> isSequenced ? sequenceOf.apply(item).orElseThrow() : 0)
            .thenComparing(dateOf);
    return new Timeline<>(items.stream().sorted(order).toList(), dateOf, isSequenced);
  }

  /// Orders the snapshots of one volume.
  public static Timeline<Volume> ofSnapshots(Collection<Volume> snapshots) {
    boolean haveOneKind = snapshots.stream().map(Volume::kind).distinct().count() == 1;
    // Dates have whole seconds. Copies with the same date were made in the order of their
    // snapshots.
    Comparator<Volume> byArrival =
        Comparator.comparingLong(
            one -> Objects.requireNonNullElse(one.attributes().sequence(), 0L));
    return of(
        snapshots.stream().sorted(byArrival.thenComparing(Volume::name)).toList(),
        one -> sequenceOf(one).filter(_ -> haveOneKind),
        one -> Objects.requireNonNullElse(one.createdAt(), Instant.EPOCH));
  }

  /// A snapshot's place among those of its volume; empty for a copy, or if its system records none.
  public static Optional<Long> sequenceOf(Volume snapshot) {
    return Optional.ofNullable(snapshot.attributes().sequence())
        .filter(_ -> VolumeTags.copySourceIn(snapshot.tags()).isEmpty());
  }

  /// The [sequence][#sequenceOf] of a snapshot, or of the one that it is a copy of. A recovered
  /// volume begins its sequence again, so this orders only snapshots of the same date.
  public static Optional<Long> originalSequenceOf(Volume snapshot) {
    return VolumeTags.copySourceIn(snapshot.tags()).isPresent()
        ? VolumeTags.sourceSequenceIn(snapshot.tags())
        : sequenceOf(snapshot);
  }

  /// Whether a snapshot was created before another of the same volume.
  public static boolean isOlder(Volume snapshot, Volume other) {
    return !ofSnapshots(List.of(snapshot, other))
        .oldestFirst
        .getFirst()
        .uuid()
        .equals(other.uuid());
  }

  /// Whether a date is so far ahead that one of the two clocks must be wrong.
  public static boolean isInFuture(Instant date, Instant now) {
    return date.isAfter(now.plus(CLOCK_TOLERANCE));
  }

  /// Appends items that are all known to be newer.
  public Timeline<T> followedBy(Timeline<T> newer) {
    return new Timeline<>(
        Stream.concat(oldestFirst.stream(), newer.oldestFirst.stream()).toList(),
        dateOf,
        isSequenced && newer.isSequenced);
  }

  public List<T> oldestFirst() {
    return oldestFirst;
  }

  /// The newest item, if an older one has a later date. Rules that go by date would discard it
  /// first.
  public Optional<T> misdatedNewest() {
    return oldestFirst.reversed().stream()
        .findFirst()
        .filter(
            newest -> oldestFirst.stream().map(dateOf).anyMatch(dateOf.apply(newest)::isBefore));
  }

  /// The newest item that is not dated in the future. Use it where an older item is the safe
  /// answer, as in an alert about age.
  public Optional<T> newestPlausible(Instant now) {
    return oldestFirst.reversed().stream()
        .filter(item -> !isInFuture(dateOf.apply(item), now))
        .findFirst();
  }

  /// The newest item that was created before a time.
  ///
  /// @param cutoff exclusive; [Instant#MAX] for the newest of all
  /// @param nameOf names an item in a message
  /// @throws StorageException.Refused if the answer depends on a date in the future, or on dates
  ///   that contradict the order of creation
  public Optional<T> newestBefore(Instant cutoff, Instant now, Function<T, String> nameOf)
      throws StorageException.Refused {
    boolean isPastCutoff = false;
    for (var item : isSequenced && cutoff.equals(Instant.MAX) ? List.<T>of() : oldestFirst) {
      var date = dateOf.apply(item);
      if (isInFuture(date, now)) {
        throw ambiguous("%s is dated in the future (%s)".formatted(nameOf.apply(item), date));
      }
      if (isPastCutoff && date.isBefore(cutoff)) {
        throw ambiguous(
            "%s is dated before an older one (the timestamps are out of order)"
                .formatted(nameOf.apply(item)));
      }
      isPastCutoff = !date.isBefore(cutoff);
    }
    return oldestFirst.reversed().stream()
        .filter(item -> dateOf.apply(item).isBefore(cutoff))
        .findFirst();
  }

  private static StorageException.Refused ambiguous(String reason) {
    return new StorageException.Refused(
        "the selection is ambiguous, because %s; check the clock, and select by name"
            .formatted(reason));
  }
}
