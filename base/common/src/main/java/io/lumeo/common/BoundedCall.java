package io.lumeo.common;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// A call that may hang, even in the kernel, where an interrupt has no effect. It runs on a daemon
/// thread of its own, so that the caller can stop waiting. A query that is repeated belongs in
/// [BoundedProbes]. Thread-safe.
public final class BoundedCall<T> {
  private final FutureTask<T> task;

  /// How a wait for a call has ended.
  public sealed interface Outcome<T> {
    /// Returns the call's result, or empty if it is overdue.
    ///
    /// @throws InterruptedIOException if the wait was interrupted
    /// @throws IOException that the call threw, or with anything else that it threw as the cause
    default Optional<T> result() throws IOException {
      return switch (this) {
        case Returned<T> returned -> Optional.of(returned.value());
        case Overdue<T> _ -> Optional.empty();
        case Threw<T>(var cause) ->
            throw cause instanceof IOException failure ? failure : new IOException(cause);
        case Interrupted<T> _ -> throw new InterruptedIOException("interrupted");
      };
    }
  }

  /// The call has returned.
  public record Returned<T>(T value) implements Outcome<T> {}

  /// The call has thrown.
  public record Threw<T>(Throwable cause) implements Outcome<T> {}

  /// The call had not ended at the timeout.
  public record Overdue<T>() implements Outcome<T> {}

  /// The waiting thread was interrupted. Its interrupt stays set.
  public record Interrupted<T>() implements Outcome<T> {}

  private BoundedCall(FutureTask<T> task) {
    this.task = task;
  }

  /// Starts a call, which must not return null.
  public static <T> BoundedCall<T> start(String threadName, Callable<T> call) {
    var task = new FutureTask<>(call);
    Thread.ofPlatform().daemon().name(threadName).start(task);
    return new BoundedCall<>(task);
  }

  /// Waits for the call, and lets it continue if it has not ended. Not for a cancelled call.
  public Outcome<T> await(Duration timeout) {
    try {
      return new Returned<>(task.get(timeout.toNanos(), TimeUnit.NANOSECONDS));
    } catch (ExecutionException e) {
      return new Threw<>(Objects.requireNonNull(e.getCause()));
    } catch (TimeoutException _) {
      return new Overdue<>();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return new Interrupted<>();
    }
  }

  /// Waits for the call, and [cancels][#cancel] it if it has not ended.
  public Outcome<T> awaitOrCancel(Duration timeout) {
    var outcome = await(timeout);
    var _ = cancel();
    return outcome;
  }

  /// Interrupts the call, which closes a channel that it is using, and discards its result.
  ///
  /// @return false if it had ended already
  public boolean cancel() {
    return task.cancel(true);
  }

  /// Whether the call has ended or is cancelled.
  public boolean isDone() {
    return task.isDone();
  }
}
