package io.lumeo.common.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.time.Duration;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class UnitFormatTest {

  @ParameterizedTest
  @CsvFileSource(resources = "typed-sizes.txt", delimiter = '|', numLinesToSkip = 1)
  void aSizeIsReadAsTypedOrRefused(String typed, @Nullable Long bytes) {
    if (bytes == null) {
      assertThatThrownBy(() -> UnitFormat.parseSize(typed)).hasMessageStartingWith("'" + typed);
    } else {
      assertThat(UnitFormat.parseSize(typed)).isEqualTo(bytes);
    }
  }

  @Test
  void everySizeThatIsShownCanBeTyped() {
    for (long bytes :
        new Random(1).longs(2000, 1, Long.MAX_VALUE).map(n -> n >> n % 62).toArray()) {
      var shown = HumanFormat.bytes(bytes);
      assertThat(UnitFormat.parseSize(shown)).as(shown).isCloseTo(bytes, withinPercentage(1));
      assertThat(UnitFormat.parseRate(shown + "/s")).isEqualTo(UnitFormat.parseSize(shown));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"100Mb/s", "100 Mbit/s", "100Mbps", "1gbit"})
  void aRateInBitsIsRefused(String typed) {
    assertThatThrownBy(() -> UnitFormat.parseRate(typed)).hasMessageContaining("is in bits");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "30", "6M", "1.5h", "-1d", "1d x", "d", "101y"})
  void aMalformedDurationIsRefused(String typed) {
    assertThatThrownBy(() -> UnitFormat.parseDuration(typed))
        .isInstanceOf(InvalidQuantityException.class);
  }

  @Test
  void aRetentionSaysWhetherItMeansMinutesOrMonths() {
    assertThatThrownBy(() -> UnitFormat.parseRetention("6m"))
        .hasMessage("'6m' is ambiguous; write 6min for minutes, or 6mo for months");
    assertThatThrownBy(() -> UnitFormat.parseRetention("1y6m")).hasMessageContaining("ambiguous");
    assertThat(UnitFormat.parseRetention("1h30m")).hasMinutes(90);
    assertThat(UnitFormat.parseRetention("6min")).hasMinutes(6);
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
    "2w, P14D, 14d",
    "6mo, P180D, 180d",
    "1 year 2 days, P367D, 367d"
  })
  void aDurationIsReadInPartsAndWrittenInOne(String typed, Duration duration, String written) {
    assertThat(UnitFormat.parseDuration(typed)).isEqualTo(duration);
    assertThat(UnitFormat.format(duration)).isEqualTo(written);
  }
}
