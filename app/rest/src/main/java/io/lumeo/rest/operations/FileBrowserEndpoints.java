package io.lumeo.rest.operations;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.HttpBodyType;
import io.lumeo.http.RequestContext;
import io.lumeo.http.UserRole;
import io.lumeo.rest.EndpointGroup;
import io.lumeo.service.backup.SnapshotDiffService;
import io.lumeo.service.files.FileBrowserService;
import io.lumeo.service.files.FileHistory;
import io.lumeo.service.files.FileHistoryScope;
import io.lumeo.service.files.FileHistoryService;
import io.lumeo.service.server.StorageSystemRegistry;
import java.io.Closeable;
import java.io.IOException;
import java.net.URLEncoder;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The routes that list, search and download the files in snapshots and backups. They need an
/// administrator, for the reason given in [SnapshotEndpoints].
final class FileBrowserEndpoints implements EndpointGroup {
  private static final String BYTES = "application/octet-stream";
  private static final int MAX_PATH_LENGTH = 4095;

  /// Each request holds a kernel device, and a download does so for as long as its client takes.
  private static final int MAX_MOUNTS = 6;

  private final StorageSystemRegistry systems;
  private final Semaphore mounts = new Semaphore(MAX_MOUNTS);

  /// The files that differ between two snapshots.
  ///
  /// @param changes by path
  /// @param truncated whether there are more than [FileBrowserService#MAX_ENTRIES]
  public record FileChanges(List<SnapshotDiffService.FileChange> changes, boolean truncated) {}

  FileBrowserEndpoints(StorageSystemRegistry systems) {
    this.systems = systems;
  }

  @Override
  public List<ApiRoute> routes() {
    return Stream.concat(browsingRoutes(), historyRoutes())
        .map(
            route -> route.requireRole(UserRole.ADMINISTRATOR).withDeadline(ApiRoute.LONG_DEADLINE))
        .toList();
  }

  private Stream<ApiRoute> historyRoutes() {
    return Stream.of(
        ApiRoute.of(
                "GET",
                StorageSystemEndpoints.SYSTEM + "/volumes/{volume}/file-history",
                "lists the versions of files in snapshots, copies and backups",
                this::history)
            .queryParam("path", "string", "a file or directory; 2:/PATH in partition 2")
            .queryParam("pattern", "string", "instead of path: a name or path with * and ?")
            .queryParam("since", "string", "the day or time of the first snapshot to search")
            .queryParam("onlyHere", "boolean", "whether to leave out copies and backups")
            .produces(HttpBodyType.one(FileHistory.class)),
        ApiRoute.of(
                "GET",
                StorageSystemEndpoints.SYSTEM + "/snapshots/{snapshot}/file-changes",
                "lists the files that differ between two snapshots",
                this::changes)
            .queryParam("since", "string", "the older snapshot")
            .produces(HttpBodyType.one(FileChanges.class)));
  }

  private Stream<ApiRoute> browsingRoutes() {
    return Stream.of(
            StorageSystemEndpoints.SYSTEM + "/snapshots/{snapshot}", BackupEndpoints.BACKUP)
        .flatMap(source ->
            Stream.of(
                ApiRoute.of("GET", source + "/files", "lists a directory", this::list)
                    .produces(HttpBodyType.one(FileBrowserService.DirectoryListing.class)),
                ApiRoute.of(
                        "GET",
                        source + "/content",
                        "downloads a file, or a directory as a tar archive",
                        this::download)
                    .produces(HttpBodyType.other(BYTES))
                    .audited()))
        .map(route -> route.queryParam("path", "string").queryParam("partition", "integer"));
  }

  /// Makes a browser save a response under this name, and never render it.
  static ApiResponse asAttachment(ApiResponse response, String name) {
    var encoded = URLEncoder.encode(name, UTF_8).replace("+", "%20").replace("*", "%2A");
    return response
        .withHeader("Content-Disposition", "attachment; filename*=UTF-8''" + encoded)
        .withHeader("Content-Security-Policy", "sandbox; default-src 'none'");
  }

