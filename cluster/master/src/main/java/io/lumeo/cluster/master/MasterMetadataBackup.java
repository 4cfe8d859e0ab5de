package io.lumeo.cluster.master;

import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.FileNamespace;
import io.lumeo.cluster.metadata.MasterRestoreReconciler;
import io.lumeo.cluster.metadata.ReplicaReportSet;
import io.lumeo.cluster.metadata.StateImageReader;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.cluster.protocol.status.EnrolledPeer;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// A snapshot of the masters' state from which they can be restored. Immutable.
public final class MasterMetadataBackup {
  /// The bytes returned by [io.lumeo.cluster.protocol.ClusterAdminRequest.Backup].
  public interface Image {
    /// Opens a stream of the image's bytes, from the start.
    InputStream open() throws IOException;
  }

  private final ExtentGeometry geometry;
  private final Image image;
  private final @Nullable List<EnrolledPeer> revoked;

  /// The working disks of each datanode at the time of the backup.
  private final Map<String, List<String>> disks = new TreeMap<>();

  /// Wraps a snapshot.
  ///
  /// @param state the result of [StateImageReader#verify] for the image
  /// @param revoked the revocations known to this master, which may be newer than the backup; null
  ///   if the cluster has a new CA, to which old revocations do not apply
  /// @param removed the [removed datanodes][ClusterState#removedDatanodes] that this master has
  ///   recorded at any time; empty if the cluster has a new CA
  public MasterMetadataBackup(
      ClusterState state,
      Image image,
      @Nullable List<EnrolledPeer> revoked,
      List<EnrolledPeer> removed) {
    this.revoked = revoked;
    this.geometry = state.geometry();
    this.image = image;

    state.nodes().forEach(node -> disks.put(node.id(), workingDisks(node.status())));
    var revocationsThen = new HashMap<PeerIdentity, Integer>();
    state.enrolledPeers().forEach(it -> revocationsThen.put(it.peer(), it.revocations()));
    removed.stream()
        .filter(it -> it.revocations() > revocationsThen.getOrDefault(it.peer(), 0))
        .forEach(it -> disks.remove(it.peer().id()));
  }

  /// Returns the datanodes of the backup, except those that have been removed since. One that has
  /// then joined again counts as new.
  public Set<String> datanodes() {
    return disks.keySet();
  }

  /// Returns the disks that have failed, or that worked at the time of the backup and are now
  /// missing.
  public Set<String> absentDisks(DatanodeStatus status) {
    var absent = new TreeSet<>(disks.getOrDefault(status.node(), List.of()));
    status.disks().forEach(disk -> absent.add(disk.name()));
    workingDisks(status).forEach(absent::remove);
    return absent;
  }

  /// Opens the image, which may wait for the disk.
  public StateImageReader open() throws IOException {
    return new StateImageReader(geometry, image.open());
  }

  /// Reconciles the backup with the datanodes' reports; see [MasterRestoreReconciler#reconcile].
  public byte[] reconcile(
      FileNamespace files, ReplicaReportSet reportSet, int randomOffset, Instant at)
      throws IOException {
    reportSet.setRevoked(revoked);
    try (var reader = open()) {
      return MasterRestoreReconciler.reconcile(reader, files, reportSet, randomOffset, at);
    }
  }

  private static List<String> workingDisks(DatanodeStatus status) {
    return status.disks().stream()
        .filter(disk -> disk.failure() == null)
        .map(DatanodeStatus.DiskStatus::name)
        .toList();
  }
}
