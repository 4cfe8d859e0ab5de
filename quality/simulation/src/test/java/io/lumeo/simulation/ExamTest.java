package io.lumeo.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.Repository;
import java.io.IOException;
import java.nio.file.Files;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/// The simulator's own exam: it must find each of the [PlantedFaults] within 10,000 seeds.
///
/// The seed that found a fault last time is tried first. A change to the cluster changes what the
/// seeds do, and then this searches; the seed that it names on its output saves that next time.
class ExamTest {
  private static final int SEEDS = 10_000;

  @ParameterizedTest(name = "{0}")
  @FieldSource("io.lumeo.simulation.PlantedFaults#ALL")
  void aPlantedFaultIsFound(PlantedFault fault) throws IOException, ReflectiveOperationException {
    var mutant = new Mutant(fault);
    if (finds(mutant, fault.seed())) {
      return;
    }
    for (long seed = 1; seed <= SEEDS; seed++) {
      if (finds(mutant, seed)) {
        System.out.printf("\"%s\" is now found by seed %d, not %d%n", fault, seed, fault.seed());
        return;
      }
    }
    throw new AssertionError("none of %d seeds finds that %s".formatted(SEEDS, fault));
  }

  @Test
  void theDesignListsEachFaultWithItsSeed() throws IOException {
    var page = Files.readString(Repository.root().resolve("docs/design/cluster-simulation.md"));

    assertThat(PlantedFaults.ALL)
        .hasSizeGreaterThanOrEqualTo(20)
        .allSatisfy(fault ->
            assertThat(page)
                .contains("| %s | %s | %d |".formatted(fault.rule(), fault, fault.seed())));
  }

  /// Only a seed that passes without the fault has found it.
  private static boolean finds(Mutant mutant, long seed) throws ReflectiveOperationException {
    return mutant.verdict(seed).isPresent() && History.verdict(seed).isEmpty();
  }
}