  static String requireValidPath(String path) throws StorageException {
    if (path.isEmpty() || path.length() > MAX_PATH_LENGTH || !UTF_8.newEncoder().canEncode(path)) {
      throw new StorageException.InvalidArgument(
          "invalid 'path': expected a file path such as /etc/fstab");
    }
    return path;
  }

  private ApiResponse list(RequestContext call) throws IOException {
    try (var _ = reserveMount()) {
      return ApiResponse.ok(service(call).list(source(call), partition(call), path(call)));
    }
  }

  private ApiResponse history(RequestContext call) throws IOException {
    var path = call.query("path");
    var pattern = call.query("pattern");
    if (path.isPresent() == pattern.isPresent()) {
      throw new StorageException.InvalidArgument("specify either 'path' or 'pattern'");
    }
    var wanted = requireValidPath(path.or(() -> pattern).orElseThrow());
    var scope =
        FileHistoryScope.configured(
            StorageSystemEndpoints.ref(call).address(),
            call.query("since").orElse(null),
            call.flag("onlyHere"));
    var service = new FileHistoryService(HttpUserInteraction.context(systems, call));
    try (var _ = reserveMount()) {
      return ApiResponse.ok(
          path.isPresent() ? service.history(scope, wanted) : service.find(scope, wanted));
    }
  }

  private ApiResponse changes(RequestContext call) throws IOException {
    var since =
        call.query("since")
            .orElseThrow(() ->
                new StorageException.InvalidArgument("specify the older snapshot as 'since'"));
    var service = new SnapshotDiffService(HttpUserInteraction.context(systems, call), null, null);
    try (var _ = reserveMount()) {
      var changes =
          service.filesOfSnapshots(
              StorageSystemEndpoints.address(call, since),
              StorageSystemEndpoints.ref(call).address());
      return ApiResponse.ok(
          new FileChanges(
              changes.stream().limit(FileBrowserService.MAX_ENTRIES).toList(),
              changes.size() > FileBrowserService.MAX_ENTRIES));
    }
  }

  /// The file is looked up first, so that an error has a status, and nothing stays mounted if the
  /// response is never sent.
  private ApiResponse download(RequestContext call) throws IOException {
    var service = service(call);
    var source = source(call);
    var partition = partition(call);
    var path = path(call);
    FileBrowserService.FileEntry file;
    try (var _ = reserveMount()) {
      file = service.find(source, partition, path);
    }
    ApiResponse.BodyWriter body =
        out -> {
          try (var _ = reserveMount()) {
            service.write(source, partition, path, out);
          }
        };
    var response =
        file.type() == FileBrowserService.EntryType.DIRECTORY
            ? asAttachment(
                ApiResponse.streaming(BYTES, body),
                (path.matches("/+") ? "files" : file.name()) + ".tar")
            : asAttachment(ApiResponse.streaming(BYTES, file.sizeBytes(), body), file.name());
    return response.withRecordable(
        Map.of("path", partition == null ? path : partition + ":" + path));
  }

  private Closeable reserveMount() throws StorageException {
    if (!TrustedDirectory.callerIsRoot()) {
      throw new StorageException.Unsupported(
          "this server cannot show files, because mounting requires root; restore the volume, or restore the files on the command line as root");
    }
    if (!mounts.tryAcquire()) {
      throw new StorageException.Busy(
          "%d listings or downloads are running; try again when one has ended"
              .formatted(MAX_MOUNTS));
    }
    return mounts::release;
  }

  private static FileBrowserService.FileSource source(RequestContext call) {
    return call.path().containsKey("backup")
        ? new FileBrowserService.FileSource.InBackup(
            BackupEndpoints.repository(call), call.pathParam("backup"))
        : new FileBrowserService.FileSource.InSnapshot(StorageSystemEndpoints.ref(call).address());
  }

  private static String path(RequestContext call) throws StorageException {
    return requireValidPath(call.query("path").orElse("/"));
  }

  private static @Nullable Integer partition(RequestContext call) throws StorageException {
    return call.number("partition")
        .map(number -> Math.clamp(number, -1, Integer.MAX_VALUE))
        .orElse(null);
  }

  private FileBrowserService service(RequestContext call) throws IOException {
    return new FileBrowserService(HttpUserInteraction.context(systems, call), null);
  }
}
