package io.lumeo.cluster.protocol;

import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.cluster.protocol.status.Vitals;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A request from a datanode or gateway to the leader. All requests are idempotent. Those with a
/// lease fail with `LEASE_LOST` if it has ended.
public sealed interface MasterRequest<R extends Record> extends Request<R> {
  /// A datanode's periodic heartbeat.
  record Heartbeat(DatanodeStatus status, @Nullable Vitals vitals)
      implements MasterRequest<Members> {
    public Heartbeat(DatanodeStatus status) {
      this(status, null);
    }
  }

  /// The reply to a heartbeat.
  ///
  /// @param masters the masters' addresses
  /// @param reservedBytes the space reserved on the datanode for thick extents, written or not;
  ///     null if unknown
  record Members(List<String> masters, @Nullable Long reservedBytes) {
    public Members(List<String> masters) {
      this(masters, null);
    }
  }

  /// A gateway's heartbeat, which renews its leases. A master renews them only if it has confirmed
  /// its leadership after the request arrived.
  record Renew(GatewayStatus status, List<Lease> leases) implements MasterRequest<Renewed> {}

  /// The status that a gateway reports.
  ///
  /// @param incarnation changes with every restart
  /// @param uri the URI for clients, with `{name}` in place of the volume name. Empty for a gateway
  ///     embedded in a CLI command, which is not listed in the status and does not listen on
  ///     `address`
  record GatewayStatus(String node, String address, String host, long incarnation, String uri) {}

  /// The reply to a renewal.
  ///
  /// @param leases the renewed leases; all others are lost
  /// @param down the datanodes that are declared down
  /// @param throttled the datanodes whose performance tier throttles writers
  /// @param asyncWal the datanodes whose disks a client flush need not wait for
  record Renewed(
      List<Attachment> leases,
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
  ///     the same process
  /// @param resumes 0, or the first epoch of an attachment whose lease has expired. Fails with
  ///     `LEASE_LOST` if the volume has since been attached or rolled back.
  record Acquire(GatewayStatus gateway, String volume, long attachment, long resumes)
      implements MasterRequest<Attachment> {
    /// Creates a request for a new attachment.
    public Acquire(GatewayStatus gateway, String volume, long attachment) {
      this(gateway, volume, attachment, 0);
    }
  }

  record Attachment(Lease lease, String name, long sizeBytes, boolean readOnly, boolean pinned) {}

  /// Releases a lease. Extents that are still open are recovered.
  record Release(Lease lease) implements MasterRequest<Done> {}

  /// Lists the slots of a volume's extent table, starting at `first`.
  record ReadTable(Lease lease, int first, int limit) implements MasterRequest<Table> {}

  record Table(List<Slot> slots) {}

  /// Opens a slot's extent for writing in a new generation. A shared extent is first replaced by a
  /// child. Each current replica in the reply has a session that expects sequence number 1.
  ///
  /// If the extent is already open, the gateway has stopped its session because replicas failed or
  /// restarted. The replicas in `failed` are evicted unless no other can be prepared, and the
  /// gateway resends its unflushed changes.
  ///
  /// @param seenGeneration the slot's latest generation known to the gateway. If the extent is open
  ///     in a later one, the request is a retry and returns that generation.
  record Open(Lease lease, int slot, long seenGeneration, List<String> failed)
      implements MasterRequest<Slot> {}

  /// Moves a slot's extent from full datanodes to others with free space, if any. Fails with `BUSY`
  /// while the move is in progress. Whatever the result, the gateway then reopens the extent and
  /// resends its unflushed changes.
  ///
  /// @param seenGeneration as for [Open]
  /// @param full the current replicas, all of which ran out of space
  record MakeRoom(Lease lease, int slot, long seenGeneration, List<String> full)
      implements MasterRequest<Done> {}

  /// Closes extents that every current replica has flushed. Extents that have since changed
  /// generation are skipped. The gateway no longer writes in these generations.
  record Close(Lease lease, List<OpenExtent> extents) implements MasterRequest<Done> {}

  record OpenExtent(long pid, long generation) {}
}
