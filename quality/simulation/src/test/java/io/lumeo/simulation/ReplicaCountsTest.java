package io.lumeo.simulation;

import static io.lumeo.simulation.ClusterScenario.VOLUME;
import static io.lumeo.simulation.ClusterScenario.assertRefused;
import static io.lumeo.simulation.ClusterScenario.seconds;
import static io.lumeo.simulation.SimulatedCluster.filled;
import static io.lumeo.simulation.SimulatedCluster.thick;
import static io.lumeo.simulation.SimulatedCluster.thin;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.ReplicaCounts;
import io.lumeo.cluster.protocol.files.DirectoryStorageRuleUpdate;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.problem.ProblemCode;
import io.lumeo.simulation.SimulatedCluster.Shape;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/// Tests the minimum of replicas for writes, and online changes of both counts.
class ReplicaCountsTest {
  private static final Shape THREE = Shape.SMALL.withNodes(3, 3, 2);
  private static final List<String> TWO = List.of("datanode-2", "datanode-3");

  @SeededTest(seeds = 3, nightly = 100)
  void writesWaitOnOneReplicaWhileReadsContinueUntilTheOverride(Random random) throws IOException {
    var it = new ClusterScenario(random, THREE, 2, thin(3));
    it.cluster.write(it.volume, it.blockBytes + 1, 2, 7);
    TWO.forEach(it.cluster::kill);
    var write = it.startWrite(0, 2);
    it.cluster.restart("datanode-1"); // it may lose the unflushed write
    it.cluster.run(seconds(20));

    assertThat(write).isNotDone();
    assertThat(it.cluster.read(it.volume, it.blockBytes, 4)).containsExactly(1, 7, 7, 1);
    assertThat(override(it)).containsValues(VOLUME, "min-replicas=1");
    assertThat(it.status().publicProblems().toString()).doesNotContain("min-replicas=1");

    set(it, VOLUME, 3, 1);
    it.cluster.await(write);
    assertThat(it.status().problem(ProblemCode.BELOW_MIN_REPLICAS)).isEmpty();

    set(it, VOLUME, 3, 2);
    var next = it.startWrite(0, 3);
    it.cluster.run(seconds(10));
    assertThat(next).as("a raised minimum applies to open extents").isNotDone();
    it.cluster.start("datanode-2");
    it.cluster.await(next);
  }

