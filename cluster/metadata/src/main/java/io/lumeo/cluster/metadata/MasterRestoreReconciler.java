package io.lumeo.cluster.metadata;

import static java.util.Objects.requireNonNull;

import io.lumeo.cluster.metadata.codec.MasterStateSnapshotCodec;
import io.lumeo.cluster.metadata.files.FileSegmentRow;
import io.lumeo.cluster.metadata.placement.ReplicaCommandHandler;
import io.lumeo.cluster.metadata.restore.BackupRestoreState;
import io.lumeo.cluster.metadata.restore.OrphanExtent;
import io.lumeo.cluster.metadata.restore.OrphanExtentHandler;
import io.lumeo.cluster.metadata.restore.OrphanStripeAssembler;
import io.lumeo.cluster.metadata.rules.LeaseCommandHandler;
import io.lumeo.cluster.metadata.rules.MembershipCommandHandler;
import io.lumeo.cluster.metadata.rules.VolumeTransaction;
import io.lumeo.cluster.metadata.stripes.StripeCommandHandler;
import io.lumeo.cluster.metadata.tables.ClusterMetadataTables;
import io.lumeo.cluster.metadata.tables.ClusterVolumeRow;
import io.lumeo.cluster.metadata.tables.DatanodeRow;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.metadata.tables.PackedReplicaState;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.DatanodePropertyKeys;
import io.lumeo.cluster.protocol.ReplicaLabel;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.status.MasterRestoreReport;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Builds the masters' state after a restore by reconciling a backup with a [ReplicaReportSet].
/// Where they differ, the datanodes win, and no latest-generation replica becomes garbage unless
/// the backup says so. See `docs/design/cluster.md` for the rationale.
public final class MasterRestoreReconciler {
  /// A safety margin above the reported values, which omit leases and datanodes that did not
  /// report.
  private static final long COMMAND_INDEX_GAP = 1L << 32;

  private static final long PID_GAP = 1L << 24;

  private record OrphanAssignment(ClusterVolumeRow row, OrphanExtent orphan) {}

  private final ClusterMetadataTables tables;
  private final FileNamespace files;
  private final ReplicaReportSet reportSet;

  /// The extents written since the backup, and those that no datanode has.
  private final Set<Long> newer = new HashSet<>();

  private final Set<Long> missing = new TreeSet<>();

  /// The segments that may contain files beyond the end recorded in the backup.
  private final Set<FileSegmentRow> held = new HashSet<>();

  private MasterRestoreReconciler(
      ClusterMetadataTables tables, FileNamespace files, ReplicaReportSet reportSet) {
    this.files = files;
    this.tables = tables;
    this.reportSet = reportSet;
  }

  /// Returns the heap image of the reconciled state. Takes seconds for a million extents.
  ///
  /// @param files has the backup's file rows, which reconciling never changes
  /// @param randomOffset a random value that prevents two restores of one backup from granting the
  ///   same leases
  /// @throws ClusterException under the same conditions as [ClusterState#load]
  public static byte[] reconcile(
      StateImageReader backup,
      FileNamespace files,
      ReplicaReportSet reportSet,
      int randomOffset,
      Instant at)
      throws IOException {
    var tables = backup.tables();
    new MasterRestoreReconciler(tables, files, reportSet)
        .run(Integer.toUnsignedLong(randomOffset), at);
    var image = new ByteArrayOutputStream();
    MasterStateSnapshotCodec.write(tables, image);
    return image.toByteArray();
  }

  private void run(long randomOffset, Instant at) throws ClusterException {
    tables.commandIndex =
        Math.max(tables.commandIndex, reportSet.maxCommandIndex())
            + COMMAND_INDEX_GAP
            + randomOffset;
    tables.lastPid = Math.max(tables.lastPid, reportSet.maxPid()) + PID_GAP;
    tables.volumeChangeCount = tables.commandIndex;
    tables.files.segments.values().stream().filter(tables.backups::isHeld).forEach(held::add);
    tables.backups = new BackupRestoreState();
    tables.backups.restoredAt = at;
    RollbackMarkerStore.reset(tables);
    endLeasesAndTokens();
    // Others may have written since the backup.
    tables.volumes.values().forEach(row -> row.storedHolders = row.storedHolders.detach(_ -> true));
    mergeRevocations();
    removeDiskCounters();
    markAbsentDisks();
    tables.files.suspendKeys(); // keys may have been revoked since the backup
    tables.backups.isExpiryPaused = true;
    registerDatanodes();
    abortErasureCoding();
    locateExtents();
    adoptChildren();
    adoptStripes();
    fenceMissingExtents();
    dropAbsentDatanodes();
    tables.volumes.values().forEach(this::reportVolume);
    reportMissingFiles();
    reportHeldSegments();
    tables.commandIndex++;
  }

  private void endLeasesAndTokens() throws ClusterException {
    for (var holder : List.copyOf(tables.leases.values())) {
      new LeaseCommandHandler(tables)
          .end(
              new ClusterMetadataCommand.EndLease(holder.lease().volume(), holder.lease().epoch()));
    }
    tables.volumes.values().forEach(row -> row.resumableEpoch = 0);
    tables.tokens.clear();
  }

