package io.lumeo.common;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Instant;
import java.util.Random;
import org.junit.jupiter.api.Test;

class UlidTest {
  @Test
  void encodesItsTimeInTheFirstTenCharacters() {
    var time = Instant.ofEpochMilli(1_469_918_176_385L);
    var id = Ulid.generate(time, new Random(1));
    assertThat(id.text()).startsWith("01ARYZ6S41").hasSize(26);
    assertThat(id.timestamp()).isEqualTo(time);
  }

  @Test
  void nextPropagatesOverflow() {
    assertThat(new Ulid("0".repeat(23) + "HZZ").next()).hasToString("0".repeat(23) + "J00");
  }

  @Test
  void refusesATimeBeyond48Bits() {
    assertThatIllegalArgumentException().isThrownBy(() -> new Ulid("8".repeat(26)));
  }
}
