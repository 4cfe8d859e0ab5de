package io.lumeo.cluster.master.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.master.MasterFixture;
import io.lumeo.cluster.master.leader.Term;
import io.lumeo.cluster.master.membership.FailureDetector;
import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.Lease;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.Replica;
import io.lumeo.cluster.protocol.Slot;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class OpeningsTest {
  private final MasterFixture master = new MasterFixture();
  private final Term term = master.term;
  private final Openings openings =
      new Openings(term, new Holds(term), new Fencing(term, new FailureDetector(term)));
  private final Lease lease =
      new Lease(
          "v", master.await(term.propose(new Command.GrantLease("v", "g", "g", 1, 1))).decision());

  @Test
  void aRetryGetsTheSameGeneration() {
    var first = master.await(open(0));
    assertThat(master.await(open(0))).isEqualTo(first);
  }

  @Test
  void aFailedReplicaIsFencedByANewGeneration() {
    long first = master.await(open(0)).generation();
    var next = master.await(open(first, "b"));
    assertThat(next.generation()).isGreaterThan(first);
    assertThat(next.current()).extracting(Replica::node).containsOnly("a", "c");
  }

  @Test
  void aReplicaThatCannotBePreparedIsNotCurrent() {
    master.network.cut("m", "a");
    assertThat(master.await(open(0)).current()).extracting(Replica::node).containsOnly("b", "c");
  }

  @Test
  void writesWaitBelowTheMinimumOfReplicas() {
    long first = master.await(open(0)).generation();
    assertThat(master.failure(open(first, "a", "b"))).isEqualTo(Code.BUSY);
  }

  private CompletableFuture<Slot> open(long seenGeneration, String... failed) {
    return openings.open(new MasterRequest.Open(lease, 0, seenGeneration, List.of(failed)));
  }
}
