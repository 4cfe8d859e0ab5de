package io.lumeo.cluster.metadata.rules;

import io.lumeo.cluster.metadata.Provisioning;
import io.lumeo.cluster.metadata.Volume;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.metadata.tables.Lineage;
import io.lumeo.cluster.metadata.tables.NodeRow;
import io.lumeo.cluster.metadata.tables.Tables;
import io.lumeo.cluster.metadata.tables.VolumeRow;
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
public final class Transaction {
  private final Tables tables;
  private final Deque<Runnable> undo = new ArrayDeque<>();

  /// The volumes whose extent tables were cleared.
  private final List<VolumeRow> emptied = new ArrayList<>();

  private final Map<ExtentRow, Integer> released = new LinkedHashMap<>();

  /// For each writable volume, the slots that were not shared before.
  private final Map<VolumeRow, BitSet> newlyShared = new LinkedHashMap<>();

  public Transaction(Tables tables) {
    this.tables = tables;
  }

  /// Commits the changes. Open extents that lost their volume are closed without recovery.
  public void commit() {
    for (var row : emptied) {
      for (var extent : tables.rows(row.active)) {
        tables.revise(extent, extent::close);
      }
    }
    undo.clear();
  }

  /// Undoes all uncommitted changes.
  public void rollBack() {
    while (!undo.isEmpty()) {
      undo.pop().run();
    }
  }

  /// Returns the extents that lost a reference, each with its former slot.
  public Map<ExtentRow, Integer> released() {
    return released;
  }

  public Map<VolumeRow, BitSet> newlyShared() {
    return newlyShared;
  }

  /// Adds a volume with an empty table.
  public VolumeRow add(Volume volume, Lineage lineage) {
    var row = new VolumeRow(volume, lineage);
    remember(row);
    tables.add(row);
    undo.push(() -> tables.remove(row));
    return row;
  }

  public void remove(VolumeRow row) {
    empty(row);
    tables.remove(row);
    undo.push(() -> tables.add(row));
  }

  /// Keeps the volume's last gateway from resuming its lease.
  void forgetLease(VolumeRow row) {
    long before = row.resumableEpoch;
    row.resumableEpoch = 0;
    undo.push(() -> row.resumableEpoch = before);
  }

  /// Starts a new branch, which distinguishes writes after a rollback from earlier ones.
  void branch(VolumeRow row) {
    long before = row.branch;
    row.branch = tables.nextDecision();
    undo.push(() -> row.branch = before);
  }

  /// Replaces a volume's attributes and keeps its extent table.
  public void redefine(VolumeRow row, Volume volume) {
    remember(row);
    var before = row.volume;
    if (before.claim() != volume.claim()) {
      refer(row.slots, volume.claim(), 1);
      refer(row.slots, before.claim(), -1);
    }
    define(row, volume);
    undo.push(() -> define(row, before));
  }

  /// Adds new extents up to the volume's size.
  public void extend(VolumeRow row) {
    remember(row);
    int first = row.slots.length;
    var slots = Arrays.copyOf(row.slots, tables.geometry.slots(row.volume.sizeBytes()));
    long lastPid = tables.lastPid;
    for (int slot = first; slot < slots.length; slot++) {
      slots[slot] = tables.allocate(row.lineage, null, row.volume.claim());
    }
    var added = Arrays.copyOfRange(slots, first, slots.length);
    undo.push(() -> {
      Arrays.asList(added).reversed().forEach(tables::forget);
      tables.lastPid = lastPid;
    });
    refer(added, row.volume.claim(), 1);
    row.slots = slots;
  }

  /// Copies the extent table of `source` to `target`, and marks both copy-on-write.
  void copyTable(VolumeRow source, VolumeRow target) {
    empty(target);
    refer(source.slots, target.volume.claim(), 1);
    target.slots = source.slots.clone();
    target.mappedBytes = source.mappedBytes;
    share(source);
    share(target);
  }

  /// Marks all slots copy-on-write.
  public void share(VolumeRow row) {
    remember(row);
    var all = new BitSet();
    all.set(0, row.slots.length);
    var fresh = newlyShared.computeIfAbsent(row, _ -> new BitSet());
    var unshared = (BitSet) all.clone();
    unshared.andNot(row.cow);
    fresh.or(unshared);
    row.cow = all;
  }

  /// Assigns an unplaced extent to datanodes.
  void place(ExtentRow extent, List<NodeRow> nodes) {
    long version = extent.version;
    tables.revise(extent, () -> extent.locate(nodes));
    undo.push(() -> {
      tables.change(extent, () -> extent.places = ExtentRow.NOWHERE);
      extent.version = version;
    });
  }

  private void empty(VolumeRow row) {
    remember(row);
    refer(row.slots, row.volume.claim(), -1);
    for (int slot = 0; slot < row.slots.length; slot++) {
      released.put(row.slots[slot], slot);
    }
    emptied.add(row);
    newlyShared.remove(row);
    row.slots = ExtentRow.NONE;
    row.cow = new BitSet();
    row.sharedBytes = VolumeRow.NOT_COMPUTED;
    row.uniqueBytes = VolumeRow.NOT_COMPUTED;
  }

  /// Must precede any change to a volume's table or sizes. Tables are replaced, never modified in
  /// place.
  private void remember(VolumeRow row) {
    if (tables.staleLineages.add(row.lineage)) {
      undo.push(() -> tables.staleLineages.remove(row.lineage));
    }
    var slots = row.slots;
    var cow = row.cow;
    long sharedBytes = row.sharedBytes;
    long uniqueBytes = row.uniqueBytes;
    long mappedBytes = row.mappedBytes;
    undo.push(() -> {
      row.slots = slots;
      row.cow = cow;
      row.sharedBytes = sharedBytes;
      row.uniqueBytes = uniqueBytes;
      row.mappedBytes = mappedBytes;
    });
  }

  private void define(VolumeRow row, Volume volume) {
    tables.remove(row);
    row.volume = volume;
    tables.add(row);
  }

  private void refer(ExtentRow[] extents, Provisioning claim, int sign) {
    count(extents, claim, sign);
    undo.push(() -> count(extents, claim, -sign));
  }

  private void count(ExtentRow[] extents, Provisioning claim, int sign) {
    for (var extent : extents) {
      tables.change(extent, () -> extent.refer(claim, sign));
    }
  }
}
