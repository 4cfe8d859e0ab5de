package io.lumeo.common;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/// Runs each query as a [BoundedCall]. A query that has timed out is not started again until it has
/// returned, so threads do not pile up. Thread-safe.
public final class BoundedProbes {
  private final Duration timeout;
  private final Map<Object, BoundedCall<?>> overdue = new ConcurrentHashMap<>();

  public BoundedProbes(Duration timeout) {
    this.timeout = timeout;
  }

  /// Returns the result of a query, or empty if it is overdue or the caller is interrupted.
  ///
  /// @param subject equal for the queries that would hang for the same reason
  public <T> Optional<T> ask(Object subject, Supplier<T> query) {
    overdue.values().removeIf(BoundedCall::isDone);
    if (overdue.containsKey(subject)) {
      return Optional.empty();
    }
    BoundedCall<T> call = BoundedCall.start("probe", query::get);
    return switch (call.await(timeout)) {
      case BoundedCall.Returned<T> returned -> Optional.of(returned.value());
      case BoundedCall.Overdue<T> _ -> {
        overdue.put(subject, call);
        yield Optional.empty();
      }
      case BoundedCall.Interrupted<T> _ -> Optional.empty();
      case BoundedCall.Threw<T>(Error error) -> throw error;
      case BoundedCall.Threw<T>(RuntimeException failure) -> throw failure;
      case BoundedCall.Threw<T>(var other) -> throw new IllegalStateException(other);
    };
  }
}
