package io.lumeo.policies;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// The attributes of a snapshot that retention uses.
///
/// @param volume the uuid of the source volume, from the snapshot's tag, since the system's origin
///   field is not a stable identity
/// @param createdAt the creation time, or null if unknown
/// @param owner the id of the policy that created it, or null
/// @param holds the names of its holds
/// @param states its current states
/// @param classes display labels (`daily`, `before-upgrade`), which never affect retention
@RecordBuilder
public record RetentionCandidate(
    String uuid,
    String name,
    String volume,
    @Nullable Instant createdAt,
    @Nullable String owner,
    SortedSet<String> holds,
    Set<State> states,
    SortedSet<String> classes)
    implements RetentionCandidateRecordBuilder.With {

  /// States that make a snapshot undeletable or unreliable.
  public enum State {
    /// It is open: a mount, a backup, a clone being made.
    OPEN,
    /// It is being merged into its origin, and will then be gone.
    MERGING,
    /// It is being verified.
    UNDER_INSPECTION,
    /// It was renamed or made writable, so it may be in use as something else.
    MODIFIED,
    /// It is the newest of its volume, although a wrong clock has given an older one a later date.
    MISDATED_NEWEST,
    /// Its policy's id now stands for other volumes than the one that it was taken of.
    OUT_OF_SCOPE,
    /// Some of its data is known to be wrong or unreadable.
    DAMAGED,
    /// It has salvaged data, with zeroes or wrong bytes where the source of that was damaged.
    SALVAGED,
    /// Its store overflowed. Nothing can be read from it.
    INVALID
  }

  public RetentionCandidate {
    holds = Collections.unmodifiableSortedSet(new TreeSet<>(holds));
    states = Set.copyOf(states);
    classes = Collections.unmodifiableSortedSet(new TreeSet<>(classes));
  }

  /// A snapshot that does not exist yet, for dry runs and previews. Its name stands for its uuid.
  public static RetentionCandidate planned(String name, String volume, Instant at, String owner) {
    return new RetentionCandidate(
        name, name, volume, at, owner, new TreeSet<>(), Set.of(), new TreeSet<>());
  }

  /// Returns a copy that is [State#MISDATED_NEWEST] if its UUID is one of these.
  public RetentionCandidate markedIfMisdated(Set<String> misdatedNewest) {
    return misdatedNewest.contains(uuid) ? marked(State.MISDATED_NEWEST) : this;
  }

  /// Returns a copy that also has this state.
  public RetentionCandidate marked(State state) {
    var marked = EnumSet.of(state);
    marked.addAll(states);
    return withStates(marked);
  }

  /// Returns a copy that is [State#SALVAGED] if `isSalvaged`.
  public RetentionCandidate markedIfSalvaged(boolean isSalvaged) {
    return isSalvaged ? marked(State.SALVAGED) : this;
  }

  /// Returns whether neither a hold nor a state keeps it from being deleted to free space.
  public boolean isDispensable() {
    return holds.isEmpty() && Set.of(State.SALVAGED).containsAll(states);
  }

  /// Returns the newest intact one of a volume's snapshots, if damaged or salvaged ones have
  /// followed it. No policy deletes it.
  public static Optional<RetentionCandidate> lastIntact(List<RetentionCandidate> newestFirst) {
    return newestWithout(Set.of(State.DAMAGED, State.SALVAGED), newestFirst);
  }

  /// Returns the newest snapshot that has none of some states, unless it is the newest of all.
  static Optional<RetentionCandidate> newestWithout(
      Set<State> faults, List<RetentionCandidate> newestFirst) {
    return newestFirst.stream()
        .filter(snapshot -> Collections.disjoint(snapshot.states, faults))
        .findFirst()
        .filter(snapshot -> !snapshot.equals(newestFirst.getFirst()));
  }

  /// Returns whether the snapshot stays readable and unchanged until it is deleted.
  boolean isReliable() {
    return !is(State.MERGING) && !is(State.INVALID) && !is(State.MODIFIED);
  }

  boolean is(State state) {
    return states.contains(state);
  }
}
