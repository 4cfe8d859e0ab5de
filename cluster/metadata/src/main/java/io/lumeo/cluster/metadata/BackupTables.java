package io.lumeo.cluster.metadata;

import io.lumeo.cluster.protocol.RestoreReport;
import io.lumeo.cluster.protocol.Segment;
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
final class BackupTables {
  /// The data backup that runs, or null. No extent up to [#heldPid] is deleted meanwhile.
  @Nullable String holder;

  long heldPid;

  /// The parts of the state that is to replace this one.
  final List<String> loaded = new ArrayList<>();

  /// That state, once its last part is in. It is not saved: it takes over at once.
  @Nullable Tables successor;

  /// Null unless this state comes from a backup.
  @Nullable Instant restoredAt;

  /// The datanodes whose replicas the restore has accounted for, or that came empty afterwards.
  final TreeSet<String> admitted = new TreeSet<>();

  final List<RestoreReport.Changed> changed = new ArrayList<>();
  final List<String> missingFiles = new ArrayList<>();
  final TreeMap<Long, FoundExtent> found = new TreeMap<>();

  /// Whether a datanode is to keep an extent that is not in the table of extents.
  boolean keeps(long pid, String node) {
    var extent = found.get(pid);
    return pid <= heldPid || (extent != null && extent.nodes().contains(node));
  }

  /// Whether the restore has told that a segment may have files that the masters do not know. Until
  /// the operator discards those, it is not written, compacted, coded or deleted.
  boolean holds(SegmentRow segment) {
    return !changed.isEmpty()
        && changed.contains(new RestoreReport.Changed(segment.volume(), 1, 0));
  }

  void discard(String id) {
    found.values().removeIf(extent -> extent.group().equals(id));
    changed.removeIf(it -> Segment.isHidden(id) && it.name().equals(id));
  }

  /// The found extents by [FoundExtent#group].
  SortedMap<String, List<FoundExtent>> groups() {
    return found.values().stream()
        .collect(Collectors.groupingBy(FoundExtent::group, TreeMap::new, Collectors.toList()));
  }
}
