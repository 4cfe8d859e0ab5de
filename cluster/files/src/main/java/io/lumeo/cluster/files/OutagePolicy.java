package io.lumeo.cluster.files;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.EventLoop;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Decides whether an operation that the cluster cannot serve for now fails, which is the default,
/// or is repeated without a limit, as on a hard NFS mount. Confined to the event loop.
final class OutagePolicy {
  private static final Duration RETRY_DELAY = Duration.ofMillis(500);
  private static final Duration WARNING_INTERVAL = Duration.ofMinutes(1);

  private final EventLoop loop;

  /// Null unless operations wait.
  private @Nullable Consumer<String> warnings;

  private long nextWarningNanos;

  OutagePolicy(EventLoop loop) {
    this.loop = loop;
  }

  /// Makes later operations wait.
  ///
  /// @param receiver is told why they wait, at most once a minute
  void waitFromNowOn(Consumer<String> receiver) {
    warnings = receiver;
    nextWarningNanos = loop.nanos();
  }

  boolean waits() {
    return warnings != null;
  }

  /// Returns the code for an operation that gives up on the datanodes.
  ///
  /// @param mayReturn whether it can succeed once nodes return
  Code failureCode(boolean mayReturn) {
    return mayReturn && waits() ? Code.BUSY : Code.FAILED;
  }

  /// Runs an operation that is safe to repeat, until its result is not an outage.
  <T> CompletableFuture<T> run(Supplier<CompletableFuture<T>> operation) {
    if (!waits()) {
      return operation.get();
    }
    var result = new CompletableFuture<T>();
    attempt(operation, result);
    return result;
  }

  /// Whether a failure says only that the cluster cannot serve the request for now.
  static boolean isOutage(ClusterException failure) {
    return failure.code() == Code.UNREACHABLE
        || failure.code() == Code.NOT_LEADER
        || failure.code() == Code.BUSY;
  }

  /// Does not chain futures, because a long outage would overflow the stack.
  private <T> void attempt(Supplier<CompletableFuture<T>> operation, CompletableFuture<T> result) {
    loop.onComplete(
        operation.get(),
        result::complete,
        failure -> {
          if (isOutage(failure)) {
            warn(failure);
            loop.schedule(RETRY_DELAY, () -> attempt(operation, result));
          } else {
            result.completeExceptionally(failure);
          }
        });
  }

  private void warn(ClusterException failure) {
    if (warnings != null && loop.nanos() - nextWarningNanos >= 0) {
      nextWarningNanos = loop.nanos() + WARNING_INTERVAL.toNanos();
      warnings.accept("waiting for the cluster: " + failure.getMessage());
    }
  }
}
