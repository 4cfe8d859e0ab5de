package io.lumeo.cluster.metadata;

import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.Peer;
import io.lumeo.cluster.protocol.VolumeChange;
import io.lumeo.cluster.protocol.files.FileChange;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A decision for [ClusterState]. Each that is applied gets the next number of one counter. Leaders
/// propose on what they saw earlier, so every command names what it relies on, and is refused, with
/// nothing changed, if that has changed. In a command with a list of extents each stands by itself.
public sealed interface Command {
  // Volumes and space

  /// A change that needs the content of a volume is refused with `BUSY` while an extent of it is
  /// not closed or has a pending generation; one that replaces it, while it has a lease.
  ///
  /// @param id a repeat of a recent one succeeds and changes nothing
  record ChangeVolumes(String id, VolumeChange change, Instant at) implements Command {}

  /// The space scan: flips extents between thin and thick, computes shared and unique sizes, and
  /// forgets extents that nothing refers to. It also moves extents that were never opened off
  /// datanodes that are down or leaving. Its work is bounded: see [ClusterState#scanIsUnfinished].
  record Scan() implements Command {}

  record SetProfile(SpaceProfile profile) implements Command {}

  // Files

  /// Answers with one number in place of pids: see [FileChange].
  ///
  /// @param id unless 0, a repeat of a recent one changes nothing and gets the same answer
  record ChangeFiles(long id, FileChange change, Instant at) implements Command {}

  // Nodes

  /// Registers a datanode, or takes its report.
  ///
  /// @param seenDecision the last decision that was applied before the report was asked for
  /// @param replicas those that changed
  record Report(DatanodeStatus status, long seenDecision, List<Usage> replicas)
      implements Command {}

  /// What a replica holds, and which provisioning it has obeyed. The components are those of its
  /// report.
  record Usage(
      long pid,
      int heldBlocks,
      boolean thin,
      long provisioned,
      int sharedBlocks,
      int mappedBlocks) {
    public static Usage of(DatanodeRequest.ReplicaReport report) {
      return new Usage(
          report.pid(),
          report.heldBlocks(),
          report.thin(),
          report.provisioned(),
          report.sharedBlocks(),
          report.mappedBlocks());
    }
  }

  record SetLiveness(String node, boolean up) implements Command {}

  record SetMode(String node, NodeMode mode) implements Command {}

  /// Refused while it holds the only current replica of an extent, or a current one of an open
  /// extent.
  record RemoveNode(String node) implements Command {}

  record SetRepair(boolean rebalancing, long bytesPerSecond) implements Command {}

  record AddToken(String secretHash, Peer.Role role, Instant expires) implements Command {}

  /// Spends a token; the same node and key may repeat that.
  record SpendToken(String secretHash, Peer node, String keyHash, Instant at) implements Command {}

  /// Counts a revocation, and voids the tokens that `peer` has spent. If it could make tokens,
  /// those that nobody has spent are void too.
  record Revoke(Peer peer) implements Command {}

  // Leases

  /// Refused while the volume has a lease, or an extent that is neither closed nor lost. The epoch
  /// is the decision.
  ///
  /// @param resumes 0, or the epoch that must be the volume's [ClusterState#resumableEpoch]
  record GrantLease(
      String volume,
      String gateway,
      String address,
      long incarnation,
      long attachment,
      long resumes)
      implements Command {
    /// For a new attachment.
    public GrantLease(
        String volume, String gateway, String address, long incarnation, long attachment) {
      this(volume, gateway, address, incarnation, attachment, 0);
    }
  }

  /// Ends a lease: its open extents are to be recovered, and its pending generations are void.
  record EndLease(String volume, long epoch) implements Command {}

  // Generations

  /// Reserves a generation, the decision, for a slot's extent, which is placed if it has no
  /// replicas yet. For a shared slot it reserves one for a child instead, which it makes on the
  /// parent's current replicas unless one is being made; the slot is not changed yet. Answers with
  /// the pid.
  record BeginOpen(String volume, long epoch, int slot) implements Command {}

