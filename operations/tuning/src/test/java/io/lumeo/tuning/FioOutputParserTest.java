package io.lumeo.tuning;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class FioOutputParserTest {

  static String recorded(String name) {
    try (var text = FioOutputParserTest.class.getResourceAsStream(name)) {
      assertThat(text).as(name).isNotNull();
      return new String(text.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new AssertionError(name, e);
    }
  }

  @Test
  void parsesFioOutput() {
    var figures =
        FioOutputParser.parse(recorded("fio-3.33-randwrite.json"), FioWorkload.WRITE_AFTER_SNAPSHOT)
            .orElseThrow();
    assertThat(figures.iops()).isCloseTo(42_666.67, within(0.01));
    assertThat(figures.bytesPerSecond()).isEqualTo(174_762_666);
    assertThat(figures.latencySeconds()).isCloseTo(0.000343, within(1e-6));
    assertThat(figures.p99LatencySeconds()).isCloseTo(0.003031, within(1e-6));
    assertThat(figures.bytes()).isEqualTo(1 << 20);
    assertThat(figures.toMap("write"))
        .containsOnlyKeys(
            "write_iops",
            "write_bytes_per_second",
            "write_latency_seconds",
            "write_latency_p99_seconds");
  }

  @Test
  void whatFioReadIsRead() {
    var figures =
        FioOutputParser.parse(recorded("fio-3.33-randread.json"), FioWorkload.READ_RANDOM)
            .orElseThrow();
    assertThat(figures.iops()).isCloseTo(85_333.33, within(0.01));
  }

  @Test
  void notesAroundTheReportAreForgiven() {
    var report =
        "fio: a note\n" + recorded("fio-3.33-randread.json") + "\nfio: terminating on signal 2\n";
    assertThat(FioOutputParser.parse(report, FioWorkload.READ_RANDOM)).isPresent();
  }

  @Test
  void microsecondsOfFio2AreRead() {
    var report =
        """
        {"jobs": [{"error": 0, "write": {"io_bytes": 4096, "bw": 100, "iops": 25.0,
          "lat": {"mean": 400.0}, "clat": {"percentile": {"99.000000": 900}}}}]}
        """;
    var figures = FioOutputParser.parse(report, FioWorkload.WRITE_SEQUENTIAL).orElseThrow();
    assertThat(figures.bytesPerSecond()).isEqualTo(102_400);
    assertThat(figures.latencySeconds()).isCloseTo(0.0004, within(1e-9));
    assertThat(figures.p99LatencySeconds()).isCloseTo(0.0009, within(1e-9));
  }

  @Test
  void toleratesMissingPercentiles() {
    var report = "{\"jobs\": [{\"write\": {\"iops\": 25.0, \"io_bytes\": 1}}]}";
    var figures = FioOutputParser.parse(report, FioWorkload.WRITE_SEQUENTIAL).orElseThrow();
    assertThat(figures.toMap("write")).doesNotContainKey("write_latency_p99_seconds");
  }

  @Test
  void invalidOutputHasNoMetrics() {
    assertThat(FioOutputParser.parse("", FioWorkload.READ_RANDOM)).isEmpty();
    assertThat(FioOutputParser.parse("fio: no } json {", FioWorkload.READ_RANDOM)).isEmpty();
    assertThat(FioOutputParser.parse("{\"jobs\": [oops]}", FioWorkload.READ_RANDOM)).isEmpty();
    assertThat(FioOutputParser.parse("{\"jobs\": []}", FioWorkload.READ_RANDOM)).isEmpty();
    assertThat(FioOutputParser.parse("{\"jobs\": [{\"error\": 28}]}", FioWorkload.READ_RANDOM))
        .isEmpty();
    assertThat(
            FioOutputParser.parse(
                "{\"jobs\": [{\"read\": {\"iops\": 0}}]}", FioWorkload.READ_RANDOM))
        .isEmpty();
  }
}
