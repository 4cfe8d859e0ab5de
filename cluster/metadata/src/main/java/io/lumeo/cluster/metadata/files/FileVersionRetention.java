package io.lumeo.cluster.metadata.files;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/// Determines which old versions and delete markers have expired under their directory rules.
public final class FileVersionRetention {
  /// The number of paths that one
  /// [io.lumeo.cluster.protocol.files.ClusterFileChange.ExpireVersions] processes.
  private static final int PAGE_PATHS = 500;

  private FileVersionRetention() {}

  /// Returns the next page of paths that have old versions.
  public static List<String> page(FileMetadataTables files, String after) {
    var page = new ArrayList<String>();
    var paths = files.history.tailMap(after, false).keySet().iterator();
    while (paths.hasNext() && page.size() < PAGE_PATHS) {
      page.add(paths.next());
    }
    return page;
  }

  /// Returns a path's expired rows, oldest first. A deleted file's marker expires only together
  /// with all older versions, which would otherwise reappear.
  public static List<FileVersionRow> expired(FileMetadataTables files, String path, Instant now) {
    var rule = files.rule(path);
    var rows = files.history.getOrDefault(path, List.of());
    var latest = files.latest(path);
    var expired = new ArrayList<FileVersionRow>();
    for (var row : rows) {
      boolean isLatest = row.equals(latest);
      long ageMillis = now.toEpochMilli() - (isLatest ? row.modifiedMillis : row.replacedMillis);
      var keep = row.deleted && !row.deleteMarker ? rule.keepDeleted() : rule.keepVersions();
      if (ageMillis >= keep.toMillis() && (!isLatest || expired.size() == rows.size() - 1)) {
        expired.add(row);
      }
    }
    return expired;
  }
}
