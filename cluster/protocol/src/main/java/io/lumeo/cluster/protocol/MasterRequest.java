package io.lumeo.cluster.protocol;

import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.cluster.protocol.status.Vitals;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// What datanodes and gateways ask of the leading master. All are idempotent. Those with a lease
/// fail with `LEASE_LOST` if it has ended.
public sealed interface MasterRequest<R extends Record> extends Request<R> {
  /// A datanode's sign of life.
  record Heartbeat(DatanodeStatus status, @Nullable Vitals vitals)
      implements MasterRequest<Members> {
    public Heartbeat(DatanodeStatus status) {
      this(status, null);
    }
  }

  /// The reply to a heartbeat.
  ///
  /// @param masters their addresses
  /// @param reservedBytes what is reserved on the datanode for thick extents, written or not; null
  ///   if the master cannot tell
  record Members(List<String> masters, @Nullable Long reservedBytes) {
    public Members(List<String> masters) {
      this(masters, null);
    }
  }

  /// A gateway's heartbeat, which renews its leases. They are renewed only by a master that has
  /// confirmed, after the request arrived, that it leads.
  record Renew(GatewayStatus status, List<Lease> leases) implements MasterRequest<Renewed> {}

  /// What a gateway tells of itself.
  ///
  /// @param incarnation new at each start
  /// @param uri what clients connect to, with `{name}` in place of a volume's name. Empty for the
  ///   private gateway of a command: it is not listed in the status, and `address` does not answer
  record GatewayStatus(String node, String address, String host, long incarnation, String uri) {}

  /// The reply to a renewal.
  ///
  /// @param leases those that are renewed; the others are lost
  /// @param down the datanodes that are declared down
  /// @param throttled the datanodes whose performance tier asks writers to slow down
  /// @param asyncWal the datanodes for whose disks a client's flush need not wait
  record Renewed(
      List<Attachment> leases,
      List<String> masters,
      List<String> down,
      List<String> throttled,
      List<String> asyncWal) {}

  /// Takes the lease of a volume. Fails with `BUSY` while another gateway's lease lasts, or the
  /// extents that one left open are being recovered. None is open when a lease is granted.
  ///
  /// A snapshot never changes, so any number may read it: its lease has epoch 0 and needs no
  /// renewal.
  ///
  /// @param volume a name or uuid
  /// @param attachment tells a repeat from a later attachment by the same process: it rises
  /// @param resumes 0, or the first epoch of an attachment whose lease has run out. Fails with
  ///   `LEASE_LOST` if the volume has been attached or rolled back since.
  record Acquire(GatewayStatus gateway, String volume, long attachment, long resumes)
      implements MasterRequest<Attachment> {
    /// For a new attachment.
    public Acquire(GatewayStatus gateway, String volume, long attachment) {
      this(gateway, volume, attachment, 0);
    }
  }

  record Attachment(Lease lease, String name, long sizeBytes, boolean readOnly, boolean pinned) {}

  /// Gives a lease back. Extents that are still open are recovered.
  record Release(Lease lease) implements MasterRequest<Done> {}

  /// Rows of a volume's table from `first` on.
  record ReadTable(Lease lease, int first, int limit) implements MasterRequest<Table> {}

  record Table(List<Slot> slots) {}

  /// Opens the extent of a slot for writing, in a new generation; a shared one is replaced by a
  /// child first. Each current replica in the reply has a session that awaits sequence 1.
  ///
  /// If the extent is open, the gateway has stopped its session because replicas failed or
  /// restarted. Those in `failed` are struck, unless no other can be prepared, and the gateway
  /// sends its unflushed changes again.
  ///
  /// @param seenGeneration the last generation of this slot that the gateway has written in or read
  ///   of in its table. If the extent is open in a later one, this is a repeat, and gets that one.
  record Open(Lease lease, int slot, long seenGeneration, List<String> failed)
      implements MasterRequest<Slot> {}

  /// Has the extent of a slot moved from datanodes that are full to others with room, if there are
  /// any. Fails with `BUSY` while that goes on. Whatever came of it, the gateway then opens the
  /// extent again and sends its unflushed changes.
  ///
  /// @param seenGeneration as for [Open]
  /// @param full the current replicas, none of which had space for a change
  record MakeRoom(Lease lease, int slot, long seenGeneration, List<String> full)
      implements MasterRequest<Done> {}

  /// Closes extents whose changes every current replica has flushed. One that is in another
  /// generation by now is left as it is. The gateway writes no more in these generations.
  record Close(Lease lease, List<OpenExtent> extents) implements MasterRequest<Done> {}

  record OpenExtent(long pid, long generation) {}
}
