package io.lumeo.cluster.metadata.files;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/// Which old versions and delete markers their directories' rules no longer keep.
public final class Retention {
  /// The work of one [io.lumeo.cluster.protocol.files.FileChange.Expire].
  private static final int PAGE_PATHS = 500;

  private Retention() {}

  /// The paths with a history that one command looks at.
  public static List<String> page(FileTables files, String after) {
    var page = new ArrayList<String>();
    var paths = files.history.tailMap(after, false).keySet().iterator();
    while (paths.hasNext() && page.size() < PAGE_PATHS) {
      page.add(paths.next());
    }
    return page;
  }

  /// The oldest first. The marker of a deleted file goes only with all before it, which would
  /// otherwise come back.
  public static List<VersionRow> expired(FileTables files, String path, Instant now) {
    var rule = files.rule(path);
    var rows = files.history.getOrDefault(path, List.of());
    var latest = files.latest(path);
    var expired = new ArrayList<VersionRow>();
    for (var row : rows) {
      boolean isLatest = row.equals(latest);
      long ageMillis = now.toEpochMilli() - (isLatest ? row.modifiedMillis : row.replacedMillis);
      var keep = row.deleted && !row.marker ? rule.keepDeleted() : rule.keepVersions();
      if (ageMillis >= keep.toMillis() && (!isLatest || expired.size() == rows.size() - 1)) {
        expired.add(row);
      }
    }
    return expired;
  }
}
