package io.lumeo.configuration.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.configuration.syntax.InvalidConfigValueException;
import java.time.LocalTime;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BandwidthScheduleTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          10MiB                      | 12:00 | 10485760
          1.5 MiB/s                  | 12:00 | 1572864
          off                        | 12:00 | 0
          08:00,1M 18:00,off         | 07:59 | 0
          08:00,1M 18:00,off         | 08:00 | 1048576
          18:00, 2M; 8:00, 1M        | 03:00 | 2097152
          8:00,off, 22:30,512K       | 23:00 | 524288
          """)
  void theLastRateThatHasBegunApplies(String text, LocalTime time, long bytesPerSecond)
      throws InvalidConfigValueException {
    assertThat(BandwidthSchedule.parse(text).bytesPerSecond(() -> time).orElse(0))
        .isEqualTo(bytesPerSecond);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          100                 | has no unit
          100Mbit             | is in bits
          0M                  | write 'off'
          25:00,1M            | TIME,RATE
          08:00,1M 18:00      | TIME,RATE
          08:00,1M 8:00,2M    | two rates
          """)
  void anErrorNamesItsCause(String text, String message) {
    assertThatThrownBy(() -> BandwidthSchedule.parse(text)).hasMessageContaining(message);
  }
}
