package io.lumeo.filesystem;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.filesystem.IoStallDetector.Sample;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;

class IoStallDetectorTest {
  @Test
  void countersAreThoseOfTheKernel() {
    assertThat(Sample.parse("  1 2  3 4 5 6 7 8 9 10 11 12 13 14 15 16 17", "  18   19"))
        .isEqualTo(new Sample(1, 5, 7, 12, 16, 9, 18, 19));
  }

  @Test
  void readsDoNotHideHangingWrites() {
    assertThat(isStalled(i -> new Sample(i, 0, 0, 0, 0, 3, 1, 2))).isTrue();
  }

  @Test
  void writesDoNotHideHangingReads() {
    assertThat(isStalled(i -> new Sample(0, i, i, 0, 0, 2, 1, 1))).isTrue();
  }

  @Test
  void flushesDoNotHideHangingWrites() {
    assertThat(isStalled(i -> new Sample(0, i, 0, 0, i, 1, 0, 1))).isTrue();
  }

  @Test
  void occasionalReadsDoNotHideAHangingFlush() {
    assertThat(isStalled(i -> new Sample(i / 10, 0, 0, 0, 0, 1, 0, 0))).isTrue();
  }

  @Test
  void resendingIsNoProgress() {
    IntFunction<Sample> resending =
        i -> {
          int inFlight = i % 20 == 19 ? 0 : 1;
          return new Sample(i, 0, 0, 0, 0, inFlight, 0, inFlight);
        };
    assertThat(isStalled(resending)).isTrue();
  }

  @Test
  void deviceThatIsIdleOrBusyWithOneKindIsNotStalled() {
    assertThat(isStalled(_ -> new Sample(0, 0, 0, 0, 0, 0, 0, 0))).as("idle").isFalse();
    assertThat(isStalled(i -> new Sample(i, 0, 0, 0, 0, 256, 128, 0))).as("reads").isFalse();
    assertThat(isStalled(i -> new Sample(0, i, i, 0, 0, 256, 0, 128))).as("writes").isFalse();
    assertThat(isStalled(i -> new Sample(0, 0, 0, i, 0, 1, 0, 1))).as("discards").isFalse();
    assertThat(isStalled(i -> new Sample(0, i, 0, 0, i, 1, 1, 0))).as("flushes").isFalse();
  }

  @Test
  void flushesOfTheDeviceMapperAreWritesInFlight() {
    var detector = new IoStallDetector(new Sample(0, 0, 0, 0, 0, 1, 0, 1), false);
    detector.add(new Sample(0, 1, 0, 0, 0, 1, 0, 1));
    assertThat(detector.isStalled()).isFalse();
  }

  private static boolean isStalled(IntFunction<Sample> samples) {
    var detector = new IoStallDetector(samples.apply(0), true);
    for (int i = 1; i < 100; i++) {
      detector.add(samples.apply(i));
    }
    return detector.isStalled();
  }
}
