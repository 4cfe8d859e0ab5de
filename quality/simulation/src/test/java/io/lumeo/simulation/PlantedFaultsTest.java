package io.lumeo.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import io.lumeo.testing.Nightly;
import io.lumeo.testing.RepositoryPaths;
import io.lumeo.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/// Tests the simulator: it must find each of the [PlantedFaults] within 10,000 seeds.
///
/// The seed listed in the design document is tried first. Changes to the cluster can invalidate it,
/// which triggers a slow search. `./dev simulate planted` runs this test with `-Drewrite=true`,
/// which writes the new seeds to the document.
class PlantedFaultsTest {
  private static final int SEEDS = 10_000;
  private static final boolean REWRITE = Boolean.getBoolean("rewrite");
  private static final Path PAGE =
      RepositoryPaths.root().resolve("docs/design/cluster-simulation.md");
  private static final String HEAD = "| rule | planted fault | seed |\n|---|---|---|\n";
  private static final Pattern TABLE = Pattern.compile(Pattern.quote(HEAD) + "(\\|.*\n)*");

  /// By the names of the faults.
  private static final Map<String, Long> known = new HashMap<>();

  @BeforeAll
  static void readSeeds() throws IOException {
    Pattern.compile("\\| ([^|]+) \\| (\\d+) \\|\n")
        .matcher(Files.readString(PAGE))
        .results()
        .forEach(row -> known.put(row.group(1), Long.valueOf(row.group(2))));
  }

  /// Detects an outdated fault immediately rather than in the nightly run.
  @Slow
  @ParameterizedTest(name = "{0}")
  @FieldSource("io.lumeo.simulation.PlantedFaults#ALL")
  void aPlantedFaultStillCompiles(PlantedFault fault) {
    assertThatNoException().isThrownBy(() -> new MutantClassLoader(fault));
  }

  @Nightly
  @ParameterizedTest(name = "{0}")
  @FieldSource("io.lumeo.simulation.PlantedFaults#ALL")
  void aPlantedFaultIsFound(PlantedFault fault) throws IOException, ReflectiveOperationException {
    var mutant = new MutantClassLoader(fault);
    if (finds(mutant, known.getOrDefault(fault.name(), 1L))) {
      return;
    }
    for (long seed = 1; seed <= SEEDS; seed++) {
      if (finds(mutant, seed)) {
        System.out.printf("\"%s\" is now found by seed %d%n", fault, seed);
        if (REWRITE) {
          known.put(fault.name(), seed);
          rewritePage();
        }
        return;
      }
    }
    throw new AssertionError("none of %d seeds detects the fault: %s".formatted(SEEDS, fault));
  }

  @Test
  void theDesignListsEachFault() throws IOException {
    if (REWRITE) {
      rewritePage();
    }
    assertThat(PlantedFaults.ALL).hasSizeGreaterThanOrEqualTo(20);
    assertThat(TABLE.matcher(Files.readString(PAGE)).results().map(MatchResult::group))
        .as("./dev simulate planted regenerates this table")
        .containsExactly(table());
  }

  /// Only a seed that passes without the fault has found it.
  private static boolean finds(MutantClassLoader mutant, long seed)
      throws ReflectiveOperationException {
    return mutant.verdict(seed).isPresent() && mutant.verdictOfTheOriginal(seed).isEmpty();
  }

  private static void rewritePage() throws IOException {
    var page = TABLE.matcher(Files.readString(PAGE));
    Files.writeString(PAGE, page.replaceFirst(Matcher.quoteReplacement(table())));
  }

  private static String table() {
    return PlantedFaults.ALL.stream()
        .map(fault ->
            "| %s | %s | %d |\n"
                .formatted(fault.rule(), fault, known.getOrDefault(fault.name(), 1L)))
        .collect(Collectors.joining("", HEAD, ""));
  }
}
