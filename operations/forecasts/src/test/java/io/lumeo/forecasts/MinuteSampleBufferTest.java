package io.lumeo.forecasts;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;

class MinuteSampleBufferTest {
  @Test
  void aMinuteHasWeightedMeansAndTheLongestStall() {
    var latency = new SeriesKey("host", "db", SeriesMetric.READ_LATENCY);
    var stall = new SeriesKey("host", "db", SeriesMetric.STALL_TIME);
    var buffer = new MinuteSampleBuffer();
    buffer.add(
        new MetricsPoll(Instant.EPOCH, Map.of(latency, 9.0, stall, 30.0), Map.of(latency, 1.0)));
    buffer.add(
        new MetricsPoll(Instant.EPOCH, Map.of(latency, 1.0, stall, 2.0), Map.of(latency, 7.0)));

    assertThat(buffer.finish())
        .isEqualTo(new MinuteSampleBuffer.Minute(0, Map.of(latency, 2.0, stall, 30.0)));
  }
}
