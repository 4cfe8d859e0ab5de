package io.lumeo.cluster.protocol;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The masters' consensus log, implemented with Raft in production. Confined to the master's event
/// loop, on which results also complete. They fail with `NOT_LEADER` or `UNREACHABLE`, in which
/// case a command may still be applied.
public interface ReplicatedLog {
  /// The maximum size of a command.
  int MAX_COMMAND_BYTES = 64 << 10;

  /// Commits a command and returns the result of the local [StateMachine]. Concurrent proposals may
  /// be committed in any order.
  CompletableFuture<Object> propose(byte[] command);

  /// Succeeds once a majority has confirmed, after this call, that this master is the leader, and
  /// it has applied all previously committed entries. Costs one log entry.
  CompletableFuture<Ack> confirmLeadership();

  /// Runs a task that may block on the thread that applies the log, before any later entry.
  <T> CompletableFuture<T> betweenEntries(StateTask<T> task);

  /// A task for [#betweenEntries].
  interface StateTask<T> {
    /// Runs while no entry is applied.
    ///
    /// @throws IOException to fail the result
    T run(LoopCaller loop) throws IOException;
  }

  /// Returns the current term if this master considers itself the leader and has applied all
  /// entries of earlier terms; otherwise 0.
  long leaderTerm();

  RaftStatus status();

  /// Returns the voting members known to this master.
  RaftVoters voters();

  /// Changes the membership.
  CompletableFuture<Ack> reconfigure(List<RaftMember> members);

  /// A member of the Raft group.
  ///
  /// @param address the address for client requests
  /// @param raftAddress the address for Raft traffic
  record RaftMember(String node, String address, String raftAddress) {}

  /// One master's view of the Raft group.
  ///
  /// @param leader the presumed leader, or null. It is cleared before this master votes in a later
  ///   term
  /// @param silent the members that have not responded to the leader recently; empty on a follower
  record RaftStatus(
      String self,
      @Nullable String leader,
      long term,
      long appliedIndex,
      List<RaftMember> members,
      List<String> silent) {}

  /// The state machine that committed entries are applied to. The first three methods are called on
  /// the master's event loop. A real log calls the others instead, on a thread that may wait for a
  /// disk; their defaults suit a state that is all on the heap.
  interface StateMachine {
    Object apply(byte[] command);

    /// Writes a snapshot of the state.
    void save(OutputStream snapshot) throws IOException;

    /// Replaces the state with a snapshot.
    void load(InputStream snapshot) throws IOException;

    /// Applies the part of a command that needs the disk. The result applies the rest, on the loop.
    default Supplier<Object> prepare(byte[] command, LoopCaller loop) {
      return () -> apply(command);
    }

    /// Writes a snapshot, and may create the directory `checkpoint` with immutable files that
    /// belong to it.
    default void saveCheckpoint(OutputStream snapshot, Path checkpoint, LoopCaller loop)
        throws IOException {
      loop.run(() -> save(snapshot));
    }

    /// Replaces the state with the output of [#saveCheckpoint].
    default void loadCheckpoint(InputStream snapshot, Path checkpoint, LoopCaller loop)
        throws IOException {
      loop.run(() -> load(snapshot));
    }

    /// Reads all of a checkpoint and verifies its checksums. May be called on any thread but the
    /// loop.
    ///
    /// @throws IOException if it is damaged
    default void verifyCheckpoint(Path checkpoint) throws IOException {}
  }
}
