package io.lumeo.cluster.network;

import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ReplicatedLog;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// Opens the replicated log of a master. A service, because the library behind it cannot be a Java
/// module, and is on the class path of cluster processes only.
public interface ConsensusProvider {
  /// The state machine may keep files in `DIRECTORY/CLUSTER-UUID/work` once the log is open, and
  /// link them into its checkpoints.
  String WORK_DIRECTORY = "work";

  /// Records the first members of a new cluster in a directory that has no log yet. Without them, a
  /// master starts empty and waits until the leader adds it.
  void bootstrap(Path directory, List<ReplicatedLog.RaftMember> members) throws IOException;

  /// Loads the last snapshot into `state`, and begins to take part. Must not be called on `loop`.
  ///
  /// @throws io.lumeo.block.StorageException.Damaged if a file is damaged or missing
  /// @throws IOException if the port is taken
  Log open(
      EventLoop loop,
      NodeCredentials credentials,
      Settings settings,
      ReplicatedLog.StateMachine state)
      throws IOException;

  /// Applies to `state` everything that a stopped master knew to be committed. Needs no other
  /// master, and changes no file.
  ///
  /// @param cluster the uuid
  /// @param includeUnconfirmed whether to apply the rest of its log too, which is safe unless
  ///   another leader has replaced those entries
  /// @throws io.lumeo.block.StorageException.NotFound if the directory has no log
  /// @throws io.lumeo.block.StorageException.Damaged if a file is damaged or missing
  OfflineLog readOffline(
      Path directory, String cluster, ReplicatedLog.StateMachine state, boolean includeUnconfirmed)
      throws IOException;

  /// Returns the members that a master last knew, at their latest addresses. The master may be
  /// running.
  ///
  /// @param cluster the uuid
  List<ReplicatedLog.RaftMember> readMembers(Path directory, String cluster) throws IOException;

  /// Atomically records new addresses of existing members. A running master applies them within a
  /// second. Membership, votes and the log are unchanged.
  void moveMembers(Path directory, List<ReplicatedLog.RaftMember> moved) throws IOException;

  /// Moves a damaged directory away, so that the next [#open] begins empty. Safe only once the
  /// others have removed this master from their group.
  ///
  /// @return where the files are now
  Path quarantine(Path directory) throws IOException;

  /// Returns the sorted names of the results of [#quarantine] that still exist.
  List<String> listQuarantined(Path directory) throws IOException;

  /// The result of [#readOffline].
  ///
  /// @param members those that the master last knew
  /// @param unconfirmedEntries the number of commands at the end of the log that may or may not
  ///   have been committed
  record OfflineLog(List<ReplicatedLog.RaftMember> members, long unconfirmedEntries) {}

  /// The consensus settings of one master.
  ///
  /// @param listen the address for connections from other masters
  /// @param electionTimeout a follower starts an election after one to two times this period
  ///   without a leader
  /// @param firstElectionTimeout the election timeout from startup until the master sees a leader
  ///   or loses a vote; a shutdown waits at most twice this for a successor
  /// @param maxLogBytes exceeded by at most one segment, provided that each snapshot completes
  ///   before another quarter is written
  /// @param onFailure called when the log becomes unusable; the loop keeps running so that the log
  ///   can be closed
  record Settings(
      Path directory,
      InetSocketAddress listen,
      Duration electionTimeout,
      Duration firstElectionTimeout,
      long maxLogBytes,
      Consumer<Throwable> onFailure) {}

  /// An open log. Closing it hands leadership over; the event loop must still be running, and the
  /// caller must not be on it.
  interface Log extends ReplicatedLog, Closeable {
    /// Takes a snapshot now, after which the whole segments before it are dropped. Called on the
    /// loop.
    ///
    /// @return the index of the last entry that the snapshot covers
    CompletableFuture<Long> compact();

    /// The directory of its snapshots.
    Path snapshots();

    /// Records how far another master has applied the log, which Raft does not report. A leader
    /// hands over if its disk holds up an entry that a majority has applied. Called on the loop.
    void recordAppliedIndex(String node, long index);

    /// Whether this master began a handover because of its disk, and has not yet applied the entry
    /// that was held up. Called on the loop.
    boolean isDiskStalled();
  }
}
