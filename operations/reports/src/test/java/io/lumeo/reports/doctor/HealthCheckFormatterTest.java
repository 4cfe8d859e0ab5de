package io.lumeo.reports.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HealthCheckFormatterTest {

  @Test
  void showsProblemConsequenceAndCommands() {
    var examined = new SampleHost().poolMetadata(0.90).poolExtendsItself(null).examine();
    assertThat(String.join("\n", HealthCheckFormatter.lines(examined)))
        .isEqualTo(
            """
            CRITICAL  vg/pool  Metadata of thin pool vg/pool on here is 90 % full
                When the metadata is full, the pool becomes read-only and needs a repair, even if data space is
                free.
                $ extend-pool-metadata vg/pool 256M

            1 critical, 0 warnings, 0 notes\
            """);
  }

  @Test
  void healthyResultIsOneLine() {
    assertThat(HealthCheckFormatter.lines(new SampleHost().examine()))
        .containsExactly("no problems found");
  }

  @Test
  void noLineOfAConsequenceIsWiderThanATerminal() {
    HealthCheckerTest.rows()
        .forEach(row -> {
          var host = new SampleHost();
          row.ill().make(host);
          assertThat(HealthCheckFormatter.lines(host.examine()))
              .filteredOn(line -> line.startsWith("    ") && !line.startsWith("    $"))
              .allMatch(line -> line.length() <= 100);
        });
  }
}
