package io.lumeo.cluster.driver;

import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.Replica;
import java.util.List;

/// An extent of a volume, for commands.
///
/// @param slot its place in the volume's table
/// @param origin the pid that it was copied from on write, or 0
/// @param generation 0 if it was never opened
/// @param open whether a gateway may write it now
/// @param referrers how many volumes and snapshots have it
/// @param costBytes over all replicas
/// @param located the datanodes that must hold a replica
/// @param current those of them that are up to date
/// @param alive those of the current ones that are up
public record ExtentView(
    int slot,
    long pid,
    long origin,
    long generation,
    boolean thin,
    boolean written,
    boolean open,
    int referrers,
    long costBytes,
    List<String> located,
    List<String> current,
    List<String> alive) {
  static ExtentView of(AdminRequest.ExtentInfo extent) {
    var slot = extent.slot();
    return new ExtentView(
        slot.index(),
        slot.pid(),
        extent.origin(),
        slot.generation(),
        extent.thin(),
        extent.written(),
        extent.open(),
        extent.referrers(),
        extent.costBytes(),
        extent.located(),
        slot.current().stream().map(Replica::node).toList(),
        slot.current().stream().filter(replica -> !replica.down()).map(Replica::node).toList());
  }
}
