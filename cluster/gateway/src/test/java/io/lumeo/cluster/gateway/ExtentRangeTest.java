package io.lumeo.cluster.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ExtentGeometry;
import org.junit.jupiter.api.Test;

class ExtentRangeTest {
  private static final ExtentGeometry GEOMETRY = new ExtentGeometry(10, 10);

  @Test
  void aRangeIsSplitAtExtentBoundaries() {
    assertThat(ExtentRange.split(GEOMETRY, 95, 20, 4))
        .containsExactly(new ExtentRange(0, 95, 5, 0), new ExtentRange(1, 0, 15, 5));
  }

  @Test
  void aLongRangeIsSplitAtBlockBoundaries() {
    assertThat(ExtentRange.split(GEOMETRY, 5, 30, 2))
        .containsExactly(new ExtentRange(0, 5, 15, 0), new ExtentRange(0, 20, 15, 15));
  }
}
