package io.lumeo.configuration.syntax;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.configuration.ConfigParseResult;
import io.lumeo.configuration.SampleConfig;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests short inputs that could be expensive to parse, since any viewer can submit one.
class ParserLimitsTest {
  @Test
  void aliasesDoNotMultiplyALongValue() {
    var yaml = "hosts: [&a %s%s]".formatted("x".repeat(50_000), ", *a".repeat(200));
    assertThat(SampleConfig.errors(yaml)).anyMatch(line -> line.contains("too many values"));
  }

  @Test
  void errorCountIsBounded() {
    assertThat(SampleConfig.errors("hosts: [%s]".formatted("1, ".repeat(3000))))
        .hasSize(ConfigParseContext.MAX_ERRORS + 1)
        .anyMatch(line -> line.contains("too many errors"));
  }

  @Test
  void aDurationOfThousandsOfPartsDoesNotOverflowTheStack() {
    assertThat(SampleConfig.errors("policies: [{jitter: %s}]".formatted("1s".repeat(50_000))))
        .anyMatch(line -> line.contains("is too long for a duration"));
  }

  @Test
  void cancellationStopsParsing() throws IOException {
    assertThat(
            SampleConfig.READER.read(
                List.of(SampleConfig.source(SampleConfig.example())), () -> true))
        .isInstanceOf(ConfigParseResult.Invalid.class)
        .asString()
        .contains("validation was cancelled");
  }
}
