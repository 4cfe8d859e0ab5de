package io.lumeo.cluster.consensus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.cluster.network.ConsensusProvider;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.FutureTask;
import org.apache.ratis.server.RaftServer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Sends snapshots with a checkpoint through real Ratis servers.
class CheckpointTransferTest {
  private static final int SMALL = 16;
  private static final int LARGE = ReplicatedLog.MAX_COMMAND_BYTES;

  /// More chunks than the leader has buffers.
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
      var leader = group.leader();
      leader.state().table = table;
      group.commit("first", SMALL);
      group.callLeader(log -> ((ConsensusProvider.Log) log).compact());
      // Ratis shuts down if it starts an election before it has learned of its membership.
      var joining = group.start("b", TestTimeouts.HANG);
      var ratis = division(joining);

      // Ratis pauses the state machine under this monitor before it installs the last chunk.
      var machine = ratis.getStateMachine();
      var members = group.members("a", "b");
      var added = new FutureTask<>(() -> group.callLeader(log -> log.reconfigure(members)));
      synchronized (machine) {
        Thread.ofPlatform().daemon().start(added);
        await().atMost(TestTimeouts.HANG).until(() -> leader.state().verifications.get() > 0);
        assertThatThrownBy(() -> leader.ask(_ -> leader.log().compact()).join())
            .hasMessageContaining("is copying the latest snapshot");
        overflowLog(group);
      }
      added.get();
      group.commit("joined", SMALL);

      assertThat(group.awaitConvergence("joined")).startsWith("first");
      assertThat(joining.state().table).isEqualTo(table);
      assertThat(joining.state().loads).isOne();
      await().atMost(TestTimeouts.HANG).until(() -> joining.state().verifications.get() > 0);
      group.callLeader(log -> ((ConsensusProvider.Log) log).compact());
      group.stop("b"); // as the leader, it would wait its long timeout to transfer leadership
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
