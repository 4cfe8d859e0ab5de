package io.lumeo.storage.iostat;

import io.lumeo.block.stats.IoCounters;
import io.lumeo.block.stats.IoOperation;
import io.lumeo.block.stats.OperationCounters;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The increase of [IoCounters] per second. Unlike means and percentiles, loads can be added.
///
/// @param operations those that the source measures
record IoLoad(
    Map<IoOperation, OperationLoad> operations,
    @Nullable Double throttledRatio,
    @Nullable Double oldestPendingSeconds) {
  private static final OperationCounters ZERO = new OperationCounters(0, 0, 0L, List.of());

  /// The load of a pool that is measured, but has no clients.
  static final IoLoad IDLE =
      new IoLoad(
          Stream.of(IoOperation.values())
              .collect(Collectors.toMap(it -> it, _ -> OperationLoad.between(ZERO, ZERO, 1))),
          null,
          null);

  /// Returns the load between two readings; empty if it cannot be known.
  ///
  /// @param earlier null if the source is new
  /// @param elapsedSeconds by the reader's clock; used only if the source has none, or has started
  ///   counting within the interval
  static Optional<IoLoad> between(
      @Nullable IoCounters earlier, IoCounters later, double elapsedSeconds) {
    var age = later.ageMicros();
    if (earlier == null || wasReset(earlier, later)) {
      return age != null && age / 1e6 < elapsedSeconds
          ? Optional.of(increase(IoCounters.of(ZERO, ZERO, false), later, elapsedSeconds))
          : Optional.empty();
    }
    var earlierAge = earlier.ageMicros();
    double seconds = age == null || earlierAge == null ? elapsedSeconds : (age - earlierAge) / 1e6;
    return seconds > 0 ? Optional.of(increase(earlier, later, seconds)) : Optional.empty();
  }

  IoLoad plus(IoLoad other) {
    var total = new HashMap<>(operations);
    other.operations.forEach(
        (operation, load) -> total.merge(operation, load, OperationLoad::plus));
    return new IoLoad(
        total,
        max(throttledRatio, other.throttledRatio),
        max(oldestPendingSeconds, other.oldestPendingSeconds));
  }

  @Nullable OperationRates rates(IoOperation operation, boolean countsRequests) {
    var load = operations.get(operation);
    return load == null ? null : load.rates(countsRequests);
  }

  private static boolean wasReset(IoCounters earlier, IoCounters later) {
    var before = earlier.byOperation();
    return orZero(later.ageMicros()) < orZero(earlier.ageMicros())
        || later.byOperation().entrySet().stream()
            .anyMatch(it -> hasFallen(before.getOrDefault(it.getKey(), ZERO), it.getValue()));
  }

  private static boolean hasFallen(OperationCounters earlier, OperationCounters later) {
    return later.count() < earlier.count()
        || later.bytes() < earlier.bytes()
        || later.totalSeconds() < earlier.totalSeconds();
  }

  private static IoLoad increase(IoCounters earlier, IoCounters later, double seconds) {
    var before = earlier.byOperation();
    var operations = new EnumMap<IoOperation, OperationLoad>(IoOperation.class);
    later
        .byOperation()
        .forEach((operation, now) ->
            operations.put(
                operation,
                OperationLoad.between(before.getOrDefault(operation, ZERO), now, seconds)));
    double throttledSeconds =
        (orZero(later.throttledMicros()) - orZero(earlier.throttledMicros())) / 1e6;
    return new IoLoad(
        operations,
        later.throttledMicros() == null
            ? null
            : (Double) Math.clamp(throttledSeconds / seconds, 0.0, 1.0),
        oldestPendingSeconds(earlier, later, seconds));
  }

  /// The kernel does not know the age of requests, but those that were pending at both readings
  /// while none completed have waited all that time.
  private static @Nullable Double oldestPendingSeconds(
      IoCounters earlier, IoCounters later, double seconds) {
    var measured = later.oldestPendingMicros();
    if (measured != null) {
      return measured / 1e6;
    }
    boolean isStuck =
        earlier.hasPending()
            && later.hasPending()
            && earlier.reads().count() == later.reads().count()
            && earlier.writes().count() == later.writes().count();
    return isStuck ? (Double) seconds : null;
  }

  private static long orZero(@Nullable Long value) {
    return value == null ? 0 : value;
  }

  private static @Nullable Double max(@Nullable Double one, @Nullable Double other) {
    return one == null || (other != null && other > one) ? other : one;
  }

  /// The increase of [OperationCounters] per second.
  ///
  /// @param waiting the summed latency; NaN if it is not measured
  record OperationLoad(double requests, double bytes, double waiting, List<Double> histogram) {
    private static final double PERCENTILE = 0.99;

    static OperationLoad between(
        OperationCounters earlier, OperationCounters later, double seconds) {
      var histogram = new ArrayList<Double>();
      for (int i = 0; i < later.histogram().size(); i++) {
        long before = earlier.histogram().isEmpty() ? 0 : earlier.histogram().get(i);
        histogram.add((later.histogram().get(i) - before) / seconds);
      }
      return new OperationLoad(
          (later.count() - earlier.count()) / seconds,
          (later.bytes() - earlier.bytes()) / seconds,
          later.micros() == null
              ? Double.NaN
              : (orZero(later.micros()) - orZero(earlier.micros())) / 1e6 / seconds,
          histogram);
    }

    /// The sum has a histogram only if both have one.
    OperationLoad plus(OperationLoad other) {
      var total =
          IntStream.range(0, Math.min(histogram.size(), other.histogram.size()))
              .mapToObj(i -> histogram.get(i) + other.histogram.get(i))
              .toList();
      return new OperationLoad(
          requests + other.requests, bytes + other.bytes, waiting + other.waiting, total);
    }

    OperationRates rates(boolean countsRequests) {
      return new OperationRates(
          countsRequests ? (Double) requests : null,
          bytes,
          requests == 0 || Double.isNaN(waiting) ? null : (Double) (waiting / requests),
          requests == 0 || histogram.isEmpty() ? null : (Double) percentileSeconds());
    }

    private double percentileSeconds() {
      var bounds = OperationCounters.BUCKET_BOUNDS_MICROS;
      double faster = 0;
      for (int i = 0; i < bounds.size(); i++) {
        faster += histogram.get(i);
        if (faster >= PERCENTILE * requests) {
          return bounds.get(i) / 1e6;
        }
      }
      return bounds.getLast() / 1e6;
    }
  }
}
