package io.lumeo.lvm.inventory;

import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Caches the latest [HostState] for a few seconds of planning. Any change made here invalidates
/// it; changes by others are detected when a plan is applied. Thread-safe.
public final class HostStateCache {
  static final Duration KEPT = Duration.ofSeconds(10);

  private final InstantSource clock;
  private @Nullable HostState state;
  private long changes;

  public HostStateCache(InstantSource clock) {
    this.clock = clock;
  }

  /// The count of changes begun or ended; get it before reading the host.
  public synchronized long changes() {
    return changes;
  }

  /// Caches the state, unless a change overlapped it.
  public synchronized void keep(HostState seen, long changesBefore) {
    if (changes == changesBefore) {
      state = seen;
    }
  }

  /// Marks the start of a change.
  ///
  /// @return the token for [#end]
  public synchronized long begin() {
    state = null;
    return ++changes;
  }

  /// Marks the end of a change, and caches its final state unless another change overlapped.
  public synchronized void end(long begun, Optional<HostState> seen) {
    state = changes == begun ? seen.orElse(null) : null;
    changes++;
  }

  public synchronized Optional<HostState> recent() {
    var now = clock.instant();
    return Optional.ofNullable(state)
        .filter(seen -> !now.isBefore(seen.takenAt()) && now.isBefore(seen.takenAt().plus(KEPT)));
  }
}