  /// Makes the pending generation the extent's own, with these current replicas, and the extent
  /// open; a child takes its parent's slot.
  ///
  /// @param current not empty; of the current replicas, or the located ones if it was never opened
  record CommitOpen(
      String volume, long epoch, int slot, long pid, long generation, List<String> current)
      implements Command {}

  /// Does to one extent of this version what [EndLease] does to all: its pending generation is
  /// void, a child being made is dropped, and if it is open it is to be recovered. Until then
  /// [BeginOpen] is refused with `BUSY`.
  record AbandonOpen(long pid, long version) implements Command {}

  /// Closes the extents that are open under this lease in these generations, with none pending.
  record CloseExtents(String volume, long epoch, List<Long> pids, List<Long> generations)
      implements Command {}

  /// Reserves a generation, the decision, for those of these extents that are recovering.
  record BeginRecovery(List<Long> pids) implements Command {}

  /// Closes recovering extents whose pending generation this is.
  record CommitRecovery(long generation, List<Recovered> extents) implements Command {}

  /// The outcome of a recovery.
  ///
  /// @param current not empty; of the current replicas
  record Recovered(long pid, List<String> current) {}

  /// Makes a recovering extent of this version [Extent.Phase#LOST]. All its current replicas have
  /// said that they are gone, so no session of its last writer is left.
  record MarkLost(long pid, long version) implements Command {}

  /// An operator's word that the replicas of these extents are out of every gateway's reach. Those
  /// that are recovering become [Extent.Phase#LOST]; those that the volume does not have are passed
  /// over. Refused with `BUSY` while it has a lease.
  ///
  /// @param discard whether the volume gets extents that read as zeroes in their place
  record Salvage(String volume, List<Long> pids, boolean discard) implements Command {}

  // Repair

  /// Makes a datanode that is not current a place of the extent, if it is not one yet. The decision
  /// is what its syncs carry.
  record AddReplica(long pid, String node) implements Command {}

  /// Makes a located replica current. Refused unless the extent is closed, with none pending, and
  /// still of `version`.
  record ReplicaSynced(long pid, long version, String node) implements Command {}

  /// Takes a datanode from an extent's replicas. Refused if the extent is not of `version`, or if
  /// the replica is current and the last such, or current and the extent is not closed or has one
  /// pending.
  ///
  /// @param keepPlace whether it is only struck from the current ones, to be synced again
  record DropReplica(long pid, long version, String node, boolean keepPlace) implements Command {}

  // Erasure coding

  /// Places the fragments that are to replace a snapshot of one extent, each on its own machine.
  ///
  /// @param blocks how many of the extent, from its start, are to be kept
  record BeginCoding(String volume, int blocks, int data, int parity) implements Command {}

  /// Gives the snapshot's uuid to the fragments, and frees its replicas. Refused unless all
  /// fragments are up, and still of `version`.
  record FinishCoding(String volume, long version) implements Command {}

  /// Frees the fragments that were to replace a snapshot.
  record AbandonCoding(String volume) implements Command {}

  // Backups

  /// The commands about backups.
  sealed interface OfBackups extends Command {}

  /// Makes all written extents copy on write, and keeps their replicas until the [Thaw]. Refused
  /// with `BUSY` while any is not closed.
  record Freeze(String backup) implements OfBackups {}

  record Thaw(String backup) implements OfBackups {}

  /// A part of a saved state, which with its last part replaces a blank one. Part 0 begins anew.
  record LoadState(int part, String base64, boolean last) implements OfBackups {}

  /// Lets an empty datanode into a cluster that was restored.
  record Admit(String node) implements OfBackups {}

  /// See [io.lumeo.cluster.protocol.AdminRequest.Adopt]; a repeat succeeds.
  record AdoptFound(String found, String uuid, String name, @Nullable String over, Instant at)
      implements OfBackups {}

  record DiscardFound(String found) implements OfBackups {}

  /// Several commands in one entry, each applied and answered by itself.
  record Batch(List<Command> commands) implements Command {}
}
