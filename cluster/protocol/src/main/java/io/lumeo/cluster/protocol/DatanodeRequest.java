package io.lumeo.cluster.protocol;

import io.lumeo.cluster.protocol.status.DatanodeStatus;
import java.lang.foreign.MemorySegment;
import java.time.Instant;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A request from a gateway, a master or another datanode to a datanode. Offsets are in bytes
/// within an extent.
///
/// The masters number their metadata commands with a single counter, the *command index*. A
/// *generation* is the index of the command that started it. A replica persists the highest command
/// index that it has applied, and rejects lower ones with `STALE`. A *session* is the in-memory
/// right of one gateway to write a replica in one generation. Its writes are numbered from 1 and
/// applied in order, exactly once.
public sealed interface DatanodeRequest<R extends Record> extends Request<R> {
  /// The sequence number of a [Read] outside a session.
  long CLOSED = -1;

  // From gateways

  /// A modification within a session. A duplicate is acknowledged again.
  ///
  /// Fails with `STALE`, `NO_SESSION`, `OUT_OF_ORDER`, `NOT_FOUND`, `DAMAGED` or `FAILED`. After
  /// `NO_SPACE`, nothing was applied, and the session permanently rejects this and all later
  /// mutations.
  sealed interface Mutation extends DatanodeRequest<Done> {
    long pid();

    long generation();

    long sequence();

    long offset();
  }

  /// Writes data.
  ///
  /// @param flush whether to also [Flush] up to this sequence number before replying
  record Write(
      long pid, long generation, long sequence, long offset, MemorySegment data, boolean flush)
      implements Mutation {}

  /// Zeroes a range.
  ///
  /// @param punch whether to free the blocks that lie entirely within the range
  record Zero(
      long pid, long generation, long sequence, long offset, long lengthBytes, boolean punch)
      implements Mutation {}

  /// Makes the session's changes up to `sequence` durable. Fails as a [Mutation] does.
  record Flush(long pid, long generation, long sequence) implements DatanodeRequest<Done> {}

  /// Reads data and verifies its checksums.
  ///
  /// @param sequence the sequence number that the live session of `generation` must have reached;
  ///     or [#CLOSED], which requires a complete replica of at least this generation
  record Read(long pid, long generation, long sequence, long offset, int lengthBytes)
      implements DatanodeRequest<Data> {}

  record Data(MemorySegment bytes) {}

  /// Returns the blocks that hold data. Has the same preconditions as a [Read].
  record Allocation(long pid, long generation, long sequence) implements DatanodeRequest<Blocks> {}

  /// Returns the blocks that may differ between two closed extents, both complete on this datanode.
  record Difference(long pid, long generation, long otherPid, long otherGeneration)
      implements DatanodeRequest<Blocks> {}

  /// A set of block numbers.
  ///
  /// @param words in the format of `BitSet.toLongArray`
  record Blocks(List<Long> words) {
    public static Blocks of(BitSet blocks) {
      return new Blocks(Arrays.stream(blocks.toLongArray()).boxed().toList());
    }

    public BitSet toBitSet() {
      return BitSet.valueOf(words.stream().mapToLong(Long::longValue).toArray());
    }
  }

  // From other datanodes

  /// Returns the blocks that a resync must compare. Has the same preconditions as a [#CLOSED] read.
  ///
  /// @param since the cursor from an earlier reply of this datanode, or null
  record Survey(long pid, long generation, @Nullable Mark since)
      implements DatanodeRequest<Surveyed> {}

  /// The reply to a [Survey].
  ///
  /// @param changed the blocks that changed after `since`; null if unknown
  record Surveyed(
      Mark mark, Blocks mapped, @Nullable Blocks changed, @Nullable ReplicaLabel label) {}

  /// A position in the change history of one replica.
  record Mark(long log, long tick) {}

  /// Reads one block. Has the same preconditions as a [#CLOSED] read.
  ///
  /// @param sha256 the hex hash of the sender's block; if it matches, no data is returned
  record Fetch(long pid, long generation, int block, @Nullable String sha256)
      implements DatanodeRequest<Data> {}

  // From masters

