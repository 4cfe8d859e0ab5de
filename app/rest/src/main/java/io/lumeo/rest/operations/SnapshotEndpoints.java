package io.lumeo.rest.operations;

import static io.lumeo.rest.operations.StorageSystemEndpoints.ref;

import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.HttpBodyType;
import io.lumeo.http.RequestContext;
import io.lumeo.http.UserRole;
import io.lumeo.rest.EndpointGroup;
import io.lumeo.service.OperationResult;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.backup.SnapshotCopyDestination;
import io.lumeo.service.backup.SnapshotCopyService;
import io.lumeo.service.server.StorageSystemRegistry;
import io.lumeo.service.snapshot.SnapshotRestoreService;
import io.lumeo.service.snapshot.SnapshotService;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The routes that hold, verify and copy snapshots, and download files from them. They need an
/// agent: its policies heed the holds, and its audit log records the rest.
///
/// Copies and downloads need an administrator. An operator can take a snapshot of any volume, also
/// of the one that holds the server's token and keys, and must not get at its content.
final class SnapshotEndpoints implements EndpointGroup {
  private static final String SNAPSHOT = StorageSystemEndpoints.SYSTEM + "/snapshots/{snapshot}";
  private static final String BYTES = "application/octet-stream";

  private final StorageSystemRegistry systems;

  /// The volume and target pool of each running copy: two would write to the same partial copy.
  private final Set<String> copying;

  SnapshotEndpoints(StorageSystemRegistry systems, Set<String> copying) {
    this.systems = systems;
    this.copying = copying;
  }

  /// A request to hold a snapshot.
  ///
  /// @param by the holder's name
  public record HoldRequest(String by) {}

  /// The file to download.
  ///
  /// @param path from the root of the snapshot's file system; `2:/etc/fstab` names a partition
  public record DownloadRequest(String path) {}

  /// The destination of a copy.
  ///
  /// @param system a configured one
  /// @param pool a thin pool of it; null for the only one
  /// @param salvage whether a copy replaces unreadable data by zeroes instead of failing
  public record CopyRequest(String system, @Nullable String pool, @Nullable Boolean salvage) {}

  @Override
  public List<ApiRoute> routes() {
    var run = HttpBodyType.one(OperationResultView.class);
    return List.of(
        ApiRoute.of("POST", SNAPSHOT + "/holds", "places a hold on a snapshot", this::hold)
            .consumes(HttpBodyType.one(HoldRequest.class))
            .produces(run)
            .storageChange(),
        ApiRoute.of("DELETE", SNAPSHOT + "/holds/{by}", "releases a hold", this::release)
            .produces(run)
            .storageChange(),
        ApiRoute.of(
                "POST", SNAPSHOT + "/verify", "verifies that a snapshot is readable", this::verify)
            .produces(run)
            .storageChange(),
        ApiRoute.of("POST", SNAPSHOT + "/copy", "copies a snapshot to another system", this::copy)
            .requireRole(UserRole.ADMINISTRATOR)
            .queryParam(ApiRoute.DRY_RUN, "boolean")
            .consumes(HttpBodyType.one(CopyRequest.class))
            .produces(run)
            .storageChange(),
        ApiRoute.of(
                "POST",
                SNAPSHOT + "/compare",
                "compares replicated snapshots with their sources",
                this::compare)
            .requireRole(UserRole.ADMINISTRATOR)
            .consumes(HttpBodyType.one(CopyRequest.class))
            .produces(run)
            .storageChange(),
        // A POST, so that no link starts it. As a computation it is never a task or replayed, an
        // account has two at most, and the response ends when the caller loses access.
        ApiRoute.of(
                "POST", SNAPSHOT + "/download", "downloads a file from a snapshot", this::download)
            .readOnly()
            .requireRole(UserRole.ADMINISTRATOR)
            .withDeadline(ApiRoute.LONG_DEADLINE)
            .consumes(HttpBodyType.one(DownloadRequest.class))
            .produces(HttpBodyType.other(BYTES)));
  }

  private ApiResponse hold(RequestContext call) throws IOException {
    var by = call.body(HoldRequest.class).by();
    return toResponse(
        "snapshot.hold",
        new SnapshotService(context(call)).hold(ref(call).address(), by).results());
  }

  private ApiResponse release(RequestContext call) throws IOException {
    var report =
        new SnapshotService(context(call))
            .release(ref(call).address(), call.pathParam("by"), false);
    return toResponse("snapshot.release", report.results());
  }

  private ApiResponse verify(RequestContext call) throws IOException, InterruptedException {
    var result =
        new SnapshotService(context(call))
            .verify(ref(call).address(), List.of(), Optional.empty())
            .results()
            .getFirst();
    if (result.status() != OperationResult.Status.DONE
        && new HttpProgressAdapter(call).isCancelled()) {
      throw new InterruptedIOException(result.message());
    }
    return toResponse("snapshot.verify", List.of(result));
  }

  private ApiResponse copy(RequestContext call) throws IOException {
    var copies = new SnapshotCopyService(context(call), copying);
    return toResponse(
        "snapshot.copy",
        copies
            .copy(
                ref(call),
                destination(call),
                null,
                Boolean.TRUE.equals(call.body(CopyRequest.class).salvage()))
            .results());
  }

  private ApiResponse compare(RequestContext call) throws IOException {
    var copies = new SnapshotCopyService(context(call), copying);
    return toResponse("snapshot.compare", copies.compare(ref(call), destination(call)).results());
  }

  /// The file is copied to a private temporary file first, so that a failure has a status, a cut
  /// response shows by its length, and a slow client keeps nothing mounted.
  private ApiResponse download(RequestContext call) throws IOException {
    var path = FileBrowserEndpoints.requireValidPath(call.body(DownloadRequest.class).path());

    var file = Files.createTempFile("lumeo-download-", "").toAbsolutePath();
    try {
      new SnapshotRestoreService(context(call)).download(ref(call).address(), path, file);
      var content = Files.newInputStream(file); // stays readable when the file is deleted
      var response =
          ApiResponse.streaming(
              BYTES,
              Files.size(file),
              out -> {
                try (content) {
                  content.transferTo(out);
                }
              });
      return FileBrowserEndpoints.asAttachment(response, path.substring(path.lastIndexOf('/') + 1));
    } finally {
      Files.delete(file);
    }
  }

  /// Only a system of this server, never a directory or a host that the caller makes up.
  private SnapshotCopyDestination destination(RequestContext call) throws IOException {
    var wanted = call.body(CopyRequest.class);
    return new SnapshotCopyDestination(
        systems.member(wanted.system()).name(), Optional.ofNullable(wanted.pool()));
  }

  private ServiceContext context(RequestContext call) throws IOException {
    return HttpUserInteraction.context(systems, call);
  }

  private static ApiResponse toResponse(String verb, List<OperationResult> results) {
    return ApiResponse.ok(OperationResultView.of(verb, results.getFirst()));
  }
}