  private void mergeRevocations() {
    var revoked = reportSet.revoked();
    if (revoked == null) {
      tables.enrolled.clear();
    } else {
      revoked.forEach(it -> tables.enrolled.merge(it.peer(), it.revocations(), Math::max));
    }
  }

  private void registerDatanodes() throws ClusterException {
    var membership = new MembershipCommandHandler(tables);
    for (var status : reportSet.nodes()) {
      membership.report(new ClusterMetadataCommand.ReportDatanode(status, 0, List.of()));
      tables.backups.admitted.add(status.node());
    }
    for (var id : tables.nodes.keySet()) {
      membership.setLiveness(
          new ClusterMetadataCommand.SetLiveness(id, tables.backups.admitted.contains(id)));
    }
  }

  /// Aborts unfinished stripes, so that their fragments are treated like other orphans.
  private void abortErasureCoding() throws ClusterException {
    tables.accounting.stripes.refresh();
    for (var stripe : List.copyOf(tables.accounting.stripes.unfinished())) {
      var fragments = stripe.fragments();
      new StripeCommandHandler(tables)
          .abort(new ClusterMetadataCommand.AbortErasureCoding(requireNonNull(stripe.original())));
      fragments.forEach(tables::removeExtent);
      tables.staleLineages.remove(stripe.lineage); // its id may be reused
    }
  }

  private void locateExtents() {
    for (var row : tables.volumes.values()) {
      for (int slot = 0; slot < row.slots.length; slot++) {
        // Only an extent that is not copied on write is ever opened.
        if (!row.cow.get(slot)) {
          locate(row.slots[slot], row);
        }
      }
    }
    for (var extent : tables.extents.all()) {
      if (extent.refCount > 0 && extent.version != tables.nextCommandIndex()) {
        locate(extent, null);
      }
    }
  }

  /// A generation that the backup does not know may still be open, and its gateway alive.
  private void locate(ExtentRow extent, @Nullable ClusterVolumeRow writer) {
    var newest = reportSet.latestGeneration(extent.pid).orElse(null);
    if (newest == null || newest.generation() < extent.generation) {
      if (extent.generation > 0) {
        missing.add(extent.pid);
      }
      return;
    }
    boolean written = writer != null && newest.generation() > extent.generation;
    var replicas = reportSet.replicasOf(extent.pid);
    tables.updateVersioned(
        extent,
        () -> {
          extent.assignTo(replicas.stream().map(it -> node(it.node())).toList());
          extent.setFlagsOnAll(PackedReplicaState.CURRENT, false);
          newest.nodes().forEach(id -> extent.setFlags(node(id), PackedReplicaState.CURRENT, true));
          extent.generation = newest.generation();
          extent.pendingGeneration = 0;
          if (written) {
            newer.add(extent.pid);
            extent.phase = ExtentMetadata.Phase.RECOVERING;
            extent.writer = writer;
          }
          if (replicas.stream()
              .anyMatch(it -> it.report().provisionIndex() > extent.provisionIndex)) {
            extent.provisionIndex = tables.nextCommandIndex();
            extent.setFlagsOnAll(PackedReplicaState.PROVISION_PENDING, true);
          }
        });
  }

  /// Adds extents written since the backup to their volume, if they are on the backup's branch.
  private void adoptChildren() {
    for (long pid : reportSet.pids()) {
      if (tables.extents.get(pid) == null) {
        keepAsOrphan(pid);
      }
    }
    var groups = tables.backups.orphanGroups();
    var adoptions = new ArrayList<OrphanAssignment>();
    for (var row : List.copyOf(tables.volumes.values())) {
      var group = groups.get(ReplicaLabel.group(ReplicaLabel.key(row.uuid()), row.branch));
      if (group != null && !row.volume.snapshot()) {
        grow(row, OrphanExtent.sizeBytes(group));
        OrphanExtent.latestPerSlot(group).stream()
            .filter(orphan -> orphan.generation() > row.slots[orphan.label().slot()].generation)
            .forEach(orphan -> adoptions.add(new OrphanAssignment(row, orphan)));
      }
    }
    // Inserting in pid order minimizes copying in the extent table.
    adoptions.sort(Comparator.comparingLong(adoption -> adoption.orphan().pid()));
    adoptions.forEach(this::adopt);
  }

  private void grow(ClusterVolumeRow row, long sizeBytes) {
    if (sizeBytes > row.volume.sizeBytes()) {
      var transaction = new VolumeTransaction(tables);
      transaction.updateMetadata(row, row.volume.withContent(sizeBytes, row.volume.origin()));
      transaction.extend(row);
      transaction.commit();
    }
  }

  private void adopt(OrphanAssignment adoption) {
    long pid = adoption.orphan().pid();
    var replaced = new OrphanExtentHandler(tables).put(adoption.row(), adoption.orphan());
    newer.add(pid);
    if (replaced.refCount == 0) {
      tables.removeExtent(replaced);
      missing.remove(replaced.pid);
      keepAsOrphan(replaced.pid);
    } else if (replaced.pid < pid) {
      replaced.addChild(tables.extents.require(pid));
    }
  }

