package io.lumeo.agent.process;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HeapTrimmerTest {
  private long heapBytes;
  private int collections;

  @Test
  void collectsWhenHeapHasGrown() {
    var watch = new HeapTrimmer(() -> heapBytes, this::collect);
    assertThat(collectionsAt(watch, 800)).isEqualTo(1);
    assertThat(collectionsAt(watch, 450)).as("it grew by an eighth").isEqualTo(1);
    assertThat(collectionsAt(watch, 451)).isEqualTo(2);
    assertThat(collectionsAt(watch, 225)).as("it shrank").isEqualTo(2);
  }

  private int collectionsAt(HeapTrimmer watch, long bytes) {
    heapBytes = bytes;
    watch.check();
    return collections;
  }

  private void collect() {
    collections++;
    heapBytes /= 2;
  }
}
