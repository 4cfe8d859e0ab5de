package io.lumeo.block.aio;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/// Receives the outcome of an asynchronous request, exactly once. That may happen before the call
/// that submits the request returns. It must not wait for other requests.
@FunctionalInterface
public interface IoCompletion {
  /// Takes the outcome. The request holds no lock and no buffer any more.
  void complete(IoResult result);

  /// Passes a request on. If `submission` throws before it has completed the request, which it must
  /// not have queued then, the request fails instead, so that its locks are released.
  static void passOn(Consumer<IoCompletion> submission, IoCompletion done) {
    var isComplete = new AtomicBoolean();
    try {
      submission.accept(result -> {
        isComplete.set(true);
        done.complete(result);
      });
    } catch (RuntimeException | Error e) {
      if (isComplete.get()) {
        throw e;
      }
      done.complete(
          e instanceof OutOfMemoryError ? IoResult.DECLINED : IoResult.failed(new IOException(e)));
    }
  }

  /// Returns a completion for each of several parts of this request, which is done if they all are.
  default IoCompletion split(int parts) {
    return parts == 1
        ? this
        : new IoCompletion() {
          private int pending = parts;
          private IoResult combined = IoResult.DONE;

          @Override
          public void complete(IoResult result) {
            synchronized (this) {
              combined = combined.isDone() ? result : combined;
              if (--pending > 0) {
                return;
              }
            }
            IoCompletion.this.complete(combined);
          }
        };
  }
}
