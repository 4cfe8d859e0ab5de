package io.lumeo.lvm.inventory;

import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Caches the latest [LvmHostState] for a few seconds of planning. Any change made here invalidates
/// it; changes by others are detected when a plan is applied. Thread-safe.
public final class LvmHostStateCache {
  static final Duration TIME_TO_LIVE = Duration.ofSeconds(10);

  private final InstantSource clock;
  private @Nullable LvmHostState state;
  private long changeCount;

  public LvmHostStateCache(InstantSource clock) {
    this.clock = clock;
  }

  /// The count of changes begun or ended; get it before reading the host.
  public synchronized long changeCount() {
    return changeCount;
  }

  /// Caches the state, unless a change overlapped it.
  public synchronized void put(LvmHostState seen, long changesBefore) {
    if (changeCount == changesBefore) {
      state = seen;
    }
  }

  /// Marks the start of a change.
  ///
  /// @return the token for [#endChange]
  public synchronized long beginChange() {
    state = null;
    return ++changeCount;
  }

  /// Marks the end of a change, and caches its final state unless another change overlapped.
  public synchronized void endChange(long begun, Optional<LvmHostState> seen) {
    state = changeCount == begun ? seen.orElse(null) : null;
    changeCount++;
  }

  public synchronized Optional<LvmHostState> recent() {
    var now = clock.instant();
    return Optional.ofNullable(state)
        .filter(seen ->
            !now.isBefore(seen.takenAt()) && now.isBefore(seen.takenAt().plus(TIME_TO_LIVE)));
  }
}
