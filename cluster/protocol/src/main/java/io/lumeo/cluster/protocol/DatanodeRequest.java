package io.lumeo.cluster.protocol;

import io.lumeo.cluster.protocol.status.DatanodeStatus;
import java.lang.foreign.MemorySegment;
import java.time.Instant;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// What gateways, masters and other datanodes ask of a datanode. Offsets are bytes within an
/// extent.
///
/// A *decision* is a number from the masters' one counter; a *generation* is the decision that
/// began it. A replica durably keeps the highest decision that it has obeyed, and answers older
/// ones with `STALE`. A *session* is the volatile right of one gateway to write a replica in one
/// generation. Its writes are numbered from 1, and applied in that order, each once.
public sealed interface DatanodeRequest<R extends Record> extends Request<R> {
  /// The sequence of a [Read] outside a session.
  long CLOSED = -1;

  // From gateways

  /// A change in a session. One that was applied before is acknowledged again.
  ///
  /// Fails with `STALE`, `NO_SESSION`, `OUT_OF_ORDER`, `NOT_FOUND`, `DAMAGED` or `FAILED`. With
  /// `NO_SPACE` nothing of it was applied, and the session refuses it and all later ones for good.
  sealed interface Mutation extends DatanodeRequest<Done> {
    long pid();

    long generation();

    long sequence();

    long offset();
  }

  /// Writes bytes.
  ///
  /// @param flush whether to do what a [Flush] of this sequence does before answering
  record Write(
      long pid, long generation, long sequence, long offset, MemorySegment data, boolean flush)
      implements Mutation {}

  /// Makes a range read as zeroes.
  ///
  /// @param punch whether blocks that are wholly inside are given back
  record Zero(
      long pid, long generation, long sequence, long offset, long lengthBytes, boolean punch)
      implements Mutation {}

  /// Makes the session's changes up to `sequence` durable. Fails as a [Mutation] does.
  record Flush(long pid, long generation, long sequence) implements DatanodeRequest<Done> {}

  /// Reads bytes whose checksums are proved.
  ///
  /// @param sequence the session of `generation` must be live and have applied this much; or
  ///   [#CLOSED], and then the replica must be complete and of at least this generation
  record Read(long pid, long generation, long sequence, long offset, int lengthBytes)
      implements DatanodeRequest<Data> {}

  record Data(MemorySegment bytes) {}

  /// Which blocks hold data, under the conditions of a [Read].
  record Allocation(long pid, long generation, long sequence) implements DatanodeRequest<Blocks> {}

  /// Which blocks may differ between two closed extents that are both complete here.
  record Difference(long pid, long generation, long otherPid, long otherGeneration)
      implements DatanodeRequest<Blocks> {}

  /// A set of blocks.
  ///
  /// @param words as `BitSet.toLongArray` gives them
  record Blocks(List<Long> words) {
    public static Blocks of(BitSet blocks) {
      return new Blocks(Arrays.stream(blocks.toLongArray()).boxed().toList());
    }

    public BitSet toBitSet() {
      return BitSet.valueOf(words.stream().mapToLong(Long::longValue).toArray());
    }
  }

  // From other datanodes

  /// What a sync has to look at, under the conditions of a [#CLOSED] read.
  ///
  /// @param since from an earlier reply of this datanode, or null
  record Survey(long pid, long generation, @Nullable Mark since)
      implements DatanodeRequest<Surveyed> {}

  /// The reply to a [Survey].
  ///
  /// @param changed the blocks that changed after `since`; null if that is not known
  record Surveyed(
      Mark mark, Blocks mapped, @Nullable Blocks changed, @Nullable ReplicaLabel label) {}

  /// A moment in the life of one replica.
  record Mark(long log, long tick) {}

  /// Reads one block, under the conditions of a [#CLOSED] read.
  ///
  /// @param sha256 in hex, of what the sender has; if the block is the same, no bytes are sent
  record Fetch(long pid, long generation, int block, @Nullable String sha256)
      implements DatanodeRequest<Data> {}

  // From masters

  /// Fences replicas: ends their sessions and syncs, waits for what is under way, makes the content
  /// durable, and then durably stores a new generation. Idempotent; a repeat leaves the session be.
  record Prepare(List<Preparation> extents) implements DatanodeRequest<Prepared> {}

  /// The new generation of one replica.
  ///
  /// @param base the replica must be complete and of at least this generation; 0 for an extent that
  ///   was never opened, which is made if it is not here
  /// @param origin with base 0, the extent that it is made a child of, or 0 for an empty one
  /// @param originGeneration the parent must be complete here, and of at least this generation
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
    /// One that leaves the label as it is.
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

  /// Which session a [Preparation] begins.
  enum Session {
    NONE,
    /// On a closed extent: all replicas begin with the same content.
    FRESH,
    /// On an open extent: replicas may differ until the gateway has sent its unflushed changes
    /// again, which it does before its first flush.
    REPLAY
  }

  /// The reply to a [Prepare].
  ///
  /// @param extents in the order of the request
  record Prepared(List<PrepareResult> extents) {}

  /// The outcome for one replica.
  ///
  /// @param failure null if it is prepared
  /// @param position how far its last session came; null after a restart, a sync that changed it,
  ///   or a `REPLAY` session without a flush. Replicas at equal positions have equal content.
  record PrepareResult(
      long pid, ClusterException.@Nullable Code failure, @Nullable Position position) {}

