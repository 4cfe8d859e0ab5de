package io.lumeo.cluster.datanode;

import static io.lumeo.cluster.datanode.DatanodeFixture.BLOCK;
import static io.lumeo.cluster.datanode.DatanodeFixture.child;
import static io.lumeo.cluster.datanode.DatanodeFixture.fill;
import static io.lumeo.cluster.datanode.DatanodeFixture.first;
import static io.lumeo.cluster.datanode.DatanodeFixture.next;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest.DeleteReplicas;
import io.lumeo.cluster.protocol.DatanodeRequest.Flush;
import io.lumeo.cluster.protocol.DatanodeRequest.ListReplicas;
import io.lumeo.cluster.protocol.DatanodeRequest.Ping;
import io.lumeo.cluster.protocol.DatanodeRequest.PrepareEntry;
import io.lumeo.cluster.protocol.DatanodeRequest.PrepareReplicas;
import io.lumeo.cluster.protocol.DatanodeRequest.PrepareReply;
import io.lumeo.cluster.protocol.DatanodeRequest.Read;
import io.lumeo.cluster.protocol.DatanodeRequest.ReplicaReport;
import io.lumeo.cluster.protocol.DatanodeRequest.SessionMode;
import io.lumeo.cluster.protocol.DatanodeRequest.SessionPosition;
import io.lumeo.cluster.protocol.DatanodeRequest.SetProvisioning;
import io.lumeo.cluster.protocol.ReplicaState;
import io.lumeo.testing.SeededTest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/// Tests the datanode's guarantees to masters, including for delayed commands.
class DatanodeCommandTest {
  private final DatanodeFixture rig = new DatanodeFixture();
  private final DatanodeFixture.Node node = rig.node("a");

  @Test
  void aNewGenerationFencesTheOldOneAlsoAfterARestart() {
    node.write(first(1, 1), 1);
    node.write(next(1, 5, SessionMode.FRESH));
    for (int life = 0; life < 2; life++) {
      assertThat(node.refusal(fill(1, 1, 2, 0, 2, false))).isEqualTo(Code.STALE);
      assertThat(node.refusal(new Flush(1, 1, 1))).isEqualTo(Code.STALE);
      assertThat(node.refusal(new Read(1, 1, 1, 0, 1))).isEqualTo(Code.STALE);
      assertThat(node.prepare(next(1, 4, SessionMode.FRESH)).failure()).isEqualTo(Code.STALE);
      node.crash();
    }
  }

  @SeededTest
  void aPositionCoversExactlyTheChangesThatRacedWithTheFence(Random random) {
    var rig = new DatanodeFixture(random);
    var node = rig.node("a");
    node.write(first(1, 1));
    int fenceAt = random.nextInt(16);
    var writes = new ArrayList<CompletableFuture<Ack>>();
    var fenced = new CompletableFuture<PrepareReply>();
    for (int block = 0; block < 16; block++) {
      writes.add(node.send(fill(1, 1, block + 1, block, 7, false)));
      if (block == fenceAt) {
        fenced = node.send(new PrepareReplicas(List.of(next(1, 2, SessionMode.NONE))));
      }
      rig.pass(Duration.ofNanos(random.nextInt(300_000)));
    }
    int applied =
        (int) requireNonNull(rig.await(fenced).extents().getFirst().position()).sequence();
    assertThat(writes.stream().filter(write -> rig.outcome(write) == null).count())
        .isEqualTo(applied);
    node.crash();
    assertThat(node.blocks(1)).isEqualTo(Collections.nCopies(applied, 7));
  }

  @SeededTest
  void aGenerationNeverReachesTheDiskBeforeItsContent(Random random) {
    for (int step = 0; step < 3; step++) {
      var node = new DatanodeFixture(random).node("a");
      node.write(first(1, 1));
      node.tell(fill(1, 1, 1, 0, 7, false));
      node.store().cutPowerAfter(step);
      boolean answered = node.prepare(next(1, 2, SessionMode.NONE)).failure() == null;
      node.crash();
      assertThat(answered).isEqualTo(step == 2);
      if (answered || node.report(1).generation() == 2) {
        assertThat(node.report(1).generation()).isEqualTo(2);
        assertThat(node.blocks(1)).containsExactly(7);
      }
    }
  }

