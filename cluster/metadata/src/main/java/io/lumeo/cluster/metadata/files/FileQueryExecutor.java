package io.lumeo.cluster.metadata.files;

import io.lumeo.cluster.protocol.files.FileListingPage;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.FileVersion;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Executes one [FileListingQuery]. A directory takes one step regardless of its size.
public final class FileQueryExecutor {
  /// Limits how many paths without results are skipped, so an empty page is not necessarily the
  /// last.
  private static final int MAX_STEPS = 20_000;

  /// Keeps a page of files with large metadata within the message size limit.
  private static final int MAX_PAGE_BYTES = 1 << 20;

  private final FileMetadataTables tables;
  private final FileListingQuery query;
  private final int limit;
  private final List<FileVersion> files = new ArrayList<>();
  private final List<String> directories = new ArrayList<>();
  private String after;
  private long afterVersion;
  private long pageBytes;

  /// The first current version at or after the scan position, and the versions that follow it.
  private @Nullable FileVersionRow cursor;

  private Iterator<FileVersionRow> remaining = Collections.emptyIterator();

  public FileQueryExecutor(FileMetadataTables tables, FileListingQuery query) {
    this.tables = tables;
    this.query = query;
    this.limit = Math.clamp(query.limit(), 0, FileListingQuery.MAX_LIMIT);
    this.after = query.after();
    this.afterVersion = query.afterVersion();
  }

  public FileListingPage page() {
    var path = first();
    for (int steps = 0; path != null && path.startsWith(query.prefix()); steps++) {
      var directory = directoryOf(path);
      var rows = rowsOf(path);
      if (rows.isEmpty()) {
        if (steps >= MAX_STEPS && !path.equals(directory)) {
          after = path;
          afterVersion = 0;
          return truncatedPage();
        }
        path = next(path, false);
      } else if (directory != null) {
        if (isFull()) {
          return truncatedPage();
        }
        directories.add(directory);
        advanceTo(directory, 0, directory.length());
        path = next(ClusterFilePaths.prefixUpperBound(directory), false);
      } else if (addAll(rows)) {
        path = next(path, false);
      } else {
        return truncatedPage();
      }
    }
    return new FileListingPage(files, directories, null, false);
  }

  private @Nullable String first() {
    if (ClusterFilePaths.ORDER.compare(after, query.prefix()) < 0) {
      return next(query.prefix(), true);
    }
    return after.startsWith(query.prefix()) && after.equals(directoryOf(after))
        ? next(ClusterFilePaths.prefixUpperBound(after), false)
        : next(after, afterVersion != 0);
  }

  private @Nullable String next(String from, boolean inclusive) {
    if (inclusive || currentAt(from) == null) {
      remaining = tables.current.tailMap(from, inclusive).values().iterator();
    }
    cursor = remaining.hasNext() ? remaining.next() : null;
    var current = cursor == null ? null : cursor.path;
    if (query.scope() == FileListingQuery.Scope.CURRENT) {
      return current;
    }
    var old = inclusive ? tables.history.ceilingKey(from) : tables.history.higherKey(from);
    if (query.scope() == FileListingQuery.Scope.TRASH || current == null) {
      return old;
    }
    return old != null && ClusterFilePaths.ORDER.compare(old, current) < 0 ? old : current;
  }

  private @Nullable FileVersionRow currentAt(String path) {
    return cursor != null && cursor.path.equals(path) ? cursor : null;
  }

  private @Nullable String directoryOf(String path) {
    var delimiter = query.delimiter();
    int at = delimiter.isEmpty() ? -1 : path.indexOf(delimiter, query.prefix().length());
    return at < 0 ? null : path.substring(0, at + delimiter.length());
  }

  /// Returns a path's matching rows, up to one more than the page limit.
  private List<FileVersionRow> rowsOf(String path) {
    long below = path.equals(query.after()) ? query.afterVersion() : Long.MAX_VALUE;
    return switch (query.scope()) {
      case CURRENT -> ifBelow(below, currentAt(path));
      case TRASH -> ifBelow(below, tables.trashed(path));
      case VERSIONS ->
          Stream.concat(
                  Stream.ofNullable(currentAt(path)),
                  tables.history.getOrDefault(path, List.of()).reversed().stream())
              .filter(row -> row.id < below)
              .limit(limit + 1L)
              .toList();
    };
  }

  private static List<FileVersionRow> ifBelow(long id, @Nullable FileVersionRow row) {
    return row != null && row.id < id ? List.of(row) : List.of();
  }

  private boolean addAll(List<FileVersionRow> rows) {
    for (var row : rows) {
      if (isFull()) {
        return false;
      }
      files.add(row.view(row.equals(cursor) || row.equals(tables.latest(row.path))));
      long version = query.scope() == FileListingQuery.Scope.VERSIONS ? row.id : 0;
      advanceTo(row.path, version, row.path.length() + row.packed.length);
    }
    return true;
  }

  private void advanceTo(String path, long version, int bytes) {
    after = path;
    afterVersion = version;
    pageBytes += bytes;
  }

  private boolean isFull() {
    return files.size() + directories.size() >= limit || pageBytes >= MAX_PAGE_BYTES;
  }

  private FileListingPage truncatedPage() {
    var next =
        new FileListingQuery(
            query.scope(), query.prefix(), query.delimiter(), after, afterVersion, query.limit());
    return new FileListingPage(files, directories, next, false);
  }
}
