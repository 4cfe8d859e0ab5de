package io.lumeo.testing;

import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.LoopCaller;
import io.lumeo.cluster.protocol.RaftVoters;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.ReplicatedLog.RaftMember;
import io.lumeo.cluster.protocol.ReplicatedLog.StateMachine;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// A simulated consensus group with one [ReplicatedLog] per master over a shared list of committed
/// commands. It is not Raft but exhibits every behavior that Raft permits: stale leaders, reordered
/// proposals, failed proposals that commit later, lagging followers and snapshot installation.
///
/// A member dies and pauses with its loop, and is partitioned when the network cuts its `address`.
/// Not thread-safe.
public final class SimulatedReplicatedLog {
  private static final Duration TICK = Duration.ofMillis(100);

  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Snapshot(int index, byte[] bytes) {}

  /// A command, or with null a confirmation of leadership, that waits for a majority.
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Proposal(byte @Nullable [] command, CompletableFuture<Object> result) {}

  private final SimulatedClock clock;
  private final Random random;
  private final SimulatedNetwork network;
  private final List<byte[]> committed = new ArrayList<>();
  private final Map<String, Participant> participants = new TreeMap<>();
  private List<RaftMember> members;
  private @Nullable Participant leader;
  private long term;
  private long electionNanos;
  private double faultRate;
  private int confirmations;
  private boolean confirmationsStalled;

  /// A group of these members, none of which runs yet.
  public SimulatedReplicatedLog(
      SimulatedClock clock, Random random, SimulatedNetwork network, List<RaftMember> members) {
    this.clock = clock;
    this.random = random;
    this.network = network;
    this.members = List.copyOf(members);
    clock.schedule(Duration.ofMillis(1), this::tick);
  }

  /// Starts a master, or restarts it from its saved state. A non-member waits for
  /// [ReplicatedLog#reconfigure].
  ///
  /// @param machine an empty state machine
  public ReplicatedLog start(RaftMember member, SimulatedEventLoop loop, StateMachine machine) {
    var started = new Participant(member, loop, machine);
    var before = participants.put(member.node(), started);
    if (before != null) {
      started.known = before.known;
      if (before.saved != null) {
        started.load(before.saved);
      }
      started.applyUpTo(random.nextInt(before.applied + 1));
    }
    return started;
  }

  /// The node that can commit now, or null.
  public @Nullable String leader() {
    return leader != null && canCommit(leader) && leader.leading == term
        ? leader.member.node()
        : null;
  }

  public List<RaftMember> members() {
    return members;
  }

  /// Returns the number of committed commands.
  public int size() {
    return committed.size();
  }

  /// Returns the number of [ReplicatedLog#confirmLeadership] calls, each of which costs a Raft
  /// entry.
  public int confirmations() {
    return confirmations;
  }

  /// Lets no later [ReplicatedLog#confirmLeadership] call complete, as if the leader's disk had
  /// stalled.
  public void stallConfirmations() {
    confirmationsStalled = true;
  }

  /// Discards all committed and saved state, as if every master's directory were emptied. The
  /// masters must be dead.
  public void wipe() {
    truncate(0);
  }

  /// Keeps only the first commands, as when every master's directory is replaced by an earlier
  /// copy. The masters must be dead.
  public void truncate(int size) {
    committed.subList(size, committed.size()).clear();
    participants.clear();
    leader = null;
  }

  /// Triggers a spurious election, as on an overloaded machine.
  public void depose() {
    elect();
  }

  /// Sets the fraction of proposals delayed by seconds. An equal fraction fails but may still
  /// commit.
  public void setFaultRate(double rate) {
    faultRate = rate;
  }

  private void tick() {
    clock.schedule(TICK, this::tick);
    if (leader != null && canCommit(leader)) {
      electionNanos = clock.nanos() + Duration.ofMillis(500 + random.nextInt(500)).toNanos();
      leader.commitWaiting();
    } else if (clock.nanos() >= electionNanos) {
      elect();
    }
    for (var participant : participants.values()) {
      participant.follow();
    }
  }

