package io.lumeo.cluster.metadata.rules;

import io.lumeo.block.holder.LegacyHolderTags;
import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.cluster.metadata.VolumeMetadata;
import io.lumeo.cluster.metadata.tables.ClusterMetadataTables;
import io.lumeo.cluster.metadata.tables.ClusterVolumeRow;
import io.lumeo.cluster.metadata.tables.DatanodeRow;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.metadata.tables.VolumeLineage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// A transaction of volume operations with an undo log. It makes batches atomic, and lets a preview
/// run the same code as the real change.
public final class VolumeTransaction {
  private final ClusterMetadataTables tables;
  private final Deque<Runnable> undoLog = new ArrayDeque<>();

  /// The volumes whose extent tables were cleared.
  private final List<ClusterVolumeRow> emptied = new ArrayList<>();

  private final Map<ExtentRow, Integer> released = new LinkedHashMap<>();

  /// For each writable volume, the slots that were not shared before.
  private final Map<ClusterVolumeRow, BitSet> newlyShared = new LinkedHashMap<>();

  public VolumeTransaction(ClusterMetadataTables tables) {
    this.tables = tables;
  }

  /// Commits the changes. Open extents that lost their volume are closed without recovery.
  public void commit() {
    for (var row : emptied) {
      for (var extent : tables.rows(row.active)) {
        tables.updateVersioned(extent, extent::close);
      }
    }
    undoLog.clear();
  }

  /// Undoes all uncommitted changes.
  public void rollBack() {
    while (!undoLog.isEmpty()) {
      undoLog.pop().run();
    }
  }

  /// Returns the extents that lost a reference, each with its former slot.
  public Map<ExtentRow, Integer> released() {
    return released;
  }

  public Map<ClusterVolumeRow, BitSet> newlyShared() {
    return newlyShared;
  }

  /// Adds a volume with an empty table.
  public ClusterVolumeRow add(VolumeMetadata volume, VolumeLineage lineage) {
    var row = new ClusterVolumeRow(volume, lineage);
    saveForUndo(row);
    tables.add(row);
    undoLog.push(() -> tables.remove(row));
    return row;
  }

  public void remove(ClusterVolumeRow row) {
    clearTable(row);
    tables.remove(row);
    undoLog.push(() -> tables.add(row));
  }

  /// Keeps the volume's last gateway from resuming its lease.
  void invalidateLease(ClusterVolumeRow row) {
    long before = row.resumableEpoch;
    row.resumableEpoch = 0;
    undoLog.push(() -> row.resumableEpoch = before);
  }

  /// Starts a new branch, which distinguishes writes after a rollback from earlier ones.
  void startBranch(ClusterVolumeRow row) {
    long before = row.branch;
    row.branch = tables.nextCommandIndex();
    undoLog.push(() -> row.branch = before);
  }

  void setHolders(ClusterVolumeRow row, VolumeHolders holders) {
    var before = row.storedHolders;
    var tags = LegacyHolderTags.retain(row.volume.tags(), holders.entries());
    if (!tags.equals(row.volume.tags())) {
      updateMetadata(row, row.volume.withTags(tags));
    }
    var tagged = LegacyHolderTags.in(tags);
    row.storedHolders =
        new VolumeHolders(holders.version(), holders.select(it -> !tagged.contains(it)));
    undoLog.push(() -> row.storedHolders = before);
  }

  /// Replaces a volume's attributes and keeps its extent table.
  public void updateMetadata(ClusterVolumeRow row, VolumeMetadata volume) {
    saveForUndo(row);
    var before = row.volume;
    if (before.requiredProvisioning() != volume.requiredProvisioning()
        || before.options().replicas() != volume.options().replicas()) {
      for (var extents : List.of(row.slots, row.pendingChildren.values().toArray(ExtentRow.NONE))) {
        adjustReferences(extents, volume, 1);
        adjustReferences(extents, before, -1);
      }
    }
    setMetadata(row, volume);
    undoLog.push(() -> setMetadata(row, before));
  }

