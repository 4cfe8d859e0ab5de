package io.lumeo.cluster.protocol;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.soabase.recordbuilder.core.RecordBuilder;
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
/// applied in order, exactly once. A replica stores the number of its last write with the data, so
/// one that was reverted to the middle of a generation can be told from the others.
public sealed interface DatanodeRequest<R extends Record> extends ClusterRequest<R> {
  /// The sequence number of a [Read] outside a session.
  long CLOSED = -1;

  // From gateways

  /// A modification within a session. A duplicate is acknowledged again.
  ///
  /// Fails with `STALE`, `NO_SESSION`, `OUT_OF_ORDER`, `NOT_FOUND`, `DAMAGED` or `FAILED`. After
  /// `NO_SPACE`, nothing was applied, and the session permanently rejects this and all later
  /// mutations.
  sealed interface Mutation extends DatanodeRequest<Ack> {
    long pid();

    long generation();

    long sequence();

    long offset();
  }

  /// Writes data.
  ///
  /// @param data stays the sender's, who keeps it until the call has completed. A receiver retains
  ///   it if it needs it after its reply
  /// @param flush whether to also [Flush] up to this sequence number before replying
  record Write(long pid, long generation, long sequence, long offset, Payload data, boolean flush)
      implements Mutation {
    /// Creates a write of memory that never changes again.
    public Write(
        long pid, long generation, long sequence, long offset, MemorySegment data, boolean flush) {
      this(pid, generation, sequence, offset, Payload.of(data), flush);
    }
  }

  /// Zeroes a range.
  ///
  /// @param punch whether to free the blocks that lie entirely within the range
  record WriteZeroes(
      long pid, long generation, long sequence, long offset, long lengthBytes, boolean punch)
      implements Mutation {}

  /// Makes the session's changes up to `sequence` durable. Fails as a [Mutation] does.
  record Flush(long pid, long generation, long sequence) implements DatanodeRequest<Ack> {}

  /// Reads data and verifies its checksums.
  ///
  /// @param sequence the sequence number that the live session of `generation` must have reached;
  ///   or [#CLOSED], which requires a complete replica of at least this generation
  /// @param flushed the last write of `generation` that the sender knows to be flushed, or null. A
  ///   replica without it fails with `NOT_FOUND`. Since protocol 1.5
  record Read(
      long pid,
      long generation,
      long sequence,
      long offset,
      int lengthBytes,
      @Nullable Long flushed)
      implements DatanodeRequest<DataReply> {
    /// Creates a read whose sender has not written in this generation.
    public Read(long pid, long generation, long sequence, long offset, int lengthBytes) {
      this(pid, generation, sequence, offset, lengthBytes, null);
    }
  }

  /// The data that was read.
  ///
  /// @param bytes passes from the handler to the transport, and from there to the caller
  record DataReply(Payload bytes) {
    /// Creates a reply of memory that never changes again.
    public DataReply(MemorySegment bytes) {
      this(Payload.of(bytes));
    }
  }

  /// Returns the blocks that hold data. Has the same preconditions as a [Read].
  record GetAllocation(long pid, long generation, long sequence, @Nullable Long flushed)
      implements DatanodeRequest<BlockBitmap> {
    /// Creates a request whose sender has not written in this generation.
    public GetAllocation(long pid, long generation, long sequence) {
      this(pid, generation, sequence, null);
    }
  }

  /// Returns the blocks that may differ between two closed extents, both complete on this datanode.
  record DiffExtents(long pid, long generation, long otherPid, long otherGeneration)
      implements DatanodeRequest<BlockBitmap> {}

  /// A set of block numbers.
  ///
  /// @param bits in the format of `BitSet.toLongArray`
  record BlockBitmap(List<Long> bits) {
    public static BlockBitmap of(BitSet blocks) {
      return new BlockBitmap(Arrays.stream(blocks.toLongArray()).boxed().toList());
    }

    public BitSet toBitSet() {
      return BitSet.valueOf(bits.stream().mapToLong(Long::longValue).toArray());
    }
  }

  /// Asks whether a replica that responds late is busy. Answered without I/O.
  record GetDiskActivity(long pid) implements DatanodeRequest<DiskActivity> {}

  /// The recent work of the disk that holds a replica, for all clients and for repair.
  ///
  /// @param operationsPerSecond completed reads and writes; a large one counts once per block
  /// @param bytesPerSecond their size, and that of large reads from the cache
  record DiskActivity(long operationsPerSecond, long bytesPerSecond) {}

  // From other datanodes

  /// Returns the blocks that a resync must compare. Has the same preconditions as a [#CLOSED] read.
  ///
  /// @param since the cursor from an earlier reply of this datanode, or null
  record GetChangedBlocks(long pid, long generation, @Nullable ChangeCursor since)
      implements DatanodeRequest<ChangedBlocksReply> {}

