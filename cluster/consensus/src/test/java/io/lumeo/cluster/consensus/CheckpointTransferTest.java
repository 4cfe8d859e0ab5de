package io.lumeo.cluster.consensus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.lumeo.cluster.consensus.workaround.JoiningMemberInterceptor;
import io.lumeo.cluster.network.ConsensusProvider;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.common.DurableFiles;
import io.lumeo.testing.Slow;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Sends snapshots with a checkpoint through real Ratis servers.
@Slow
class CheckpointTransferTest {
  private static final int SMALL = 16;
  private static final int LARGE = ReplicatedLog.MAX_COMMAND_BYTES;

  /// More chunks than the leader sends without a reply.
  private final byte[] table = new byte[(3 << 20) + 1];

  @TempDir Path directory;

  @BeforeEach
  void fillTable() {
    new Random(1).nextBytes(table);
  }

  /// Ozone's followers received one checkpoint after another, because the leader purged its log
  /// meanwhile (RATIS-1582).
  @Test
  void newMemberNeedsOneCheckpointHoweverMuchIsCommittedMeanwhile() throws Exception {
    try (var group = new RatisTestCluster(directory, "a")) {
      var leader = leaderWithCheckpoint(group);
      long term = leader.ask(ReplicatedLog::status).term();
      var joining = group.start("b");
      leader.state().intact = new CompletableFuture<>();
      var added = addSecondMember(group);
      Throwable refusal;
      try {
        await().atMost(TestTimeouts.HANG).until(() -> leader.state().verifications.get() > 0);
        refusal = catchThrowable(() -> leader.ask(_ -> leader.log().compact()).join());
        overflowLog(group);
        assertThat(joining.state().loads).isZero();
      } finally {
        leader.state().intact.complete(true);
      }
      added.get();
      group.commit("joined", SMALL);

      assertThat(group.awaitConvergence("joined")).startsWith("first");
      assertThat(joining.state().table).isEqualTo(table);
      // On a starved machine, the leader may step down and forget the transfer.
      if (leader.ask(ReplicatedLog::leaderTerm) == term) {
        assertThat(refusal).hasMessageContaining("is copying the latest snapshot");
        assertThat(joining.state().loads).isOne();
      }
      await().atMost(TestTimeouts.HANG).until(() -> joining.state().verifications.get() > 0);
      group.callLeader(log -> ((ConsensusProvider.Log) log).compact());
    }
  }

  @Test
  void everyStartVerifiesTheCheckpoint() throws Exception {
    try (var group = new RatisTestCluster(directory, "a")) {
      leaderWithCheckpoint(group);
      for (int start = 0; start < 2; start++) {
        group.stop("a");
        var state = group.start("a").state();
        await().untilAsserted(() -> assertThat(state.verifications).hasPositiveValue());
      }
    }
  }

  @Test
  void damagedCheckpointIsNotSent() throws Exception {
    try (var group = new RatisTestCluster(directory, "a")) {
      var leader = leaderWithCheckpoint(group);
      leader.state().intact = CompletableFuture.completedFuture(false);
      var joining = group.start("b");
      var added = addSecondMember(group);

      await().atMost(TestTimeouts.HANG).until(() -> leader.state().verifications.get() > 1);
      assertThat(joining.state().loads).isZero();

      leader.state().intact = CompletableFuture.completedFuture(true);
      added.get();
    }
  }

  @Test
  void failingTransfersDoNotPreventSnapshots() throws Exception {
    try (var group = new RatisTestCluster(directory, "a")) {
      var leader = leaderWithCheckpoint(group);
      var joining = group.start("b");
      var obstacle = Files.createFile(joining.log().snapshots().resolveSibling("tmp"));
      var added = addSecondMember(group);
      await().atMost(TestTimeouts.HANG).until(() -> leader.state().verifications.get() > 0);

      group.commit("second", SMALL);
      group.callLeader(log -> ((ConsensusProvider.Log) log).compact());
      assertThat(joining.state().loads).isZero();

      Files.delete(obstacle);
      added.get();
      assertThat(group.awaitConvergence("second")).startsWith("first");
    }
  }

  /// Ratis runs the election timer only after joining (RATIS-1446, RATIS-2274).
  @Test
  void newMemberIsJoiningUntilItHasItsMembershipEntry() throws Exception {
    try (var group = new RatisTestCluster(directory)) {
      var ratis = division(group.start("b", TestTimeouts.HANG));

      appendConfiguration(ratis, 0, group.members("a"));
      appendConfiguration(ratis, 5, group.members("a", "b")); // rejected because of the gap
      assertThat(JoiningMemberInterceptor.isJoining(ratis)).isTrue();

      appendConfiguration(ratis, 1, group.members("a", "b"));
      assertThat(JoiningMemberInterceptor.isJoining(ratis)).isFalse();
      assertThat(ratis.getRaftConf().getCurrentPeers()).hasSize(2);
    }
  }

