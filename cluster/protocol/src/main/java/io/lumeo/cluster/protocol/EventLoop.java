package io.lumeo.cluster.protocol;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/// The single logical thread of a master, gateway or datanode, and its only source of time and
/// randomness. Tasks never overlap, so code on the loop needs no locks, but it must never block.
///
/// All methods may be called from any thread.
public interface EventLoop extends Executor {
  /// Returns the monotonic time in nanoseconds. Clock rates may differ by up to 10% between
  /// machines.
  long nanos();

  /// Returns the wall-clock time. It may jump, so it must not measure timeouts.
  Instant now();

  /// Returns the random generator, which may be used only on the loop.
  RandomGenerator random();

  /// Runs `task` on the loop after `delay`.
  Timer schedule(Duration delay, Runnable task);

  /// Runs a blocking `task` off the loop, concurrently with other such tasks. The result completes
  /// on the loop.
  <T> CompletableFuture<T> runBlocking(Callable<T> task);

  /// Terminates the process because of a bug: continuing after a broken invariant could corrupt
  /// data.
  void fatal(Throwable bug);

  /// Calls one of two callbacks when `future` completes. Unlike the future's own methods, this does
  /// not swallow errors: an exception from a callback, or a failure other than an
  /// [java.io.IOException], is [#fatal].
  default <T> void onComplete(
      CompletableFuture<T> future,
      Consumer<? super T> success,
      Consumer<ClusterException> failure) {
    var _ =
        future.whenComplete((value, thrown) -> {
          try {
            if (thrown == null) {
              success.accept(value);
            } else {
              failure.accept(ClusterException.of(thrown));
            }
          } catch (RuntimeException | Error bug) {
            fatal(bug);
          }
        });
  }

  /// A scheduled task.
  interface Timer {
    /// Cancels the task if it has not run yet.
    void cancel();
  }
}