  /// The reply to a [GetChangedBlocks].
  ///
  /// @param changed the blocks that changed after `since`; null if unknown
  record ChangedBlocksReply(
      ChangeCursor cursor,
      BlockBitmap mapped,
      @Nullable BlockBitmap changed,
      @Nullable ReplicaLabel label) {}

  /// A position in the change history of one replica.
  record ChangeCursor(long log, long tick) {}

  /// Reads one block, or several adjacent ones. Has the same preconditions as a [#CLOSED] read.
  ///
  /// @param sha256 the hex hash of the sender's data; if it matches, no data is returned
  /// @param blocks how many, at most [#MAX_BLOCKS], or null for one. A datanode of protocol 1.4
  ///   always returns one
  record FetchBlock(
      long pid, long generation, int block, @Nullable String sha256, @Nullable Integer blocks)
      implements DatanodeRequest<DataReply> {
    /// The most blocks of one request.
    public static final int MAX_BLOCKS = 4;

    /// Creates a request for one block.
    public FetchBlock(long pid, long generation, int block, @Nullable String sha256) {
      this(pid, generation, block, sha256, null);
    }

    /// Returns the number of requested blocks.
    public int count() {
      return blocks == null ? 1 : blocks;
    }
  }

  // From masters

  /// Fences replicas: ends their sessions and resyncs, waits for in-flight I/O, flushes, and then
  /// persists a new generation. Idempotent; a retry does not affect the session.
  record PrepareReplicas(List<PrepareEntry> extents) implements DatanodeRequest<PrepareReply> {}

  /// The new generation of one replica.
  ///
  /// @param base the replica must be complete and of at least this generation; 0 for an extent that
  ///   was never opened, which is created if absent
  /// @param origin if `base` is 0, the parent of the new extent, or 0 for an empty extent
  /// @param originGeneration the local parent must be complete and of at least this generation
  record PrepareEntry(
      long pid,
      long generation,
      long base,
      long origin,
      long originGeneration,
      boolean thin,
      boolean pinned,
      SessionMode session,
      @Nullable ReplicaLabel label) {
    /// Creates an entry that leaves the label unchanged.
    public PrepareEntry(
        long pid,
        long generation,
        long base,
        long origin,
        long originGeneration,
        boolean thin,
        boolean pinned,
        SessionMode session) {
      this(pid, generation, base, origin, originGeneration, thin, pinned, session, null);
    }
  }

  /// The kind of session that a [PrepareEntry] starts.
  enum SessionMode {
    NONE,
    /// On a closed extent: all replicas begin with the same content.
    FRESH,
    /// On an open extent: replicas may differ until the gateway has resent its unflushed changes,
    /// which it does before its first flush.
    REPLAY
  }

  /// The reply to a [PrepareReplicas].
  ///
  /// @param extents in the order of the request
  record PrepareReply(List<PrepareResult> extents) {}

  /// The result for one replica.
  ///
  /// @param failure null on success
  /// @param position the last position of the previous session; null after a restart, a resync that
  ///   changed the replica, or a `REPLAY` session without a flush. Replicas at equal positions have
  ///   equal content.
  /// @param lastWrite the sequence number of the replica's last write in the generation `base`,
  ///   also after a restart; null if a resync or an older release has written it. Since protocol
  ///   1.5
  record PrepareResult(
      long pid,
      ClusterException.@Nullable Code failure,
      @Nullable SessionPosition position,
      @Nullable Long lastWrite) {
    /// Creates a result without a last write.
    public PrepareResult(
        long pid, ClusterException.@Nullable Code failure, @Nullable SessionPosition position) {
      this(pid, failure, position, null);
    }
  }

  record SessionPosition(long generation, long sequence) {}

  /// Starts or polls the resync of a replica, which copies only the blocks that differ. The
  /// datanode replies when the resync ends, or after about a second with its progress. A resync is
  /// identified by its pid, command index and round. A later one replaces it, and it stops when it
  /// is no longer polled.
  ///
  /// @param generation sources must be complete and of at least this generation
  /// @param origin if the replica is absent but this extent is present, the replica starts as its
  ///   child
  /// @param sources addresses. With `RECONCILE`, each block comes from the first source that can
  ///   read it, and the receiver may be a source; with `FINAL`, the sources are identical and may
  ///   be read concurrently
  /// @param bytesPerSecond the limit shared by all throttled resyncs of this datanode, or 0 for
  ///   none
  @RecordBuilder
  record Resync(
      long pid,
      long commandIndex,
      long round,
      ResyncMode mode,
      long generation,
      long origin,
      boolean thin,
      boolean pinned,
      List<String> sources,
      long bytesPerSecond)
      implements DatanodeRequest<ResyncProgress>, DatanodeRequestResyncRecordBuilder.With {}