  @SeededTest(seeds = 3, nightly = 100)
  void flushedDataSurvivesTheLossOfTheLastRunningDatanode(Random random) throws IOException {
    var it = new ClusterScenario(random, THREE, 1, thin(3));
    TWO.forEach(it.cluster::kill);
    var write = it.startWrite(0, 1);
    it.cluster.run(seconds(30));

    it.cluster.kill("datanode-1");
    TWO.forEach(it.cluster::start);

    it.cluster.await(write);
    it.assertFilled(it.volume, 1);
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aGatewayCannotEvictLiveReplicasBelowTheMinimum(Random random) throws IOException {
    var it = new ClusterScenario(random, THREE, 1, thin(3));
    it.cluster.partition(List.of("gateway-1"), TWO);
    var write = it.startWrite(0, 2);

    assertThat(
            it.cluster.runUntil(
                () -> write.isDone() || it.extent(0).current().size() < 2, seconds(60)))
        .isFalse();
    assertThat(override(it)).containsValue("min-replicas=1");
  }

  @SeededTest(seeds = 3, nightly = 100)
  void repairEndsTheWaitIfThereIsAnotherDatanode(Random random) throws IOException {
    var it = new ClusterScenario(random);
    it.extent(0).current().subList(0, 2).forEach(it.cluster::kill);

    it.cluster.await(it.startWrite(0, 2));

    assertThat(it.extent(0).current()).hasSize(2);
  }

  @SeededTest(seeds = 1, nightly = 20)
  void aDatanodeThatWritesNeedIsNotSafeToStop(Random random) throws IOException {
    var it = new ClusterScenario(random, THREE, 1, thin(3));
    it.cluster.kill("datanode-3");
    it.awaitDown("datanode-3");
    assertThat(it.status("datanode-1").safeToStop()).isFalse();

    set(it, VOLUME, 3, 1);
    assertThat(it.status("datanode-1").safeToStop()).isTrue();
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aSharedExtentKeepsTheHighestCountOfItsVolumes(Random random) throws IOException {
    var it = new ClusterScenario(random, Shape.SMALL, 2, random.nextBoolean() ? thin(1) : thick(1));
    it.cluster.snapshot(VOLUME, "before");
    it.cluster.clone("before", "clone");

    set(it, VOLUME, 3, 2);
    it.cluster.await(it.startWrite(0, 1));
    assertReplicas(it, VOLUME, 3, 3);
    assertReplicas(it, "before", 3, 3);

    set(it, "clone", 2, 1);
    set(it, VOLUME, 1, 1);
    assertReplicas(it, VOLUME, 1, 2);
    assertReplicas(it, "clone", 2, 2);
    it.assertFilled(it.volume, 1);
  }

  @SeededTest(seeds = 1, nightly = 20)
  void aThickVolumeReservesAndReleasesTheSpaceOfItsReplicas(Random random) throws IOException {
    var it = new ClusterScenario(random, THREE, 1, thin(3));
    it.cluster.create("large", 60, thick(1));
    assertRefused(() -> set(it, "large", 3, 2), Code.NO_SPACE, "no space to reserve");

    set(it, "large", 2, 1);
    assertThat(it.cluster.extent("large", 59).located()).hasSize(2);
    set(it, "large", 1, 1);
    it.cluster.runUntil(
        "the space is released", () -> it.cluster.extent("large", 59).located().size() == 1);
  }

  @SeededTest(seeds = 4, nightly = 100)
  void anUploadWithTooFewDatanodesFailsWithItsRemedy(Random random) throws IOException {
    var it = new ClusterScenario(random, THREE, 1, thin(3));
    var clients = new SimulatedFileClients(it.cluster);
    it.cluster.await(clients.put("gateway-1", "old", filled(8, 1)));
    TWO.forEach(it.cluster::kill);
    it.cluster.run(seconds(random.nextInt(2) * 20));
    var upload = clients.put("gateway-1", "new", filled(100, 2));
    it.cluster.run(seconds(20));

    assertThat(upload).isCompletedExceptionally();
    var failure = ClusterException.of(upload.exceptionNow());
    assertThat(failure).hasMessageContaining("1 available, but min-replicas is 2");
    assertThat(it.cluster.await(clients.read("gateway-2", file(it, "old"))))
        .isEqualTo(filled(8, 1));
    assertThat(failure.problem().remedies().getLast().arguments()).containsValues("/", "1");

    setRule(it, "", null, 1);
    var lowered =
        new SimulatedFileClients(it.cluster, it.cluster.state().files().rule("").redundancy());
    it.cluster.await(lowered.put("gateway-1", "new", filled(100, 2)));
    assertThat(it.cluster.await(clients.read("gateway-2", file(it, "new"))))
        .isEqualTo(filled(100, 2));
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aRuleChangesExistingFilesButNeverLowersThoseOfAnotherRule(Random random) throws IOException {
    var it = new ClusterScenario(random);
    var clients = new SimulatedFileClients(it.cluster);
    it.cluster.await(clients.put("gateway-1", "a/1", filled(8, 1)));
    it.cluster.await(clients.put("gateway-1", "b/1", filled(8, 2)));

    setRule(it, "a/", 1, null);
    assertReplicas(it, segment(it, "b/1"), 3);
    setRule(it, "b/", 1, null);
    it.cluster.await(clients.put("gateway-1", "c/1", filled(8, 3)));
    assertReplicas(it, segment(it, "a/1"), 1);
    assertReplicas(it, segment(it, "c/1"), 3);
    setRule(it, "a/", 2, null);
    assertReplicas(it, segment(it, "a/1"), 2);
  }

  private static void set(ClusterScenario it, String volume, int replicas, int minimum)
      throws IOException {
    it.cluster.submit(
        new ClusterVolumeChange.SetReplicas(volume, new ReplicaCounts(replicas, minimum)));
  }

  private static void setRule(
      ClusterScenario it, String prefix, @Nullable Integer replicas, @Nullable Integer minimum)
      throws IOException {
    var edit = new DirectoryStorageRuleUpdate(null, null, replicas, minimum, null, null, null);
    it.cluster.call(
        new ClusterFileRequest.ApplyChange(
            0, edit.toChange(edit.applyTo(prefix, it.cluster.state().files().rule(prefix)))));
  }

  private static FileVersion file(ClusterScenario it, String path) {
    return it.cluster.state().namespace().head(path).orElseThrow();
  }

  private static String segment(ClusterScenario it, String path) {
    return FileSegment.volume(
        it.cluster
            .state()
            .namespace()
            .locate(file(it, path).id(), 0)
            .orElseThrow()
            .spans()
            .getFirst()
            .segment());
  }

  private static Map<String, String> override(ClusterScenario it) throws IOException {
    return it.status()
        .problem(ProblemCode.BELOW_MIN_REPLICAS)
        .orElseThrow()
        .remedies()
        .getFirst()
        .arguments();
  }

  private static void assertReplicas(ClusterScenario it, String volume, Integer... counts) {
    it.awaitFullyReplicated();
    assertThat(it.cluster.state().slots(volume, 0, 100))
        .extracting(slot -> slot.current().size())
        .containsExactly(counts);
  }
}
