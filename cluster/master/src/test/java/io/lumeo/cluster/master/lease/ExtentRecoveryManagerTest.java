package io.lumeo.cluster.master.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.master.MasterFixture;
import io.lumeo.cluster.master.membership.FailureDetector;
import io.lumeo.cluster.master.replica.ReplicaFencer;
import io.lumeo.cluster.master.replica.ResyncCoordinator;
import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.ExtentMapEntry;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.VolumeLease;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Each test starts with an extent whose writer has just lost its lease.
class ExtentRecoveryManagerTest {
  private final MasterFixture master = new MasterFixture();
  private final LeaderTermContext term = master.term;
  private ExtentRecoveryManager recovery;
  private ExtentMapEntry slot;

  @BeforeEach
  void loseTheWriter() {
    var fencer = new ReplicaFencer(term, new FailureDetector(term));
    long epoch =
        master
            .await(term.propose(new ClusterMetadataCommand.GrantLease("v", "g", "g", 1, 1)))
            .commandIndex();
    var open = new MasterRequest.OpenSlot(new VolumeLease("v", epoch), 0, 0, List.of());
    slot =
        master.await(
            new ExtentOpener(term, new ExtentOpenBarrier(term), fencer, _ -> {}).open(open));
    master.await(term.commit(new ClusterMetadataCommand.EndLease("v", epoch)));
    recovery =
        new ExtentRecoveryManager(
            term,
            fencer,
            new ResyncCoordinator(term),
            new ExtentOpenBarrier(term),
            new BlockedWriteTracker(term));
  }

  @Test
  void laggingReplicaResyncsFromMostAdvanced() {
    Map.of("a", 4, "b", 5, "c", 5)
        .forEach((node, sequence) ->
            master.positions.put(
                node, new DatanodeRequest.SessionPosition(slot.generation(), sequence)));
    var extent = recover();
    assertThat(master.syncSources).isEqualTo(Map.of("a", List.of("b", "c", "a")));
    assertThat(extent.phase()).isEqualTo(ExtentMetadata.Phase.CLOSED);
    assertThat(extent.generation()).isGreaterThan(slot.generation());
  }

  @Test
  void aResumedSessionIsNoSourceForRestartedReplicasWithLaterWrites() {
    master.positions.put("a", new DatanodeRequest.SessionPosition(slot.generation(), 4));
    master.lastWrites.putAll(Map.of("a", 4L, "b", 8L, "c", 9L));

    assertThat(recover().phase()).isEqualTo(ExtentMetadata.Phase.CLOSED);
    assertThat(master.syncSources).containsEntry("a", List.of("c", "b", "a"));
  }

  @Test
  void replicasAtUnknownPositionsAreAllReconciled() {
    recover();
    assertThat(master.syncSources).containsOnlyKeys("a", "b", "c");
  }

  @Test
  void aReplicaThatCannotBeFencedIsNoLongerCurrent() {
    master.network.cut("m", "b");
    assertThat(recover().current()).containsOnly("a", "c");
  }

  @Test
  void unreachableReplicasAreNotDeclaredLost() {
    List.of("a", "b", "c").forEach(node -> master.network.cut("m", node));
    assertThat(recover().phase()).isEqualTo(ExtentMetadata.Phase.RECOVERING);
    assertThat(recovery.stuckExtents()).hasSize(1);
  }

  private ExtentMetadata recover() {
    master.passMillis(30_000);
    return term.state().extent(slot.pid()).orElseThrow();
  }
}
