package io.lumeo.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.Slow;
import io.lumeo.testing.TestRepetitions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// The histories of volumes with [SimulatedGuests] as their clients.
///
/// `-Dseeds=N` runs more. `-Dseed=N` runs one, and leaves its trace in `target`.
class MigrationModelTest {
  @Test
  @Slow
  void volumeGuaranteesHoldWhileGuestsMigrate() throws IOException {
    var one = Long.getLong("seed");
    if (one != null) {
      var trace = new SimulationTrace(true);
      try {
        var _ = VolumeSimulation.runWithMigrations(one, trace);
      } finally {
        Files.write(Path.of("target", "migration-%d.txt".formatted(one)), trace.lines());
      }
      return;
    }
    int count = Integer.getInteger("seeds", TestRepetitions.of(200, 5000));
    long answered = 0;
    long handovers = 0;
    for (long seed = 1; seed <= count; seed++) {
      try {
        var ending = VolumeSimulation.runWithMigrations(seed, new SimulationTrace(false));
        answered += ending.answered();
        handovers += ending.handovers();
      } catch (AssertionError | RuntimeException | IOException e) {
        throw new AssertionError("-Dseed=%d: %s".formatted(seed, VolumeSimulation.reason(e)), e);
      }
    }
    // Guards against idle runs.
    assertThat(answered).isGreaterThan(20L * count);
    assertThat(handovers).isGreaterThan(count / 4);
  }

  /// The invariant that the history of a seed violates, if any; for [PlantedFaultsTest].
  static Optional<String> verdict(long seed) {
    try {
      var _ = VolumeSimulation.runWithMigrations(seed, new SimulationTrace(false));
      return Optional.empty();
    } catch (AssertionError | RuntimeException | IOException e) {
      return Optional.of(VolumeSimulation.reason(e));
    }
  }
}
