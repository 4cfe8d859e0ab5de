package io.lumeo.cluster.protocol;

import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.ClusterTime;
import io.lumeo.cluster.protocol.status.EnrolledPeer;
import io.lumeo.cluster.protocol.status.MasterHealth;
import io.lumeo.cluster.protocol.status.MasterRestoreReport;
import io.lumeo.cluster.protocol.status.PendingRenewal;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import io.lumeo.cluster.protocol.status.VolumeSpaceBreakdown;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// An administrative request from the CLI, the server or the console to the masters. A master that
/// cannot confirm its leadership answers a query only if `stale` is set, and marks the reply as
/// stale.
public sealed interface ClusterAdminRequest<R extends Record> extends ClusterRequest<R> {
  /// Applies a change after draining the volumes whose content it reads.
  ///
  /// @param id a unique idempotency key; a retry succeeds without effect
  record Submit(String id, ClusterVolumeChange change) implements ClusterAdminRequest<Ack> {}

  /// Lists a page of volumes and snapshots in uuid order.
  record ListVolumes(@Nullable String after, int limit, boolean stale)
      implements ClusterAdminRequest<VolumePage> {}

  /// Looks up volumes and snapshots; unknown uuids are skipped.
  record GetVolumes(List<String> uuids) implements ClusterAdminRequest<VolumePage> {}

  /// A consistent list of volumes and snapshots.
  ///
  /// @param sequence the number of [ClusterVolumeChange]s applied so far; nothing else increments
  ///   it
  record VolumePage(List<VolumeInfo> volumes, long sequence, boolean stale) {}

  /// Lists a page of a volume's extents.
  record ListExtents(String volume, int first, int limit)
      implements ClusterAdminRequest<ExtentPage> {}

  record ExtentPage(List<ExtentInfo> extents) {}

  /// An extent of a volume.
  ///
  /// @param located the datanodes that must hold a replica
  record ExtentInfo(
      ExtentMapEntry slot,
      long origin,
      boolean thin,
      boolean written,
      boolean open,
      int referrers,
      long costBytes,
      List<String> located) {}

  /// Lists the first 10,000 extents of a volume that are unreadable because no replica is
  /// available.
  record ListUnreadableExtents(String volume) implements ClusterAdminRequest<ExtentPage> {}

  /// Makes a detached volume usable again without some of its unreadable extents. The caller
  /// guarantees that any of their datanodes that are down are stopped, not just partitioned from
  /// the masters. Rejected if one of the extents has a replica again.
  ///
  /// @param pids at most [#MAX_PIDS]
  /// @param discard whether the extents read as zeroes from now on; otherwise I/O to them fails
  ///   until a replica returns
  record Salvage(String volume, List<Long> pids, boolean discard)
      implements ClusterAdminRequest<Ack> {
    public static final int MAX_PIDS = 1000;
  }

  /// Lists a page of the extents assigned to a datanode, in pid order.
  record ListChunks(String node, long afterPid, int limit)
      implements ClusterAdminRequest<ChunkPage> {}

  record GetChunk(long pid) implements ClusterAdminRequest<ChunkInfo> {}

  record ChunkPage(List<ChunkInfo> chunks) {}

  /// An extent, independent of the volumes that reference it.
  ///
  /// @param generation 0 if it was never written
  /// @param replicas the target replica count
  /// @param located the datanodes that must hold a replica
  /// @param current the subset of `located` that is up to date
  record ChunkInfo(
      long id, long generation, int replicas, List<String> located, List<String> current) {}

  /// Explains a volume's space usage and the effect of a snapshot, a clone, a deletion or a disk
  /// failure.
  record ExplainSpace(String volume) implements ClusterAdminRequest<VolumeSpaceBreakdown> {}

  /// Estimates the effect of a change on space usage. Fails if a [Submit] of the change would.
  record PreviewChange(ClusterVolumeChange change)
      implements ClusterAdminRequest<VolumeSpaceBreakdown.SpaceEffect> {}

  record GetStatus(boolean stale) implements ClusterAdminRequest<ClusterStatus> {}

  /// Runs the space scan now, after fetching the datanodes' reports.
  record ScanSpace() implements ClusterAdminRequest<Ack> {}

  /// Selects the space accounting profile.
  ///
  /// @param replay false for the strict profile; the replay profile exists only to demonstrate the
  ///   errors that the strict one prevents
  record SetSpaceProfile(boolean replay) implements ClusterAdminRequest<Ack> {}

  /// Forwards a [DatanodeRequest.Scrub] to a datanode.
  record ScrubNode(String node, DatanodeRequest.ScrubAction action)
      implements ClusterAdminRequest<DatanodeRequest.ScrubProgress> {}

  record SetMode(String node, NodeMode mode) implements ClusterAdminRequest<Ack> {}

  /// Removes a datanode or gateway. Rejected while it holds the only current replica of an extent.
  record RemoveNode(String node) implements ClusterAdminRequest<Ack> {}

