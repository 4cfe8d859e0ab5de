package io.lumeo.policies;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.storage.Pool;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.testing.SamplePoolTraits;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class MetadataSizeEstimatorTest {
  private static final long KIB = 1 << 10;
  private static final long MIB = 1 << 20;
  private static final long GIB = 1 << 30;

  /// 100 GiB in chunks of 64 KiB, and metadata of 100 MiB.
  private static Pool pool(long dataUsedBytes, long metadataUsedBytes) {
    return pool(dataUsedBytes, metadataUsedBytes, 64 * KIB);
  }

  private static Pool pool(long dataUsedBytes, long metadataUsedBytes, long chunkBytes) {
    return new Pool(
        "uuid",
        "thin",
        SamplePoolTraits.THIN_POOL,
        null,
        new SpaceUsage(100 * GIB, dataUsedBytes),
        new SpaceUsage(100 * MIB, metadataUsedBytes),
        chunkBytes,
        1,
        null,
        new TreeSet<>(),
        HealthStatus.ok(),
        Set.of());
  }

  @Test
  void anEmptyPoolNeedsAnEntryForEachChunk() {
    assertThat(MetadataSizeEstimator.bytes(pool(0, 10 * MIB))).isEqualTo(25 * MIB);
  }

  @Test
  void fixedOverheadIsNotProjected() {
    assertThat(MetadataSizeEstimator.bytes(pool(10 * GIB, 12 * MIB))).isEqualTo(25 * MIB);
  }

  /// One such pool must not keep all others from being judged.
  @Test
  void unknownChunkSizeGivesNoEstimate() {
    assertThat(MetadataSizeEstimator.bytes(pool(50 * GIB, 60 * MIB, 0))).isZero();
  }

  @Test
  void snapshotsThatDepartFromTheirOriginsTakeMore() {
    assertThat(MetadataSizeEstimator.bytes(pool(50 * GIB, 60 * MIB))).isEqualTo(120 * MIB);
  }
}
