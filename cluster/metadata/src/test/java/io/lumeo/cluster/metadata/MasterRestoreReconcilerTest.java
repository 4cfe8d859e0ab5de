package io.lumeo.cluster.metadata;

import static io.lumeo.cluster.metadata.ModelCluster.EXTENT;
import static io.lumeo.cluster.metadata.ModelCluster.TINY;
import static io.lumeo.cluster.metadata.ModelCluster.create;
import static io.lumeo.cluster.metadata.ModelCluster.image;
import static io.lumeo.cluster.metadata.ModelCluster.options;
import static io.lumeo.cluster.metadata.ModelCluster.snapshot;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.DatanodeRequest.ReplicaReport;
import io.lumeo.cluster.protocol.ExtentMapEntry;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.ReplicaLabel;
import io.lumeo.cluster.protocol.ReplicaState;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.status.EnrolledPeer;
import io.lumeo.cluster.protocol.status.MasterRestoreReport;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/// Tests the reconciliation of a backup with replica reports, and the backup commands.
class MasterRestoreReconcilerTest {
  private final ModelCluster old = ModelCluster.of(TINY, 3, 100);
  private final ModelCluster restored = new ModelCluster(TINY);
  private final Map<Long, ReplicaLabel> labels = new HashMap<>();

  @Test
  void volumeAdoptsLatestExtentsAndKeepsOthersAsOrphans() throws IOException {
    old.change(create("v", EXTENT, options(3, false)));
    long parent = write("v", 0);
    var backup = image(old.state);
    old.change(snapshot("v", "s"));
    long child = write("v", 0);
    old.change(new ClusterVolumeChange.Grow("#v", 2 * EXTENT));
    long grown = write("v", 1);

    var report = restore(backup, "d1", "d2", "d3");

    assertEquals(List.of(child, grown), pids("v"));
    assertEquals(ExtentMetadata.Phase.RECOVERING, restored.extent(child).phase());
    assertEquals(List.of(new MasterRestoreReport.ChangedVolume("v", 2, 0)), report.volumes());
    var found = report.orphans().getFirst();
    assertEquals(MasterRestoreReport.OrphanCause.EARLIER_CONTENT, found.kind());
    assertTrue(restored.state.shouldKeepReplica(parent, "d1"));
    assertTrue(restored.state.lastCommandIndex() > old.state.lastCommandIndex());
    restored.apply(new ClusterMetadataCommand.DiscardOrphans(found.id()));
    assertFalse(restored.state.shouldKeepReplica(parent, "d1"));
  }

  @Test
  void aNewVolumeIsKeptOnItsOnlyDatanodeUntilItIsAdopted() throws IOException {
    var backup = image(old.state);
    old.change(create("v", 2 * EXTENT, options(1, false)));
    long pid = write("v", 1);
    var id = restore(backup, "d1", "d2", "d3").orphans().getFirst().id();

    restored.assertRejected(
        Code.REFUSED, new ClusterMetadataCommand.RemoveNode(old.extent(pid).current().getFirst()));
    restored.assertRejected(
        Code.NOT_FOUND,
        new ClusterMetadataCommand.AdoptOrphans("x", "#w", "w", null, Instant.EPOCH));
    var adoption = new ClusterMetadataCommand.AdoptOrphans(id, "#w", "w", null, Instant.EPOCH);
    restored.apply(adoption);
    restored.apply(adoption);

    assertEquals(pid, pids("w").getLast());
    assertEquals(0, restored.state.orphanExtentCount());
  }

  @Test
  void missingExtentIsNotReadFromReappearingReplica() throws IOException {
    old.change(create("v", EXTENT, options(1, false)));
    long pid = write("v", 0);
    var holder = old.extent(pid).current().getFirst();

    var report = restore(image(old.state));

    assertEquals(List.of(new MasterRestoreReport.ChangedVolume("v", 0, 1)), report.volumes());
    assertTrue(restored.extent(pid).generation() > old.state.lastCommandIndex());
    assertEquals(
        List.of(holder), restored.state.nodes().stream().map(DatanodeMetadata::id).toList());
    assertFalse(restored.state.isAdmitted(holder));
    restored.apply(new ClusterMetadataCommand.AdmitDatanode(holder));
    assertTrue(restored.state.isAdmitted(holder));
  }

  @Test
  void revocationsSinceBackupApplyUnlessCaIsNew() throws IOException {
    var before = new PeerIdentity(PeerIdentity.Role.GATEWAY, "before");
    var since = new EnrolledPeer(new PeerIdentity(PeerIdentity.Role.GATEWAY, "since"), 1);
    old.apply(new ClusterMetadataCommand.RevokePeer(before));
    var reportSet = new ReplicaReportSet();

    reportSet.setRevoked(List.of(since));
    assertEquals(List.of(new EnrolledPeer(before, 1), since), settled(reportSet).enrolledPeers());
    reportSet.setRevoked(null);
    assertEquals(List.of(), settled(reportSet).enrolledPeers());
  }

