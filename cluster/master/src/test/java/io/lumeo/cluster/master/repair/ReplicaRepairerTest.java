package io.lumeo.cluster.master.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ReplicaState;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ReplicaRepairerTest {
  private final RepairFixture fixture = new RepairFixture();

  @Test
  void damagedReplicaIsRepairedInPlace() {
    report("b", ReplicaState.DAMAGED);
    assertThat(fixture.master.syncSources).isEqualTo(Map.of("b", List.of("b", "a", "c")));
    assertThat(fixture.extent().current()).containsOnly("a", "b", "c");
    assertThat(fixture.repairer.repairedReplicas()).isOne();
  }

  @Test
  void outdatedReportChangesNothing() {
    var before = fixture.extent();
    report("b", ReplicaState.COMPLETE);
    assertThat(fixture.master.syncSources).isEmpty();
    assertThat(fixture.extent()).isEqualTo(before);
  }

  @Test
  void lostReplicaIsEvictedOnceTheExtentIsClosed() {
    fixture.busy = true;
    report("b", ReplicaState.ABSENT);
    assertThat(fixture.extent().current()).contains("b");
    assertThat(fixture.repairer.waitReasons()).containsExactly("the extent is open");
    fixture.busy = false;
    fixture.settle();
    assertThat(fixture.extent().current()).containsOnly("a", "c");
  }

  @Test
  void lostReplicaIsKeptWhileNoOtherResponds() {
    fixture.stop("a", "c");
    report("b", ReplicaState.ABSENT);
    assertThat(fixture.extent().current()).contains("b");
    assertThat(fixture.repairer.lostExtents()).containsExactly(fixture.pid);
  }

  @Test
  void damageWithoutASourceIsReported() {
    fixture.stop("a", "c");
    report("b", ReplicaState.DAMAGED);
    assertThat(fixture.repairer.damagedExtents()).isOne();
    assertThat(fixture.repairer.repairedReplicas()).isZero();
  }

  private void report(String node, ReplicaState state) {
    fixture.master.faultyReplicas.put(node, state);
    fixture.repairer.markSuspect(fixture.pid, node);
    fixture.settle();
  }
}
