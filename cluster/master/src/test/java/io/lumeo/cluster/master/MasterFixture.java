package io.lumeo.cluster.master;

import static io.lumeo.testing.ScriptedNetwork.errorOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ClusterMetadataCommandCodec;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.ProtocolVersion;
import io.lumeo.cluster.protocol.ReplicaState;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.testing.SimulatedClock;
import io.lumeo.testing.SimulatedEventLoop;
import io.lumeo.testing.SimulatedNetwork;
import io.lumeo.testing.SimulatedReplicatedLog;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/// A fixture with the term of a single master, the volume `v`, and fake datanodes `a`, `b` and `c`.
public final class MasterFixture {
  /// Allows 3 MiB of metadata.
  private static final long HEAP_BYTES = 8 << 20;

  private final Random random = new Random(1);
  private final SimulatedClock clock = new SimulatedClock();
  public final SimulatedEventLoop loop = new SimulatedEventLoop(clock, random);
  public final SimulatedNetwork network = new SimulatedNetwork(clock, random);
  public final SimulatedReplicatedLog log;
  public final LeaderTermContext term;

  /// See [MasterSettings#minMasterVersion].
  public ProtocolVersion minMasterVersion = ProtocolVersion.CURRENT;

  /// The history that the datanodes report.
  public DatanodeRequest.HistoryReply history = new DatanodeRequest.HistoryReply(1, 0, 0);

  /// The last session position of each datanode.
  public final Map<String, DatanodeRequest.SessionPosition> positions = new HashMap<>();

  /// The last write that each datanode reports until it is resynced.
  public final Map<String, Long> lastWrites = new HashMap<>();

  /// The sources of each datanode's last resync.
  public final Map<String, List<String>> syncSources = new HashMap<>();

  /// The replicas that are not complete, by datanode. A resync from another datanode completes one.
  public final Map<String, ReplicaState> faultyReplicas = new HashMap<>();

  public MasterFixture() {
    var member = new ReplicatedLog.RaftMember("m", "m", "m");
    var machine = new MasterStateMachine(ExtentGeometry.STANDARD);
    log = new SimulatedReplicatedLog(clock, random, network, List.of(member));
    var raft = log.start(member, loop, machine);
    passMillis(200);
    long leaderEpoch = (Long) await(raft.propose(MasterStateMachine.emptyEntry()));
    var settings =
        new MasterSettings(
            "cluster",
            ClusterTimeouts.STANDARD,
            () -> minMasterVersion,
            ClusterMetadataCommandCodec::requiredVersion,
            HEAP_BYTES);
    term =
        new LeaderTermContext(
            loop,
            network.from("m", new PeerIdentity(PeerIdentity.Role.MASTER, "m"), loop),
            raft,
            machine.state(),
            settings,
            leaderEpoch);
    List.of("a", "b", "c").forEach(this::addDatanode);
    var options = new ClusterVolumeChange.Options(3, 2, false, null, false);
    var create = new ClusterVolumeChange.Create("v", "v", 1 << 20, options, new TreeSet<>());
    await(term.commit(new ClusterMetadataCommand.ChangeVolumes("create", create, Instant.EPOCH)));
  }

  public static DatanodeStatus status(String node, long incarnation) {
    var disk = new DatanodeStatus.DiskStatus("disk", false, 1L << 40, 0, null);
    return new DatanodeStatus(node, node, node, "zone", incarnation, 1, 0, List.of(disk), null);
  }

  public void addDatanode(String node) {
    network.listen(node, loop, (_, request) -> answer(node, request));
    await(term.commit(new ClusterMetadataCommand.ReportDatanode(status(node, 1), 0, List.of())));
  }

  /// Adds a fake master that names this one as its leader.
  public void addFollower(String node) {
    network.listen(
        node,
        loop,
        (_, _) ->
            CompletableFuture.completedFuture(new ClusterAdminRequest.LeaderReply(node, "m")));
  }

  public void jumpDays(long days) {
    jump(Duration.ofDays(days));
  }

  public void jump(Duration step) {
    loop.jump(step);
  }

  public void passMillis(long millis) {
    clock.advance(Duration.ofMillis(millis));
  }

  public <T> T await(CompletableFuture<T> future) {
    settle(future);
    return future.join();
  }

  public Code failure(CompletableFuture<?> future) {
    settle(future);
    return errorOf(future);
  }

  private void settle(CompletableFuture<?> future) {
    for (int i = 0; i < 30_000 && !future.isDone(); i++) {
      passMillis(1);
    }
    assertThat(future).isDone();
  }

  private CompletableFuture<Record> answer(String node, ClusterRequest<?> request) {
    if (request instanceof DatanodeRequest.Ping(var other)
        && other != null
        && network.isCut(node, other)) {
      return ClusterException.failure(Code.UNREACHABLE, other);
    }
    return CompletableFuture.completedFuture(
        switch (request) {
          case DatanodeRequest.CheckHistory _ -> history;
          case DatanodeRequest.PrepareReplicas(var extents) ->
              new DatanodeRequest.PrepareReply(
                  List.of(
                      new DatanodeRequest.PrepareResult(
                          extents.getFirst().pid(),
                          null,
                          positions.get(node),
                          lastWrites.get(node))));
          case DatanodeRequest.Resync sync -> {
            syncSources.put(node, sync.sources());
            lastWrites.remove(node);
            if (!sync.sources().equals(List.of(node))) {
              faultyReplicas.remove(node);
            }
            yield new DatanodeRequest.ResyncProgress(true, 0, 0);
          }
          case DatanodeRequest.InspectReplicas(var pids) ->
              new DatanodeRequest.ReplicaReportPage(
                  status(node, 1), List.of(report(node, pids.getFirst())));
          default -> Ack.OK;
        });
  }

  private DatanodeRequest.ReplicaReport report(String node, long pid) {
    return new DatanodeRequest.ReplicaReport(
        pid,
        faultyReplicas.getOrDefault(node, ReplicaState.COMPLETE),
        term.state().extent(pid).orElseThrow().generation(),
        0,
        true,
        0,
        0,
        0,
        0);
  }
}
