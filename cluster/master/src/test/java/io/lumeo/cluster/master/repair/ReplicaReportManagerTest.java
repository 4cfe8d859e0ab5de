package io.lumeo.cluster.master.repair;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.master.MasterFixture;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.ReplicaState;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.cluster.protocol.status.DatanodeStatus.DiskStatus;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ReplicaReportManagerTest {
  private static final long CAPACITY_BYTES = 1L << 40;

  private final RepairFixture fixture = new RepairFixture();
  private final MasterFixture master = fixture.master;
  private final ClusterState state = fixture.term.state();
  private final ReplicaReportManager reports =
      new ReplicaReportManager(fixture.term, fixture.repairer);

  // The fake datanode `a`.
  private int blocks;
  private long otherBytes;
  private @Nullable String diskFailure;

  @BeforeEach
  void beginStream() {
    master.network.listen(
        "a",
        master.loop,
        (_, request) ->
            completedFuture(request instanceof DatanodeRequest.ListReplicas ? listing() : Ack.OK));
    write(2);
  }

  @Test
  void streamIsCommittedOncePerScan() {
    var _ = new SpaceScanScheduler(fixture.term, reports);
    long before = state.lastCommandIndex();
    write(41);
    assertThat(state.lastCommandIndex() - before).as("four reports, and scans").isBetween(4L, 8L);
    assertThat(committedStatus().version()).isGreaterThan(blocks - 3);
  }

  @Test
  void deferredReportsAreMergedAndCommittedOnRequest() {
    long before = state.lastCommandIndex();
    write(8);
    assertThat(state.lastCommandIndex()).isEqualTo(before);
    master.await(reports.commitDeferred());
    assertThat(state.lastCommandIndex()).isEqualTo(before + 1);
    assertThat(committedStatus()).isEqualTo(status());
    assertThat(reports.commitDeferred()).isDone();
  }

  @Test
  void endOfStreamIsCommittedAtTheNextHeartbeat() {
    write(3);
    heartbeat();
    assertThat(committedStatus()).isEqualTo(status());
  }

  @Test
  void singleChangeIsCommittedAtOnce() {
    heartbeat();
    write(1);
    assertThat(committedStatus()).isEqualTo(status());
  }

  @Test
  void halfFullDatanodeIsCommittedAtEachHeartbeat() {
    otherBytes = CAPACITY_BYTES / 2;
    for (int heartbeat = 0; heartbeat < 3; heartbeat++) {
      write(1);
      assertThat(committedStatus()).isEqualTo(status());
    }
  }

  @Test
  void diskFailureIsCommittedAtOnce() {
    write(3);
    diskFailure = "EIO";
    write(1);
    assertThat(committedStatus()).isEqualTo(status());
  }

  @Test
  void refreshCommitsEverything() {
    write(3);
    blocks++;
    master.network.cut("m", "b");
    master.network.cut("m", "c");
    master.network.cut("m", "d");
    master.await(reports.refresh());
    assertThat(committedStatus()).isEqualTo(status());
  }

  @Test
  void deferredReportDoesNotRestoreAnAddress() {
    write(3);
    var successor = MasterFixture.status("d", 2).withAddress("a");
    master.await(
        fixture.term.commit(new ClusterMetadataCommand.ReportDatanode(successor, 0, List.of())));
    master.await(reports.commitDeferred());
    assertThat(committedStatus().address()).isEmpty();
  }

  private void write(int heartbeats) {
    for (int number = 0; number < heartbeats; number++) {
      blocks++;
      heartbeat();
    }
  }

  private void heartbeat() {
    reports.onHeartbeat(status());
    master.passMillis(fixture.term.timings().heartbeat().toMillis());
  }

  private DatanodeStatus committedStatus() {
    return state.node("a").orElseThrow().status();
  }

  private DatanodeStatus status() {
    long usedBytes = otherBytes + (long) blocks * state.geometry().blockBytes();
    return MasterFixture.status("a", 1)
        .withVersion(blocks)
        .withThinUsedBytes(usedBytes)
        .withDisks(List.of(new DiskStatus("disk", false, CAPACITY_BYTES, usedBytes, diskFailure)));
  }

  private DatanodeRequest.ReplicaReportPage listing() {
    long generation = fixture.extent().generation();
    var report =
        new DatanodeRequest.ReplicaReport(
            fixture.pid, ReplicaState.COMPLETE, generation, 0, true, 0, blocks, 0, blocks);
    return new DatanodeRequest.ReplicaReportPage(status(), List.of(report));
  }
}