  /// The purpose of a [Resync].
  enum ResyncMode {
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
  record ResyncProgress(boolean done, long copiedBytes, long remainingBytes) {}

  /// A [Resync] of a fragment, which may have [#COMPUTED] among its sources.
  record ResyncFragment(Resync resync, Stripe stripe, @Nullable ReplicaLabel label)
      implements DatanodeRequest<ResyncProgress> {
    /// A pseudo-address: the blocks are reconstructed from the rest of the stripe.
    public static final String COMPUTED = "the stripe";
  }

  /// Compares the fragments with the original, starting at row `first`, for about one heartbeat
  /// interval. Fails if any of them cannot be read.
  record VerifyStripe(Stripe stripe, int first) implements DatanodeRequest<VerifyStripeReply> {}

  /// The reply to [VerifyStripe].
  ///
  /// @param next the first row that has not been verified
  record VerifyStripeReply(boolean consistent, int next) {}

  /// Deletes replicas, except those that have applied a later command.
  record DeleteReplicas(long commandIndex, List<Long> pids) implements DatanodeRequest<Ack> {}

  /// Makes replicas thin or thick, except those provisioned by a later command.
  record SetProvisioning(long commandIndex, List<Long> pids, boolean thin, boolean pinned)
      implements DatanodeRequest<Ack> {}

  /// Lists a page of the replicas that changed after `sinceVersion`, in pid order. Version 0 lists
  /// all present replicas; otherwise removed replicas are included as `ABSENT`.
  ///
  /// @param incarnation the incarnation that the version belongs to; fails with `STALE` if it
  ///   differs or the version is too old
  record ListReplicas(long incarnation, long sinceVersion, long afterPid, int limit)
      implements DatanodeRequest<ReplicaReportPage> {}

  /// Returns a report for each of these replicas, present or not.
  record InspectReplicas(List<Long> pids) implements DatanodeRequest<ReplicaReportPage> {}

  /// A list of replica reports.
  ///
  /// @param status the datanode's status at the time of the reports
  record ReplicaReportPage(DatanodeStatus status, List<ReplicaReport> replicas) {}

  /// The state of one replica.
  ///
  /// @param provisionIndex the command index of the last applied [SetProvisioning], or 0
  /// @param heldBlocks the blocks that no older extent on the same disk shares
  /// @param sharedBlocks the held blocks that a newer extent shares and would inherit
  /// @param mappedBlocks all blocks that hold data
  /// @param performance true if it is in the performance tier, else null; since protocol 1.4
  record ReplicaReport(
      long pid,
      ReplicaState state,
      long generation,
      long commandIndex,
      boolean thin,
      long provisionIndex,
      int heldBlocks,
      int sharedBlocks,
      int mappedBlocks,
      @Nullable ReplicaLabel label,
      @JsonInclude(NON_NULL) @Nullable Boolean performance) {
    /// Creates a report for a replica in the capacity tier without a label.
    public ReplicaReport(
        long pid,
        ReplicaState state,
        long generation,
        long commandIndex,
        boolean thin,
        long provisionIndex,
        int heldBlocks,
        int sharedBlocks,
        int mappedBlocks) {
      this(
          pid,
          state,
          generation,
          commandIndex,
          thin,
          provisionIndex,
          heldBlocks,
          sharedBlocks,
          mappedBlocks,
          null,
          null);
    }
  }

  /// Returns the counter values that restored masters must start above.
  record GetHighWaterMarks() implements DatanodeRequest<HighWaterMarks> {}

  /// The highest command index and pid that a datanode has seen, including those of deleted
  /// replicas.
  record HighWaterMarks(long commandIndex, long pid) {}

  /// Reads or advances a datanode's *history marker*: a command index that the masters committed
  /// for this datanode before sending it. Masters that lack that record have been rolled back.
  ///
  /// @param node the expected receiver; any other datanode fails with `NOT_FOUND`
  /// @param marker stored before the reply if it is higher than the datanode's; 0 only reads
  record CheckHistory(String node, long marker) implements DatanodeRequest<HistoryReply> {}

  /// The reply to a [CheckHistory].
  ///
  /// @param incarnation identifies the replying process
  /// @param commandIndex the highest command index that any of its replicas has applied
  record HistoryReply(long incarnation, long marker, long commandIndex) {}

  /// Checks whether a datanode is alive.
  ///
  /// @param other the address of another datanode that the receiver should probe, or null
  record Ping(@Nullable String other) implements DatanodeRequest<Ack> {}

  /// Returns its payload, to test the network with large packets.
  record Echo(MemorySegment payload) implements DatanodeRequest<DataReply> {}

  /// Verifies every checksum of one replica, and replies when finished.
  record VerifyReplica(long pid) implements DatanodeRequest<VerifyReplicaReply> {}

  record VerifyReplicaReply(long checkedBytes, long damagedBlocks) {}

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
