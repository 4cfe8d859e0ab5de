package io.lumeo.cluster.metadata.restore;

import io.lumeo.cluster.metadata.files.SegmentRow;
import io.lumeo.cluster.metadata.tables.Tables;
import io.lumeo.cluster.protocol.files.Segment;
import io.lumeo.cluster.protocol.status.RestoreReport;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The state of a running backup, of a restore in progress, and of the last completed restore.
public final class BackupTables {
  /// The id of the running data backup, or null. While it runs, no extent up to [#heldPid] is
  /// deleted.
  public @Nullable String holder;

  public long heldPid;

  /// The parts received so far of the snapshot being restored.
  public final List<String> loaded = new ArrayList<>();

  /// The restored state, once its last part has arrived. Not persisted, because it takes over
  /// immediately.
  public @Nullable Tables successor;

  /// Null unless this state comes from a backup.
  public @Nullable Instant restoredAt;

  /// The datanodes that took part in the restore or joined empty afterwards.
  public final TreeSet<String> admitted = new TreeSet<>();

  public final List<RestoreReport.Changed> changed = new ArrayList<>();
  public final List<String> missingFiles = new ArrayList<>();
  public final TreeMap<Long, FoundExtent> found = new TreeMap<>();

  /// Whether a datanode must keep an extent that is not in the extent table.
  public boolean keeps(long pid, String node) {
    var extent = found.get(pid);
    return pid <= heldPid || (extent != null && extent.nodes().contains(node));
  }

  /// Whether the restore reported that a segment may contain files unknown to the masters. Until
  /// the operator discards them, the segment is not written, compacted, erasure-coded or deleted.
  public boolean holds(SegmentRow segment) {
    return !changed.isEmpty()
        && changed.contains(new RestoreReport.Changed(segment.volume(), 1, 0));
  }

  void discard(String id) {
    found.values().removeIf(extent -> extent.group().equals(id));
    changed.removeIf(it -> Segment.isHidden(id) && it.name().equals(id));
  }

  /// Returns the orphan extents by [FoundExtent#group].
  public SortedMap<String, List<FoundExtent>> groups() {
    return found.values().stream()
        .collect(Collectors.groupingBy(FoundExtent::group, TreeMap::new, Collectors.toList()));
  }
}
