package io.lumeo.cluster.protocol;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.lumeo.block.IoLimits;
import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.cluster.protocol.status.DatanodeStats;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.cluster.protocol.status.NbdTlsListener;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A request from a datanode or gateway to the leader. All requests are idempotent. Those with a
/// lease fail with `LEASE_LOST` if it has ended.
public sealed interface MasterRequest<R extends Record> extends ClusterRequest<R> {
  /// A datanode's periodic heartbeat.
  record Heartbeat(DatanodeStatus status, @Nullable DatanodeStats stats)
      implements MasterRequest<HeartbeatReply> {
    public Heartbeat(DatanodeStatus status) {
      this(status, null);
    }
  }

  /// The reply to a heartbeat.
  ///
  /// @param masters the masters' addresses
  /// @param reservedBytes the space reserved on the datanode for thick extents, written or not;
  ///   null if unknown
  record HeartbeatReply(List<String> masters, @Nullable Long reservedBytes) {
    public HeartbeatReply(List<String> masters) {
      this(masters, null);
    }
  }

  /// A gateway's heartbeat, which renews its leases. A master renews them only if it has confirmed
  /// its leadership after the request arrived.
  ///
  /// @param saturated the datanodes for which the gateway's requests are queued
  record RenewLeases(GatewayStatus status, List<VolumeLease> leases, List<String> saturated)
      implements MasterRequest<RenewLeasesReply> {}

  /// The status that a gateway reports.
  ///
  /// @param incarnation changes with every restart
  /// @param uri the URI for clients, with `{name}` in place of the volume name. Empty for a gateway
  ///   embedded in a CLI command, which is not listed in the status and does not listen on
  ///   `address`
  /// @param s3 the URL of its S3 endpoint; null if it has none
  record GatewayStatus(
      String node,
      String address,
      String host,
      long incarnation,
      String uri,
      @Nullable NbdTlsListener tls,
      @JsonInclude(NON_NULL) @Nullable String s3) {
    /// A gateway without TCP ports for NBD and S3.
    public GatewayStatus(String node, String address, String host, long incarnation, String uri) {
      this(node, address, host, incarnation, uri, null, null);
    }
  }

  /// The reply to a renewal.
  ///
  /// @param leases the renewed leases; all others are lost
  /// @param down the datanodes that are declared down
  /// @param throttled empty since protocol 1.4, whose datanodes throttle writers themselves
  /// @param asyncWal the datanodes whose disks a client flush need not wait for
  record RenewLeasesReply(
      List<VolumeAttachment> leases,
      List<String> masters,
      List<String> down,
      List<String> throttled,
      List<String> asyncWal) {}

  /// Acquires a volume's lease. Fails with `BUSY` while another gateway holds it, or while extents
  /// left open are being recovered. No extent is open when a lease is granted.
  ///
  /// Snapshots are immutable, so any number of gateways may read one: its lease has epoch 0 and
  /// needs no renewal.
  ///
  /// @param volume a name or uuid
  /// @param attachment an increasing number that distinguishes a retry from a later attachment by
  ///   the same process
  /// @param resumeEpoch 0, or the first epoch of an attachment whose lease has expired. Fails with
  ///   `LEASE_LOST` if the volume has since been attached or rolled back.
  /// @param standby true to get another gateway's lease and address instead of `BUSY`
  record AcquireLease(
      GatewayStatus gateway,
      String volume,
      long attachment,
      long resumeEpoch,
      @Nullable Boolean standby)
      implements MasterRequest<VolumeAttachment> {
    public AcquireLease(GatewayStatus gateway, String volume, long attachment, long resumeEpoch) {
      this(gateway, volume, attachment, resumeEpoch, null);
    }
  }

  /// A lease and the attributes of its volume.
  ///
  /// @param branch changes with every rollback
  /// @param holderAddress null if the lease is the receiver's, otherwise the address of its gateway
  /// @param ioLimits null if there are none
  /// @param remoteAttachments unused; a master of protocol 1.4 still sends the field
  record VolumeAttachment(
      VolumeLease lease,
      String name,
      long sizeBytes,
      boolean readOnly,
      boolean pinned,
      @Nullable Long branch,
      @Nullable String holderAddress,
      @Nullable IoLimits ioLimits,
      List<String> remoteAttachments,
      @Nullable VolumeHolders holders) {}

  /// Releases a lease. Extents that are still open are recovered.
  record ReleaseLease(VolumeLease lease) implements MasterRequest<Ack> {}

  /// Lists the slots of a volume's extent table, starting at `first`.
  record ListSlots(VolumeLease lease, int first, int limit) implements MasterRequest<SlotPage> {}

  record SlotPage(List<ExtentMapEntry> slots) {}

  /// Opens a slot's extent for writing in a new generation. A shared extent is first replaced by a
  /// child. Each current replica in the reply has a session that expects sequence number 1.
  ///
  /// If the extent is already open, the gateway has stopped its session because replicas failed or
  /// restarted. The replicas in `failed` are evicted unless fewer than the minimum would remain,
  /// and the gateway resends its unflushed changes.
  ///
  /// @param seenGeneration the slot's latest generation known to the gateway. If the extent is open
  ///   in a later one, the request is a retry and returns that generation.
  /// @param flushed the last write of `seenGeneration` that all replicas have flushed, or null. A
  ///   replica without it is evicted. Since protocol 1.5
  record OpenSlot(
      VolumeLease lease, int slot, long seenGeneration, List<String> failed, @Nullable Long flushed)
      implements MasterRequest<ExtentMapEntry> {
    /// Creates a request whose sender has not written in `seenGeneration`.
    public OpenSlot(VolumeLease lease, int slot, long seenGeneration, List<String> failed) {
      this(lease, slot, seenGeneration, failed, null);
    }
  }

  /// Moves a slot's extent from full datanodes to others with free space, if any. Fails with `BUSY`
  /// while the move is in progress. Whatever the result, the gateway then reopens the extent and
  /// resends its unflushed changes.
  ///
  /// @param seenGeneration as for [OpenSlot]
  /// @param full the current replicas, all of which ran out of space
  record RelocateExtent(VolumeLease lease, int slot, long seenGeneration, List<String> full)
      implements MasterRequest<Ack> {}

  /// Closes extents that every current replica has flushed. Extents that have since changed
  /// generation are skipped. The gateway no longer writes in these generations. Each extent is
  /// closed in a new generation, which may be committed after the reply.
  record CloseExtents(VolumeLease lease, List<ExtentGeneration> extents)
      implements MasterRequest<Ack> {}

  /// An extent to close.
  ///
  /// @param flushed as for [OpenSlot]
  record ExtentGeneration(long pid, long generation, @Nullable Long flushed) {}
}
