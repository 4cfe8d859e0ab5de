package io.lumeo.cluster.consensus;

import static io.lumeo.cluster.consensus.RatisTestCluster.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.RaftVoters;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.Slow;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RatisReplicatedLogTest {
  private static final int SMALL = 16;
  private static final int LARGE = ReplicatedLog.MAX_COMMAND_BYTES;
  private static final long MOST_LOG_BYTES =
      RatisTestCluster.MAX_LOG_BYTES + RatisTestCluster.MAX_LOG_BYTES / 8;

  @TempDir Path directory;

  @Test
  void allApplySameCommandsAndSurviveLeaderFailure() throws IOException {
    try (var group = new RatisTestCluster(directory, "a", "b", "c")) {
      var count = group.commit("one", SMALL);
      assertThat(group.callLeader(ReplicatedLog::confirmLeadership)).isEqualTo(Ack.OK);
      assertThat(group.awaitConvergence("one")).hasSize((Integer) count);
      var first = group.leader().name();

      group.stop(first);
      group.commit("two", SMALL);
      until(() ->
          Optional.of(group.leader().ask(ReplicatedLog::status))
              .filter(it -> it.silent().contains(first)));
      group.start(first);

      assertThat(group.awaitConvergence("two")).containsSubsequence("one", "two");
      assertThat(group.leader().ask(ReplicatedLog::status).members())
          .isEqualTo(group.members("a", "b", "c"));
      assertThat(group.leader().ask(ReplicatedLog::voters))
          .isEqualTo(new RaftVoters(group.members("a", "b", "c"), List.of()));
      assertThat(until(() -> hintOfAFollower(group))).endsWith(".example:9000");
    }
  }

  @Test
  @Nightly
  void fiveMembersTolerateTwoFailuresButNotThree() throws IOException {
    try (var group = new RatisTestCluster(directory, "a", "b", "c", "d", "e")) {
      group.commit("five", SMALL);
      var first = group.leader().name();
      group.stop(first);
      group.commit("four", SMALL);
      group.stop(group.leader().name());
      group.commit("three", SMALL);
      assertThat(group.awaitConvergence("three")).containsSubsequence("five", "four", "three");

      var leader = group.leader();
      group.stop(
          group.running().stream().filter(it -> !it.equals(leader)).findAny().orElseThrow().name());
      assertThat(failure(leader.ask(ReplicatedLog::confirmLeadership)).map(ClusterException::code))
          .contains(ClusterException.Code.NOT_LEADER);

      group.start(first);
      group.commit("again", SMALL);
      assertThat(group.awaitConvergence("again"))
          .containsSubsequence("five", "four", "three", "again");
    }
  }

  /// A linearizable read of Ratis would pass here, until the leader steps down.
  @Test
  @Slow
  void anIdleLeaderWithoutAMajorityIsNotConfirmed() throws IOException {
    try (var group = new RatisTestCluster(directory, "a", "b")) {
      group.callLeader(ReplicatedLog::confirmLeadership);
      var leader = group.leader();

      group.stop(leader.name().equals("a") ? "b" : "a");

      assertThat(failure(leader.ask(ReplicatedLog::confirmLeadership)).map(ClusterException::code))
          .contains(ClusterException.Code.NOT_LEADER);
      until(() -> Optional.of(leader.ask(ReplicatedLog::leaderTerm)).filter(term -> term == 0));
    }
  }

  /// Reads are confirmed by the leader that followers name, so new Ratis versions must keep this
  /// behavior. The term of this vote has no real candidate, so any leader named afterwards must be
  /// from a later term.
  @Test
  void followerClearsLeaderAfterVotingInLaterTerm() throws Exception {
    try (var group = new RatisTestCluster(directory, "a", "b")) {
      var follower =
          until(() ->
              group.running().stream()
                  .filter(it -> {
                    var leader = it.ask(ReplicatedLog::status).leader();
                    return leader != null && !leader.equals(it.name());
                  })
                  .findAny());
      long later = follower.ask(ReplicatedLog::status).term() + 1000;

      assertThat(grantsVote(follower, follower.name().equals("a") ? "b" : "a", later)).isTrue();

      assertThat(follower.ask(ReplicatedLog::status))
          .matches(status -> status.leader() == null || status.term() > later);
    }
  }

  /// The follower's snapshot stays blocked throughout, and it does not start an election.
  @Test
  @Slow
  void logStaysBoundedAndSlowSnapshotBlocksNoOtherMember() throws IOException {
    var saving = new CompletableFuture<Boolean>();
    try (var group = new RatisTestCluster(directory, "a", "b", "c")) {
      group.stop("c");
      var slow = group.start("c", TestTimeouts.HANG);
      group.commit("all", SMALL);
      group.awaitConvergence("all");
      slow.state().saving = saving;
      try {
        for (int i = 0; i < 2 * RatisTestCluster.MAX_LOG_BYTES / LARGE; i++) {
          group.commit("word" + i, LARGE);
          assertBounded(group);
        }

        saving.complete(true);
        group.commit("back", SMALL);
        assertThat(group.awaitConvergence("back")).startsWith("all").contains("word0");
        assertBounded(group);
      } finally {
        saving.complete(true);
        group.stop(
            "c"); // first: as the leader, it would wait its long timeout to transfer leadership
      }
    }
  }

  @Test
  void leaderDefersProposalsWhenLogIsFullUnlessSnapshotsFail() throws IOException {
    try (var group = new RatisTestCluster(directory, "a")) {
      var leader = group.leader();
      var most = new AtomicLong();
      Function<ReplicatedLog, CompletableFuture<Ack>> burst =
          log ->
              CompletableFuture.allOf(
                      Stream.generate(() -> log.propose(new byte[LARGE]))
                          .limit(2 * RatisTestCluster.MAX_LOG_BYTES / LARGE)
                          .map(it ->
                              it.thenRun(() ->
                                  most.accumulateAndGet(logBytes(group.directory("a")), Math::max)))
                          .toArray(CompletableFuture<?>[]::new))
                  .thenApply(_ -> Ack.OK);

      group.callLeader(burst);
      assertThat(most.get()).isBetween((long) LARGE, MOST_LOG_BYTES);

      leader.state().saving = CompletableFuture.completedFuture(false);
      group.callLeader(burst);
      assertThat(most.get()).isGreaterThan(MOST_LOG_BYTES);
    }
  }

  private static void assertBounded(RatisTestCluster group) {
    for (var server : group.running()) {
      assertThat(logBytes(group.directory(server.name())))
          .as("the log of %s", server.name())
          .isLessThanOrEqualTo(MOST_LOG_BYTES);
    }
  }

  @Test
  void leadershipIsConfirmedWhileACommandWaitsForTheDisk() throws Exception {
    var disk = new CompletableFuture<Boolean>();
    try (var group = new RatisTestCluster(directory, "a")) {
      var leader = group.leader();
      leader.state().disk = disk;
      try {
        var stalled = leader.ask(log -> log.propose(new byte[SMALL]));
        assertThat(leader.ask(ReplicatedLog::confirmLeadership)).succeedsWithin(TestTimeouts.HANG);
        assertThat(stalled).isNotDone();
      } finally {
        disk.complete(true);
      }
    }
  }

  /// The leader's log is still writable.
  @Test
  @Slow
  void leaderWhoseDatabaseHangsHandsOver() throws IOException {
    var disk = new CompletableFuture<Boolean>();
    try (var group = new RatisTestCluster(directory, "a", "b", "c")) {
      try {
        var hung = until(() -> hangLeader(group, disk));
        group.commit("during", SMALL);
        assertThat(hung.state().commands).doesNotContain("during");
      } finally {
        disk.complete(true);
      }
      group.awaitConvergence("during");
      until(() ->
          Optional.of(group.running())
              .filter(all -> all.stream().noneMatch(it -> it.ask(_ -> it.log().isDiskStalled()))));
    }
  }

  /// Returns the former leader, or nothing if an ordinary election deposed it first.
  private static Optional<RatisTestCluster.Server> hangLeader(
      RatisTestCluster group, CompletableFuture<Boolean> end) {
    var leader = group.leader();
    var disk = end.copy();
    leader.state().disk = disk;
    long term = leader.ask(ReplicatedLog::status).term();
    var proposal = leader.ask(log -> log.propose(new byte[SMALL]));
    until(() -> {
      for (var other : group.running()) {
        long index = other.ask(ReplicatedLog::status).appliedIndex();
        leader.loop().execute(() -> leader.log().recordAppliedIndex(other.name(), index));
      }
      return Optional.of(leader.ask(ReplicatedLog::status))
          .filter(it -> it.term() > term || proposal.isDone());
    });
    if (leader.ask(_ -> leader.log().isDiskStalled())) {
      return Optional.of(leader);
    }
    disk.complete(true);
    return Optional.empty();
  }

  /// Ratis blocks an append while the queue of its log writer is full.
  @Test
  void loopKeepsRunningWhileAnAppendBlocks() throws IOException {
    var injectionPoint = "RaftServerImpl.appendTransaction";
    var blocked = new CompletableFuture<Boolean>();
    var disk = new CompletableFuture<Boolean>();
    try (var group = new RatisTestCluster(directory, "a")) {
      var leader = group.leader();
      group.commit("before", SMALL);
      CodeInjectionForTesting.put(
          injectionPoint,
          (_, _, _) -> {
            blocked.complete(true);
            return disk.orTimeout(TestTimeouts.HANG.toSeconds(), TimeUnit.SECONDS).join();
          });
      var stalled = leader.ask(log -> log.propose(new byte[SMALL]));
      try {
        assertThat(blocked).succeedsWithin(TestTimeouts.HANG);
        assertThat(leader.ask(ReplicatedLog::leaderTerm)).isPositive();
        assertThat(stalled).isNotDone();
      } finally {
        CodeInjectionForTesting.remove(injectionPoint);
        disk.complete(true);
      }
      assertThat(stalled).succeedsWithin(TestTimeouts.HANG);
    }
  }

  @Test
  void aNewMemberStartsFromASnapshot() throws IOException {
    try (var group = new RatisTestCluster(directory, "a")) {
      for (int i = 0; i < 3 * RatisTestCluster.MAX_LOG_BYTES / 2 / LARGE; i++) {
        group.commit("word" + i, LARGE);
      }
      until(() ->
          Optional.of(logBytes(group.directory("a")))
              .filter(it -> it <= RatisTestCluster.MAX_LOG_BYTES));

      var joined = group.start("b");
      assertThat(joined.ask(ReplicatedLog::status).members()).isEmpty();
      group.callLeader(log -> log.reconfigure(group.members("a", "b")));
      group.commit("joined", SMALL);

      assertThat(group.awaitConvergence("joined")).startsWith("word0");
      assertThat(joined.state().loads).isPositive();

      group.callLeader(log -> log.reconfigure(group.members("b")));
      group.stop("a");
      group.commit("alone", SMALL);
      group.stop("b");
      group.start("b");

      assertThat(group.awaitConvergence("alone")).startsWith("word0");
      assertThat(group.leader().ask(ReplicatedLog::status).members()).isEqualTo(group.members("b"));
    }
  }

  @Test
  void aMemberWithoutANameOrAnAddressIsRefused() throws IOException {
    try (var group = new RatisTestCluster(directory, "a")) {
      var leader = group.leader();
      for (var wrong :
          List.of(
              new ReplicatedLog.RaftMember("", "b:9000", "127.0.0.1:1"),
              new ReplicatedLog.RaftMember("b", "b:9000", "no address"))) {
        var members = List.of(group.members("a").getFirst(), wrong);
        var code =
            leader
                .ask(log -> log.reconfigure(members))
                .handle((_, thrown) -> ClusterException.of(thrown).code());

        assertThat(code.join()).isEqualTo(ClusterException.Code.INVALID);
      }
    }
  }

  @Test
  @Slow
  void aDamagedSnapshotIsNotLoaded() throws IOException {
    try (var group = new RatisTestCluster(directory, "a")) {
      group.commit("one", SMALL);
      group.stop("a");
      for (var snapshot : files(group.directory("a"), "snapshot\\.\\d+_\\d+")) {
        Files.writeString(snapshot, "onf");
      }

      assertThatThrownBy(() -> group.start("a"))
          .isInstanceOf(StorageException.Damaged.class)
          .hasMessageContaining("does not match its checksum");
    }
  }

  /// Ratis empties the file when it changes the term on a full disk.
  @Test
  void emptiedVoteFileIsRepairedAtShutdownAndIsDamageAfterACrash() throws IOException {
    try (var group = new RatisTestCluster(directory, "a")) {
      long term = group.leader().ask(ReplicatedLog::status).term();
      var file = Files.writeString(files(group.directory("a"), "raft-meta").getFirst(), "");
      group.stop("a");
      assertThat(file).content().contains("votedFor=a");
      group.start("a");
      assertThat(group.leader().ask(ReplicatedLog::status).term()).isGreaterThan(term);

      group.stop("a");
      new RaftDirectoryManifest(group.directory("a")).clear();
      Files.writeString(file, "");
      assertThatThrownBy(() -> group.start("a")).isInstanceOf(StorageException.Damaged.class);
    }
  }

  /// With only its initial members, `a` would form a group of its own.
  @Test
  void membersSurviveAnEmptiedConfigurationFile() throws IOException {
    try (var group = new RatisTestCluster(directory, "a")) {
      group.start("b");
      group.callLeader(log -> log.reconfigure(group.members("a", "b")));
      group.commit("joined", SMALL);
      group.awaitConvergence("joined");
      for (long bytes = 0; bytes < 2 * RatisTestCluster.MAX_LOG_BYTES; bytes += LARGE) {
        group.commit("filler", LARGE);
      }
      group.stop("b");
      var file = files(group.directory("a"), "raft-meta.conf").getFirst();
      Files.writeString(file, "");
      group.stop("a");

      var cluster = String.valueOf(group.directory("a").relativize(file).getName(0));
      assertThat(new RatisConsensus().readMembers(group.directory("a"), cluster))
          .isEqualTo(group.members("a", "b"));
      assertThat(group.start("a").ask(ReplicatedLog::status).members())
          .isEqualTo(group.members("a", "b"));
    }
  }

  @Test
  void onlyMastersMayConnect() throws Exception {
    try (var group = new RatisTestCluster(directory, "a")) {
      assertThat(isAccepted(group, new PeerIdentity(PeerIdentity.Role.MASTER, "z"))).isTrue();
      assertThat(isAccepted(group, new PeerIdentity(PeerIdentity.Role.DATANODE, "d"))).isFalse();
      assertThat(isAccepted(group, new PeerIdentity(PeerIdentity.Role.ADMIN, "e"))).isFalse();
    }
  }

  /// An HTTP/2 server sends first once it has accepted the client's certificate.
  private static boolean isAccepted(RatisTestCluster group, PeerIdentity client) throws Exception {
    var credentials = group.credentials(client);
    var tls = SSLContext.getInstance("TLSv1.3");
    tls.init(
        new KeyManager[] {credentials.keyManager()},
        new TrustManager[] {credentials.trustManager()},
        null);
    try (var socket = (SSLSocket) tls.getSocketFactory().createSocket()) {
      var parameters = socket.getSSLParameters();
      parameters.setApplicationProtocols(new String[] {"h2"});
      socket.setSSLParameters(parameters);
      socket.connect(group.socketAddress("a"));
      try {
        return socket.getInputStream().read() >= 0;
      } catch (IOException _) {
        return false;
      }
    }
  }

  /// Requests a vote as a candidate with the newest log would.
  private static boolean grantsVote(RatisTestCluster.Server voter, String candidate, long term)
      throws Exception {
    var field = RatisReplicatedLog.class.getDeclaredField("server");
    field.setAccessible(true);
    var server = (RaftServer) field.get(voter.log());
    var group = server.getGroupIds().iterator().next();
    var request =
        RequestVoteRequestProto.newBuilder()
            .setServerRequest(
                RaftRpcRequestProto.newBuilder()
                    .setRequestorId(ByteString.copyFromUtf8(candidate))
                    .setReplyId(server.getId().toByteString())
                    .setRaftGroupId(RaftGroupIdProto.newBuilder().setId(group.toByteString())))
            .setCandidateTerm(term)
            .setCandidateLastEntry(TermIndexProto.newBuilder().setTerm(term - 1).setIndex(1));
    return server.requestVote(request.build()).getServerReply().getSuccess();
  }

  private static Optional<String> hintOfAFollower(RatisTestCluster group) {
    return group.running().stream()
        .flatMap(server -> failure(server.ask(ReplicatedLog::confirmLeadership)).stream())
        .map(ClusterException::leader)
        .filter(Objects::nonNull)
        .findFirst();
  }

  private static Optional<ClusterException> failure(CompletableFuture<?> result) {
    return result
        .handle((_, thrown) -> Optional.ofNullable(thrown).map(ClusterException::of))
        .join();
  }

  private static long logBytes(Path directory) {
    return files(directory, "log_.*").stream().mapToLong(file -> file.toFile().length()).sum();
  }

  /// Avoids [Files#walk], which fails if a file is deleted concurrently.
  private static List<Path> files(Path directory, String name) {
    return Stream.ofNullable(directory.toFile().listFiles())
        .flatMap(Stream::of)
        .flatMap(file ->
            file.getName().matches(name)
                ? Stream.of(file.toPath())
                : files(file.toPath(), name).stream())
        .toList();
  }
}
