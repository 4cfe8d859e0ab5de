package io.lumeo.policies;

import java.time.Instant;
import java.util.Collections;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// The facts about a snapshot that retention decides by.
///
/// @param volume the uuid of the volume it was taken of, from its own tag: what the system calls
///   its origin is not an identity
/// @param createdAt when it was taken, or null if unknown
/// @param owner the id of the policy that made it, or null when none did
/// @param holds the names of those who want it kept
/// @param states what is being done with it, or has become of it
/// @param classes what its maker called it (`daily`, `before-upgrade`); shown, and never decided by
public record SnapshotFacts(
    String uuid,
    String name,
    String volume,
    @Nullable Instant createdAt,
    @Nullable String owner,
    SortedSet<String> holds,
    Set<State> states,
    SortedSet<String> classes) {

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
    /// Its store overflowed. Nothing can be read from it.
    INVALID
  }

  public SnapshotFacts {
    holds = Collections.unmodifiableSortedSet(new TreeSet<>(holds));
    states = Set.copyOf(states);
    classes = Collections.unmodifiableSortedSet(new TreeSet<>(classes));
  }

  /// A snapshot that does not exist yet, for dry runs and previews. Its name stands for its uuid.
  public static SnapshotFacts planned(String name, String volume, Instant at, String owner) {
    return new SnapshotFacts(
        name, name, volume, at, owner, new TreeSet<>(), Set.of(), new TreeSet<>());
  }

  /// Whether it will be there, and readable, if nobody deletes it.
  boolean canBeCountedOn() {
    return !is(State.MERGING) && !is(State.INVALID) && !is(State.MODIFIED);
  }

  boolean is(State state) {
    return states.contains(state);
  }
}
