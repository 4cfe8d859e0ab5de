package io.lumeo.cluster.master;

import static io.lumeo.testing.ScriptedNetwork.errorOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.master.leader.Term;
import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.metadata.CommandCodec;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.Peer;
import io.lumeo.cluster.protocol.ProtocolVersion;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.Request;
import io.lumeo.cluster.protocol.Timings;
import io.lumeo.cluster.protocol.VolumeChange;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.testing.SimulatedClock;
import io.lumeo.testing.SimulatedLog;
import io.lumeo.testing.SimulatedLoop;
import io.lumeo.testing.SimulatedNetwork;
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
  private final Random random = new Random(1);
  private final SimulatedClock clock = new SimulatedClock();
  private final SimulatedLoop loop = new SimulatedLoop(clock, random);
  public final SimulatedNetwork network = new SimulatedNetwork(clock, random);
  public final SimulatedLog log;
  public final Term term;

  /// The history that the datanodes report.
  public DatanodeRequest.SeenHistory history = new DatanodeRequest.SeenHistory(1, 0, 0);

  /// The last session position of each datanode.
  public final Map<String, DatanodeRequest.Position> positions = new HashMap<>();

  /// The sources of each datanode's last resync.
  public final Map<String, List<String>> syncSources = new HashMap<>();

  public MasterFixture() {
    var member = new ReplicatedLog.Member("m", "m", "m");
    var machine = new MasterStateMachine(Geometry.STANDARD);
    log = new SimulatedLog(clock, random, network, List.of(member));
    var raft = log.start(member, loop, machine);
    passMillis(200);
    long tenure = (Long) await(raft.propose(MasterStateMachine.emptyEntry()));
    var settings =
        new Master.Settings(
            "cluster", Timings.STANDARD, () -> ProtocolVersion.CURRENT, CommandCodec::since);
    term =
        new Term(
            loop,
            network.from("m", new Peer(Peer.Role.MASTER, "m"), loop),
            raft,
            machine.state(),
            settings,
            tenure);
    for (var node : List.of("a", "b", "c")) {
      network.listen(node, loop, (_, request) -> answer(node, request));
      await(term.commit(new Command.Report(status(node, 1), 0, List.of())));
    }
    var options = new VolumeChange.Options(3, 2, false, null, false);
    var create = new VolumeChange.Create("v", "v", 1 << 20, options, new TreeSet<>());
    await(term.commit(new Command.ChangeVolumes("create", create, Instant.EPOCH)));
  }

  public static DatanodeStatus status(String node, long incarnation) {
    var disk = new DatanodeStatus.Disk("disk", false, 1L << 40, 0, null);
    return new DatanodeStatus(node, node, node, "zone", incarnation, 1, 0, List.of(disk), null);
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

  private CompletableFuture<Record> answer(String node, Request<?> request) {
    if (request instanceof DatanodeRequest.Ping(var other)
        && other != null
        && network.isCut(node, other)) {
      return ClusterException.failure(Code.UNREACHABLE, other);
    }
    return CompletableFuture.completedFuture(
        switch (request) {
          case DatanodeRequest.CheckHistory _ -> history;
          case DatanodeRequest.Prepare(var extents) ->
              new DatanodeRequest.Prepared(
                  List.of(
                      new DatanodeRequest.PrepareResult(
                          extents.getFirst().pid(), null, positions.get(node))));
          case DatanodeRequest.Sync sync -> {
            syncSources.put(node, sync.sources());
            yield new DatanodeRequest.SyncProgress(true, 0, 0);
          }
          default -> Done.DONE;
        });
  }
}
