package io.lumeo.cluster.metadata;

import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import java.lang.foreign.MemorySegment;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A command that modifies [ClusterState]. Each applied command gets the next *command index*.
/// Leaders propose based on an earlier view of the state, so every command states its preconditions
/// and is rejected without effect if they no longer hold. Extents in a list are processed
/// independently.
public sealed interface ClusterMetadataCommand {
  // Volumes and space

  /// Changes volumes. A change that reads a volume's content is rejected with `BUSY` while any of
  /// its extents is not closed or has a pending generation; a change that replaces the content,
  /// while the volume is leased.
  ///
  /// @param id an idempotency key; a retry of a recent change succeeds without effect
  record ChangeVolumes(String id, ClusterVolumeChange change, Instant at)
      implements ClusterMetadataCommand {}

  /// Runs the space scan: converts extents between thin and thick, computes shared and unique
  /// sizes, and removes unreferenced extents. It also moves never-opened extents off datanodes that
  /// are down or decommissioning. Its work is bounded; see [ClusterState#isScanUnfinished].
  record ScanSpace() implements ClusterMetadataCommand {}

  record SetProfile(SpaceAccountingProfile profile) implements ClusterMetadataCommand {}

  // Files

  /// Changes files. The result contains one id instead of pids; see [ClusterFileChange].
  ///
  /// @param id an idempotency key, or 0; a retry of a recent change has no effect and gets the same
  ///   result
  record ChangeFiles(long id, ClusterFileChange change, Instant at)
      implements ClusterMetadataCommand {}

  /// A background command for files. All need protocol 1.2.
  sealed interface FileMaintenanceCommand extends ClusterMetadataCommand {}

  /// Ends [MetadataLimits#fileBytes], now that no master keeps files on its heap.
  record LiftFileLimit() implements FileMaintenanceCommand {}

  /// Gives all later commands the semantics of protocol 1.3: the trash is marked, a removed
  /// version's data stays until [ReleaseUnlinked], a bucket's rule sets only its versioning, and
  /// segments may use the reserve. Starts a scan that marks the existing trash. Idempotent, and
  /// never undone.
  record ActivateProtocol() implements FileMaintenanceCommand {}

  /// Removes those of these versions that are noncurrent and have expired at a time.
  record ExpireDueVersions(List<Long> versions, Instant at) implements FileMaintenanceCommand {}

  /// Releases the data of removed versions that nobody downloads. Since protocol 1.3.
  record ReleaseUnlinked(List<Long> versions) implements FileMaintenanceCommand {}

  /// Does the next page of the work that a changed rule has caused.
  record AdvanceFileScans(Instant at) implements FileMaintenanceCommand {}

  /// Adds rows of a backup to the store, before its [LoadState]. Idempotent.
  ///
  /// @param attempt positive; the rows of any other attempt are removed first
  /// @param rows from [StateImageReader#nextRows]
  record LoadFileRows(long attempt, MemorySegment rows) implements FileMaintenanceCommand {
    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof LoadFileRows that
          && attempt == that.attempt
          && rows.mismatch(that.rows) < 0;
    }

