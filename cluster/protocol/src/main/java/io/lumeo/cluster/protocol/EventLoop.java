package io.lumeo.cluster.protocol;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/// The single logical thread that a master, gateway or datanode runs on, and its only source of
/// time and chance. Tasks never overlap, so the code on a loop needs no locks; it must never block.
///
/// All methods may be called from any thread.
public interface EventLoop extends Executor {
  /// A monotonic clock. Its rate may differ by up to a tenth between machines.
  long nanos();

  /// The time of day, for display only: it may jump.
  Instant now();

  /// For use on the loop.
  RandomGenerator random();

  /// Runs `task` on the loop after `delay`.
  Timer schedule(Duration delay, Runnable task);

  /// Runs `task`, which may wait for a disk, beside the loop and beside other such tasks. The
  /// result completes on the loop.
  <T> CompletableFuture<T> blocking(Callable<T> task);

  /// Ends the process because of a bug: after something that cannot happen, going on risks data.
  void fatal(Throwable bug);

  /// Calls one of two actions when `future` completes. Unlike with the methods of the future, a bug
  /// in either, or a failure that is no [IOException], is not lost but [#fatal].
  default <T> void when(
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
    /// Keeps it from running, if it has not yet.
    void cancel();
  }
}
