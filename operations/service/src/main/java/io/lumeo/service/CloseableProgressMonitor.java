package io.lumeo.service;

import io.lumeo.common.ProgressMonitor;

/// A progress listener that is closed when its work ends.
public interface CloseableProgressMonitor extends ProgressMonitor, AutoCloseable {
  /// Ignores progress and never cancels.
  CloseableProgressMonitor NONE =
      new CloseableProgressMonitor() {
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
