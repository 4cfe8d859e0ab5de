package io.lumeo.cluster.api;

import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.FileRequest;
import io.lumeo.cluster.protocol.files.FileChange;
import io.lumeo.cluster.protocol.files.FileHealth;
import io.lumeo.cluster.protocol.files.FileQuery;
import io.lumeo.cluster.protocol.files.FileTotals;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.Precondition;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.common.json.Records;
import io.lumeo.http.Answer;
import io.lumeo.http.Call;
import io.lumeo.http.Caller;
import io.lumeo.http.Route;
import io.lumeo.problem.RemedyAction;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// What any master answers about files. Requests with their bytes it redirects to a gateway, which
/// has the [FileBodyRoutes].
public final class FileRoutes {
  /// A page of files.
  ///
  /// @param nextAfter with `nextAfterVersion` what asks for the next page; null after the last
  /// @param stale whether no master had a majority, so that this may be old
  record Listing(
      List<FileVersion> files,
      List<String> directories,
      @Nullable String nextAfter,
      long nextAfterVersion,
      boolean stale) {}

  /// A [FileVersion] with its [FileHealth].
  ///
  /// @param health null if it is stale: only a leader knows it
  /// @param stale whether no master had a majority, so that this may be old
  record Description(
      long id,
      String path,
      long sizeBytes,
      Instant modifiedAt,
      String etag,
      Map<String, String> metadata,
      boolean deleteMarker,
      boolean latest,
      @Nullable FileHealth health,
      boolean stale) {}

  private final ClusterCalls calls;

  public FileRoutes(ClusterCalls calls) {
    this.calls = calls;
  }

  public List<Route> routes() {
    var routes = new ArrayList<>(FileBodyRoutes.routes(_ -> this::redirect));
    routes.add(
        ApiJson.route(
                "GET", "/api/v1/files", "A page of files, by path.", Listing.class, this::list)
            .withQuery("prefix", "How their paths begin.")
            .withQuery(
                "delimiter", "What ends a directory, as /; without it directories are entered.")
            .withQuery("scope", "current, versions or trash.")
            .withQuery("after", "The next_after of the page before.")
            .withQuery("after_version", "The next_after_version of the page before.")
            .withQuery("limit", "1 to 1000."));
    routes.add(
        ApiJson.route(
            "GET",
            "/api/v1/files/{id}",
            "A version of a file, and whether it can be read.",
            Description.class,
            this::describe));
    routes.add(
        ApiJson.route(
                "DELETE",
                "/api/v1/files/{id}",
                "Deletes a file as its directory's rule says, if this is its latest version.",
                FileVersion.class,
                this::delete)
            .withQuery("purge", "1 removes this version for good, whichever it is."));
    routes.add(
        ApiJson.route(
            "POST",
            "/api/v1/files/{id}/restore",
            "Brings the file of this version back from the trash.",
            FileVersion.class,
            this::restore));
    routes.add(
        ApiJson.route(
            "GET",
            "/api/v1/stats/files",
            "The files in figures.",
            FileTotals.class,
            _ -> calls.leader(new FileRequest.GetTotals())));
    routes.add(
        ApiJson.route(
            "POST",
            "/api/v1/gc/run",
            "Collects garbage now. Gateways go on to compact the sparse segments.",
            FileTotals.class,
            _ -> collect()));
    return routes;
  }

  private Listing list(Call request) throws IOException {
    var word = request.query("scope").orElse("current");
    var scope =
        Stream.of(FileQuery.Scope.values())
            .filter(each -> Records.word(each).equals(word))
            .findAny()
            .orElseThrow(
                () -> new ClusterException(Code.INVALID, "'scope' is current, versions or trash"));
    var query =
        new FileQuery(
            scope,
            request.query("prefix").orElse(""),
            request.query("delimiter").orElse(""),
            request.query("after").orElse(""),
            request.number("after_version", 0, Long.MAX_VALUE, 0),
            (int) request.number("limit", 1, FileQuery.MAX_LIMIT, FileQuery.MAX_LIMIT));
    var page = calls.leaderElseSelf(stale -> new FileRequest.ListFiles(query, stale));
    var next = page.next();
    return next == null
        ? new Listing(page.files(), page.directories(), null, 0, page.stale())
        : new Listing(
            page.files(), page.directories(), next.after(), next.afterVersion(), page.stale());
  }

  private Description describe(Call request) throws IOException {
    long id = FileBodyRoutes.id(request);
    var found = calls.leaderElseSelf(stale -> new FileRequest.GetVersion(id, stale));
    var file = found.version();
    if (file == null) {
      throw found.stale()
          ? new ClusterException(
              Code.NOT_LEADER,
              "this master knows no file %d, but has no majority and may be behind; ask again when the others run"
                  .formatted(id))
          : FileVersion.notFound(id);
    }
    return new Description(
        file.id(),
        file.path(),
        file.sizeBytes(),
        file.modifiedAt(),
        file.etag(),
        file.metadata(),
        file.deleteMarker(),
        file.latest(),
        found.stale() ? null : calls.leader(new FileRequest.GetHealth(id)),
        found.stale());
  }

  private FileVersion version(Call request) throws IOException {
    return version(FileBodyRoutes.id(request));
  }

  private FileVersion version(long id) throws IOException {
    var found = calls.leader(new FileRequest.GetVersion(id, false)).version();
    if (found == null) {
      throw FileVersion.notFound(id);
    }
    return found;
  }

  private FileVersion delete(Call request) throws IOException {
    var file = version(request);
    if (request.number("purge", 0, 1, 0) == 1) {
      calls.change(new FileChange.Purge(file.id()));
    } else if (file.latest() && !file.deleteMarker()) {
      calls.change(new FileChange.Delete(file.path(), new Precondition.HasEtag(file.etag())));
    } else {
      throw new ClusterException(
          Code.STALE,
          "file %d is deleted or replaced already; purge=1 removes it for good"
              .formatted(file.id()));
    }
    return file;
  }

  private FileVersion restore(Call request) throws IOException {
    return version(calls.change(new FileChange.Restore(version(request).path())));
  }

  /// The scan makes the datanodes delete the extents of the segments that have gone.
  private FileTotals collect() throws IOException {
    var totals = calls.leader(new FileRequest.Collect());
    calls.leader(new AdminRequest.Scan());
    return totals;
  }

  /// 307 keeps the method and the body.
  private Answer redirect(Call request) throws IOException {
    var gateways = calls.status().gateways().stream().filter(ClusterStatus.Gateway::up).toList();
    if (gateways.isEmpty()) {
      throw new ClusterException(
          Code.FAILED,
          "no gateway runs, and masters carry no bytes",
          RemedyAction.UPLOAD_FILE.of().withInstruction("start one, or use '{command}'"));
    }
    var gateway = gateways.get(ThreadLocalRandom.current().nextInt(gateways.size()));
    var scheme = request.caller().via() == Caller.Via.CERTIFICATE ? "https://" : "http://";
    return Answer.nothing()
        .withStatus(307)
        .with("Location", scheme + gateway.address() + request.target());
  }
}