  /// A segment that was erasure-coded since the backup has no replicas left, so its stripe replaces
  /// it.
  private void adoptStripes() {
    var groups = tables.backups.orphanGroups();
    for (var segment : tables.files.segments.values()) {
      var row = requireNonNull(tables.volumes.get(segment.volume()));
      var group =
          groups.get(ReplicaLabel.group(ReplicaLabel.key(row.uuid()), ReplicaLabel.FRAGMENT));
      var original = row.slots[0];
      boolean wasSealed = segment.sealedAt != null;
      if (group != null
          && row.lineage.stripe == null
          && missing.contains(original.pid)
          && new OrphanStripeAssembler(tables).replace(segment, group)) {
        tables.removeExtent(original);
        missing.remove(original.pid);
        if (!wasSealed) {
          held.add(segment);
        }
      }
    }
  }

  private void keepAsOrphan(long pid) {
    reportSet
        .latestGeneration(pid)
        .ifPresent(newest ->
            tables.backups.orphans.put(pid, OrphanExtent.of(pid, newest, tables.geometry)));
  }

  /// Gives each missing extent a generation that no replica has, because a replica that reappears
  /// may be stale.
  private void fenceMissingExtents() {
    for (long pid : missing) {
      var extent = tables.extents.require(pid);
      tables.updateVersioned(
          extent,
          () -> {
            extent.close();
            extent.generation = tables.nextCommandIndex();
          });
    }
  }

  /// Removes absent datanodes. One that held a missing extent is kept and marked down.
  private void dropAbsentDatanodes() throws ClusterException {
    for (var node : List.copyOf(tables.nodes.values())) {
      if (!node.up) {
        var extents = tables.rows(node.located);
        for (var extent : extents) {
          if (extent.generation == 0) {
            new ReplicaCommandHandler(tables).unassign(extent, node);
          }
        }
        if (extents.stream().noneMatch(extent -> missing.contains(extent.pid))) {
          new MembershipCommandHandler(tables)
              .remove(new ClusterMetadataCommand.RemoveNode(node.id()));
        }
      }
    }
  }

  private void reportVolume(ClusterVolumeRow row) {
    int newerExtents = count(row, newer);
    int missingExtents = count(row, missing);
    if (newerExtents + missingExtents > 0 && !FileSegment.isHidden(row.uuid())) {
      tables.backups.changedVolumes.add(
          new MasterRestoreReport.ChangedVolume(row.volume.name(), newerExtents, missingExtents));
    }
  }

  /// The datanodes are accepted as they are, so a higher saved count must not reject them.
  private void removeDiskCounters() {
    List.copyOf(tables.files.properties(DatanodePropertyKeys.COUNTERS_PREFIX).keySet())
        .forEach(key -> tables.files.setProperty(key, null));
  }

  /// The replicas on such a disk may be the newest, but would be deleted as garbage if it returned.
  private void markAbsentDisks() {
    for (var status : reportSet.nodes()) {
      var marks =
          reportSet.absentDisks(status.node()).stream()
              .map(DatanodePropertyKeys::missedRestore)
              .toList();
      if (!marks.isEmpty()) {
        tables.files.setProperty(
            DatanodePropertyKeys.counters(status.node()), String.join(" ", marks));
      }
    }
  }

  /// A file that was deleted or compacted since the backup is no longer in its recorded segment.
  private void reportMissingFiles() {
    var gone =
        tables.files.segments.values().stream()
            .filter(segment -> isLost(requireNonNull(tables.volumes.get(segment.volume()))))
            .map(segment -> segment.id)
            .collect(Collectors.toSet());
    tables.backups.lostSegments.addAll(gone);
    tables.backups.missingFiles.addAll(files.pathsIn(gone, MasterRestoreReport.MAX_MISSING_FILES));
  }

  /// A segment that was open during or after the backup may have data beyond its recorded end.
  /// Reporting it also [holds][BackupRestoreState#isHeld] it.
  private void reportHeldSegments() {
    for (var segment : tables.files.segments.values()) {
      var row = requireNonNull(tables.volumes.get(segment.volume()));
      boolean wasOpen = segment.sealedAt == null && row.slots[0].phase.needsRecovery();
      if (wasOpen || (held.contains(segment) && !isLost(row))) {
        tables.backups.changedVolumes.add(
            new MasterRestoreReport.ChangedVolume(segment.volume(), 1, 0));
      }
    }
  }

  private boolean isLost(ClusterVolumeRow segment) {
    var stripe = segment.lineage.stripe;
    return count(segment, missing) > (stripe == null ? 0 : segment.slots.length - stripe.data);
  }

  private static int count(ClusterVolumeRow row, Set<Long> pids) {
    return (int) Arrays.stream(row.slots).filter(extent -> pids.contains(extent.pid)).count();
  }

  private DatanodeRow node(String id) {
    return requireNonNull(tables.nodes.get(id));
  }
}