  @SeededTest
  void theLastWriteOutlivesRestartsAndUncommittedGenerations(Random random) {
    var node = new DatanodeFixture(random).node("a");
    node.write(first(1, 1));
    node.tell(fill(1, 1, 1, 0, 7, false));
    node.tell(fill(1, 1, 2, 0, 8, true));

    for (long generation = 2; generation <= 3; generation++) {
      node.crash();
      var retry = new PrepareEntry(1, generation, 1, 0, 0, true, false, SessionMode.REPLAY);
      assertThat(node.prepare(retry).lastWrite()).isEqualTo(2);
    }

    var afterCommit = new PrepareEntry(1, 4, 3, 0, 0, true, false, SessionMode.NONE);
    assertThat(node.prepare(afterCommit).lastWrite()).isZero();
  }

  @Test
  void aRepeatedPrepareKeepsTheSession() {
    node.write(first(1, 1), 1);
    assertThat(node.prepare(first(1, 1)).failure()).isNull();
    node.tell(fill(1, 1, 2, 1, 2, false));
    assertThat(node.blocks(1)).containsExactly(1, 2);
  }

  @Test
  void aReplayHasAPositionOnlyAfterItsFlush() {
    node.write(first(1, 1), 1);
    node.write(next(1, 2, SessionMode.REPLAY));
    node.tell(fill(1, 2, 1, 0, 1, false));
    assertThat(node.prepare(next(1, 3, SessionMode.REPLAY)).position()).isNull();
    node.tell(new Flush(1, 3, 0));
    assertThat(node.prepare(next(1, 4, SessionMode.NONE)).position())
        .isEqualTo(new SessionPosition(3, 0));
    assertThat(node.prepare(next(1, 5, SessionMode.NONE)).position())
        .isEqualTo(new SessionPosition(3, 0));
  }

  @Test
  void aReplicaOrParentThatMissedAGenerationIsNotPrepared() {
    node.write(first(1, 1));
    var behind = new PrepareEntry(1, 9, 2, 0, 0, true, false, SessionMode.FRESH);
    var childOfBehind = new PrepareEntry(2, 9, 0, 1, 2, true, false, SessionMode.FRESH);
    var results =
        node.call(
            new PrepareReplicas(
                List.of(behind, childOfBehind, next(3, 9, SessionMode.FRESH), first(4, 9))));
    assertThat(results.extents().stream().map(result -> String.valueOf(result.failure())))
        .containsExactly("NOT_FOUND", "NOT_FOUND", "NOT_FOUND", "null");
  }

  @Test
  void latePrepareDoesNotRecreateDeletedReplica() {
    node.write(first(1, 1), 1);
    node.tell(new DeleteReplicas(5, List.of(1L, 2L)));
    for (var wait : List.of(Duration.ZERO, Duration.ofMinutes(15))) {
      rig.pass(wait);
      assertThat(node.prepare(first(1, 1)).failure()).isEqualTo(Code.STALE);
      assertThat(node.prepare(first(2, 4)).failure()).isEqualTo(Code.STALE);
    }
    node.crash();
    assertThat(node.report(1).state()).isEqualTo(ReplicaState.ABSENT);
    assertThat(node.store().usedBytes()).isZero();
  }

  @Test
  void aLateDeleteSparesANewerReplica() {
    node.write(first(1, 6), 1);
    node.crash();
    node.tell(new DeleteReplicas(5, List.of(1L)));
    assertThat(node.blocks(1)).containsExactly(1);
  }

