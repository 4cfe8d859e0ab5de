package io.lumeo.cluster.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow
class RaftPeerRouterTest {
  @TempDir Path directory;

  @Test
  void aMajorityServesHalfwayThroughAMoveAndANewMemberLearnsTheAddresses() throws IOException {
    try (var cluster = new RatisTestCluster(directory, "a", "b", "c")) {
      cluster.commit("before", 10);
      cluster.awaitConvergence("before");
      for (var name : List.of("a", "b", "c")) {
        cluster.stop(name);
        cluster.setPort(name, 19_200 + name.charAt(0));
      }
      for (var name : List.of("a", "b")) {
        tell(cluster, name, "a", "b", "c");
        cluster.start(name);
      }
      cluster.commit("halfway", 10);

      cluster.start("d");
      cluster.callLeader(log -> log.reconfigure(cluster.members("a", "b", "d")));
      cluster.commit("after", 10);

      assertThat(cluster.awaitConvergence("after")).contains("before", "halfway");
      for (var server : cluster.running()) {
        assertThat(server.ask(log -> log.status()).members())
            .isEqualTo(cluster.members("a", "b", "d"));
      }
    }
  }

  @Test
  void runningMastersFollowAMemberThatMovesOrRejoinsElsewhere() throws IOException {
    try (var cluster = new RatisTestCluster(directory, "a", "b", "c")) {
      cluster.commit("before", 10);
      cluster.stop("c");
      cluster.setPort("c", 19_200);
      for (var name : List.of("a", "b", "c")) {
        tell(cluster, name, "c");
      }
      cluster.start("c");
      cluster.commit("moved", 10);
      cluster.awaitConvergence("moved");

      cluster.stop("c");
      cluster.callLeader(log -> log.reconfigure(cluster.members("a", "b")));
      var _ = new RatisConsensus().quarantine(cluster.directory("c"));
      cluster.setPort("c", 19_201);
      cluster.start("c");
      cluster.callLeader(log -> log.reconfigure(cluster.members("a", "b", "c")));
      cluster.commit("rejoined", 10);

      assertThat(cluster.awaitConvergence("rejoined")).contains("before", "moved");
    }
  }

  @Test
  void aMasterAtTheAddressOfAnotherDoesNotAnswerForIt() throws IOException {
    try (var cluster = new RatisTestCluster(directory, "a", "b", "c")) {
      cluster.stop("c");
      cluster.setPort("d", cluster.socketAddress("c").getPort());
      var other = cluster.start("d");
      cluster.commit("word", 10);

      RatisTestCluster.until(() ->
          cluster.leader().ask(log -> log.status().silent()).stream()
              .filter("c"::equals)
              .findAny());
      assertThat(other.state().commands).isEmpty();
    }
  }

  private static void tell(RatisTestCluster cluster, String name, String... moved)
      throws IOException {
    new RatisConsensus().moveMembers(cluster.directory(name), cluster.members(moved));
  }
}
