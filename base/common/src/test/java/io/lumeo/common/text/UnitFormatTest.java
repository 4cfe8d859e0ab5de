package io.lumeo.common.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.math.BigDecimal;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UnitFormatTest {

  @ParameterizedTest
  @CsvSource({
    "512, B, 512",
    "1.5, K, 1536",
    "1, GB, 1073741824",
    "1, Gi, 1073741824",
    "2, GiB, 2147483648",
    "7, E, 8070450532247928832"
  })
  void unitsAreBinary(BigDecimal number, String unit, long bytes) {
    assertThat(UnitFormat.toBytes(number, unit)).hasValue(bytes);
  }

  @Test
  void anUnknownUnitIsLeftToTheCaller() {
    assertThat(UnitFormat.toBytes(BigDecimal.ONE, "XiB")).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"0.3, K, not a whole number", "8, EiB, too large"})
  void rejectsAmbiguousSizes(BigDecimal number, String unit, String why) {
    assertThatThrownBy(() -> UnitFormat.toBytes(number, unit)).hasMessageContaining(why);
  }

  @ParameterizedTest
  @CsvSource({"1000, 1000", "1610612736, 1536M", "1125899906842624, 1024T"})
  void aSizeIsWrittenWithoutRounding(long bytes, String text) {
    assertThat(UnitFormat.format(bytes)).isEqualTo(text);
  }

  @ParameterizedTest
  @CsvSource({
    "1s500ms, PT1.5S, 1500ms",
    "0s, PT0S, 0s",
    "1h30m, PT90M, 90m",
    "1d1h, PT25H, 25h",
    "2w, P14D, 14d"
  })
  void aDurationIsReadInPartsAndWrittenInOne(String typed, Duration duration, String written) {
    assertThat(UnitFormat.parseDuration(typed)).isEqualTo(duration);
    assertThat(UnitFormat.format(duration)).isEqualTo(written);
  }
}
