package io.lumeo.service.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.driver.ClusterAdmin;
import io.lumeo.cluster.files.VersionedFileStore;
import io.lumeo.cluster.protocol.files.FileQuery;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.MultipartUpload;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.service.ServiceContext;
import io.lumeo.storage.StorageSystemException;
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
public record FileListing(
    String prefix,
    String after,
    int limit,
    boolean recursive,
    boolean versions,
    boolean trash,
    boolean uploads) {

  /// The type of a listed entry.
  public enum Kind {
    FILE,
    DIRECTORY,
    OLD_VERSION,
    DELETED,
    DELETE_MARKER,
    UPLOAD
  }

  /// A row of a list. A directory has only its path.
  public record Row(
      @Nullable Long id,
      Kind kind,
      String path,
      @Nullable Long sizeBytes,
      @Nullable Instant modifiedAt,
      String etag,
      Map<String, String> metadata) {
    static Row of(FileVersion file, boolean trashed) {
      var kind = file.latest() ? Kind.FILE : Kind.OLD_VERSION;
      if (trashed || file.deleteMarker()) {
        kind = trashed ? Kind.DELETED : Kind.DELETE_MARKER;
      }
      return new Row(
          file.id(),
          kind,
          file.path(),
          file.sizeBytes(),
          file.modifiedAt(),
          file.etag(),
          file.metadata());
    }

    static Row of(MultipartUpload upload, List<MultipartUpload.Part> parts) {
      long bytes = parts.stream().mapToLong(MultipartUpload.Part::sizeBytes).sum();
      return new Row(
          upload.id(), Kind.UPLOAD, upload.path(), bytes, upload.begunAt(), "", upload.metadata());
    }

    static Row ofDirectory(String path) {
      return new Row(null, Kind.DIRECTORY, path, null, null, "", Map.of());
    }
  }

  List<Row> rows(ClusterAdmin cluster, ServiceContext context)
      throws StorageSystemException, IOException {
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

  private List<Row> files(ClusterAdmin cluster, ServiceContext context)
      throws StorageSystemException, IOException {
    var scope = versions ? FileQuery.Scope.VERSIONS : FileQuery.Scope.CURRENT;
    var query =
        new FileQuery(
            trash ? FileQuery.Scope.TRASH : scope,
            FileNames.path(prefix),
            recursive ? "" : "/",
            FileNames.path(after),
            0,
            FileQuery.MAX_LIMIT);
    var rows = new ArrayList<Row>();
    boolean leaderless = cluster.status().stale();
    boolean stale = false;
    while (query != null && !isEnough(rows)) {
      var page = cluster.listFiles(query, leaderless);
      stale |= page.stale();
      Stream.concat(
              page.directories().stream().map(Row::ofDirectory),
              page.files().stream().map(file -> Row.of(file, trash)))
          .sorted(Comparator.comparing(row -> row.path().getBytes(UTF_8), Arrays::compareUnsigned))
          .forEach(rows::add);
      query = page.next();
    }
    if (stale) {
      context.warn("the masters have no quorum, so this list may be stale");
    }
    return rows;
  }

  private List<Row> unfinished(VersionedFileStore files) throws IOException {
    var rows = new ArrayList<Row>();
    var page = files.uploads(FileNames.path(prefix), FileNames.path(after), Long.MAX_VALUE, 1000);
    while (!page.isEmpty() && !isEnough(rows)) {
      for (var upload : page) {
        rows.add(Row.of(upload, files.parts(upload.id())));
      }
      page =
          files.uploads(FileNames.path(prefix), page.getLast().path(), page.getLast().id(), 1000);
    }
    return rows;
  }

  /// A list ends between two paths, so that `--after` leaves nothing out.
  private boolean isEnough(List<Row> rows) {
    return rows.size() > limit && !rows.getLast().path().equals(rows.get(limit - 1).path());
  }
}
