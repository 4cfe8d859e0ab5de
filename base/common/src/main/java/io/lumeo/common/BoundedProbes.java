package io.lumeo.common;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/// Runs queries that may hang in the kernel, where an interrupt has no effect, and waits for each
/// only for a limited time. A query that has timed out is not started again until it has returned,
/// so threads do not pile up. Thread-safe.
public final class BoundedProbes {
  private final Duration timeout;
  private final Map<Object, Future<?>> overdue = new ConcurrentHashMap<>();

  public BoundedProbes(Duration timeout) {
    this.timeout = timeout;
  }

  /// Returns the result of a query, or empty if it is overdue or the caller is interrupted.
  ///
  /// @param subject equal for the queries that would hang for the same reason
  public <T> Optional<T> ask(Object subject, Supplier<T> query) {
    overdue.values().removeIf(Future::isDone);
    if (overdue.containsKey(subject)) {
      return Optional.empty();
    }
    var task = new FutureTask<>(query::get);
    Thread.ofPlatform().daemon().name("probe").start(task);
    try {
      return Optional.of(task.get(timeout.toNanos(), TimeUnit.NANOSECONDS));
    } catch (TimeoutException _) {
      overdue.put(subject, task);
      return Optional.empty();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof Error error) {
        throw error;
      }
      throw e.getCause() instanceof RuntimeException failure
          ? failure
          : new IllegalStateException(e);
    }
  }
}
