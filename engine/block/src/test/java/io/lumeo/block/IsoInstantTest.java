package io.lumeo.block;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.DateTimeException;
import java.time.Instant;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The uuid of a volume is made of this text, so it must not differ from the JDK's by a character.
class IsoInstantTest {
  @Test
  void anyInstantIsWrittenAndReadAsByTheJdk() {
    var random = new SplittableRandom(1);
    int[] nanoUnits = {1, 1000, 1_000_000, 1_000_000_000};
    for (int i = 0; i < 20_000; i++) {
      long second = random.nextLong(-100_000_000_000L, 300_000_000_000L);
      int unit = nanoUnits[random.nextInt(nanoUnits.length)];
      var instant =
          Instant.ofEpochSecond(
              random.nextBoolean() ? second : second / 60 * 60,
              random.nextInt(1_000_000_000) / unit * unit);

      assertThat(IsoInstant.format(instant)).isEqualTo(instant.toString());
      assertThat(IsoInstant.parse(instant.toString())).isEqualTo(instant);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "2026-01-02T03:04:05.6Z",
        "2026-01-02T03:04:05.Z",
        "2026-01-02T24:00:00Z",
        "2016-12-31T23:59:60Z",
        "2026-01-02T03:04:05+01:00",
        "2026-01-02t03:04:05z"
      })
  void soIsWhatAPersonMayHaveWritten(String text) {
    assertThat(IsoInstant.parse(text)).isEqualTo(Instant.parse(text));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "Z",
        "2026-02-30T03:04:05Z",
        "2026-01-02T25:04:05Z",
        "2026-01-02T03:04Z",
        "2026-01-02T03:04:0xZ",
        "2026-01-02T03:04:05",
        "2026-01-02T03:04:05.1234567890Z"
      })
  void whatIsNoInstantIsRefused(String text) {
    assertThatThrownBy(() -> IsoInstant.parse(text)).isInstanceOf(DateTimeException.class);
  }
}
