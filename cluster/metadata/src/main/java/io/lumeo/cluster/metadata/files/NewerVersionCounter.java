package io.lumeo.cluster.metadata.files;

import java.util.ArrayList;
import java.util.List;

/// Counts the newer noncurrent versions of one path, as far as a lifecycle rule needs them.
final class NewerVersionCounter {
  /// Delete markers do not count, and a path can have any number. Part of the log's format.
  static final int MAX_ROWS = 1000;

  private final List<Long> newestIds = new ArrayList<>();
  private long uncountedBelowId;

  /// @param limit the highest count that matters
  NewerVersionCounter(FileNamespaceReader reader, String path, int limit) {
    var rows = reader.history(path).iterator();
    for (int read = 1; read <= MAX_ROWS && newestIds.size() < limit && rows.hasNext(); read++) {
      var row = rows.next();
      if (!row.deleteMarker()) {
        newestIds.add(row.id());
      }
      if (read == MAX_ROWS && newestIds.size() < limit) {
        uncountedBelowId = row.id();
      }
    }
  }

  long atLeast(FileVersionRow row) {
    return newestIds.stream().filter(id -> id > row.id()).count();
  }

  /// Exceeds [#atLeast] only for a row below [#MAX_ROWS] others that are mostly delete markers.
  long atMost(FileVersionRow row) {
    return row.id() < uncountedBelowId ? Long.MAX_VALUE : atLeast(row);
  }
}
