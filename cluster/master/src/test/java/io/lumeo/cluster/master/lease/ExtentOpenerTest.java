package io.lumeo.cluster.master.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.master.MasterFixture;
import io.lumeo.cluster.master.membership.FailureDetector;
import io.lumeo.cluster.master.replica.ReplicaFencer;
import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ExtentMapEntry;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.ReplicaLocation;
import io.lumeo.cluster.protocol.VolumeLease;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ExtentOpenerTest {
  private final MasterFixture master = new MasterFixture();
  private final LeaderTermContext term = master.term;
  private final ExtentOpener extentOpener =
      new ExtentOpener(
          term,
          new ExtentOpenBarrier(term),
          new ReplicaFencer(term, new FailureDetector(term)),
          _ -> {});
  private final VolumeLease lease =
      new VolumeLease(
          "v",
          master
              .await(term.propose(new ClusterMetadataCommand.GrantLease("v", "g", "g", 1, 1)))
              .commandIndex());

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
    assertThat(next.current()).extracting(ReplicaLocation::node).containsOnly("a", "c");
  }

  @Test
  void aReplicaThatCannotBePreparedIsNotCurrent() {
    master.network.cut("m", "a");
    assertThat(master.await(open(0)).current())
        .extracting(ReplicaLocation::node)
        .containsOnly("b", "c");
  }

  @Test
  void writesWaitBelowTheMinimumOfReplicas() {
    long first = master.await(open(0)).generation();
    assertThat(master.failure(open(first, "a", "b"))).isEqualTo(Code.BUSY);
  }

  private CompletableFuture<ExtentMapEntry> open(long seenGeneration, String... failed) {
    return extentOpener.open(new MasterRequest.OpenSlot(lease, 0, seenGeneration, List.of(failed)));
  }
}
