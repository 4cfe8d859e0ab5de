package io.lumeo.cluster.node;

import io.lumeo.cluster.protocol.EventLoop;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/// Turns counters into rates: samples them every few seconds, and compares the present with the
/// sample of a minute ago. For use on the event loop.
final class SlidingMinute<T> {
  private static final Duration PERIOD = Duration.ofSeconds(5);
  private static final int SAMPLES = 12;

  private final EventLoop loop;
  private final Supplier<T> counters;
  private final Deque<Sample<T>> samples = new ArrayDeque<>();

  private record Sample<T>(long nanos, T counters) {}

  SlidingMinute(EventLoop loop, Supplier<T> counters) {
    this.loop = loop;
    this.counters = counters;
  }

  /// Takes the first sample; must come before any question.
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

  /// By how much one counter has risen for each step of another; 0 if that has not risen.
  double ratio(ToLongFunction<T> counter, ToLongFunction<T> steps) {
    return increase(counter) / Math.max(1, increase(steps));
  }

  double increase(ToLongFunction<T> counter) {
    return (double)
        (counter.applyAsLong(counters.get()) - counter.applyAsLong(samples.getFirst().counters()));
  }
}
