package io.lumeo.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.Slow;
import io.lumeo.testing.TestRepetitions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/// The histories of volumes with an [SimulatedUpgrade] among their events. All promises hold, also
/// if the upgrade is never finished. Those of files have their upgrades in [FilesTest].
///
/// `-Dseeds=N` runs more. `-Dseed=N` runs one, and leaves its trace in `target`.
class UpgradeModelTest {
  @Test
  @Slow
  void volumeGuaranteesHoldWithMixedVersions() throws IOException {
    var one = Long.getLong("seed");
    if (one != null) {
      var trace = new SimulationTrace(true);
      try {
        var _ = VolumeSimulation.runWithUpgrade(one, trace);
      } finally {
        Files.write(Path.of("target", "upgrade-%d.txt".formatted(one)), trace.lines());
      }
      return;
    }
    int count = Integer.getInteger("seeds", TestRepetitions.of(30, 3000));
    long answered = 0;
    long mixedRequests = 0;
    for (long seed = 1; seed <= count; seed++) {
      try {
        var ending = VolumeSimulation.runWithUpgrade(seed, new SimulationTrace(false));
        answered += ending.answered();
        mixedRequests += ending.mixedRequests();
      } catch (AssertionError | RuntimeException | IOException e) {
        throw new AssertionError("-Dseed=%d: %s".formatted(seed, VolumeSimulation.reason(e)), e);
      }
    }
    // Guards against idle runs.
    assertThat(answered).isGreaterThan(20L * count);
    assertThat(mixedRequests).isGreaterThan(50L * count);
  }
}
