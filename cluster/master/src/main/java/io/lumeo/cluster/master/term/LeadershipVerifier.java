package io.lumeo.cluster.master.term;

import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.RaftVoters;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.ReplicatedLog.RaftMember;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Verifies that this master is still the leader, like Raft's ReadIndex: with a round trip to a
/// majority, without the log, a disk or a clock. Callers that arrive during a round share the next
/// one.
///
/// A follower clears its leader before it votes in a later term. So if a majority names this master
/// after a read arrived, no other leader had been elected by then. Timeouts only determine which
/// followers to probe, and when to fall back to a log entry, which gives the same guarantee.
final class LeadershipVerifier {
  private static final ClusterAdminRequest.GetLeader PROBE = new ClusterAdminRequest.GetLeader();

  private static final Duration PROBE_TIMEOUT = Duration.ofMillis(100);
  private static final Duration SECOND_PROBE_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration FULL_PROBE_INTERVAL = Duration.ofSeconds(5);

  private final TermContext term;
  private final ReplicatedLog log;
  private final String node;
  private List<CompletableFuture<Ack>> waiting = new ArrayList<>();
  private boolean probing;

  /// The followers that formed the majority in the last full probe. Only they are probed until the
  /// next one.
  private List<RaftMember> fastestFollowers = List.of();

  private long lastFullProbeNanos;

  LeadershipVerifier(TermContext term, ReplicatedLog log) {
    this.term = term;
    this.log = log;
    this.node = log.status().self();
  }

  /// Succeeds if no other master had been elected before this call. May never complete.
  CompletableFuture<Ack> confirm() {
    var result = new CompletableFuture<Ack>();
    waiting.add(result);
    startNextRound();
    return result;
  }

  private void startNextRound() {
    if (probing || waiting.isEmpty()) {
      return;
    }
    var round = new ProbeRound(waiting, log.voters());
    waiting = new ArrayList<>();
    probing = true;
    round.begin();
  }

  private final class ProbeRound {
    private final List<CompletableFuture<Ack>> readers;
    private final RaftVoters voters;
    private final List<RaftMember> agreed = new ArrayList<>();
    private int outstanding;
    private boolean ended;

    ProbeRound(List<CompletableFuture<Ack>> readers, RaftVoters voters) {
      this.readers = readers;
      this.voters = voters;
    }

    void begin() {
      if (allFollowers().isEmpty()) {
        end(isQuorumWith(List.of()));
        return;
      }
      var targets = followers();
      outstanding = targets.size();
      for (var follower : targets) {
        term.onComplete(
            term.call(follower.address(), PROBE, PROBE_TIMEOUT),
            reply -> {
              if (confirms(follower, reply)) {
                agreed.add(follower);
              }
              onReply();
            },
            _ -> onReply());
      }
    }

    private List<RaftMember> followers() {
      if (fastestFollowers.isEmpty()
          || !isQuorumWith(fastestFollowers)
          || term.hasElapsed(FULL_PROBE_INTERVAL, lastFullProbeNanos)) {
        lastFullProbeNanos = term.nanos();
        return allFollowers();
      }
      return fastestFollowers;
    }

    private List<RaftMember> allFollowers() {
      return voters.all().stream().filter(voter -> !voter.node().equals(node)).toList();
    }

    /// This master counts only where it is a member.
    private boolean isQuorumWith(List<RaftMember> followers) {
      return voters.isQuorum(voter -> voter.node().equals(node) || followers.contains(voter));
    }

    private void onReply() {
      outstanding--;
      boolean majority = isQuorumWith(agreed);
      if (!ended && (majority || outstanding == 0)) {
        fastestFollowers = majority ? List.copyOf(agreed) : List.of();
        end(majority);
      }
    }

    /// This master casts the last vote. There is no need to wait for a commit index: a change is
    /// acknowledged only after its leader has applied it, and a leader has applied all entries of
    /// earlier terms.
    private void end(boolean majority) {
      ended = true;
      if (majority && isStillLeader()) {
        succeed();
      } else {
        term.onComplete(
            log.confirmLeadership(),
            _ -> succeed(),
            failure -> readers.forEach(reader -> reader.completeExceptionally(failure)));
        probeAgain();
      }
      probing = false;
      startNextRound();
    }

    /// Races with the log entry, which waits for disks and snapshots, and which reports a failure.
    private void probeAgain() {
      var confirmed = new ArrayList<RaftMember>();
      for (var follower : allFollowers()) {
        term.onComplete(
            term.call(follower.address(), PROBE, SECOND_PROBE_TIMEOUT),
            reply -> {
              if (confirms(follower, reply)) {
                confirmed.add(follower);
                if (isQuorumWith(confirmed) && isStillLeader()) {
                  succeed();
                }
              }
            },
            _ -> {});
      }
    }

    /// Requests are routed by address, so another master may have replied.
    private boolean confirms(RaftMember follower, ClusterAdminRequest.LeaderReply reply) {
      return reply.node().equals(follower.node()) && node.equals(reply.leader());
    }

    private boolean isStillLeader() {
      return log.leaderTerm() != 0 && log.voters().equals(voters);
    }

    private void succeed() {
      readers.forEach(reader -> reader.complete(Ack.OK));
    }
  }
}
