package io.lumeo.simulation;

import static io.lumeo.simulation.ClusterScenario.assertRefused;
import static io.lumeo.simulation.ClusterScenario.seconds;
import static io.lumeo.simulation.SimulatedCluster.thin;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.status.ClusterProblemFactory;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;

/// Tests master crashes and partitions, in simulated time.
class MasterFailuresTest {
  @SeededTest(seeds = 5, nightly = 100)
  void aWriteResumesWithinTwoSecondsOfALeaderCrash(Random random) throws IOException {
    var it = new ClusterScenario(random);
    it.cluster.snapshot(ClusterScenario.VOLUME, "before");

    it.cluster.kill(it.cluster.leader());
    var write = it.startWrite(0, 2);

    assertThat(it.cluster.runUntil("it is written", write::isDone)).isLessThan(seconds(2));
    assertThat(write).isCompleted();
  }

  /// As when its machine loses power: no connection is closed.
  @SeededTest(seeds = 5, nightly = 100)
  void aWriteResumesWithinTwoSecondsOfALeaderHang(Random random) throws IOException {
    var it = new ClusterScenario(random);
    it.cluster.snapshot(ClusterScenario.VOLUME, "before");

    it.cluster.isolate(it.cluster.leader());
    var write = it.startWrite(0, 2);

    assertThat(it.cluster.runUntil("it is written", write::isDone)).isLessThan(seconds(2));
    assertThat(write).isCompleted();
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aMasterComesBackAsAFollower(Random random) throws IOException {
    var it = new ClusterScenario(random);
    var old = it.cluster.leader();
    it.cluster.kill(old);
    it.cluster.create("meanwhile", 1, thin(3));

    it.cluster.start(old);
    it.cluster.run(seconds(3));

    var status = it.callMaster(old, new ClusterAdminRequest.GetStatus(true));
    assertThat(status.masters().leader()).isEqualTo(it.cluster.leader()).isNotEqualTo(old);
    assertThat(it.cluster.state(old).volume("meanwhile")).isPresent();
    assertThat(it.cluster.names(PeerIdentity.Role.MASTER))
        .filteredOn(name -> it.cluster.master(name).metrics().leader())
        .containsExactly(it.cluster.leader());
    assertThat(it.cluster.master(old).metrics().metadataCount()).isEqualTo(2 + 5);
  }

  @SeededTest(seeds = 3, nightly = 100)
  void withoutAQuorumMetadataIsStaleAndReadOnlyButIoContinues(Random random) throws IOException {
    var it = new ClusterScenario(random);
    var left = it.cluster.leader();
    var dead = it.followers();
    dead.forEach(it.cluster::kill);

    var listed = it.callMaster(left, new ClusterAdminRequest.ListVolumes(null, 10, true));
    assertThat(listed.stale()).isTrue();
    assertThat(listed.volumes())
        .extracting(VolumeInfo::name)
        .containsExactly(ClusterScenario.VOLUME);
    assertRefused(
        () -> it.callMaster(left, new ClusterAdminRequest.ListVolumes(null, 10, false)),
        Code.NOT_LEADER,
        "master");
    assertThat(
            it.callMaster(left, new ClusterAdminRequest.GetStatus(true))
                .problems()
                .getFirst()
                .message())
        .startsWith("no quorum");
    // Not earlier: a command that the followers had already stored may still have been committed.
    long decision = it.cluster.state().lastCommandIndex();
    it.fill(2);
    it.cluster.run(seconds(20));
    it.assertFilled(it.volume, 2);
    assertThat(it.cluster.state().lastCommandIndex()).isEqualTo(decision);

    dead.forEach(it.cluster::start);
    long back = it.cluster.clock.nanos();
    it.cluster.snapshot(ClusterScenario.VOLUME, "after");
    it.fill(3);

    assertThat(Duration.ofNanos(it.cluster.clock.nanos() - back)).isLessThan(seconds(10));
    assertThat(it.status().stale()).isFalse();
    assertThat(it.status().datanodes()).allMatch(ClusterStatus.DatanodeInfo::up);
  }

  @SeededTest(seeds = 6, nightly = 100)
  void withoutAQuorumEveryClientLearnsWhichMastersAreMissing(Random random) throws IOException {
    var it = new ClusterScenario(random);
    var missing = new ArrayList<>(it.cluster.names(PeerIdentity.Role.MASTER));
    var left = missing.remove(random.nextInt(missing.size()));
    for (var master : missing) {
      if (random.nextBoolean()) {
        it.cluster.kill(master);
      } else {
        it.cluster.isolate(master);
      }
    }
    it.cluster.run(seconds(10));

    // The administrator may also reach an isolated master, which reports its own view.
    assertRefused(
        () -> it.cluster.create("new", 1, thin(3)), Code.NOT_LEADER, "reaches only 1 of 3 masters");
    assertRefused(
        () -> it.cluster.attach("gateway-2", ClusterScenario.VOLUME),
        Code.NOT_LEADER,
        "no quorum: %s reaches only 1 of 3 masters; start %s and %s, or check the network"
            .formatted(left, missing.getFirst(), missing.getLast()));
    assertThat(it.callMaster(left, new ClusterAdminRequest.GetStatus(true)).problems())
        .containsAll(missing.stream().map(ClusterProblemFactory::masterDown).toList());
  }

  @SeededTest(seeds = 1, nightly = 100)
  void withoutAMajorityFilesAreListedAsPossiblyOldButNoKeyIsGivenOut(Random random)
      throws IOException {
    var it = new ClusterScenario(random);
    var empty = new ClusterFileChange.UploadContent(0, 0, null, "etag");
    var put = new ClusterFileChange.Put("a", empty, new TreeMap<>(), FilePrecondition.NONE);
    var file = it.cluster.call(new ClusterFileRequest.ApplyChange(1, put));
    var query = FileListingQuery.of(FileListingQuery.Scope.CURRENT, "", "/");
    assertThat(it.cluster.call(new ClusterFileRequest.ListFiles(query, true)).stale()).isFalse();
    var left = it.cluster.leader();
    it.followers().forEach(it.cluster::kill);

    var page = it.callMaster(left, new ClusterFileRequest.ListFiles(query, true));

    assertThat(page.stale()).isTrue();
    assertThat(page.files()).containsExactly(file.version());
    assertThat(it.callMaster(left, new ClusterFileRequest.GetVersion(file.id(), true)))
        .isEqualTo(new ClusterFileRequest.VersionReply(file.version(), true));
    for (var request :
        List.<ClusterFileRequest<?>>of(
            new ClusterFileRequest.ListFiles(query, false),
            new ClusterFileRequest.GetVersion(file.id(), false),
            new ClusterFileRequest.GetProperty("s3/key/A"))) {
      assertRefused(() -> it.callMaster(left, request), Code.NOT_LEADER, "master");
    }
  }

  @SeededTest(seeds = 3, nightly = 100)
  void inAPartitionTheLargerSideServesAndTheSmallerFollowsAfterwards(Random random)
      throws IOException {
    var it = new ClusterScenario(random);
    var alone = it.cluster.leader();
    it.cluster.partition(List.of(alone), it.followers());

    it.cluster.create("meanwhile", 1, thin(3));
    it.cluster.snapshot(ClusterScenario.VOLUME, "snapshot");
    it.fill(2);

    var listed = it.callMaster(alone, new ClusterAdminRequest.ListVolumes(null, 10, true));
    assertThat(listed.stale()).isTrue();
    assertThat(listed.volumes()).hasSize(1);

    it.cluster.network.heal();
    it.cluster.run(seconds(3));
    assertThat(it.callMaster(alone, new ClusterAdminRequest.ListVolumes(null, 10, true)).volumes())
        .hasSize(3);
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aNewLeaderFinishesTheRepairThatTheOldOneBegan(Random random) throws IOException {
    var it = new ClusterScenario(random);
    it.detach();
    it.cluster.call(new ClusterAdminRequest.LimitRepair(2L * it.blockBytes));
    var node = it.holder();
    it.cluster.kill(node);
    it.awaitDown(node);
    it.cluster.run(seconds(2));
    assertThat(it.status().healing().copies()).isNotEmpty();

    it.cluster.kill(it.cluster.leader());
    it.awaitFullyReplicated();

    it.assertFilled(it.cluster.attach("gateway-2", ClusterScenario.VOLUME), 1);
  }

  @SeededTest(seeds = 1)
  void theHeartbeatOfAGatewayWithoutLeasesNeedsNoConsensus(Random random) throws IOException {
    var it = new ClusterScenario(random);
    var leader = it.cluster.leader();
    it.followers().forEach(it.cluster::kill);
    var status = new MasterRequest.GatewayStatus("gateway-2", "gateway-2", "host-2", 1, "");

    assertThat(
            it.cluster
                .master(leader)
                .handle(
                    new PeerIdentity(PeerIdentity.Role.GATEWAY, "gateway-2"),
                    new MasterRequest.RenewLeases(status, List.of(), List.of())))
        .isCompleted();
  }
}
