package io.lumeo.changes;

import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.plan.Plan;
import java.io.IOException;
import java.util.Optional;

/// Plans and applies a change again while concurrent changes make its plan stale. After the system
/// has rejected a plan, a [ReplanLock] keeps other writers out.
final class ReplanLoop {
  private static final int MAX_ATTEMPTS = 3;

  /// Plans a change and applies it, once.
  @FunctionalInterface
  interface Attempt<R> {
    Ending<R> run(boolean isFirst) throws IOException;
  }

  /// Returns or throws the result of a change whose last attempt was stale.
  @FunctionalInterface
  interface Fallback<R> {
    R get() throws IOException;
  }

  /// How an attempt has ended.
  sealed interface Ending<R> {}

  /// The attempt has a result, good or bad.
  record Finished<R>(R result) implements Ending<R> {}

  /// The attempt has changed nothing, and another may succeed.
  ///
  /// @param rejected the plan, if it got as far as the system
  record Stale<R>(Optional<Plan> rejected, Fallback<R> fallback) implements Ending<R> {}

  private ReplanLoop() {}

  static <R> R run(StorageSystem system, Attempt<R> attempt) throws IOException {
    try (var lock = new ReplanLock(system)) {
      for (var number = 1; ; number++) {
        switch (attempt.run(number == 1)) {
          case Finished<R> finished -> {
            return finished.result();
          }
          case Stale<R> stale -> {
            if (number == MAX_ATTEMPTS) {
              return stale.fallback().get();
            }
            if (stale.rejected().isPresent()) {
              lock.acquireAfter(stale.rejected().get());
            }
          }
        }
      }
    }
  }
}
