package io.lumeo.cluster.master.server;

import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.ReplicatedLog.RaftMember;
import io.lumeo.cluster.protocol.RpcTransport;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Finds out which masters are missing while this master knows no leader; Raft tells that only to a
/// leader. The result is for messages, and decides nothing.
///
/// Confined to the master's event loop.
final class QuorumMonitor {
  private final EventLoop loop;
  private final RpcTransport network;
  private final ReplicatedLog log;
  private final ClusterTimeouts timings;

  /// Whether each other master has answered its last probe since the leader was lost.
  private final Map<String, Boolean> answered = new HashMap<>();

  private final Set<String> probing = new HashSet<>();
  private long leaderSeenNanos;
  private long probedNanos;

  QuorumMonitor(EventLoop loop, RpcTransport network, ReplicatedLog log, ClusterTimeouts timings) {
    this.loop = loop;
    this.network = network;
    this.log = log;
    this.timings = timings;
    leaderSeenNanos = loop.nanos();
    probedNanos = leaderSeenNanos;
  }

  /// Probes the other masters once a heartbeat, from when an ordinary election would have ended.
  void update(ReplicatedLog.RaftStatus status) {
    long now = loop.nanos();
    if (status.leader() != null) {
      leaderSeenNanos = now;
      answered.clear();
    } else if (now - leaderSeenNanos >= timings.heartbeat().multipliedBy(2).toNanos()
        && now - probedNanos >= timings.heartbeat().toNanos()) {
      probedNanos = now;
      for (var member : status.members()) {
        if (!member.node().equals(status.self()) && probing.add(member.node())) {
          loop.onComplete(
              network.call(
                  member.address(), new ClusterAdminRequest.GetLeader(), timings.replica()),
              _ -> onProbed(member, true),
              failure -> onProbed(member, failure.code() != Code.UNREACHABLE));
        }
      }
    }
  }

  /// Returns the names of the masters that do not answer; empty while there is a leader.
  List<String> missing() {
    return log.status().members().stream()
        .map(RaftMember::node)
        .filter(node -> !answered.getOrDefault(node, true))
        .toList();
  }

  /// Explains why there is no leader; empty until the other masters have been probed. The error
  /// names no address, because S3 clients see it too.
  Optional<ClusterException> explain() {
    var status = log.status();
    int all = status.members().size();
    var missing = missing();
    int reachable = all - missing.size();
    boolean hasMajority = reachable * 2 > all;
    if (answered.isEmpty() || (hasMajority && answered.size() < all - 1)) {
      return Optional.empty();
    }
    var start = "start %s, or check the network".formatted(String.join(" and ", missing));
    if (!hasMajority) {
      return Optional.of(
          new ClusterException(
              Code.NOT_LEADER,
              "no quorum: %s reaches only %d of %d masters"
                  .formatted(status.self(), reachable, all),
              Remedy.manual(start)));
    }
    return Optional.of(
        new ClusterException(
            Code.NOT_LEADER,
            "no quorum: %s reaches %d of %d masters, but has no leader"
                .formatted(status.self(), reachable, all),
            RemedyAction.EXPLAIN_MASTER_EXPORT
                .of()
                .withInstruction(
                    (missing.isEmpty() ? "" : start + "; ")
                        + "check that the masters reach each other's 'raft_port'; if most have"
                        + " lost their directories, see '{command}'")));
  }

  private void onProbed(RaftMember member, boolean hasAnswered) {
    probing.remove(member.node());
    answered.put(member.node(), hasAnswered);
  }
}
