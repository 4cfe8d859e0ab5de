package io.lumeo.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.testing.SeededTest;
import io.lumeo.testing.Slow;
import io.lumeo.testing.TestRepetitions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/// The simulator: thousands of histories of a whole cluster under every fault.
///
/// Every check runs the same seeds. `-Dseeds=N` runs N new ones, and `-Dseed=N` that one, whose
/// trace it leaves in `target`.
class ClusterModelTest {
  private static final int SEEDS_AT_ONCE = 100;
  private static final int TRACE_LINES = 150;

  @ParameterizedTest(name = "{1} seeds from {0}")
  @MethodSource("seeds")
  @Slow
  void invariantsHoldAndTheClusterRecovers(long first, int count) throws IOException {
    int answered = 0;
    int destroyed = 0;
    for (long seed = first; seed < first + count; seed++) {
      var ending = run(seed);
      answered += ending.answered();
      destroyed += ending.destroyed() ? 1 : 0;
    }
    // Guards against runs in which nothing works or nothing can recover.
    if (count == SEEDS_AT_ONCE) {
      assertThat(answered).isGreaterThan(30 * count);
      assertThat(destroyed).isLessThan(count / 10);
    }
  }

  @SeededTest(seeds = 3)
  void aSeedAlwaysGivesTheSameHistory(Random random) throws IOException {
    long seed = random.nextLong(1, SEEDS_AT_ONCE);
    var once = new SimulationTrace(true);
    var again = new SimulationTrace(true);

    var _ = VolumeSimulation.run(seed, once);
    var _ = VolumeSimulation.run(seed, again);

    assertThat(again.lines()).isEqualTo(once.lines()).hasSizeGreaterThan(100);
  }

  static Stream<Arguments> seeds() {
    var one = Long.getLong("seed");
    if (one != null) {
      return Stream.of(Arguments.of(one, 1));
    }
    var wanted = Integer.getInteger("seeds");
    int count = wanted != null ? wanted : TestRepetitions.of(600, 20_000);
    long first = wanted != null ? new SplittableRandom().nextLong(1L << 40) : 1;
    return IntStream.iterate(0, done -> done < count, done -> done + SEEDS_AT_ONCE)
        .mapToObj(done -> Arguments.of(first + done, Math.min(SEEDS_AT_ONCE, count - done)));
  }

  private static VolumeSimulation.Outcome run(long seed) throws IOException {
    if (Long.getLong("seed") != null) {
      return runTraced(seed);
    }
    try {
      return VolumeSimulation.run(seed, new SimulationTrace(false));
    } catch (AssertionError | RuntimeException | ClusterException e) {
      var _ = runTraced(seed);
      throw new AssertionError(
          "-Dseed=%d failed, but not when it was run again".formatted(seed), e);
    }
  }

  private static VolumeSimulation.Outcome runTraced(long seed) throws IOException {
    var trace = new SimulationTrace(true);
    var file = Path.of("target", "history-%d.txt".formatted(seed)).toAbsolutePath();
    try {
      return VolumeSimulation.run(seed, trace);
    } catch (AssertionError | RuntimeException | ClusterException e) {
      var lines = trace.lines();
      throw new AssertionError(
          "-Dseed=%d: %s\nThe full trace is in %s. Last lines:\n%s"
              .formatted(
                  seed,
                  VolumeSimulation.reason(e),
                  file,
                  String.join(
                      "\n", lines.subList(Math.max(0, lines.size() - TRACE_LINES), lines.size()))),
          e);
    } finally {
      Files.write(file, trace.lines());
    }
  }
}
