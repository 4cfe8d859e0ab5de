package io.lumeo.cluster.master.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.master.MasterFixture;
import io.lumeo.cluster.master.leader.Term;
import io.lumeo.cluster.master.membership.FailureDetector;
import io.lumeo.cluster.master.repair.Syncs;
import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.metadata.Extent;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.Lease;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.Slot;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Each test starts with an extent whose writer has just lost its lease.
class RecoveryTest {
  private final MasterFixture master = new MasterFixture();
  private final Term term = master.term;
  private Recovery recovery;
  private Slot slot;

  @BeforeEach
  void loseTheWriter() {
    var fencing = new Fencing(term, new FailureDetector(term));
    long epoch = master.await(term.propose(new Command.GrantLease("v", "g", "g", 1, 1))).decision();
    var open = new MasterRequest.Open(new Lease("v", epoch), 0, 0, List.of());
    slot = master.await(new Openings(term, new Holds(term), fencing).open(open));
    master.await(term.commit(new Command.EndLease("v", epoch)));
    recovery = new Recovery(term, fencing, new Syncs(term));
  }

  @Test
  void aLaggingReplicaCopiesFromThoseThatCameFurthest() {
    Map.of("a", 4, "b", 5, "c", 5)
        .forEach((node, sequence) ->
            master.positions.put(node, new DatanodeRequest.Position(slot.generation(), sequence)));
    var extent = recover();
    assertThat(master.syncSources).isEqualTo(Map.of("a", List.of("b", "c", "a")));
    assertThat(extent.phase()).isEqualTo(Extent.Phase.CLOSED);
    assertThat(extent.generation()).isGreaterThan(slot.generation());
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
    assertThat(recover().phase()).isEqualTo(Extent.Phase.RECOVERING);
    assertThat(recovery.stuckExtents()).hasSize(1);
  }

  private Extent recover() {
    master.passMillis(30_000);
    return term.state().extent(slot.pid()).orElseThrow();
  }
}