  @Test
  void aLateProvisionIsDropped() {
    node.write(first(1, 1), 1, 2);
    assertThat(node.status().thinUsedBytes()).isEqualTo(2 * BLOCK);
    node.tell(new SetProvisioning(7, List.of(1L, 2L), false, false));
    node.crash();
    node.tell(new SetProvisioning(6, List.of(1L), true, false));
    assertThat(node.report(1))
        .isEqualTo(new ReplicaReport(1, ReplicaState.COMPLETE, 1, 1, false, 7, 2, 0, 2));
    assertThat(node.status().thinUsedBytes()).isZero();
  }

  @Test
  void reportsPaginateChangesSinceVersion() {
    LongStream.rangeClosed(1, 4).forEach(pid -> node.write(first(pid, 1)));
    var before = node.status();
    long life = before.incarnation();
    node.tell(new DeleteReplicas(2, List.of(1L)));
    node.tell(fill(3, 1, 1, 0, 1, false));
    assertThat(pids(new ListReplicas(life, before.version(), 0, 10))).containsExactly(1L, 3L);
    assertThat(pids(new ListReplicas(life, 0, 0, 2))).containsExactly(2L, 3L);
    assertThat(pids(new ListReplicas(life, 0, 3, 2))).containsExactly(4L);
    long lostVersion = node.status().version() + 1;
    assertThat(node.refusal(new ListReplicas(life, lostVersion, 0, 10))).isEqualTo(Code.STALE);
    rig.pass(Duration.ofMinutes(15));
    assertThat(node.refusal(new ListReplicas(life, before.version(), 0, 10))).isEqualTo(Code.STALE);
    assertThat(pids(new ListReplicas(life, node.status().version(), 0, 10))).isEmpty();
    node.crash();
    assertThat(node.refusal(new ListReplicas(life, 0, 0, 10))).isEqualTo(Code.STALE);
  }

  @SeededTest
  void heldBlocksAddUpToWhatTheDiskHoldsAndADeletionFreesThoseNotShared(Random random) {
    var node = new DatanodeFixture(random).node("a");
    var living = new ArrayList<Long>();
    for (long pid = 1; pid <= 20; pid++) {
      var values = random.ints(16, 0, 4).map(value -> value / 3).toArray();
      node.write(
          living.isEmpty()
              ? first(pid, pid)
              : child(pid, pid, living.get(random.nextInt(living.size()))),
          values);
      living.add(pid);
      if (random.nextInt(3) == 0) {
        var doomed = node.report(living.remove(random.nextInt(living.size())));
        long usedBytes = node.store().usedBytes();
        node.tell(new DeleteReplicas(pid, List.of(doomed.pid())));
        assertThat(usedBytes - node.store().usedBytes())
            .isEqualTo((long) (doomed.heldBlocks() - doomed.sharedBlocks()) * BLOCK);
      }
      if (random.nextInt(8) == 0) {
        node.crash();
      }
      assertThat(node.status().thinUsedBytes()).isEqualTo(node.store().usedBytes());
    }
  }

  @Test
  void heartbeatsReportUsageAndIncarnation() {
    node.write(first(1, 1), 1);
    rig.pass(Duration.ofSeconds(2));
    var last = rig.heartbeats.getLast();
    assertThat(last.thinUsedBytes()).isEqualTo(BLOCK);
    node.crash();
    rig.pass(Duration.ofSeconds(1));
    assertThat(rig.heartbeats.getLast().incarnation()).isNotEqualTo(last.incarnation());
    rig.network.cut("a", "master");
    rig.pass(Duration.ofSeconds(5));
    assertThat(node.datanode().counters().failedHeartbeats()).isPositive();
  }

  @Test
  void datanodeIsQueriedThroughAnother() {
    var other = rig.node("b");
    node.tell(new Ping("b"));
    other.kill();
    assertThat(node.refusal(new Ping("b"))).isEqualTo(Code.UNREACHABLE);
  }

  private List<Long> pids(ListReplicas request) {
    return node.call(request).replicas().stream().map(ReplicaReport::pid).toList();
  }
}
