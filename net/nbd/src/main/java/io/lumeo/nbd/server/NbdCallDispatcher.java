package io.lumeo.nbd.server;

import io.lumeo.block.aio.IoLoop;
import io.lumeo.nbd.protocol.NbdCommand;
import java.util.ArrayDeque;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/// Chooses the thread for a connection's calls to its device: the loop for those that have recently
/// been quick, and otherwise a worker. Thread-safe.
///
/// A connection blocks the loop's thread with at most one call, and has one more thread if all
/// workers are busy. The calls of other connections therefore never keep its own from running.
final class NbdCallDispatcher {
  private final IoLoop loop;
  private final ElasticThreadPool workers;
  private final BooleanSupplier hasOneRequest;
  private final Map<NbdCommand, LatencyEstimator> latencies = new EnumMap<>(NbdCommand.class);
  private final AtomicBoolean isOnLoop = new AtomicBoolean();

  /// The calls that found no worker; the first is running. Guarded by itself.
  private final ArrayDeque<Runnable> overflow = new ArrayDeque<>();

  NbdCallDispatcher(IoLoop loop, ElasticThreadPool workers, BooleanSupplier hasOneRequest) {
    this.loop = loop;
    this.workers = workers;
    this.hasOneRequest = hasOneRequest;
    for (var command : NbdCommand.values()) {
      latencies.put(command, new LatencyEstimator());
    }
  }

  /// Runs a call that rarely blocks.
  void runOnLoop(Runnable call) {
    loop.execute(() -> {
      if (!isOnLoop.compareAndSet(false, true)) {
        runOnWorker(call); // an earlier call is blocked
        return;
      }
      try {
        call.run();
      } finally {
        isOnLoop.set(false);
      }
    });
  }

  /// Runs a blocking call where it is fastest.
  ///
  /// @param kind the calls whose latencies predict this one's
  /// @param waitsForDisk whether such calls gain from running side by side
  void run(NbdCommand kind, boolean waitsForDisk, Runnable call) {
    var latency = Objects.requireNonNull(latencies.get(kind));
    Runnable timed =
        () -> {
          long startNanos = System.nanoTime();
          call.run();
          latency.record(System.nanoTime() - startNanos);
        };
    if (latency.isFast() || (latency.isBrief() && (!waitsForDisk || delaysNoOther()))) {
      runOnLoop(timed);
    } else {
      runOnWorker(timed);
    }
  }

  void runOnWorker(Runnable call) {
    try {
      workers.execute(call);
    } catch (OutOfMemoryError | RejectedExecutionException _) {
      synchronized (overflow) {
        overflow.add(call);
        if (overflow.size() == 1) {
          loop.execute(() -> runOverflow(call));
        }
      }
    }
  }

  private boolean delaysNoOther() {
    return hasOneRequest.getAsBoolean() && !loop.isShared();
  }

  /// Takes the loop's thread, which is replaced if that is not brief.
  private void runOverflow(Runnable call) {
    try {
      call.run();
    } finally {
      synchronized (overflow) {
        overflow.remove();
        var next = overflow.peek();
        if (next != null) {
          loop.execute(() -> runOverflow(next));
        }
      }
    }
  }
}
