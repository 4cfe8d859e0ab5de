package io.lumeo.storage;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests the capacity of a file of 100 bytes of which 10 are used, on a disk of 1000.
class BackingFileTest {
  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "sparse on a large disk, 500, 10, 0, 100, false",
    "sparse on a small disk, 3, 10, 0, 13, true",
    "compressed, 3, 2, 0, 13, true",
    "preallocated on a full disk, 0, 101, 0, 100, false",
    "holes that the disk cannot fill, 3, 60, 0, 13, true",
    "auto-extended to its maximum, 500, 10, 200, 200, false",
    "auto-extended until the disk is full, 140, 10, 200, 150, true",
    "extended by hand beyond its maximum, 500, 10, 50, 100, false"
  })
  void capacityCountsTheDiskAndAutoExtend(
      String name, long diskFree, long allocated, long maximum, long capacity, boolean isLimited) {
    var file = new BackingFile(name, "1", 1000, diskFree, allocated, maximum);
    var usage = new SpaceUsage(100, 10);
    assertThat(file.capacity(usage)).isEqualTo(new SpaceUsage(capacity, 10));
    assertThat(file.isLimitedByDisk(usage)).isEqualTo(isLimited);
  }
}
