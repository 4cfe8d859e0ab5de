package io.lumeo.common.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;
import org.junit.jupiter.params.provider.CsvSource;

class HumanFormatTest {

  @ParameterizedTest
  @CsvFileSource(resources = "sizes.csv")
  void sizesAreRoundedAsInTheConsole(long bytes, String text) {
    assertThat(HumanFormat.bytes(bytes)).isEqualTo(text);
    assertThat(HumanFormat.bytes((double) bytes)).isEqualTo(text);
  }

  @ParameterizedTest
  @CsvSource({"1023, 1023 B", "1025, 1.01 KiB", "1048576, 1 MiB", "11094072324259, 10.1 TiB"})
  void aRequiredSizeIsNeverUnderstated(long bytes, String text) {
    assertThat(HumanFormat.requiredBytes(bytes)).isEqualTo(text);
  }

  @Test
  void durationsHaveTwoUnitsAtMost() {
    assertThat(HumanFormat.duration(Duration.ofSeconds(59))).isEqualTo("59 s");
    assertThat(HumanFormat.duration(Duration.ofSeconds(90))).isEqualTo("1 min 30 s");
    assertThat(HumanFormat.duration(Duration.ofMinutes(-190))).isEqualTo("3 h 10 min");
    assertThat(HumanFormat.duration(Duration.ofHours(49))).isEqualTo("2 d 1 h");
  }
}
