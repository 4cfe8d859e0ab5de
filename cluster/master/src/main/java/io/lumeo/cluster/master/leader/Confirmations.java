package io.lumeo.cluster.master.leader;

import io.lumeo.cluster.master.Master;
import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.ReplicatedLog.Member;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/// Verifies that this master is still the leader, like Raft's ReadIndex: with a round trip to a
/// majority, without the log, a disk or a clock. Callers that arrive during a round share the next
/// one.
///
/// A follower clears its leader before it votes in a later term. So if a majority names this master
/// after a read arrived, no other leader had been elected by then. Timeouts only determine which
/// followers to probe, and when to fall back to a log entry, which gives the same guarantee.
final class Confirmations {
  /// A request that a leader serves immediately. A follower of any version rejects it and names its
  /// leader.
  private static final AdminRequest.ListEnrolled QUESTION = new AdminRequest.ListEnrolled(-1);

  private static final Duration PATIENCE = Duration.ofMillis(100);
  private static final Duration BETWEEN_ASKING_ALL = Duration.ofSeconds(5);

  private final Term term;
  private final String node;
  private List<CompletableFuture<Done>> waiting = new ArrayList<>();
  private boolean asking;

  /// The followers that formed the majority in the last full probe. Only they are probed until the
  /// next one.
  private List<Member> quickest = List.of();

  private long allAskedNanos;

  Confirmations(Term term) {
    this.term = term;
    this.node = term.log().status().self();
  }

  /// Succeeds if no other master had been elected before this call. May never complete.
  CompletableFuture<Done> add() {
    var result = new CompletableFuture<Done>();
    waiting.add(result);
    askNext();
    return result;
  }

  private void askNext() {
    if (asking || waiting.isEmpty()) {
      return;
    }
    var round = new Round(waiting, term.log().voters());
    waiting = new ArrayList<>();
    asking = true;
    round.begin();
  }

  private final class Round {
    private final List<CompletableFuture<Done>> readers;
    private final List<Member> voters;
    private final List<Member> agreed = new ArrayList<>();
    private int unanswered;
    private boolean ended;

    Round(List<CompletableFuture<Done>> readers, List<Member> voters) {
      this.readers = readers;
      this.voters = voters;
    }

    void begin() {
      var self = voters.stream().filter(voter -> voter.node().equals(node)).findAny();
      if (self.isEmpty() || voters.size() == 1) {
        end(self.isPresent());
        return;
      }
      var asked = followers();
      unanswered = asked.size();
      for (var follower : asked) {
        term.when(
            term.call(follower.address(), QUESTION, PATIENCE),
            _ -> answered(), // it considers itself the leader
            refusal -> {
              if (isSame(refusal, Master.redirection(follower.node(), self.get().address()))) {
                agreed.add(follower);
              }
              answered();
            });
      }
    }

    private List<Member> followers() {
      if (quickest.isEmpty()
          || !voters.containsAll(quickest)
          || term.hasPassed(BETWEEN_ASKING_ALL, allAskedNanos)) {
        allAskedNanos = term.nanos();
        return voters.stream().filter(voter -> !voter.node().equals(node)).toList();
      }
      return quickest;
    }

    private void answered() {
      unanswered--;
      boolean majority = 1 + agreed.size() > voters.size() / 2;
      if (!ended && (majority || unanswered == 0)) {
        quickest = majority ? List.copyOf(agreed) : List.of();
        end(majority);
      }
    }

    /// This master casts the last vote. There is no need to wait for a commit index: a change is
    /// acknowledged only after its leader has applied it, and a leader has applied all entries of
    /// earlier terms.
    private void end(boolean majority) {
      ended = true;
      if (majority && term.log().leadingTerm() != 0 && term.log().voters().equals(voters)) {
        succeed();
      } else {
        term.when(
            term.log().confirmLeadership(),
            _ -> succeed(),
            failure -> readers.forEach(reader -> reader.completeExceptionally(failure)));
      }
      asking = false;
      askNext();
    }

    private void succeed() {
      readers.forEach(reader -> reader.complete(Done.DONE));
    }
  }

  /// Requests are routed by address, so only the message shows that the expected follower replied.
  private static boolean isSame(ClusterException one, ClusterException other) {
    return one.code() == other.code() && Objects.equals(one.getMessage(), other.getMessage());
  }
}
