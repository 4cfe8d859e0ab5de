package io.lumeo.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.problem.Remedy;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.storage.health.RemedyAdvisorTest;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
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
    var file = new BackingFile(name, "1", 1000, diskFree, allocated, maximum, false);
    var usage = new SpaceUsage(100, 10);
    assertThat(file.capacity(usage)).isEqualTo(new SpaceUsage(capacity, 10));
    assertThat(file.isLimitedByDisk(usage)).isEqualTo(isLimited);
  }

  @Test
  void poolsOnOneDiskCountItsFreeSpaceOnce() {
    var first = sparsePoolOn("a");

    assertThat(first.pools().getFirst().dataCapacity()).isEqualTo(new SpaceUsage(130, 100));
    assertThat(Inventory.totalSizeBytes(List.of(first, sparsePoolOn("a")))).isEqualTo(230);
    assertThat(Inventory.totalSizeBytes(List.of(first, sparsePoolOn("b")))).isEqualTo(260);
  }

  @Test
  void fullDiskIsNotRemediedByExtendingThePool() {
    var inventory = sparsePoolOn("a");
    var advisor =
        new RemedyAdvisor(
            inventory,
            change -> {
              throw new AssertionError(change);
            },
            List.of());

    assertThat(advisor.freeDisk(inventory.pools().getFirst()))
        .extracting(Remedy::line)
        .anyMatch(line -> line.contains("the disk that holds /pool.data"));
  }

  /// A pool of 1000 bytes that uses 100, on a disk with 30 free.
  private static Inventory sparsePoolOn(String disk) {
    var data = new SpaceUsage(1000, 100);
    var pool =
        new Pool(
            "p",
            "pool",
            RemedyAdvisorTest.traits(true),
            null,
            data,
            null,
            1,
            1,
            null,
            new TreeSet<>(),
            HealthStatus.ok(),
            Set.of());
    var sample =
        new UsageSample(
            "p",
            data,
            null,
            HealthStatus.ok(),
            null,
            new BackingFile("/pool.data", disk, 500, 30, 100, 0, false),
            null);
    return new Inventory(
        "here", Instant.EPOCH, List.of(sample.applyTo(pool)), List.of(), List.of(), List.of());
  }
}
