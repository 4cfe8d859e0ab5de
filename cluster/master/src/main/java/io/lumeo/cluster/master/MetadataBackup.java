package io.lumeo.cluster.master;

import io.lumeo.cluster.metadata.Census;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.Settlement;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.cluster.protocol.status.Enrolled;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// A snapshot of the masters' state from which they can be restored. Immutable.
public final class MetadataBackup {
  private final Geometry geometry;
  private final byte[] image;
  private final @Nullable List<Enrolled> revoked;

  /// The working disks of each datanode at the time of the backup.
  private final Map<String, List<String>> disks = new TreeMap<>();

  /// Verifies and wraps a snapshot.
  ///
  /// @param image the bytes returned by [AdminRequest.Backup]
  /// @param revoked the revocations known to this master, which may be newer than the backup; null
  ///     if the cluster has a new CA, to which old revocations do not apply
  /// @throws ClusterException `DAMAGED` if the snapshot is corrupt, `INVALID` if it has a different
  ///     format or geometry
  public MetadataBackup(Geometry geometry, byte[] image, @Nullable List<Enrolled> revoked)
      throws IOException {
    this.revoked = revoked;
    this.geometry = geometry;
    this.image = image.clone();
    var state = new ClusterState(geometry);
    state.load(new ByteArrayInputStream(image));
    state.nodes().forEach(node -> disks.put(node.id(), workingDisks(node.status())));
  }

  public Set<String> datanodes() {
    return disks.keySet();
  }

  /// Returns the disks that have failed, or that worked at the time of the backup and are now
  /// missing.
  public Set<String> absentDisks(DatanodeStatus now) {
    var absent = new TreeSet<>(disks.getOrDefault(now.node(), List.of()));
    now.disks().forEach(disk -> absent.add(disk.name()));
    workingDisks(now).forEach(absent::remove);
    return absent;
  }

  /// Reconciles the backup with the datanodes' reports; see [Settlement#settle].
  ///
  /// @throws IOException if the snapshot cannot be loaded
  public byte[] settle(Census census, int chance, Instant at) throws IOException {
    census.setRevoked(revoked);
    return Settlement.settle(geometry, image, census, chance, at);
  }

  private static List<String> workingDisks(DatanodeStatus status) {
    return status.disks().stream()
        .filter(disk -> disk.failure() == null)
        .map(DatanodeStatus.Disk::name)
        .toList();
  }
}
