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

/// The part of the state that is about backups: one that is being taken, one that is being loaded,
/// and what the last restore has left.
public final class BackupTables {
  /// The data backup that runs, or null. No extent up to [#heldPid] is deleted meanwhile.
  public @Nullable String holder;

  public long heldPid;

  /// The parts of the state that is to replace this one.
  public final List<String> loaded = new ArrayList<>();

  /// That state, once its last part is in. It is not saved: it takes over at once.
  public @Nullable Tables successor;

  /// Null unless this state comes from a backup.
  public @Nullable Instant restoredAt;

  /// The datanodes whose replicas the restore has accounted for, or that came empty afterwards.
  public final TreeSet<String> admitted = new TreeSet<>();

  public final List<RestoreReport.Changed> changed = new ArrayList<>();
  public final List<String> missingFiles = new ArrayList<>();
  public final TreeMap<Long, FoundExtent> found = new TreeMap<>();

  /// Whether a datanode is to keep an extent that is not in the table of extents.
  public boolean keeps(long pid, String node) {
    var extent = found.get(pid);
    return pid <= heldPid || (extent != null && extent.nodes().contains(node));
  }

  /// Whether the restore has told that a segment may have files that the masters do not know. Until
  /// the operator discards those, it is not written, compacted, coded or deleted.
  public boolean holds(SegmentRow segment) {
    return !changed.isEmpty()
        && changed.contains(new RestoreReport.Changed(segment.volume(), 1, 0));
  }

  void discard(String id) {
    found.values().removeIf(extent -> extent.group().equals(id));
    changed.removeIf(it -> Segment.isHidden(id) && it.name().equals(id));
  }

  /// The found extents by [FoundExtent#group].
  public SortedMap<String, List<FoundExtent>> groups() {
    return found.values().stream()
        .collect(Collectors.groupingBy(FoundExtent::group, TreeMap::new, Collectors.toList()));
  }
}
