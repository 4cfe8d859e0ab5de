package io.lumeo.cluster.protocol;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// The masters' consensus: Raft in production. Called on the master's event loop, where its results
/// complete; they fail with `NOT_LEADER` or `UNREACHABLE`, and then a command may still be applied.
public interface ReplicatedLog {
  /// The most that one command may have.
  int MAX_COMMAND_BYTES = 64 << 10;

  /// Commits a command and gives what this master's [StateMachine] answered. Commands that are
  /// proposed one after another, without waiting, may be committed in any order.
  CompletableFuture<Object> propose(byte[] command);

  /// Succeeds if a majority confirms, after this call, that this master leads, and it has applied
  /// all that was committed before. It costs an entry in the log.
  CompletableFuture<Done> confirmLeadership();

  /// The term in which this master believes to lead and has applied all of earlier terms; else 0.
  long leadingTerm();

  Status status();

  /// The members of whom a majority must vote for the next leader, as far as this master knows.
  /// Empty in the middle of a change of members, when it takes two majorities.
  List<Member> voters();

  /// Changes the members.
  CompletableFuture<Done> reconfigure(List<Member> members);

  /// A master.
  ///
  /// @param address where it takes requests
  /// @param raftAddress where it talks to other masters
  record Member(String node, String address, String raftAddress) {}

  /// The group as one master sees it.
  ///
  /// @param leader the node that is believed to lead, or null. It is forgotten before this master
  ///   votes in a later term
  /// @param silent the members that the leader has not heard from lately; empty on a follower
  record Status(
      String self,
      @Nullable String leader,
      long term,
      long appliedIndex,
      List<Member> members,
      List<String> silent) {}

  /// What the log is applied to. Called on the master's event loop.
  interface StateMachine {
    Object apply(byte[] command);

    void save(OutputStream snapshot) throws IOException;

    /// Replaces the state by one that was saved.
    void load(InputStream snapshot) throws IOException;
  }
}
