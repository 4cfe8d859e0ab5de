package io.lumeo.cluster.protocol;

/// Lets a thread that may block run a task on an event loop, and wait for the result.
public interface LoopCaller {
  /// For a caller that is on the loop already, or has none.
  LoopCaller DIRECT =
      new LoopCaller() {
        @Override
        public <T, E extends Exception> T call(Task<T, E> task) throws E {
          return task.run();
        }
      };

  /// A task with a result.
  interface Task<T, E extends Exception> {
    /// Runs on the loop.
    ///
    /// @throws E if it fails
    T run() throws E;
  }

  /// A task without a result.
  interface Action<E extends Exception> {
    /// Runs on the loop.
    ///
    /// @throws E if it fails
    void run() throws E;
  }

  /// Runs a task and returns its result.
  ///
  /// @throws E if the task does
  <T, E extends Exception> T call(Task<T, E> task) throws E;

  /// Runs an action.
  ///
  /// @throws E if the action does
  default <E extends Exception> void run(Action<E> action) throws E {
    var _ =
        call(() -> {
          action.run();
          return Ack.OK;
        });
  }
}
