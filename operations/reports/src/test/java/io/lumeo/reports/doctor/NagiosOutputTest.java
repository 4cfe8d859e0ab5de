package io.lumeo.reports.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.testing.SamplePoolTraits;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/// Tests the Nagios status, summary line and performance data.
class NagiosOutputTest {
  private static final String NUMBER = "-?[0-9]+(\\.[0-9]+)?";

  /// From the guidelines: `'label'=value[UOM];[warn];[crit];[min];[max]`.
  private static final Pattern FIGURE =
      Pattern.compile("(?:'(?:[^'=]|'')+'|[^ '=]+)=%1$s%%?(;(%1$s)?){0,4}".formatted(NUMBER));

  private static final Pattern FIGURES =
      Pattern.compile(FIGURE.pattern() + "( " + FIGURE.pattern() + ")*");

  @Test
  void healthyHostIsOk() {
    var answer = NagiosOutput.of(new SampleHost().examine());
    assertThat(answer.exit()).isZero();
    assertThat(answer.lines())
        .containsExactly(
            "LUMEO OK: no problems found | 'vg/pool data'=25.00%;80;90;0;100 'vg/pool"
                + " metadata'=6.25%;70;85;0;100 critical=0;;0;0 warnings=0;0;;0 notes=0;;;0");
  }

  @Test
  void notesAloneAreOkToo() {
    var answer = NagiosOutput.of(new SampleHost().warning("odd").examine());
    assertThat(answer.exit()).isZero();
    assertThat(answer.lines().getFirst())
        .startsWith("LUMEO OK: 0 critical, 0 warnings, 1 note |")
        .endsWith("notes=1;;;0");
  }

  @Test
  void aWarningIsOneAndACriticalIsTwo() {
    var warning = NagiosOutput.of(new SampleHost().groupFacts(0).examine());
    assertThat(warning.exit()).isEqualTo(1);
    assertThat(warning.lines().getFirst())
        .startsWith(
            "LUMEO WARNING: volume group vg has no metadata spare for pool vg/pool; LVM needs this spare volume to repair the pool (0 crit");

    var critical = NagiosOutput.of(new SampleHost().groupFacts(0).poolData(0.95).examine());
    assertThat(critical.exit()).isEqualTo(2);
    assertThat(critical.lines().getFirst())
        .startsWith("LUMEO CRITICAL: Data of thin pool vg/pool on here is 95 % full (1 critical");
    assertThat(critical.lines().subList(1, critical.lines().size()))
        .contains(
            "WARNING: volume group vg has no metadata spare for pool vg/pool; LVM needs this spare volume to repair the pool");
  }

  @Test
  void aHostThatCannotBeExaminedIsUnknown() {
    var answer = NagiosOutput.unknown("lvm: permission denied | for\nyou");
    assertThat(answer.exit()).isEqualTo(3);
    assertThat(answer.lines()).containsExactly("LUMEO UNKNOWN: lvm: permission denied / for?you");
  }

  @Test
  void performanceDataFollowsGuidelines() {
    var host = new SampleHost().classic("it's", 0.5).warning("a | b").poolData(0.9);
    var lines = NagiosOutput.of(host.examine()).lines();
    var halves = lines.getFirst().split(" \\| ", -1);
    assertThat(halves).hasSize(2);
    assertThat(halves[1]).matches(FIGURES).contains("'vg/it''s store'=50.00%;70;90;0;100");
    assertThat(lines.subList(1, lines.size())).noneMatch(line -> line.contains("|"));
  }

  @Test
  void hostWithoutPoolsHasPerformanceData() {
    var nothing = new Inventory("x", SampleHost.NOW, List.of(), List.of(), List.of(), List.of());
    var answer = NagiosOutput.of(SampleHost.examine(nothing));
    assertThat(answer.lines())
        .containsExactly(
            "LUMEO OK: no problems found | critical=0;;0;0 warnings=0;0;;0 notes=0;;;0");
  }

  @Test
  void aPoolOfAnotherKindIsExaminedAsWell() {
    var inventory = new SampleHost().poolData(0.95).poolMetadata(0.9).inventory();
    var p = inventory.pools().get(1);
    var own =
        new Pool(
            "P",
            "mine",
            SamplePoolTraits.LUMEO_POOL,
            null,
            p.data(),
            p.metadata(),
            p.unitBytes(),
            1,
            null,
            p.tags(),
            p.health(),
            p.capabilities());
    var examined =
        SampleHost.examine(
            new Inventory("own", SampleHost.NOW, List.of(own), List.of(), List.of(), List.of()));
    assertThat(examined.problems())
        .extracting(Problem::code)
        .containsExactly(ProblemCode.POOL_METADATA_FULL, ProblemCode.POOL_DATA_FULL);
    assertThat(examined.problems())
        .flatExtracting(SampleHost::changes)
        .containsExactly("extend-pool-metadata mine 256M", "extend-pool-data mine 51883M");
    assertThat(examined.gauges())
        .extracting(UsageGauge::label)
        .containsExactly("mine data", "mine metadata");
  }
}
