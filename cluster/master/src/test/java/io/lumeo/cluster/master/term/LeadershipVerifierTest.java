package io.lumeo.cluster.master.term;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.master.MasterFixture;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.RaftVoters;
import io.lumeo.cluster.protocol.ReplicatedLog;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LeadershipVerifierTest {
  private final MasterFixture master = new MasterFixture();

  /// Each letter is a master, and `m` is the leader.
  @ParameterizedTest
  @CsvSource({
    "m, '', '', true",
    "mxy, '', x, true",
    "mxy, '', '', false",
    "mxz, mxy, x, true",
    "mxz, mxy, yz, true",
    "mxz, mxy, y, false",
    "mxz, mxy, z, false",
    "xy, mxy, xy, true",
    "xy, mxy, x, false",
    "xy, '', x, false"
  })
  void quorumConfirmsWhileTheLogIsStalled(
      String current, String previous, String responding, boolean isConfirmed) {
    for (var follower : members(responding)) {
      master.addFollower(follower.node());
    }
    var log = stalledLog(new RaftVoters(members(current), members(previous)));

    var confirmation = new LeadershipVerifier(master.term, log).confirm();
    master.passMillis(5000);

    assertThat(confirmation.getNow(null)).isEqualTo(isConfirmed ? Ack.OK : null);
  }

  private static List<ReplicatedLog.RaftMember> members(String names) {
    return names
        .chars()
        .mapToObj(Character::toString)
        .map(name -> new ReplicatedLog.RaftMember(name, name, name))
        .toList();
  }

  private static ReplicatedLog stalledLog(RaftVoters voters) {
    return (ReplicatedLog)
        Proxy.newProxyInstance(
            ReplicatedLog.class.getClassLoader(),
            new Class<?>[] {ReplicatedLog.class},
            (_, method, _) ->
                switch (method.getName()) {
                  case "voters" -> voters;
                  case "leaderTerm" -> 1L;
                  case "status" ->
                      new ReplicatedLog.RaftStatus("m", "m", 1, 0, voters.current(), List.of());
                  default -> new CompletableFuture<>();
                });
  }
}