  private void elect() {
    var candidates = participants.values().stream().filter(p -> hasMajority(p, members)).toList();
    if (candidates.isEmpty()) {
      return;
    }
    if (leader != null) {
      for (var proposal : leader.waiting) {
        if (proposal.command() != null && random.nextBoolean()) {
          committed.add(proposal.command());
        }
      }
      leader.abandoned.addAll(leader.waiting);
      leader.waiting.clear();
    }
    var elected = candidates.get(random.nextInt(candidates.size()));
    voteFor(elected);
    long newTerm = ++term;
    leader = elected;
    electionNanos = clock.nanos() + Duration.ofMillis(500).toNanos();
    elected.loop.execute(() -> elected.lead(newTerm));
  }

  /// A bare majority learns of the new term, excluding the old leader if possible. The others still
  /// follow the old leader.
  private void voteFor(Participant elected) {
    var voters =
        participants.values().stream()
            .filter(it -> members.contains(it.member) && elected.reaches(it))
            .sorted(
                Comparator.comparingInt(it -> it.equals(elected) ? 0 : it.equals(leader) ? 2 : 1))
            .limit(members.size() / 2 + 1);
    voters.forEach(voter -> {
      voter.leading = 0;
      voter.knownLeader = null;
    });
  }

  private boolean canCommit(Participant participant) {
    return participant.equals(leader)
        && participant.resigned != term
        && hasMajority(participant, members);
  }

  private boolean hasMajority(Participant participant, List<RaftMember> group) {
    int reached = 0;
    for (var member : group) {
      reached += participant.reaches(participants.get(member.node())) ? 1 : 0;
    }
    return reached > group.size() / 2 && group.contains(participant.member);
  }

  private boolean faulty() {
    return faultRate > 0 && random.nextDouble() < faultRate;
  }

  /// One incarnation of a master.
  private final class Participant implements ReplicatedLog {
    final RaftMember member;
    final SimulatedEventLoop loop;
    final StateMachine machine;
    final List<Proposal> waiting = new ArrayList<>();
    final List<Proposal> abandoned = new ArrayList<>();
    final Map<Integer, CompletableFuture<Object>> results = new HashMap<>();
    List<RaftMember> known = members;
    @Nullable Snapshot saved;
    @Nullable String knownLeader;
    long knownTerm;
    long leading;
    long resigned = -1;
    int applied;

    Participant(RaftMember member, SimulatedEventLoop loop, StateMachine machine) {
      this.member = member;
      this.loop = loop;
      this.machine = machine;
    }

    @Override
    public <T> CompletableFuture<T> betweenEntries(StateTask<T> task) {
      try {
        return CompletableFuture.completedFuture(task.run(LoopCaller.DIRECT));
      } catch (IOException e) {
        return CompletableFuture.failedFuture(e);
      }
    }

    @Override
    public CompletableFuture<Object> propose(byte[] command) {
      if (command.length > MAX_COMMAND_BYTES) {
        throw new AssertionError("a command of " + command.length + " bytes is too long");
      }
      return submit(command);
    }

    @Override
    public CompletableFuture<Ack> confirmLeadership() {
      confirmations++;
      return confirmationsStalled ? new CompletableFuture<>() : submit(null).thenApply(_ -> Ack.OK);
    }

    @Override
    public long leaderTerm() {
      return leading;
    }

    @Override
    public RaftStatus status() {
      var silent =
          known.stream()
              .map(RaftMember::node)
              .filter(node -> leading != 0 && !reaches(participants.get(node)))
              .toList();
      return new RaftStatus(member.node(), knownLeader, knownTerm, applied, known, silent);
    }

    @Override
    public RaftVoters voters() {
      return new RaftVoters(known, List.of());
    }

    @Override
    public CompletableFuture<Ack> reconfigure(List<RaftMember> wanted) {
      return confirmLeadership()
          .thenCompose(_ -> {
            if (!canCommit(this)) {
              return CompletableFuture.failedFuture(notLeader());
            }
            var reached = wanted.stream().filter(m -> reaches(participants.get(m.node()))).toList();
            if (reached.size() <= wanted.size() / 2
                || !wanted.stream().allMatch(m -> members.contains(m) || reached.contains(m))) {
              return ClusterException.failure(Code.UNREACHABLE, "the new masters do not answer");
            }
            members = List.copyOf(wanted);
            known = members;
            return CompletableFuture.completedFuture(Ack.OK);
          });
    }