  /// Adds new extents up to the volume's size.
  public void extend(ClusterVolumeRow row) {
    saveForUndo(row);
    int first = row.slots.length;
    var slots = Arrays.copyOf(row.slots, tables.geometry.slotCount(row.volume.sizeBytes()));
    long lastPid = tables.lastPid;
    for (int slot = first; slot < slots.length; slot++) {
      slots[slot] = tables.allocate(row.lineage, null, row.volume.requiredProvisioning());
    }
    var added = Arrays.copyOfRange(slots, first, slots.length);
    undoLog.push(() -> {
      Arrays.asList(added).reversed().forEach(tables::removeExtent);
      tables.lastPid = lastPid;
    });
    adjustReferences(added, row.volume, 1);
    row.slots = slots;
  }

  /// Copies the extent table of `source` to `target`, and marks both copy-on-write.
  void copyTable(ClusterVolumeRow source, ClusterVolumeRow target) {
    clearTable(target);
    adjustReferences(source.slots, target.volume, 1);
    target.slots = source.slots.clone();
    target.mappedBytes = source.mappedBytes;
    share(source);
    share(target);
  }

  /// Marks all slots copy-on-write.
  public void share(ClusterVolumeRow row) {
    saveForUndo(row);
    var all = new BitSet();
    all.set(0, row.slots.length);
    var fresh = newlyShared.computeIfAbsent(row, _ -> new BitSet());
    var unshared = (BitSet) all.clone();
    unshared.andNot(row.cow);
    fresh.or(unshared);
    row.cow = all;
  }

  /// Assigns an extent to more datanodes.
  void place(ExtentRow extent, List<DatanodeRow> nodes) {
    long version = extent.version;
    var replicas = extent.replicas;
    tables.updateVersioned(extent, () -> extent.assignTo(nodes));
    undoLog.push(() -> {
      tables.update(extent, () -> extent.replicas = replicas);
      extent.version = version;
    });
  }

  private void clearTable(ClusterVolumeRow row) {
    saveForUndo(row);
    adjustReferences(row.slots, row.volume, -1);
    for (int slot = 0; slot < row.slots.length; slot++) {
      released.put(row.slots[slot], slot);
    }
    emptied.add(row);
    newlyShared.remove(row);
    row.slots = ExtentRow.NONE;
    row.cow = new BitSet();
    row.sharedBytes = ClusterVolumeRow.NOT_COMPUTED;
    row.uniqueBytes = ClusterVolumeRow.NOT_COMPUTED;
  }

  /// Must precede any change to a volume's table or sizes. Tables are replaced, never modified in
  /// place.
  private void saveForUndo(ClusterVolumeRow row) {
    if (tables.staleLineages.add(row.lineage)) {
      undoLog.push(() -> tables.staleLineages.remove(row.lineage));
    }
    var slots = row.slots;
    var cow = row.cow;
    long sharedBytes = row.sharedBytes;
    long uniqueBytes = row.uniqueBytes;
    long mappedBytes = row.mappedBytes;
    undoLog.push(() -> {
      row.slots = slots;
      row.cow = cow;
      row.sharedBytes = sharedBytes;
      row.uniqueBytes = uniqueBytes;
      row.mappedBytes = mappedBytes;
    });
  }

  private void setMetadata(ClusterVolumeRow row, VolumeMetadata volume) {
    tables.remove(row);
    row.volume = volume;
    tables.add(row);
  }

  private void adjustReferences(ExtentRow[] extents, VolumeMetadata volume, int sign) {
    applyReferenceDelta(extents, volume, sign);
    undoLog.push(() -> applyReferenceDelta(extents, volume, -sign));
  }

  private void applyReferenceDelta(ExtentRow[] extents, VolumeMetadata volume, int sign) {
    for (var extent : extents) {
      tables.update(extent, () -> extent.adjustRefCount(volume, sign));
    }
  }
}
