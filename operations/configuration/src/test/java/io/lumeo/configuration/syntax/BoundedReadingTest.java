package io.lumeo.configuration.syntax;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.configuration.ReadResult;
import io.lumeo.configuration.Sample;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests short inputs that could be expensive to parse, since any viewer can submit one.
class BoundedReadingTest {
  @Test
  void aliasesDoNotMultiplyALongValue() {
    var yaml = "hosts: [&a %s%s]".formatted("x".repeat(50_000), ", *a".repeat(200));
    assertThat(Sample.mistakes(yaml)).anyMatch(line -> line.contains("too many values"));
  }

  @Test
  void theListOfMistakesEnds() {
    assertThat(Sample.mistakes("hosts: [%s]".formatted("1, ".repeat(3000))))
        .hasSize(Reading.MAX_MISTAKES + 1)
        .anyMatch(line -> line.contains("too many errors"));
  }

  @Test
  void aDurationOfThousandsOfPartsDoesNotOverflowTheStack() {
    assertThat(Sample.mistakes("policies: [{jitter: %s}]".formatted("1s".repeat(50_000))))
        .anyMatch(line -> line.contains("is too long for a duration"));
  }

  @Test
  void aReadingThatIsCancelledIsRefused() throws IOException {
    assertThat(Sample.READER.read(List.of(Sample.source(Sample.example())), () -> true))
        .isInstanceOf(ReadResult.Refused.class)
        .asString()
        .contains("validation was cancelled");
  }
}
