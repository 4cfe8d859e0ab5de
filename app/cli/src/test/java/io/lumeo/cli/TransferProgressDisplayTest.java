package io.lumeo.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cli.lvm.HostFixture;
import io.lumeo.lvm.SimulatedHost;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class TransferProgressDisplayTest {
  private static final long MIB = 1L << 20;

  private final StringWriter out = new StringWriter();
  private final HostFixture lumeo = new HostFixture(Path.of("/none"), new SimulatedHost());
  private TransferProgressDisplay line;

  @BeforeEach
  void begin() {
    line = line(TransferProgressDisplay.Style.REDRAWN);
  }

  private TransferProgressDisplay line(TransferProgressDisplay.Style style) {
    return new TransferProgressDisplay(
        new PrintWriter(out), style, () -> lumeo.stopped, lumeo.processEnvironment().time());
  }

  /// Returns the current text of the progress line.
  private String shown() {
    return out.toString().substring(out.toString().lastIndexOf('\u001b') + 3);
  }

  private void pass(Duration time) {
    lumeo.now = lumeo.now.plus(time);
  }

  @Test
  void showsRateAndRemainingTime() {
    line.report("copy", 100 * MIB, 1000 * MIB);
    assertThat(shown()).isEqualTo("copy: 100 MiB of 1000 MiB (10 %)");
    pass(Duration.ofMillis(10));
    line.report("copy", 101 * MIB, 1000 * MIB);
    assertThat(shown()).as("nobody reads so fast").startsWith("copy: 100 MiB");
    pass(Duration.ofMillis(1990));
    line.report("copy", 110 * MIB, 1000 * MIB);
    assertThat(shown()).endsWith("(11 %), 5 MiB/s, 2 min 58 s left");
    pass(Duration.ofMinutes(10));
    line.report("copy", 120 * MIB, 1000 * MIB);
    assertThat(shown()).contains(" h ");
    line.report("copy", 1000 * MIB, 1000 * MIB);
    assertThat(shown()).contains("(100 %)").endsWith(" 0 s left");
    line.close();
    assertThat(shown()).isEmpty();
  }

  @Test
  void aLogGetsAPlainLineEveryMinute() {
    try (var logged = line(TransferProgressDisplay.Style.LOGGED)) {
      for (int second = 0; second <= 150; second++) {
        logged.report("copy", second * MIB, 150 * MIB);
        pass(Duration.ofSeconds(1));
      }
    }

    assertThat(out.toString().lines())
        .containsExactly(
            "lumeo: copy: 60 MiB of 150 MiB (40 %), 1 MiB/s, 1 min 30 s left",
            "lumeo: copy: 120 MiB of 150 MiB (80 %), 1 MiB/s, 30 s left");
  }

  @Test
  void itHearsThatItIsToStop() {
    assertThat(line.isCancelled()).isFalse();
    lumeo.stopped = true;
    assertThat(line.isCancelled()).isTrue();
  }
}
