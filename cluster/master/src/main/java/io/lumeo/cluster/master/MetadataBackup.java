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

/// A saved state of the masters, from which they can be restored. Immutable.
public final class MetadataBackup {
  private final Geometry geometry;
  private final byte[] image;
  private final @Nullable List<Enrolled> revoked;

  /// The disks that worked, by datanode.
  private final Map<String, List<String>> disks = new TreeMap<>();

  /// Proves one.
  ///
  /// @param image what [AdminRequest.Backup] gave
  /// @param revoked what this master knows to be revoked, which may be more than the backup does;
  ///   null if the cluster has a new authority, to which no old revocation applies
  /// @throws ClusterException `DAMAGED`, or `INVALID` if it is of another format or geometry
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

  /// Those that have failed, or that worked and are not there.
  public Set<String> absentDisks(DatanodeStatus now) {
    var absent = new TreeSet<>(disks.getOrDefault(now.node(), List.of()));
    now.disks().forEach(disk -> absent.add(disk.name()));
    workingDisks(now).forEach(absent::remove);
    return absent;
  }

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
