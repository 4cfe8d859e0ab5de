package io.lumeo.common.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class WordsTest {

  @Test
  void sizesAreInBinaryUnits() {
    assertThat(Words.roughBytes(0)).isEqualTo("0 B");
    assertThat(Words.roughBytes(1023)).isEqualTo("1023 B");
    assertThat(Words.roughBytes(1536)).isEqualTo("1.5 KiB");
    assertThat(Words.roughBytes(5L << 40)).isEqualTo("5 TiB");
    assertThat(Words.roughBytes(Long.MAX_VALUE)).isEqualTo("8 EiB");
  }

  @Test
  void durationsHaveTwoUnitsAtMost() {
    assertThat(Words.duration(Duration.ofSeconds(59))).isEqualTo("59 s");
    assertThat(Words.duration(Duration.ofSeconds(90))).isEqualTo("1 min 30 s");
    assertThat(Words.duration(Duration.ofMinutes(-190))).isEqualTo("3 h 10 min");
    assertThat(Words.duration(Duration.ofHours(49))).isEqualTo("2 d 1 h");
  }
}
