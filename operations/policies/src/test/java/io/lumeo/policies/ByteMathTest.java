package io.lumeo.policies;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ByteMathTest {
  @Test
  void arithmeticEndsAtTheLargestSize() {
    assertThat(ByteMath.percent(Long.MAX_VALUE, 200)).isEqualTo(Long.MAX_VALUE);
    assertThat(ByteMath.percent(Long.MAX_VALUE, 50)).isEqualTo(Long.MAX_VALUE / 2);
    assertThat(ByteMath.plus(Long.MAX_VALUE, 1)).isEqualTo(Long.MAX_VALUE);
    assertThat(ByteMath.roundUp(Long.MAX_VALUE, 4096)).isEqualTo(Long.MAX_VALUE);
    assertThat(ByteMath.roundUp(4097, 4096)).isEqualTo(8192);
    assertThat(ByteMath.ceilDiv(Long.MAX_VALUE, Long.MAX_VALUE)).isEqualTo(1);
  }
}