    boolean reaches(@Nullable Participant other) {
      return other != null
          && runs()
          && other.runs()
          && (equals(other)
              || (!network.isCut(member.address(), other.member.address())
                  && !network.isCut(other.member.address(), member.address())));
    }

    boolean runs() {
      return !loop.isDead() && !loop.isPaused();
    }

    CompletableFuture<Object> submit(byte @Nullable [] command) {
      var result = new CompletableFuture<Object>();
      if (leading == 0) {
        loop.execute(() -> result.completeExceptionally(notLeader()));
        return result;
      }
      if (faulty()) {
        loop.execute(() ->
            result.completeExceptionally(
                new ClusterException(Code.UNREACHABLE, "the other masters do not answer")));
      }
      var delay =
          faulty()
              ? Duration.ofMillis(random.nextInt(3000))
              : Duration.ofNanos(200_000 + random.nextInt(3_000_000));
      loop.schedule(
          delay,
          () -> {
            (equals(leader) ? waiting : abandoned).add(new Proposal(command, result));
            if (canCommit(this)) {
              commitWaiting();
            }
          });
      return result;
    }

    /// Commits reach the loop with a delay, possibly after a leader change.
    void commitWaiting() {
      for (var proposal : waiting) {
        if (proposal.command() != null) {
          results.put(committed.size(), proposal.result());
          committed.add(proposal.command());
        }
        int index = committed.size();
        loop.schedule(
            Duration.ofNanos(random.nextInt(500_000)),
            () -> {
              applyUpTo(index);
              proposal.result().complete(Ack.OK);
            });
      }
      waiting.clear();
    }

    void lead(long newTerm) {
      if (newTerm == term && resigned != term) {
        applyUpTo(committed.size());
        leading = newTerm;
        knownTerm = newTerm;
        knownLeader = member.node();
        known = members;
      }
    }

    /// Follows the leader, or eventually detects that there is none.
    void follow() {
      if (!runs() || canCommit(this)) {
        if (runs()) {
          fail(abandoned);
        }
        return;
      }
      boolean hears =
          leader != null && canCommit(leader) && reaches(leader) && members.contains(member);
      if (random.nextInt(leading == 0 || hears ? 2 : 20) != 0) {
        return;
      }
      leading = 0;
      knownLeader = hears && leader != null ? leader.member.node() : null;
      fail(abandoned);
      if (equals(leader)) {
        // Proposals already sent to other members may still commit during the election.
        waiting.forEach(proposal -> fail(proposal));
        electionNanos = 0;
        resigned = term;
        return;
      }
      if (hears && leader != null) {
        knownTerm = term;
        known = members;
        var offered = leader.saved;
        if (offered != null
            && offered.index() > applied
            && results.isEmpty()
            && random.nextBoolean()) {
          load(offered);
        }
        applyUpTo(committed.size());
      }
    }

    void fail(List<Proposal> proposals) {
      proposals.forEach(proposal -> fail(proposal));
      proposals.clear();
    }

    void fail(Proposal proposal) {
      loop.execute(() -> proposal.result().completeExceptionally(notLeader()));
    }

    void applyUpTo(int index) {
      while (applied < index) {
        var result = results.remove(applied);
        var answer = machine.apply(committed.get(applied++));
        if (random.nextInt(100) == 0) {
          save();
        }
        if (result != null) {
          result.complete(answer);
        }
      }
    }

    void save() {
      var bytes = new ByteArrayOutputStream();
      try {
        machine.save(bytes);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      saved = new Snapshot(applied, bytes.toByteArray());
    }

    void load(Snapshot snapshot) {
      try {
        machine.load(new ByteArrayInputStream(snapshot.bytes()));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      saved = snapshot;
      applied = snapshot.index();
    }

    ClusterException notLeader() {
      var hint =
          known.stream()
              .filter(m -> m.node().equals(knownLeader))
              .map(RaftMember::address)
              .findAny();
      return new ClusterException(
          Code.NOT_LEADER, "master " + member.node() + " is not the leader", hint.orElse(null));
    }
  }
}
