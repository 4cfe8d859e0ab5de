package io.lumeo.problem;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ProblemTest {
  @Test
  void theTitleIsRenderedFromTheCodeAndTheArguments() {
    var problem =
        Problem.of(ProblemCode.POOL_FAILED, "", "")
            .withArguments(Map.of("term", "thin pool", "pool", "$1/{host}", "host", "db1"));

    assertThat(problem.title()).isEqualTo("Thin pool $1/{host} on db1 has failed");
    assertThat(problem.withArguments(Map.of("pool", "pool")).message())
        .isEqualTo("The thin pool on db1 has failed");
    assertThat(problem.argument("absent")).isEmpty();
    assertThat(problem.code().ruleName()).isEqualTo("PoolFailed");
  }

  @Test
  void aCountHasItsNoun() {
    assertThat(MessageCatalog.title(ProblemCode.REPAIR_BLOCKED, Map.of("extents", "1")))
        .startsWith("1 extent cannot");
    assertThat(MessageCatalog.title(ProblemCode.REPAIR_BLOCKED, Map.of("extents", "2")))
        .startsWith("2 extents cannot");
  }

  @Test
  void aMessageEndsWithItsRemediesAlsoInJson() {
    var extend =
        RemedyAction.EXTEND_POOL_DATA
            .of("vg/p")
            .withArgument("size", "2G")
            .withOptions(List.of("--sudo"))
            .withInstruction("run: {command}");
    var problem =
        Problem.of(ProblemCode.OUT_OF_SPACE, "", "")
            .withSubject("vg/p", "uuid")
            .withSeverity(Severity.CRITICAL)
            .withDetail("full")
            .withRemedies(List.of(extend, Remedy.manual("or wait")));

    assertThat(problem.message())
        .isEqualTo("full; run: extend-pool-data vg/p 2G --sudo; or wait")
        .isEqualTo(ProblemView.of(problem).message());
    assertThat(extend.endsWithCommand()).isTrue();
  }

  @Test
  void aThirdPartyCommandTakesNoOptions() {
    assertThat(
            Remedy.inspect("lvs")
                .withOptions(List.of("--sudo"))
                .mapArguments(it -> "ssh db1 " + it)
                .line())
        .isEqualTo("ssh db1 lvs # read-only");
  }

  @Test
  void aForeignExceptionIsAnIoError() {
    assertThat(ProblemDescribingException.problemOf(new IOException()))
        .isEqualTo(Problem.of(ProblemCode.IO_ERROR, "", "IOException"));
  }

  @Test
  void everyAlertHasAMeaning() {
    assertThat(ProblemCode.alerts()).map(MessageCatalog::meaning).isNotEmpty().doesNotContain("");
  }
}