  /// Fences replicas: ends their sessions and resyncs, waits for in-flight I/O, flushes, and then
  /// persists a new generation. Idempotent; a retry does not affect the session.
  record Prepare(List<Preparation> extents) implements DatanodeRequest<Prepared> {}

  /// The new generation of one replica.
  ///
  /// @param base the replica must be complete and of at least this generation; 0 for an extent that
  ///     was never opened, which is created if absent
  /// @param origin if `base` is 0, the parent of the new extent, or 0 for an empty extent
  /// @param originGeneration the local parent must be complete and of at least this generation
  record Preparation(
      long pid,
      long generation,
      long base,
      long origin,
      long originGeneration,
      boolean thin,
      boolean pinned,
      Session session,
      @Nullable ReplicaLabel label) {
    /// Creates an entry that leaves the label unchanged.
    public Preparation(
        long pid,
        long generation,
        long base,
        long origin,
        long originGeneration,
        boolean thin,
        boolean pinned,
        Session session) {
      this(pid, generation, base, origin, originGeneration, thin, pinned, session, null);
    }
  }

  /// The kind of session that a [Preparation] starts.
  enum Session {
    NONE,
    /// On a closed extent: all replicas begin with the same content.
    FRESH,
    /// On an open extent: replicas may differ until the gateway has resent its unflushed changes,
    /// which it does before its first flush.
    REPLAY
  }

  /// The reply to a [Prepare].
  ///
  /// @param extents in the order of the request
  record Prepared(List<PrepareResult> extents) {}

  /// The result for one replica.
  ///
  /// @param failure null on success
  /// @param position the last position of the previous session; null after a restart, a resync that
  ///     changed the replica, or a `REPLAY` session without a flush. Replicas at equal positions
  ///     have equal content.
  record PrepareResult(
      long pid, ClusterException.@Nullable Code failure, @Nullable Position position) {}

  record Position(long generation, long sequence) {}

  /// Starts or polls the resync of a replica, which copies only the blocks that differ. The
  /// datanode replies when the resync ends, or after about a second with its progress. A resync is
  /// identified by its pid, command index and round. A later one replaces it, and it stops when it
  /// is no longer polled.
  ///
  /// @param generation sources must be complete and of at least this generation
  /// @param origin if the replica is absent but this extent is present, the replica starts as its
  ///     child
  /// @param sources addresses. With `RECONCILE`, each block comes from the first source that can
  ///     read it, and the receiver may be a source; with `FINAL`, the sources are identical and may
  ///     be read concurrently
  /// @param bytesPerSecond the limit shared by all throttled resyncs of this datanode, or 0 for
  ///     none
  record Sync(
      long pid,
      long decision,
      long round,
      SyncMode mode,
      long generation,
      long origin,
      boolean thin,
      boolean pinned,
      List<String> sources,
      long bytesPerSecond)
      implements DatanodeRequest<SyncProgress> {
    /// Returns a copy with different sources.
    public Sync from(List<String> others) {
      return new Sync(
          pid, decision, round, mode, generation, origin, thin, pinned, others, bytesPerSecond);
    }
  }

  /// The purpose of a [Sync].
  enum SyncMode {
    /// Copies from an extent that is being written. The replica stays `SYNCING` and remembers the
    /// source's cursor, so the next round examines only later changes.
    PRECOPY,
    /// Copies from a closed extent. Afterwards the replica is durable and complete at `generation`.
    FINAL,
    /// Updates a current replica in place, after a gateway crash or to repair damage. The replica
    /// stays complete and is durable afterwards.
    RECONCILE
  }

  /// The progress of a resync.
  ///
  /// @param copiedBytes the bytes copied in this round
  record SyncProgress(boolean done, long copiedBytes, long remainingBytes) {}

  /// A [Sync] of a fragment, which may have [#COMPUTED] among its sources.
  record SyncFragment(Sync sync, Stripe stripe, @Nullable ReplicaLabel label)
      implements DatanodeRequest<SyncProgress> {
    /// A pseudo-address: the blocks are reconstructed from the rest of the stripe.
    public static final String COMPUTED = "the stripe";
  }

