package io.lumeo.service;

import io.lumeo.common.ProgressMonitor;

/// A progress listener that is closed when its work ends.
public interface ProgressScope extends ProgressMonitor, AutoCloseable {
  /// Ignores progress and never cancels.
  ProgressScope NONE =
      new ProgressScope() {
        @Override
        public void report(String what, long done, long total) {}

        @Override
        public boolean isCancelled() {
          return false;
        }
      };

  @Override
  default void close() {}
}
