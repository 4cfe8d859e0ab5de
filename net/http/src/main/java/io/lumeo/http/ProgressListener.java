package io.lumeo.http;

/// Receives the progress of a request, for a client or for the task that runs it.
@FunctionalInterface
public interface ProgressListener {
  /// Ignores progress and never cancels.
  ProgressListener NONE = (_, _) -> true;

  /// Reports `done` of `total`, in any unit. Returns false if the work should stop.
  boolean update(long done, long total);

  /// Reports why the work is held up, until it makes progress again.
  default void waiting(String reason) {}

  /// Reports the id of the plan that executes the request.
  default void linkPlan(String plan) {}
}
