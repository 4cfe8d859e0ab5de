package io.lumeo.cluster.api;

import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.ClusterFileHealth;
import io.lumeo.cluster.protocol.files.ClusterFileStats;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.CallerIdentity;
import io.lumeo.http.RequestContext;
import io.lumeo.problem.RemedyAction;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Master REST routes for file metadata. Data transfers are redirected to a gateway's
/// [FileTransferRoutes].
public final class FileMetadataRoutes {
  /// A page of files.
  ///
  /// @param nextAfter with `nextAfterVersion`, the cursor for the next page; null on the last page
  /// @param stale whether the result may be outdated because there is no quorum
  record FileListPage(
      List<FileVersion> files,
      List<String> directories,
      @Nullable String nextAfter,
      long nextAfterVersion,
      boolean stale) {}

  /// A [FileVersion] with its [ClusterFileHealth].
  ///
  /// @param health null if stale, since only the leader knows it
  /// @param stale whether the result may be outdated because there is no quorum
  record FileDescription(
      long id,
      String path,
      long sizeBytes,
      Instant modifiedAt,
      String etag,
      Map<String, String> metadata,
      boolean deleteMarker,
      boolean latest,
      @Nullable ClusterFileHealth health,
      boolean stale) {}

  private final BlockingClusterClient calls;

  public FileMetadataRoutes(BlockingClusterClient calls) {
    this.calls = calls;
  }

  public List<ApiRoute> routes() {
    var routes = new ArrayList<>(FileTransferRoutes.routes(_ -> this::redirect));
    routes.add(
        SnakeCaseJson.route(
                "GET", "/api/v1/files", "List files in path order.", FileListPage.class, this::list)
            .withQuery("prefix", "List only paths with this prefix.")
            .withQuery(
                "delimiter", "The directory separator, such as /; omit it to list recursively.")
            .withQuery("scope", "The files to list: current, versions or trash.")
            .withQuery("after", "The next_after value of the previous page.")
            .withQuery("after_version", "The next_after_version value of the previous page.")
            .withQuery("limit", "Page size, 1 to 1000."));
    routes.add(
        SnakeCaseJson.route(
            "GET",
            "/api/v1/files/{id}",
            "Get a file version and its health.",
            FileDescription.class,
            this::describe));
    routes.add(
        SnakeCaseJson.route(
                "DELETE",
                "/api/v1/files/{id}",
                "Delete a file, given the ID of its latest version. The directory rule"
                    + " determines how long it stays in the trash.",
                FileVersion.class,
                this::delete)
            .withQuery(
                "purge",
                "Set to 1 to delete this version permanently, even if it is not the latest."));
    routes.add(
        SnakeCaseJson.route(
            "POST",
            "/api/v1/files/{id}/restore",
            "Restore a file from the trash.",
            FileVersion.class,
            this::restore));
    routes.add(
        SnakeCaseJson.route(
            "GET",
            "/api/v1/stats/files",
            "Get file statistics.",
            ClusterFileStats.class,
            _ -> calls.callLeader(new ClusterFileRequest.GetTotals())));
    routes.add(
        SnakeCaseJson.route(
            "POST",
            "/api/v1/gc/run",
            "Run garbage collection. Gateways then reclaim the space of deleted files.",
            ClusterFileStats.class,
            _ -> collectGarbage()));
    return routes;
  }

  private FileListPage list(RequestContext request) throws IOException {
    var scopeName = request.query("scope").orElse("current");
    var scope =
        Stream.of(FileListingQuery.Scope.values())
            .filter(each -> JsonRecordMapper.enumName(each).equals(scopeName))
            .findAny()
            .orElseThrow(() ->
                new ClusterException(Code.INVALID, "'scope' must be current, versions or trash"));
    var query =
        new FileListingQuery(
            scope,
            request.query("prefix").orElse(""),
            request.query("delimiter").orElse(""),
            request.query("after").orElse(""),
            request.number("after_version", 0, Long.MAX_VALUE, 0),
            (int)
                request.number("limit", 1, FileListingQuery.MAX_LIMIT, FileListingQuery.MAX_LIMIT));
    var page = calls.callLeaderOrSelf(stale -> new ClusterFileRequest.ListFiles(query, stale));
    var next = page.next();
    return next == null
        ? new FileListPage(page.files(), page.directories(), null, 0, page.stale())
        : new FileListPage(
            page.files(), page.directories(), next.after(), next.afterVersion(), page.stale());
  }

  private FileDescription describe(RequestContext request) throws IOException {
    long id = FileTransferRoutes.id(request);
    var found = calls.callLeaderOrSelf(stale -> new ClusterFileRequest.GetVersion(id, stale));
    var file = found.version();
    if (file == null) {
      throw found.stale()
          ? new ClusterException(
              Code.NOT_LEADER,
              ("file %d was not found, but this master has no quorum and may be out of"
                      + " date; retry when the other masters are running")
                  .formatted(id))
          : FileVersion.notFound(id);
    }
    return new FileDescription(
        file.id(),
        file.path(),
        file.sizeBytes(),
        file.modifiedAt(),
        file.etag(),
        file.metadata(),
        file.deleteMarker(),
        file.latest(),
        found.stale() ? null : calls.callLeader(new ClusterFileRequest.GetHealth(id)),
        found.stale());
  }

  private FileVersion version(RequestContext request) throws IOException {
    return version(FileTransferRoutes.id(request));
  }

  private FileVersion version(long id) throws IOException {
    var found = calls.callLeader(new ClusterFileRequest.GetVersion(id, false)).version();
    if (found == null) {
      throw FileVersion.notFound(id);
    }
    return found;
  }

  private FileVersion delete(RequestContext request) throws IOException {
    var file = version(request);
    if (request.number("purge", 0, 1, 0) == 1) {
      calls.applyChange(new ClusterFileChange.Purge(file.id()));
    } else if (file.latest() && !file.deleteMarker()) {
      calls.applyChange(
          new ClusterFileChange.Delete(file.path(), new FilePrecondition.HasEtag(file.etag())));
    } else {
      throw new ClusterException(
          Code.STALE,
          "file %d is already deleted or replaced; use purge=1 to delete it permanently"
              .formatted(file.id()));
    }
    return file;
  }

  private FileVersion restore(RequestContext request) throws IOException {
    return version(calls.applyChange(new ClusterFileChange.Restore(version(request).path())));
  }

  /// The scan makes the datanodes delete the extents of dropped segments.
  private ClusterFileStats collectGarbage() throws IOException {
    var totals = calls.callLeader(new ClusterFileRequest.Collect());
    calls.callLeader(new ClusterAdminRequest.ScanSpace());
    return totals;
  }

  /// 307 keeps the method and the body.
  private ApiResponse redirect(RequestContext request) throws IOException {
    var gateways =
        calls.status().gateways().stream().filter(ClusterStatus.GatewayInfo::up).toList();
    if (gateways.isEmpty()) {
      throw new ClusterException(
          Code.FAILED,
          "cannot transfer file data: no gateway is running",
          RemedyAction.UPLOAD_FILE.of("").withInstruction("start a gateway, or use '{command}'"));
    }
    var gateway = gateways.get(ThreadLocalRandom.current().nextInt(gateways.size()));
    var scheme =
        request.caller().via() == CallerIdentity.AuthMethod.CERTIFICATE ? "https://" : "http://";
    return ApiResponse.noContent()
        .withStatus(307)
        .withHeader("Location", scheme + gateway.address() + request.target());
  }
}
