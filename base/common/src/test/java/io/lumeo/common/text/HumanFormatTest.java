package io.lumeo.common.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class HumanFormatTest {

  @Test
  void sizesAreInBinaryUnits() {
    assertThat(HumanFormat.approximateBytes(0)).isEqualTo("0 B");
    assertThat(HumanFormat.approximateBytes(1023)).isEqualTo("1023 B");
    assertThat(HumanFormat.approximateBytes(1536)).isEqualTo("1.5 KiB");
    assertThat(HumanFormat.approximateBytes(5L << 40)).isEqualTo("5 TiB");
    assertThat(HumanFormat.approximateBytes(Long.MAX_VALUE)).isEqualTo("8 EiB");
  }

  @Test
  void durationsHaveTwoUnitsAtMost() {
    assertThat(HumanFormat.duration(Duration.ofSeconds(59))).isEqualTo("59 s");
    assertThat(HumanFormat.duration(Duration.ofSeconds(90))).isEqualTo("1 min 30 s");
    assertThat(HumanFormat.duration(Duration.ofMinutes(-190))).isEqualTo("3 h 10 min");
    assertThat(HumanFormat.duration(Duration.ofHours(49))).isEqualTo("2 d 1 h");
  }
}
