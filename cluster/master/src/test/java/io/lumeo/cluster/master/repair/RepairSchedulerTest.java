package io.lumeo.cluster.master.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ClusterException;
import java.util.List;
import org.junit.jupiter.api.Test;

class RepairSchedulerTest {
  private final RepairFixture fixture = new RepairFixture();
  private final ReplicaMover mover =
      new ReplicaMover(fixture.term, fixture.detector, fixture, fixture.resyncs, fixture.repairer);
  private final RepairScheduler scheduler =
      new RepairScheduler(fixture.term, fixture.detector, mover, List::of);

  @Test
  void replicaOfADownDatanodeIsCopiedToAnother() {
    fixture.stop("b");
    assertThat(fixture.master.syncSources.get("d")).containsOnly("a", "c");
    assertThat(fixture.extent().current()).contains("a", "c", "d");
    assertThat(scheduler.isIdle()).isTrue();
  }

  @Test
  void repairWithoutATargetIsBlocked() {
    fixture.stop("b", "d");
    assertThat(fixture.master.syncSources).isEmpty();
    assertThat(scheduler.blockReasons()).hasSize(1);
  }

  @Test
  void repairWithoutASourceIsBlocked() {
    fixture.stop("a", "b", "c");
    assertThat(scheduler.blockReasons())
        .singleElement()
        .asString()
        .startsWith("no up-to-date replica is available");
  }

  @Test
  void requiredReplicaIsNotDropped() {
    assertThat(fixture.master.failure(mover.drop(fixture.pid, "a")))
        .isEqualTo(ClusterException.Code.STALE);
    assertThat(fixture.extent().current()).containsOnly("a", "b", "c");
  }
}
