package io.lumeo.cluster.metadata.files;

import io.lumeo.cluster.metadata.tables.ClusterMetadataTables;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// Checks the invariants of file metadata, chiefly that each segment contains exactly the
/// referenced spans.
public final class FileInvariantChecker {
  private FileInvariantChecker() {}

  public static List<String> violations(ClusterMetadataTables tables) {
    var files = tables.files;
    var found = new ArrayList<String>();
    var refCounts = countReferences(files);
    for (var segment : files.segments.values()) {
      int end = 0;
      for (var span : segment.spans) {
        if (span.offset < end || !Objects.equals(refCounts.remove(span), span.refCount)) {
          found.add(span.view() + " overlaps another span or has a wrong reference count");
        }
        end = span.end();
      }
      if (end > segment.endBytes || segment.liveBytes != FileSpanRow.totalBytes(segment.spans)) {
        found.add("segment " + segment.id + " has a wrong byte count");
      }
      var volume = tables.volumes.get(segment.volume());
      if (volume == null || volume.volume.snapshot() != (segment.sealedAt != null)) {
        found.add(
            "segment "
                + segment.id
                + " must have a volume, which is a snapshot if and only if the segment is sealed");
      }
    }
    refCounts
        .keySet()
        .forEach(span -> found.add(span.view() + " is still referenced but was garbage-collected"));
    files.history.forEach((path, rows) -> {
      if (!files.current.containsKey(path) && !rows.getLast().deleteMarker) {
        found.add("file " + path + " is neither current nor deleted");
      }
    });
    return found;
  }

  private static Map<FileSpanRow, Integer> countReferences(FileMetadataTables files) {
    var lists = new ArrayList<>(files.pendingUploads.values());
    files.versions.values().forEach(row -> lists.add(row.spans));
    files.uploads.values().forEach(row -> row.parts.values().forEach(it -> lists.add(it.spans())));
    var counts = new HashMap<FileSpanRow, Integer>();
    lists.forEach(spans -> spans.forEach(span -> counts.merge(span, 1, Integer::sum)));
    return counts;
  }
}