    @Override
    public int hashCode() {
      return Objects.hash(attempt, rows.byteSize());
    }
  }

  // Nodes

  /// Registers a datanode or applies its report.
  ///
  /// @param seenCommandIndex the index of the last command applied before the report was requested
  /// @param replicas the replicas that changed
  record ReportDatanode(DatanodeStatus status, long seenCommandIndex, List<ReplicaUsage> replicas)
      implements ClusterMetadataCommand {}

  /// The space usage and applied provisioning of a replica. The components match those of its
  /// report.
  record ReplicaUsage(
      long pid,
      int heldBlocks,
      boolean thin,
      long provisionIndex,
      int sharedBlocks,
      int mappedBlocks) {
    public static ReplicaUsage of(DatanodeRequest.ReplicaReport report) {
      return new ReplicaUsage(
          report.pid(),
          report.heldBlocks(),
          report.thin(),
          report.provisionIndex(),
          report.sharedBlocks(),
          report.mappedBlocks());
    }
  }

  record SetLiveness(String node, boolean up) implements ClusterMetadataCommand {}

  record SetMode(String node, NodeMode mode) implements ClusterMetadataCommand {}

  /// Records what the leader knows of a gateway, until [RemoveNode]. Since protocol 1.5.
  record RecordGateway(ClusterStatus.GatewayInfo gateway) implements ClusterMetadataCommand {}

  /// Removes a datanode. Rejected while it holds the only current replica of an extent, or a
  /// current replica of an open extent.
  record RemoveNode(String node) implements ClusterMetadataCommand {}

  record SetRepair(boolean rebalancing, long bytesPerSecond) implements ClusterMetadataCommand {}

  record AddToken(String secretHash, PeerIdentity.Role role, Instant expires)
      implements ClusterMetadataCommand {}

  /// Redeems a join token. Idempotent for the same node and key.
  record RedeemToken(String secretHash, PeerIdentity node, String keyHash, Instant at)
      implements ClusterMetadataCommand {}

  /// Increments a peer's revocation count and invalidates the tokens that it redeemed. If the peer
  /// could create tokens, all unused tokens are invalidated too.
  record RevokePeer(PeerIdentity peer) implements ClusterMetadataCommand {}

  /// Invalidates all join tokens.
  record RevokeTokens() implements ClusterMetadataCommand {}

  // Leases

  /// Grants a lease whose epoch is the command index. Rejected while the volume is leased or has an
  /// extent that is neither closed nor lost.
  ///
  /// @param resumeEpoch 0, or the volume's expected [ClusterState#resumableEpoch]
  record GrantLease(
      String volume,
      String gateway,
      String address,
      long incarnation,
      long attachment,
      long resumeEpoch)
      implements ClusterMetadataCommand {
    /// Creates a command for a new attachment.
    public GrantLease(
        String volume, String gateway, String address, long incarnation, long attachment) {
      this(volume, gateway, address, incarnation, attachment, 0);
    }
  }

  /// Ends a lease: its open extents enter recovery, and its pending generations are canceled.
  record EndLease(String volume, long epoch) implements ClusterMetadataCommand {}

  // Generations

  /// Reserves the command index as the next generation of a slot's extent, and places the extent if
  /// it has no replicas. For a shared slot, the generation is reserved for a child instead, which
  /// is created on the parent's current replicas unless one is already pending; the slot is not
  /// changed yet. Returns the pid.
  record BeginOpen(String volume, long epoch, int slot) implements ClusterMetadataCommand {}

  /// Commits the pending generation with the given current replicas and opens the extent. A child
  /// replaces its parent in the slot.
  ///
  /// @param current a non-empty subset of the current replicas, or of the located ones if the
  ///   extent was never opened
  record CommitOpen(
      String volume, long epoch, int slot, long pid, long generation, List<String> current)
      implements ClusterMetadataCommand {}

  /// Like [EndLease] for one extent at this version: cancels its pending generation, drops an
  /// uncommitted child, and starts recovery if it is open. Until recovery ends, [BeginOpen] is
  /// rejected with `BUSY`.
  record AbortOpen(long pid, long version) implements ClusterMetadataCommand {}

  /// Closes the extents that are open under this lease in these generations, with none pending.
  /// Only leaders before protocol 1.5 propose it; later ones close an extent by recovering it.
  record CloseExtents(String volume, long epoch, List<Long> pids, List<Long> generations)
      implements ClusterMetadataCommand {}

  /// Reserves the command index as the next generation of each listed extent that is recovering.
  record BeginRecovery(List<Long> pids) implements ClusterMetadataCommand {}

  /// Closes the recovering extents that have this pending generation.
  record CommitRecovery(long generation, List<RecoveredExtent> extents)
      implements ClusterMetadataCommand {}

  /// The result of recovering an extent.
  ///
  /// @param current a non-empty subset of the current replicas
  record RecoveredExtent(long pid, List<String> current) {}

  /// Marks a recovering extent at this version as [ExtentMetadata.Phase#LOST]. All its current
  /// replicas were reported missing, so no session of its last writer remains.
  record MarkLost(long pid, long version) implements ClusterMetadataCommand {}

  /// Records an operator's assertion that no gateway can reach the replicas of these extents.
  /// Recovering extents become [ExtentMetadata.Phase#LOST]; extents outside the volume are ignored.
  /// Rejected with `BUSY` while the volume is leased.
  ///
  /// @param discard whether to replace the extents with ones that read as zeroes
  record Salvage(String volume, List<Long> pids, boolean discard)
      implements ClusterMetadataCommand {}

  // Repair

  /// Assigns an extent to a datanode that has no current replica, unless already assigned. The
  /// replica's resync requests include this command's index.
  record AddReplica(long pid, String node) implements ClusterMetadataCommand {}

  /// Marks a located replica as current. Rejected unless the extent is closed, has no pending
  /// generation, and is still at `version`.
  record MarkReplicaCurrent(long pid, long version, String node)
      implements ClusterMetadataCommand {}

  /// Removes a replica. Rejected if the extent is not at `version`. A current replica also cannot
  /// be removed if it is the last one, or if the extent is not closed or has a pending generation.
  ///
  /// @param keepAssignment whether to only evict the replica from the current set, so that it is
  ///   resynced
  record DropReplica(long pid, long version, String node, boolean keepAssignment)
      implements ClusterMetadataCommand {}

  // Erasure coding

  /// Places the fragments that will replace a single-extent snapshot, each on a different machine.
  ///
  /// @param blocks the number of leading blocks to encode
  record BeginErasureCoding(String volume, int blocks, int data, int parity)
      implements ClusterMetadataCommand {}

  /// Transfers the snapshot's uuid to the fragments and frees its replicas. Rejected unless all
  /// fragments are up and still at `version`.
  record FinishErasureCoding(String volume, long version) implements ClusterMetadataCommand {}

  /// Frees the fragments of an unfinished stripe.
  record AbortErasureCoding(String volume) implements ClusterMetadataCommand {}

  // Backups

  /// A backup or restore command.
  sealed interface BackupCommand extends ClusterMetadataCommand {}

  /// Marks all written extents copy-on-write and retains their replicas until the [ThawExtents].
  /// Rejected with `BUSY` while any extent is not closed.
  record FreezeExtents(String backup) implements BackupCommand {}

  record ThawExtents(String backup) implements BackupCommand {}

  /// Loads one part of a state snapshot. The last part replaces the state, which must be empty.
  /// Part 0 restarts the load.
  record LoadState(int part, String base64, boolean last) implements BackupCommand {}

  /// Admits an empty datanode to a restored cluster.
  record AdmitDatanode(String node) implements BackupCommand {}

  /// Executes an [io.lumeo.cluster.protocol.ClusterAdminRequest.Adopt]. Idempotent.
  record AdoptOrphans(
      String orphanId, String uuid, String name, @Nullable String baseSnapshot, Instant at)
      implements BackupCommand {}

  record DiscardOrphans(String orphanId) implements BackupCommand {}

  /// Ends the pause of expiry that a restore began. Since protocol 1.3.
  record ResumeExpiry() implements BackupCommand {}

  /// Several commands in one log entry, each applied independently and with its own result.
  record Batch(List<ClusterMetadataCommand> commands) implements ClusterMetadataCommand {}
}
