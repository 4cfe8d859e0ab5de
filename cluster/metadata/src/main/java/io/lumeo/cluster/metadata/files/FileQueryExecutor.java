package io.lumeo.cluster.metadata.files;

import io.lumeo.cluster.protocol.files.FileListingPage;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.FileVersion;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Executes one [FileListingQuery]. A directory takes one step regardless of its size.
public final class FileQueryExecutor {
  /// Limits how many paths without results are skipped, so an empty page is not necessarily the
  /// last.
  private static final int MAX_STEPS = 20_000;

  /// Keeps a page of files with large metadata within the message size limit.
  private static final int MAX_PAGE_BYTES = 1 << 20;

  private final FileNamespaceReader reader;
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

  /// The first path with a history at or after the scan position.
  private @Nullable String historyPath;

  public FileQueryExecutor(FileNamespaceReader reader, FileListingQuery query) {
    this.reader = reader;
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
        path = nextAfter(path);
      } else if (directory != null) {
        if (isFull()) {
          return truncatedPage();
        }
        directories.add(directory);
        advanceTo(directory, 0, directory.length());
        path = seek(table -> table.end(directory));
      } else if (addAll(rows)) {
        path = nextAfter(path);
      } else {
        return truncatedPage();
      }
    }
    return new FileListingPage(files, directories, null, false);
  }

  private @Nullable String first() {
    if (ClusterFilePaths.ORDER.compare(after, query.prefix()) < 0) {
      return seek(table -> table.key(query.prefix()));
    }
    if (after.startsWith(query.prefix()) && after.equals(directoryOf(after))) {
      return seek(table -> table.end(after));
    }
    return seek(table -> afterVersion == 0 ? table.after(after) : table.key(after));
  }

  /// Returns the first path at or after a key, which differs between the tables.
  private @Nullable String seek(Function<FileTable, byte[]> from) {
    if (query.scope() != FileListingQuery.Scope.TRASH) {
      remaining =
          reader
              .rows(from.apply(FileTable.CURRENT), FileTable.CURRENT.end(query.prefix()))
              .iterator();
      advanceCursor();
    }
    if (query.scope() != FileListingQuery.Scope.CURRENT) {
      seekHistory(from.apply(FileTable.HISTORY));
    }
    return position();
  }

  private @Nullable String nextAfter(String path) {
    if (currentAt(path) != null) {
      advanceCursor();
    }
    if (path.equals(historyPath)) {
      seekHistory(FileTable.HISTORY.after(path));
    }
    return position();
  }

  private void advanceCursor() {
    cursor = remaining.hasNext() ? remaining.next() : null;
  }

  private void seekHistory(byte[] from) {
    historyPath = reader.firstPath(from, FileTable.HISTORY.end(query.prefix())).orElse(null);
  }

  private @Nullable String position() {
    return cursor == null
            || (historyPath != null
                && ClusterFilePaths.ORDER.compare(historyPath, cursor.path()) < 0)
        ? historyPath
        : cursor.path();
  }

  private @Nullable FileVersionRow currentAt(String path) {
    return cursor != null && cursor.path().equals(path) ? cursor : null;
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
      case TRASH -> ifBelow(below, reader.trashed(path).orElse(null));
      case VERSIONS ->
          Stream.concat(
                  Stream.ofNullable(currentAt(path)),
                  path.equals(historyPath) ? reader.historyBelow(path, below) : Stream.of())
              .filter(row -> row.id() < below && !(row.trashed() && query.withoutTrash() != null))
              .limit(limit + 1L)
              .toList();
    };
  }

  private static List<FileVersionRow> ifBelow(long id, @Nullable FileVersionRow row) {
    return row != null && row.id() < id ? List.of(row) : List.of();
  }

  private boolean addAll(List<FileVersionRow> rows) {
    for (var row : rows) {
      if (isFull()) {
        return false;
      }
      files.add(row.deleteMarker() ? reader.view(row) : row.view(row.equals(cursor)));
      long version = query.scope() == FileListingQuery.Scope.VERSIONS ? row.id() : 0;
      advanceTo(row.path(), version, row.path().length() + row.packed().length);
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
            query.scope(),
            query.prefix(),
            query.delimiter(),
            after,
            afterVersion,
            query.limit(),
            query.withoutTrash());
    return new FileListingPage(files, directories, next, false);
  }
}