  @Test
  void theAccessKeysOfABackupAreSuspendedOnceAndItsBucketsAreNot() throws IOException {
    Map.of("s3/key/A", "a", "s3/key/B", "suspended b", "s3/bucket/c", "c")
        .forEach((key, value) ->
            old.apply(
                new ClusterMetadataCommand.ChangeFiles(
                    0, new ClusterFileChange.SetProperty(key, null, value), Instant.EPOCH)));

    assertEquals(List.of("A", "B"), restore(image(old.state), "d1").suspendedKeys());

    assertEquals(
        Map.of("s3/key/A", "suspended a", "s3/key/B", "suspended b", "s3/bucket/c", "c"),
        restored
            .state
            .files()
            .properties(new ClusterFileRequest.ListProperties("s3/", "", 9))
            .values());
  }

  @Test
  void onlyCompleteSnapshotReplacesEmptyState() {
    var whole = Base64.getEncoder().encodeToString(image(old.state));

    old.assertRejected(Code.STALE, new ClusterMetadataCommand.LoadState(0, whole, true));
    restored.assertRejected(Code.STALE, new ClusterMetadataCommand.LoadState(1, whole, true));
    restored.assertRejected(
        Code.DAMAGED, new ClusterMetadataCommand.LoadState(0, whole.substring(0, 40), true));
  }

  @Test
  void aFrozenExtentIsNeitherWrittenNorDeletedUntilTheThaw() {
    old.change(create("v", EXTENT, options(3, false)));
    long epoch = old.attach("v");
    var open = old.open("v", epoch, 0);
    old.assertRejected(Code.BUSY, new ClusterMetadataCommand.FreezeExtents("b"));
    old.apply(
        new ClusterMetadataCommand.CloseExtents(
            "#v", epoch, List.of(open.pid()), List.of(open.generation())));

    old.apply(new ClusterMetadataCommand.FreezeExtents("b"));

    old.assertRejected(Code.REFUSED, new ClusterMetadataCommand.FreezeExtents("other"));
    assertNotEquals(open.pid(), old.open("v", epoch, 0).pid());
    old.scan();
    old.apply(new ClusterMetadataCommand.ThawExtents("other"));
    assertTrue(old.state.shouldKeepReplica(open.pid(), "d1"));
    old.apply(new ClusterMetadataCommand.ThawExtents("b"));
    assertFalse(old.state.shouldKeepReplica(open.pid(), "d1"));
  }

  /// Opens and closes a slot's extent, and returns its pid.
  private long write(String name, int slot) {
    long epoch = old.attach(name);
    var extent = old.open(name, epoch, slot);
    labels.put(extent.pid(), old.state.label(extent.pid()));
    old.apply(
        new ClusterMetadataCommand.CloseExtents(
            "#" + name, epoch, List.of(extent.pid()), List.of(extent.generation())));
    old.apply(new ClusterMetadataCommand.EndLease("#" + name, epoch));
    return extent.pid();
  }

  private MasterRestoreReport restore(byte[] backup, String... heard) throws IOException {
    var reportSet = new ReplicaReportSet();
    for (var node : heard) {
      var reports =
          old.state.writtenExtents().stream()
              .filter(extent -> extent.current().contains(node))
              .map(this::report)
              .toList();
      reportSet.add(
          old.state.node(node).orElseThrow().status(),
          new DatanodeRequest.HighWaterMarks(0, 0),
          reports);
    }
    var text = Base64.getEncoder().encodeToString(reconcile(backup, reportSet));
    restored.apply(new ClusterMetadataCommand.LoadState(0, text.substring(0, 40), false));
    assertTrue(restored.state.isLoading());
    restored.apply(new ClusterMetadataCommand.LoadState(1, text.substring(40), true));
    return restored.state.restoreReport(List.of()).orElseThrow();
  }

  private ClusterState settled(ReplicaReportSet reportSet) throws IOException {
    var state = new ClusterState(TINY);
    state.apply(
        new ClusterMetadataCommand.LoadState(
            0, Base64.getEncoder().encodeToString(reconcile(image(old.state), reportSet)), true));
    return state;
  }

  private ReplicaReport report(ExtentMetadata extent) {
    long generation = extent.generation();
    return new ReplicaReport(
        extent.pid(),
        ReplicaState.COMPLETE,
        generation,
        generation,
        true,
        0,
        1,
        0,
        1,
        labels.get(extent.pid()),
        null);
  }

  private List<Long> pids(String name) {
    return restored.state.slots("#" + name, 0, 10).stream().map(ExtentMapEntry::pid).toList();
  }

  private byte[] reconcile(byte[] backup, ReplicaReportSet reportSet) throws IOException {
    try (var reader = new StateImageReader(TINY, new ByteArrayInputStream(backup))) {
      return MasterRestoreReconciler.reconcile(
          reader, old.state.namespace(), reportSet, 0, Instant.EPOCH);
    }
  }
}