  record Position(long generation, long sequence) {}

  /// Starts, or asks after, making a replica equal to others; only blocks that differ are copied.
  /// Answered when the sync ends, or after about a second with its progress. A sync is identified
  /// by `pid`, `decision` and `round`; a later one replaces it, and one that nobody asks after
  /// stops.
  ///
  /// @param generation sources must be complete and of at least this generation
  /// @param origin if the replica is not here, but this extent is, it begins as its child
  /// @param sources addresses. With `RECONCILE` each block comes from the first that can read it,
  ///   and the receiver may be among them; with `FINAL` they are equal and all may be used at once
  /// @param bytesPerSecond the limit of all syncs of this datanode that have one, or 0 for none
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
    /// The same from other sources.
    public Sync from(List<String> others) {
      return new Sync(
          pid, decision, round, mode, generation, origin, thin, pinned, others, bytesPerSecond);
    }
  }

  /// What a [Sync] is for.
  enum SyncMode {
    /// Copies from an extent that is being written. The replica stays `SYNCING`, and remembers how
    /// far its source was, so that the next round looks only at what has changed since.
    PRECOPY,
    /// Copies from a closed extent. In the end the replica is durable and complete at `generation`.
    FINAL,
    /// Changes a current replica in place, which stays complete: after a gateway's crash, or to
    /// mend damage. In the end it is durable.
    RECONCILE
  }

  /// How far a sync is.
  ///
  /// @param copiedBytes in this round
  record SyncProgress(boolean done, long copiedBytes, long remainingBytes) {}

  /// A [Sync] of a fragment, which may have [#COMPUTED] among its sources.
  record SyncFragment(Sync sync, Stripe stripe, @Nullable ReplicaLabel label)
      implements DatanodeRequest<SyncProgress> {
    /// In place of an address: the blocks are computed from the rest of the stripe.
    public static final String COMPUTED = "the stripe";
  }

  /// Reads rows of all fragments and of the original, from `first` on and for about a heartbeat,
  /// and compares them. Fails if one cannot be read.
  record CheckRows(Stripe stripe, int first) implements DatanodeRequest<Checked> {}

  /// The reply to [CheckRows].
  ///
  /// @param next the first row that it has not looked at
  record Checked(boolean consistent, int next) {}

  /// Deletes replicas, except those that have obeyed a later decision.
  record Delete(long decision, List<Long> pids) implements DatanodeRequest<Done> {}

  /// Makes replicas thin or thick, except those whose provisioning is of a later decision.
  record Provision(long decision, List<Long> pids, boolean thin, boolean pinned)
      implements DatanodeRequest<Done> {}

  /// A page of the replicas that changed after `sinceVersion`, ascending by pid. With version 0 all
  /// that are here; otherwise those that went are listed as `ABSENT`.
  ///
  /// @param incarnation that the version is of; `STALE` if it is another, or the version too old
  record ListReplicas(long incarnation, long sinceVersion, long afterPid, int limit)
      implements DatanodeRequest<Reports> {}

  /// Reports on these replicas, whether they are here or not.
  record Inspect(List<Long> pids) implements DatanodeRequest<Reports> {}

  /// Reports on replicas.
  ///
  /// @param status at the moment of these reports
  record Reports(DatanodeStatus status, List<ReplicaReport> replicas) {}

  /// The state of one replica.
  ///
  /// @param provisioned the decision of the last [Provision] that it obeyed, or 0
  /// @param heldBlocks its blocks that no older extent on its disk shares
  /// @param sharedBlocks those of the held ones that a younger extent shares, and would inherit
  /// @param mappedBlocks all its blocks that hold data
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
    /// Of a replica without a label.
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

  /// Asks for the numbers above which masters from a backup must begin.
  record AskHighest() implements DatanodeRequest<Highest> {}

  /// The highest decision and pid that a datanode knows of, be it from replicas that are gone.
  record Highest(long decision, long pid) {}

  /// Reads or raises a datanode's *history marker*: a decision that the masters committed for this
  /// datanode before they sent it. Masters that lack that record have been rolled back.
  ///
  /// @param node fails with `NOT_FOUND` if the receiver is another datanode
  /// @param marker stored before the reply if it is higher than the datanode's; 0 only reads
  record CheckHistory(String node, long marker) implements DatanodeRequest<SeenHistory> {}

  /// The reply to a [CheckHistory].
  ///
  /// @param incarnation of the process that answers
  /// @param decision the highest that one of its replicas has obeyed
  record SeenHistory(long incarnation, long marker, long decision) {}

  /// Asks whether a datanode is alive.
  ///
  /// @param other null, or the address of another datanode that the receiver is to ask
  record Ping(@Nullable String other) implements DatanodeRequest<Done> {}

  /// Proves every checksum of one replica, and answers when that is done.
  record Verify(long pid) implements DatanodeRequest<Verified> {}

  record Verified(long checkedBytes, long damagedBlocks) {}

  /// Tells how far the scrub is, which proves every checksum.
  record Scrub(ScrubAction action) implements DatanodeRequest<ScrubProgress> {}

  /// What a [Scrub] does first.
  enum ScrubAction {
    NONE,
    /// Starts one, unless one runs.
    START,
    /// Ends the one that runs, after the extent that it is at.
    STOP
  }

  record ScrubProgress(
      boolean running, long checkedBytes, long damagedBlocks, @Nullable Instant lastFinished) {}
}
