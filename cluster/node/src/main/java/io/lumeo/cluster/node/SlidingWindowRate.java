package io.lumeo.cluster.node;

import io.lumeo.cluster.protocol.EventLoop;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/// Computes counter rates over a one-minute sliding window. Confined to the event loop.
final class SlidingWindowRate<T> {
  private static final Duration PERIOD = Duration.ofSeconds(5);
  private static final int SAMPLES = 12;

  private final EventLoop loop;
  private final Supplier<T> counters;
  private final Deque<Sample<T>> samples = new ArrayDeque<>();

  private record Sample<T>(long nanos, T counters) {}

  SlidingWindowRate(EventLoop loop, Supplier<T> counters) {
    this.loop = loop;
    this.counters = counters;
  }

  /// Starts sampling; must be called before any query.
  void start() {
    samples.addLast(new Sample<>(loop.nanos(), counters.get()));
    if (samples.size() > SAMPLES) {
      samples.removeFirst();
    }
    loop.schedule(PERIOD, this::start);
  }

  double perSecond(ToLongFunction<T> counter) {
    return increase(counter) / Math.max(1, (loop.nanos() - samples.getFirst().nanos()) / 1e9);
  }

  /// Returns the increase of one counter divided by the increase of another (at least 1).
  double ratio(ToLongFunction<T> counter, ToLongFunction<T> steps) {
    return increase(counter) / Math.max(1, increase(steps));
  }

  double increase(ToLongFunction<T> counter) {
    return (double)
        (counter.applyAsLong(counters.get()) - counter.applyAsLong(samples.getFirst().counters()));
  }
}
