package io.lumeo.service.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.driver.ClusterAdmin;
import io.lumeo.cluster.files.VersionedFileStore;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.MultipartUpload;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.service.ServiceContext;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A request to list files, versions, the trash or unfinished uploads. At most one flag of the last
/// three may be set.
///
/// @param after the path after which the list begins
/// @param limit the list ends at the first path after so many rows
public record FileListRequest(
    String prefix,
    String after,
    int limit,
    boolean recursive,
    boolean versions,
    boolean trash,
    boolean uploads) {

  /// The type of a listed entry.
  public enum EntryKind {
    FILE,
    DIRECTORY,
    OLD_VERSION,
    DELETED,
    DELETE_MARKER,
    UPLOAD
  }

  /// A row of a list. A directory has only its path.
  public record FileListRow(
      @Nullable Long id,
      EntryKind kind,
      String path,
      @Nullable Long sizeBytes,
      @Nullable Instant modifiedAt,
      String etag,
      Map<String, String> metadata) {
    static FileListRow of(FileVersion file, boolean trashed) {
      var kind = file.latest() ? EntryKind.FILE : EntryKind.OLD_VERSION;
      if (trashed || file.deleteMarker()) {
        kind = trashed ? EntryKind.DELETED : EntryKind.DELETE_MARKER;
      }
      return new FileListRow(
          file.id(),
          kind,
          file.path(),
          file.sizeBytes(),
          file.modifiedAt(),
          file.etag(),
          file.metadata());
    }

    static FileListRow of(MultipartUpload upload, List<MultipartUpload.Part> parts) {
      long bytes = parts.stream().mapToLong(MultipartUpload.Part::sizeBytes).sum();
      return new FileListRow(
          upload.id(),
          EntryKind.UPLOAD,
          upload.path(),
          bytes,
          upload.begunAt(),
          "",
          upload.metadata());
    }

    static FileListRow ofDirectory(String path) {
      return new FileListRow(null, EntryKind.DIRECTORY, path, null, null, "", Map.of());
    }
  }

  List<FileListRow> rows(ClusterAdmin cluster, ServiceContext context) throws IOException {
    if (Stream.of(versions, trash, uploads).filter(given -> given).count() > 1 || limit < 1) {
      throw new StorageException.InvalidArgument(
          "--versions, --trash and --uploads are mutually exclusive, and the limit must be"
              + " at least 1");
    }
    var rows =
        uploads ? cluster.withFiles("list the uploads", this::unfinished) : files(cluster, context);
    for (int end = limit; end < rows.size(); end++) {
      var last = rows.get(end - 1).path();
      if (!rows.get(end).path().equals(last)) {
        context.warn("more entries follow; continue with --after " + HumanFormat.shellQuote(last));
        return rows.subList(0, end);
      }
    }
    return rows;
  }

  private List<FileListRow> files(ClusterAdmin cluster, ServiceContext context) throws IOException {
    var scope = versions ? FileListingQuery.Scope.VERSIONS : FileListingQuery.Scope.CURRENT;
    var query =
        new FileListingQuery(
            trash ? FileListingQuery.Scope.TRASH : scope,
            FileNameResolver.path(prefix),
            recursive ? "" : "/",
            FileNameResolver.path(after),
            0,
            FileListingQuery.MAX_LIMIT);
    var rows = new ArrayList<FileListRow>();
    boolean leaderless = cluster.status().stale();
    boolean stale = false;
    while (query != null && !isEnough(rows)) {
      var page = cluster.listFiles(query, leaderless);
      stale |= page.stale();
      Stream.concat(
              page.directories().stream().map(FileListRow::ofDirectory),
              page.files().stream().map(file -> FileListRow.of(file, trash)))
          .sorted(Comparator.comparing(row -> row.path().getBytes(UTF_8), Arrays::compareUnsigned))
          .forEach(rows::add);
      query = page.next();
    }
    if (stale) {
      context.warn("the masters have no quorum, so this list may be stale");
    }
    return rows;
  }

  private List<FileListRow> unfinished(VersionedFileStore files) throws IOException {
    var rows = new ArrayList<FileListRow>();
    var page =
        files.uploads(
            FileNameResolver.path(prefix), FileNameResolver.path(after), Long.MAX_VALUE, 1000);
    while (!page.isEmpty() && !isEnough(rows)) {
      for (var upload : page) {
        rows.add(FileListRow.of(upload, files.parts(upload.id())));
      }
      page =
          files.uploads(
              FileNameResolver.path(prefix), page.getLast().path(), page.getLast().id(), 1000);
    }
    return rows;
  }

  /// A list ends between two paths, so that `--after` leaves nothing out.
  private boolean isEnough(List<FileListRow> rows) {
    return rows.size() > limit && !rows.getLast().path().equals(rows.get(limit - 1).path());
  }
}
