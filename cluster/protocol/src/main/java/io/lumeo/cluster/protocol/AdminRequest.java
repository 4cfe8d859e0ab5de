package io.lumeo.cluster.protocol;

import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.Enrolled;
import io.lumeo.cluster.protocol.status.Explanation;
import io.lumeo.cluster.protocol.status.RestoreReport;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// What commands, the server and the console ask of the masters. Any master answers a question; one
/// that cannot confirm that it leads does so only if asked with `stale`, and marks its answer.
public sealed interface AdminRequest<R extends Record> extends Request<R> {
  /// Makes a change, and first drains the volumes whose content it needs.
  ///
  /// @param id unique, so that a repeat changes nothing and succeeds
  record Submit(String id, VolumeChange change) implements AdminRequest<Done> {}

  /// A page of volumes and snapshots, ascending by uuid.
  record ListVolumes(@Nullable String after, int limit, boolean stale)
      implements AdminRequest<Volumes> {}

  /// Those of these volumes and snapshots that exist.
  record GetVolumes(List<String> uuids) implements AdminRequest<Volumes> {}

  /// Volumes and snapshots at one moment.
  ///
  /// @param sequence how many [VolumeChange]s have been made so far; nothing else raises it
  record Volumes(List<VolumeInfo> volumes, long sequence, boolean stale) {}

  /// A page of the extents of a volume.
  record ListExtents(String volume, int first, int limit) implements AdminRequest<Extents> {}

  record Extents(List<ExtentInfo> extents) {}

  /// An extent of a volume.
  ///
  /// @param located the datanodes that must hold a replica
  record ExtentInfo(
      Slot slot,
      long origin,
      boolean thin,
      boolean written,
      boolean open,
      int referrers,
      long costBytes,
      List<String> located) {}

  /// The first 10,000 extents of a volume that cannot be read, because no replica is to be had.
  record ListUnreadable(String volume) implements AdminRequest<Extents> {}

  /// Lets a volume that is not in use go on without some of those. Whoever sends it vouches that
  /// their datanodes, if they are down, are stopped and not just cut off from the masters. Refused
  /// if one of the extents has a replica again.
  ///
  /// @param pids at most [#MOST_PIDS]
  /// @param discard whether they read as zeroes from now on; if not, they fail until a replica is
  ///   back
  record Salvage(String volume, List<Long> pids, boolean discard) implements AdminRequest<Done> {
    public static final int MOST_PIDS = 1000;
  }

  /// A page of the extents that a datanode must hold, ascending by pid.
  record ListChunks(String node, long afterPid, int limit) implements AdminRequest<Chunks> {}

  record GetChunk(long pid) implements AdminRequest<Chunk> {}

  record Chunks(List<Chunk> chunks) {}

  /// An extent by itself, whichever volumes refer to it.
  ///
  /// @param generation 0 if it was never written
  /// @param replicas how many it should have
  /// @param located the datanodes that must hold a replica
  /// @param current those of them that are up to date
  record Chunk(
      long id, long generation, int replicas, List<String> located, List<String> current) {}

  /// What a volume costs and why, and what a snapshot, a clone, a deletion or a lost disk would
  /// change.
  record Explain(String volume) implements AdminRequest<Explanation> {}

  /// What a change would do to space; fails as its [Submit] would.
  record Preview(VolumeChange change) implements AdminRequest<Explanation.Effect> {}

  record Status(boolean stale) implements AdminRequest<ClusterStatus> {}

  /// Runs the space scan now, after fetching the datanodes' reports.
  record Scan() implements AdminRequest<Done> {}

  /// Chooses how space is booked.
  ///
  /// @param replay false for the strict profile; the other exists to show what goes wrong without
  ///   it
  record SetSpaceProfile(boolean replay) implements AdminRequest<Done> {}

  /// Passes a [DatanodeRequest.Scrub] on to a datanode.
  record ScrubNode(String node, DatanodeRequest.ScrubAction action)
      implements AdminRequest<DatanodeRequest.ScrubProgress> {}

  record SetMode(String node, NodeMode mode) implements AdminRequest<Done> {}

  /// Forgets a datanode or gateway. Refused while it holds the only current replica of anything.
  record RemoveNode(String node) implements AdminRequest<Done> {}

  /// Starts or stops moving replicas until the datanodes are evenly full.
  record Rebalance(boolean running) implements AdminRequest<Done> {}

  /// Limits the speed of repair.
  ///
  /// @param bytesPerSecond of repair, per receiving datanode; 0 for no limit
  record LimitRepair(long bytesPerSecond) implements AdminRequest<Done> {}

  record AddMaster(ReplicatedLog.Member member) implements AdminRequest<Done> {}

  /// Refused if the others would be left without a majority that answers.
  record RemoveMaster(String node) implements AdminRequest<Done> {}

  /// Revokes all certificates that were issued to `peer` so far, and the tokens with which it could
  /// get another. Refused for an administrator that asks it for itself, and for a master that is a
  /// member.
  record Revoke(Peer peer) implements AdminRequest<Enrollments> {}

  /// Who has joined or was revoked. Every node may ask, and the leader does not confirm that it
  /// leads: an old answer is only incomplete.
  ///
  /// @param knownRevocations the [Enrolled#digest] of the last list that the sender got, or -1; if
  ///   that is still right, nobody is listed
  record ListEnrolled(long knownRevocations) implements AdminRequest<Enrollments> {}

  /// The reply to [Revoke] and [ListEnrolled].
  ///
  /// @param masters their addresses
  record Enrollments(List<Enrolled> enrolled, List<String> masters) {}

  /// Makes a one-time token with which one node of this role joins.
  ///
  /// @param secretHash the SHA-256 of its secret, in hex
  record AddToken(String secretHash, Peer.Role role, Duration validFor)
      implements AdminRequest<Done> {}

  /// The requests about backups.
  sealed interface OfBackups<R extends Record> extends AdminRequest<R> {}

  /// A part of the masters' state as it was at one moment, which is that of the first request with
  /// this `id`. Fails with `STALE` if the leader has changed since, or minutes have passed.
  ///
  /// @param freeze whether that moment is also to be one of all volumes: their extents are closed
  ///   and never change again, and none is deleted until a [HoldBackup] ends that
  record Backup(String id, boolean freeze, long offset) implements OfBackups<BackupPart> {}

  record BackupPart(long totalBytes, MemorySegment bytes) {}

  /// Renews or ends the hold of a [Backup] on its extents. One that is not renewed ends after two
  /// minutes, and then this fails with `STALE`.
  record HoldBackup(String id, boolean goesOn) implements OfBackups<Done> {}

  /// Tells of the restore that runs or ran last; `NOT_FOUND` if there was none.
  ///
  /// @param without datanodes that it is not to wait for, nor for their disks
  record Restore(List<String> without) implements OfBackups<RestoreReport> {}

  /// Makes a volume of what a restore has found, of each slot the newest extent.
  ///
  /// @param over the uuid of a snapshot that fills the other slots, or null for zeroes
  record Adopt(String found, String uuid, String name, @Nullable String over)
      implements OfBackups<Done> {}

  /// Deletes what a restore has found, or all that a datanode holds that has missed it.
  record Discard(String found) implements OfBackups<Done> {}
}
