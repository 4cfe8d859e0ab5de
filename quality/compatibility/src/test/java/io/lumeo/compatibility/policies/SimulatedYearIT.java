package io.lumeo.compatibility.policies;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.agent.AgentFixture;
import io.lumeo.audit.AuditResult;
import io.lumeo.compatibility.FirstBatch;
import io.lumeo.testing.SeededTest;
import io.lumeo.testing.TestRepetitions;
import io.lumeo.testing.TmpfsTempDirFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Every configuration that is accepted runs for a [SimulatedYear], on every kind of storage.
@Tag("agent")
@Tag("policies")
@FirstBatch
class SimulatedYearIT {
  /// The runs of a year outside the tests of defaults. `-Druns=9000` leaves no hourly run out.
  private static final int RUNS = Integer.getInteger("runs", TestRepetitions.of(30, 100));

  private static final String POOL_GROWTH = "growth: [{name: pool, pool: vg/thin}]\n";

  @TempDir(factory = TmpfsTempDirFactory.class)
  Path directory;

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "LINEAR_LVM")
  void defaultDailyPolicyKeepsSevenSnapshots(SimulatedStorage.Kind kind) throws Exception {
    var runs = Math.max(RUNS, TestRepetitions.of(60, 400));
    assertThat(run(kind, PolicyExamples.added("@daily", null), new Random(1), runs)).isEmpty();
  }

  @Test
  void stateOfTheDefaultDailyPolicyStopsGrowingOnLinearLvm() throws Exception {
    try (var agent = new AgentFixture(directory);
        var storage = SimulatedStorage.Kind.LINEAR_LVM.create(directory, agent.time)) {
      agent.configure(PolicyExamples.added("@daily", null));
      var year = new SimulatedYear(agent, storage, new Random(1), false);
      assertThat(year.obstacles()).isEmpty();
      year.run(400);
      year.checkPlateau();
    }
  }

  @ParameterizedTest
  @EnumSource
  void examplesOfTheManualRunOrAreRefusedWithAWayOut(SimulatedStorage.Kind kind) throws Exception {
    var examples = List.copyOf(PolicyExamples.ofManual());
    assertThat(examples).hasSizeGreaterThan(8);
    // Outside the nightly check, the kinds of thin storage share the examples.
    var shares = kind == SimulatedStorage.Kind.LINEAR_LVM || Boolean.getBoolean("nightly") ? 1 : 4;
    for (var i = kind.ordinal() % shares; i < examples.size(); i += shares) {
      var example = examples.get(i);
      assertThat(run(kind, example, new Random(2), RUNS))
          .as(example)
          .allMatch(reason ->
              reason.contains("set snapshot.kind to 'auto'")
                  || (kind == SimulatedStorage.Kind.LINEAR_LVM
                      && reason.contains("raise snapshot.perOrigin")));
    }
  }

  @SeededTest(seeds = 4, nightly = 20)
  void generatedConfigurationRunsOnLinearLvm(Random random) throws Exception {
    runGenerated(SimulatedStorage.Kind.LINEAR_LVM, random);
  }

  @SeededTest(seeds = 1, nightly = 4)
  void generatedConfigurationRunsOnThinStorage(Random random) throws Exception {
    for (var kind : SimulatedStorage.Kind.values()) {
      if (kind != SimulatedStorage.Kind.LINEAR_LVM) {
        runGenerated(kind, random);
      }
    }
  }

  /// The group holds nine stores at their initial size, and three that have grown.
  @SeededTest(seeds = 1, nightly = 4)
  void rotationContinuesInAGroupThatGrownStoresFill(Random random) throws Exception {
    try (var agent = new AgentFixture(directory);
        var storage =
            new SimulatedStorage.Lvm(
                directory, agent.time, false, 3 * SimulatedStorage.Lvm.EXTENTS)) {
      agent.configure(
          """
          policies:
            - id: p
              volumes: [{name: data}]
              schedule: '@daily'
              retention: {last: 7, daily: 0, weekly: 0, monthly: 0}
              snapshot: {store: 20%}
          """);
      var year = new SimulatedYear(agent, storage, random, true);
      assertThat(year.obstacles()).isEmpty();
      year.run(Math.max(RUNS, 100));
    }
  }

  /// The volume's last step and three stores of that size do not fit into the group together. The
  /// stores hold all that is overwritten, so only the volume grows.
  @SeededTest(seeds = 1, nightly = 4)
  void rotationContinuesInATightGroupAfterSnapshotsYieldToTheirOrigin(Random random)
      throws Exception {
    try (var agent = new AgentFixture(directory);
        var storage = new SimulatedStorage.Lvm(directory, agent.time, false, 2400)) {
      agent.configure(
          """
          policies:
            - id: p
              volumes: [{name: data}]
              schedule: '@daily'
              retention: {last: 5, daily: 0, weekly: 0, monthly: 0}
              snapshot: {onOriginGrowth: delete, store: 60%}
          growth: [{name: data, volume: vg/data, coolDown: 0s}]
          """);
      var year = new SimulatedYear(agent, storage, random, true);
      assertThat(year.obstacles()).isEmpty();
      year.run(RUNS);
      assertThat(agent.results("grow.file-system")).contains(AuditResult.DONE);
    }
  }

  private void runGenerated(SimulatedStorage.Kind kind, Random random) throws Exception {
    var attempts = 0;
    while (!run(kind, PolicyExamples.generated(random), random, RUNS).isEmpty()) {
      assertThat(++attempts).as("refused configurations").isLessThan(50);
    }
  }

  /// Returns why the configuration is refused, or runs it.
  private List<String> run(
      SimulatedStorage.Kind kind, String configuration, Random random, int runs) throws Exception {
    var own = Files.createTempDirectory(directory, "");
    try (var agent = new AgentFixture(own);
        var storage = kind.create(own, agent.time)) {
      // Without a rule, the writes of a year fill the thin pool.
      agent.configure(
          configuration.contains("growth:") || kind != SimulatedStorage.Kind.THIN_LVM
              ? configuration
              : configuration + POOL_GROWTH);
      var year = new SimulatedYear(agent, storage, random, false);
      var obstacles = year.obstacles();
      if (obstacles.isEmpty()) {
        year.run(runs);
      }
      return obstacles;
    } catch (AssertionError failure) {
      throw new AssertionError(
          "%s on %s with%n%s".formatted(failure.getMessage(), kind, configuration), failure);
    }
  }
}