  @Test
  void laggingMemberInstallsACheckpointAndRestartsFromIt() throws IOException {
    try (var group = new RatisTestCluster(directory, "a", "b", "c")) {
      leaveBehind(group, "c");

      var lagging = group.start("c");
      group.awaitConvergence("missed");
      assertThat(lagging.state().table).isEqualTo(table);

      group.stop("c");
      assertThat(group.start("c").state().table).isEqualTo(table);
      group.commit("again", SMALL);
      assertThat(group.awaitConvergence("again")).startsWith("first");
    }
  }

  @Test
  void crashAfterTheRenamesLeavesAnOldLogThatIsIgnored() throws IOException {
    try (var group = new RatisTestCluster(directory, "a", "b", "c")) {
      var snapshots = group.running().getLast().log().snapshots();
      var newer = group.running().getFirst().log().snapshots();
      leaveBehind(group, "c");
      group.stop("a");
      var old = Files.move(snapshots, snapshots.resolveSibling("sm.tmp1"));
      Files.move(newer, snapshots);
      // The first chunk of a transfer stores the leader's term.
      DurableFiles.rename(
          newer.resolveSibling("current/raft-meta"), snapshots.resolveSibling("current/raft-meta"));
      new RaftDirectoryManifest(group.directory("c")).clear();

      group.start("c");
      group.commit("after", SMALL);
      group.stop("c");
      group.start("c");

      assertThat(group.awaitConvergence("after")).containsSubsequence("first", "missed");
      assertThat(old).doesNotExist();
    }
  }

  @Test
  void crashBetweenTheRenamesRestoresTheOldSnapshotAndDeletesPartialFiles() throws IOException {
    try (var group = new RatisTestCluster(directory, "a")) {
      var snapshots = group.leader().log().snapshots();
      group.leader().state().table = table;
      group.commit("first", SMALL);
      group.stop("a");
      var partial =
          List.of(
              Files.createFile(snapshots.resolve("draft")),
              Files.createDirectory(snapshots.resolve("checkpoint.draft.tmp")),
              Files.createDirectories(snapshots.resolveSibling("tmp/snapshot-1")));
      Files.move(snapshots, snapshots.resolveSibling("sm.tmp1"));
      new RaftDirectoryManifest(group.directory("a")).clear();

      assertThat(group.start("a").state().table).isEqualTo(table);
      assertThat(partial).noneMatch(Files::exists);
    }
  }

  private RatisTestCluster.Server leaderWithCheckpoint(RatisTestCluster group) {
    group.leader().state().table = table;
    group.commit("first", SMALL);
    group.callLeader(log -> ((ConsensusProvider.Log) log).compact());
    return group.leader();
  }

  private static FutureTask<Ack> addSecondMember(RatisTestCluster group) {
    var members = group.members("a", "b");
    var added = new FutureTask<>(() -> group.callLeader(log -> log.reconfigure(members)));
    Thread.ofPlatform().daemon().start(added);
    return added;
  }

  private static void appendConfiguration(
      RaftServer.Division follower, long index, List<ReplicatedLog.RaftMember> members)
      throws IOException {
    var request = AppendEntriesRequestProto.newBuilder().setLeaderTerm(1).setLeaderCommit(-1);
    request
        .getServerRequestBuilder()
        .setRequestorId(RaftPeerId.valueOf("a").toByteString())
        .setReplyId(follower.getId().toByteString())
        .getRaftGroupIdBuilder()
        .setId(follower.getMemberId().getGroupId().toByteString());
    if (index > 0) {
      request.getPreviousLogBuilder().setTerm(1).setIndex(index - 1);
    }
    request
        .addEntriesBuilder()
        .setTerm(1)
        .setIndex(index)
        .getConfigurationEntryBuilder()
        .addAllPeers(ProtoUtils.toRaftPeerProtos(RaftMembership.toPeers(members)));
    follower
        .getRaftServer()
        .appendEntries(new JoiningMemberInterceptor(() -> follower).mark(request.build()));
  }

  private void leaveBehind(RatisTestCluster group, String name) throws IOException {
    group.commit("first", SMALL);
    group.awaitConvergence("first");
    group.stop(name);
    overflowLog(group);
    group.running().forEach(server -> server.state().table = table);
    group.commit("missed", SMALL);
    group.awaitConvergence("missed");
    for (var server : group.running()) {
      long applied = server.ask(ReplicatedLog::status).appliedIndex();
      await()
          .atMost(TestTimeouts.HANG)
          .until(() ->
              server.ask(_ -> server.log().compact()).exceptionally(_ -> 0L).join() >= applied);
    }
  }

  private static void overflowLog(RatisTestCluster group) {
    for (int i = 0; i < 5 * RatisTestCluster.MAX_LOG_BYTES / 4 / LARGE; i++) {
      group.commit("word" + i, LARGE);
    }
  }

  private static RaftServer.Division division(RatisTestCluster.Server server)
      throws ReflectiveOperationException {
    var field = RatisReplicatedLog.class.getDeclaredField("division");
    field.setAccessible(true);
    return (RaftServer.Division) field.get(server.log());
  }
}
