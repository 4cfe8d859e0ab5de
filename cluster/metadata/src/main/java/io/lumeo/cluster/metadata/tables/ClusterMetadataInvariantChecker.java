package io.lumeo.cluster.metadata.tables;

import io.lumeo.cluster.metadata.SpaceAccountingProfile;
import io.lumeo.cluster.metadata.codec.MasterStateSnapshotCodec;
import io.lumeo.cluster.metadata.files.FileInvariantChecker;
import io.lumeo.cluster.metadata.stripes.StripeTableEntry;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Set;

/// Checks the invariants that must hold after every command.
public final class ClusterMetadataInvariantChecker {
  private final ClusterMetadataTables tables;
  private final List<String> violations = new ArrayList<>();

  public ClusterMetadataInvariantChecker(ClusterMetadataTables tables) {
    this.tables = tables;
  }

  public List<String> violations() {
    var lineages = new LinkedHashMap<VolumeLineage, List<ExtentRow>>();
    for (var extent : tables.extents.all()) {
      checkReplicas(extent);
      checkWriter(extent);
      lineages.computeIfAbsent(extent.lineage, _ -> new ArrayList<>()).add(extent);
    }
    tables.volumes.values().forEach(this::checkTable);
    lineages.forEach(this::checkSizes);
    tables.nodes.values().forEach(this::checkSpace);
    tables.accounting.stripes.all().forEach(this::checkStripe);
    checkDerived();
    if (tables.backups.loadAttempt == 0) { // a restore loads the store before the heap
      violations.addAll(FileInvariantChecker.violations(tables));
    }
    return List.copyOf(violations);
  }

  private void checkReplicas(ExtentRow extent) {
    var located = tables.located(extent);
    check(Set.copyOf(located).size() == located.size(), extent, "has two replicas on one datanode");
    check(
        (extent.generation > 0) == (extent.currentReplicas() > 0)
            || extent.refCount == 0
            || extent.stripe() != null,
        extent,
        "must have a current replica if and only if it has been opened");
    check(
        extent.pendingGeneration == 0 || extent.pendingGeneration > extent.generation,
        extent,
        "has a pending generation that is not the newest");
    check(
        Math.max(extent.pendingGeneration, extent.generation) <= extent.version
            && extent.version <= tables.commandIndex,
        extent,
        "has a version that is out of order");
    check(!extent.debt || extent.isThin(), extent, "is reserved but marked as debt");
  }

  private void checkWriter(ExtentRow extent) {
    var writer = extent.writer;
    check(
        extent.isQuiescent() == (writer == null),
        extent,
        "must have a writer if and only if it is active");
    if (writer != null) {
      check(extent.refCount == 1, extent, "is active but does not have exactly one reference");
      check(extent.children.length == 0, extent, "is active although it has children");
      check(
          tables.leases.containsKey(writer.uuid()) || extent.phase.needsRecovery(),
          extent,
          "must be recovering if its writer has no lease");
    }
  }

  private void checkTable(ClusterVolumeRow row) {
    var volume = row.volume;
    check(
        row.slots.length == tables.geometry.slotCount(volume.sizeBytes()),
        row,
        "has the wrong number of slots");
    check(
        !tables.leases.containsKey(row.uuid()) || !(volume.snapshot() || volume.trashed()),
        row,
        "must not have a lease");
    for (int slot = 0; slot < row.slots.length; slot++) {
      var extent = row.slots[slot];
      boolean readOnly = volume.snapshot() || extent.refCount > 1 || extent.children.length > 0;
      check(
          tables.extents.get(extent.pid) == extent,
          extent,
          "is referenced but missing from the extent table");
      check(row.cow.get(slot) || !readOnly, extent, "is read-only but not copy-on-write");
      check(!row.cow.get(slot) || extent.isQuiescent(), extent, "is shared and active");
    }
  }

  private void checkStripe(StripeTableEntry stripe) {
    var fragments = stripe.fragments();
    var nodes = fragments.stream().flatMap(it -> tables.located(it).stream()).toList();
    check(
        Set.copyOf(nodes).size() == nodes.size(),
        stripe.volume(),
        "has two fragments on one datanode");
    check(
        stripe.original() != null
            || fragments.stream().filter(it -> it.currentReplicas() > 0).count() >= stripe.data,
        stripe.volume(),
        "has too few current fragments");
  }

  /// After a scan: unique sizes and distinct shared extents add up to the cost of all extents.
  private void checkSizes(VolumeLineage lineage, List<ExtentRow> extents) {
    if (tables.staleLineages.contains(lineage)) {
      return;
    }
    long unexplainedBytes = 0;
    for (var extent : extents) {
      unexplainedBytes += extent.refCount == 1 ? tables.accounting.costBytes(extent) : 0;
    }
    for (var row : lineage.members.values()) {
      long costBytes = Arrays.stream(row.slots).mapToLong(tables.accounting::costBytes).sum();
      check(
          row.sharedBytes + row.uniqueBytes == costBytes,
          row,
          "has shared and unique sizes that do not add up to its cost");
      unexplainedBytes -= row.uniqueBytes;
      unexplainedBytes -=
          row.pendingChildren.values().stream().mapToLong(tables.accounting::costBytes).sum();
    }
    check(unexplainedBytes == 0, "lineage " + lineage.id, "has unique sizes that do not add up");
  }

  private void checkSpace(DatanodeRow node) {
    long heldBlocks = 0;
    for (var extent : tables.rows(node.located)) {
      heldBlocks +=
          extent.isThin()
              ? PackedReplicaState.heldBlocks(extent.replicas[extent.replicaIndex(node)])
              : tables.geometry.extentBlocks();
    }
    check(
        node.space.allocatedBytes(SpaceAccountingProfile.STRICT)
            >= heldBlocks * tables.geometry.blockBytes(),
        node.id(),
        "holds and reserves more than is allocated");
  }

  /// Incrementally maintained indexes must equal those rebuilt from a snapshot.
  private void checkDerived() {
    try {
      var image = new ByteArrayOutputStream();
      MasterStateSnapshotCodec.write(tables, image);
      var fresh =
          MasterStateSnapshotCodec.read(
              tables.geometry,
              tables.limits,
              tables.files.store,
              new ByteArrayInputStream(image.toByteArray()));
      var kept = derived(tables);
      var computed = derived(fresh);
      if (!kept.equals(computed)) {
        violations.add("the indexes are " + kept + ", but rebuilding them gives " + computed);
      }
    } catch (IOException e) {
      violations.add("the state cannot be saved and loaded: " + e.getMessage());
    }
  }

  private static List<Object> derived(ClusterMetadataTables tables) {
    var all = new ArrayList<Object>();
    all.add(tables.accounting.toString());
    all.add(List.of(tables.visibleVolumes, tables.downNodes));
    all.add(List.of(tables.volumeMemoryBytes, tables.files.liveBytes, tables.files.garbageBytes));
    tables.nodes.values().forEach(node -> all.add(node.toString()));
    tables.volumes.values().forEach(row -> all.add(row.active.toString()));
    for (var extent : tables.extents.all()) {
      all.add(
          List.of(
              extent.pid, extent.refCount, extent.requiredProvisioning(), extent.targetReplicas()));
      Arrays.stream(extent.children).forEach(child -> all.add(child.pid));
    }
    return all;
  }

  private void check(boolean condition, Object subject, String message) {
    if (!condition) {
      violations.add(subject + " " + message);
    }
  }
}