  /// Compares the fragments with the original, starting at row `first`, for about one heartbeat
  /// interval. Fails if any of them cannot be read.
  record CheckRows(Stripe stripe, int first) implements DatanodeRequest<Checked> {}

  /// The reply to [CheckRows].
  ///
  /// @param next the first row that has not been verified
  record Checked(boolean consistent, int next) {}

  /// Deletes replicas, except those that have applied a later command.
  record Delete(long decision, List<Long> pids) implements DatanodeRequest<Done> {}

  /// Makes replicas thin or thick, except those provisioned by a later command.
  record Provision(long decision, List<Long> pids, boolean thin, boolean pinned)
      implements DatanodeRequest<Done> {}

  /// Lists a page of the replicas that changed after `sinceVersion`, in pid order. Version 0 lists
  /// all present replicas; otherwise removed replicas are included as `ABSENT`.
  ///
  /// @param incarnation the incarnation that the version belongs to; fails with `STALE` if it
  ///     differs or the version is too old
  record ListReplicas(long incarnation, long sinceVersion, long afterPid, int limit)
      implements DatanodeRequest<Reports> {}

  /// Returns a report for each of these replicas, present or not.
  record Inspect(List<Long> pids) implements DatanodeRequest<Reports> {}

  /// A list of replica reports.
  ///
  /// @param status the datanode's status at the time of the reports
  record Reports(DatanodeStatus status, List<ReplicaReport> replicas) {}

  /// The state of one replica.
  ///
  /// @param provisioned the command index of the last applied [Provision], or 0
  /// @param heldBlocks the blocks that no older extent on the same disk shares
  /// @param sharedBlocks the held blocks that a newer extent shares and would inherit
  /// @param mappedBlocks all blocks that hold data
  record ReplicaReport(
      long pid,
      ReplicaState state,
      long generation,
      long decision,
      boolean thin,
      long provisioned,
      int heldBlocks,
      int sharedBlocks,
      int mappedBlocks,
      @Nullable ReplicaLabel label) {
    /// Creates a report for a replica without a label.
    public ReplicaReport(
        long pid,
        ReplicaState state,
        long generation,
        long decision,
        boolean thin,
        long provisioned,
        int heldBlocks,
        int sharedBlocks,
        int mappedBlocks) {
      this(
          pid,
          state,
          generation,
          decision,
          thin,
          provisioned,
          heldBlocks,
          sharedBlocks,
          mappedBlocks,
          null);
    }
  }

  /// Returns the counter values that restored masters must start above.
  record AskHighest() implements DatanodeRequest<Highest> {}

  /// The highest command index and pid that a datanode has seen, including those of deleted
  /// replicas.
  record Highest(long decision, long pid) {}

  /// Reads or advances a datanode's *history marker*: a command index that the masters committed
  /// for this datanode before sending it. Masters that lack that record have been rolled back.
  ///
  /// @param node the expected receiver; any other datanode fails with `NOT_FOUND`
  /// @param marker stored before the reply if it is higher than the datanode's; 0 only reads
  record CheckHistory(String node, long marker) implements DatanodeRequest<SeenHistory> {}

  /// The reply to a [CheckHistory].
  ///
  /// @param incarnation identifies the replying process
  /// @param decision the highest command index that any of its replicas has applied
  record SeenHistory(long incarnation, long marker, long decision) {}

  /// Checks whether a datanode is alive.
  ///
  /// @param other the address of another datanode that the receiver should probe, or null
  record Ping(@Nullable String other) implements DatanodeRequest<Done> {}

  /// Verifies every checksum of one replica, and replies when finished.
  record Verify(long pid) implements DatanodeRequest<Verified> {}

  record Verified(long checkedBytes, long damagedBlocks) {}

  /// Controls the scrub, which verifies every checksum, and returns its progress.
  record Scrub(ScrubAction action) implements DatanodeRequest<ScrubProgress> {}

  /// The action that a [Scrub] request performs before it replies.
  enum ScrubAction {
    NONE,
    /// Starts a scrub unless one is running.
    START,
    /// Stops the running scrub after its current extent.
    STOP
  }

  record ScrubProgress(
      boolean running, long checkedBytes, long damagedBlocks, @Nullable Instant lastFinished) {}
}