  /// Starts or stops moving replicas to even out datanode utilization.
  record Rebalance(boolean running) implements ClusterAdminRequest<Ack> {}

  /// Limits the repair rate.
  ///
  /// @param bytesPerSecond the limit per receiving datanode; 0 for no limit
  record LimitRepair(long bytesPerSecond) implements ClusterAdminRequest<Ack> {}

  record AddMaster(ReplicatedLog.RaftMember member) implements ClusterAdminRequest<Ack> {}

  /// Removes a master. Rejected if the remaining masters would have no reachable quorum.
  record RemoveMaster(String node) implements ClusterAdminRequest<Ack> {}

  /// Revokes all certificates issued to `peer`, and the tokens with which it could obtain another.
  /// An administrator cannot revoke itself, and a master cannot be revoked while it is a member.
  record Revoke(PeerIdentity peer) implements ClusterAdminRequest<EnrolledPeerList> {}

  /// Lists the peers that have joined or were revoked. Any node may send this. The leader does not
  /// confirm its leadership, because a stale reply is merely incomplete.
  ///
  /// @param knownRevocations the [EnrolledPeer#digest] of the last list that the sender received,
  ///   or -1; if it still matches, the reply lists no peers
  record ListEnrolledPeers(long knownRevocations)
      implements ClusterAdminRequest<EnrolledPeerList> {}

  /// The reply to [Revoke] and [ListEnrolledPeers].
  ///
  /// @param masters the masters' addresses
  record EnrolledPeerList(List<EnrolledPeer> enrolled, List<String> masters) {}

  /// Creates a one-time join token for one node of the given role.
  ///
  /// @param secretHash the SHA-256 of the token's secret, in hex
  record AddToken(String secretHash, PeerIdentity.Role role, Duration validFor)
      implements ClusterAdminRequest<Ack> {}

  /// Returns the leader's time.
  record GetTime() implements ClusterAdminRequest<ClusterTime> {}

  /// Trusts the leader's clock after a jump.
  ///
  /// @param wall the time that the administrator confirmed; the leader's clock must be close to it
  record AcceptClock(Instant wall) implements ClusterAdminRequest<Ack> {}

  /// A request about the expiry of certificates. A leader serves it even while it is halted.
  sealed interface CertificateRequest<R extends Record> extends ClusterAdminRequest<R> {}

  /// Reports the certificate that the sender now uses.
  record ReportCertificate(PeerIdentity peer, Instant expires) implements CertificateRequest<Ack> {}

  record ListPendingRenewals() implements CertificateRequest<PendingRenewalList> {}

  record PendingRenewalList(List<PendingRenewal> renewals) {}

  /// Approves renewals by their [PendingRenewal#id], either all or none.
  record ApproveRenewals(List<String> ids) implements CertificateRequest<Ack> {}

  /// A backup or restore request.
  sealed interface BackupRequest<R extends Record> extends ClusterAdminRequest<R> {}

  /// Reads part of the masters' state as of the first request with this `id`. Fails with `STALE` if
  /// the leader has changed since then, or after a few minutes.
  ///
  /// @param freeze whether to also freeze all volumes at that point: their extents are closed and
  ///   become immutable, and none is deleted until a [HoldBackup] releases them
  record Backup(String id, boolean freeze, long offset) implements BackupRequest<BackupPart> {}

  /// A part of the image.
  ///
  /// @param totalBytes exact in the last part; in the others, only greater than the bytes so far
  record BackupPart(long totalBytes, MemorySegment bytes) {}

  /// Renews or releases a [Backup]'s hold on its extents. A hold expires two minutes after its last
  /// renewal, after which this fails with `STALE`.
  record HoldBackup(String id, boolean renew) implements BackupRequest<Ack> {}

  /// Returns the report of the current or last restore. Fails with `NOT_FOUND` if there was none.
  ///
  /// @param excludedNodes datanodes that the restore should not wait for, including their disks
  record Restore(List<String> excludedNodes) implements BackupRequest<MasterRestoreReport> {}

  /// Creates a volume from a group of orphan extents, using the newest extent of each slot.
  ///
  /// @param baseSnapshot the uuid of a snapshot that fills the other slots, or null for zeroes
  record Adopt(String orphanId, String uuid, String name, @Nullable String baseSnapshot)
      implements BackupRequest<Ack> {}

  /// Deletes a group of orphan extents, or all replicas on a datanode that missed the restore.
  record Discard(String orphanId) implements BackupRequest<Ack> {}

  /// Ends the pause of expiry that a restore began.
  record ResumeExpiry() implements BackupRequest<Ack> {}

  /// Asks any master which leader it follows.
  record GetLeader() implements ClusterAdminRequest<LeaderReply> {}

  /// The reply to [GetLeader].
  ///
  /// @param node the master that replies
  /// @param leader null if it knows none
  record LeaderReply(String node, @Nullable String leader) {}

  /// Asks any master about its own metadata disk.
  record GetMasterHealth() implements ClusterAdminRequest<MasterHealth> {}
}
