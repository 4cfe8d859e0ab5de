package io.lumeo.cluster.driver;

import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ReplicaLocation;
import java.util.List;

/// An extent of a volume, for the CLI.
///
/// @param slot its index in the extent table
/// @param origin the pid of its copy-on-write parent, or 0
/// @param generation 0 if it was never opened
/// @param open whether a gateway may write to it
/// @param referrers the number of volumes and snapshots that reference it
/// @param costBytes including all replicas
/// @param located the datanodes assigned a replica
/// @param current those with an up-to-date replica
/// @param alive the current ones that are up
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
  static ExtentView of(ClusterAdminRequest.ExtentInfo extent) {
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
        slot.current().stream().map(ReplicaLocation::node).toList(),
        slot.current().stream()
            .filter(replica -> !replica.down())
            .map(ReplicaLocation::node)
            .toList());
  }
}
