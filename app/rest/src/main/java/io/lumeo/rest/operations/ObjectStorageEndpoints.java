package io.lumeo.rest.operations;

import static io.lumeo.rest.operations.StorageSystemEndpoints.SYSTEM;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.HttpBodyType;
import io.lumeo.http.RequestContext;
import io.lumeo.http.UserRole;
import io.lumeo.rest.EndpointGroup;
import io.lumeo.s3.auth.AccessKeyStore;
import io.lumeo.s3.auth.AccessKeyView;
import io.lumeo.service.cluster.AccessKeyService;
import io.lumeo.service.cluster.ObjectStorageService;
import io.lumeo.service.cluster.ObjectStorageService.BucketUpdate;
import io.lumeo.service.cluster.ObjectStorageService.BucketView;
import io.lumeo.service.cluster.SelectedCluster;
import io.lumeo.service.server.StorageSystemRegistry;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The REST routes for the S3 buckets, files and access keys of a cluster.
record ObjectStorageEndpoints(StorageSystemRegistry systems) implements EndpointGroup {
  private static final String BUCKETS = SYSTEM + "/s3-buckets";
  private static final String FILES = SYSTEM + "/files";
  private static final String KEYS = SYSTEM + "/keys";
  private static final Duration MAX_KEY_LIFETIME = Duration.ofDays(36_500);

  /// A bucket to create.
  public record BucketRequest(String name) {}

  /// The current version of a file.
  public record FileView(String id, String path, long sizeBytes, Instant modifiedAt, String etag) {
    static FileView of(FileVersion file) {
      return new FileView(
          Long.toString(file.id()), file.path(), file.sizeBytes(), file.modifiedAt(), file.etag());
    }
  }

  /// One page of a directory.
  ///
  /// @param directories full paths, each ending with a slash
  /// @param next the `after` of the next page; null on the last
  public record DirectoryPage(
      List<String> directories, List<FileView> files, @Nullable String next) {}

  /// An access key to create.
  ///
  /// @param prefixes each `BUCKET` or `BUCKET/PREFIX`; null or empty for all buckets
  /// @param validForSeconds null until it is revoked
  /// @param id with `secret`, what the key had on another server; null to generate both
  public record AccessKeyRequest(
      String name,
      UserRole role,
      @Nullable List<String> prefixes,
      @Nullable Long validForSeconds,
      @Nullable String id,
      @Nullable String secret) {
    /// Returns the name without the secret.
    @Override
    public String toString() {
      return name;
    }
  }

  @Override
  public List<ApiRoute> routes() {
    return List.of(
        ApiRoute.of(
                "GET",
                BUCKETS,
                "lists the S3 buckets of a cluster",
                call -> ApiResponse.ok(objects(call).buckets()))
            .produces(HttpBodyType.many(BucketView.class)),
        ApiRoute.of("POST", BUCKETS, "creates a bucket", this::createBucket)
            .consumes(HttpBodyType.one(BucketRequest.class)),
        ApiRoute.of(
                "PATCH",
                BUCKETS + "/{bucket}",
                "sets the quota or the public prefixes of a bucket",
                this::updateBucket)
            .requireRole(UserRole.ADMINISTRATOR)
            .withDeadline(ApiRoute.LONG_DEADLINE)
            .consumes(HttpBodyType.one(BucketUpdate.class))
            .produces(HttpBodyType.one(BucketView.class)),
        ApiRoute.of("DELETE", BUCKETS + "/{bucket}", "deletes an empty bucket", this::deleteBucket)
            .requireRole(UserRole.ADMINISTRATOR),
        ApiRoute.of("GET", FILES, "lists a directory of a cluster", this::listFiles)
            .queryParam("prefix", "string")
            .paged()
            .produces(HttpBodyType.one(DirectoryPage.class)),
        ApiRoute.of(
                "GET",
                FILES + "/{file}",
                "returns a file's metadata by ID",
                call -> ApiResponse.ok(FileView.of(objects(call).file(fileId(call)))))
            .produces(HttpBodyType.one(FileView.class)),
        ApiRoute.of("GET", FILES + "/{file}/download", "downloads a file", this::download)
            .audited()
            .requireRole(UserRole.ADMINISTRATOR)
            .withDeadline(ApiRoute.LONG_DEADLINE)
            .produces(HttpBodyType.other("application/octet-stream")),
        ApiRoute.of(
            "DELETE",
            FILES + "/{file}",
            "deletes a file; its directory's retention rule decides whether it goes to the trash",
            this::deleteFile),
        ApiRoute.of(
                "GET", KEYS, "lists the S3 access keys", call -> ApiResponse.ok(keys(call).list()))
            .requireRole(UserRole.ADMINISTRATOR)
            .produces(HttpBodyType.many(AccessKeyView.class)),
        ApiRoute.of(
                "POST",
                KEYS,
                "creates an access key; the secret is returned only once",
                this::createKey)
            .requireRole(UserRole.ADMINISTRATOR)
            .consumes(HttpBodyType.one(AccessKeyRequest.class))
            .produces(HttpBodyType.one(AccessKeyStore.IssuedAccessKey.class)),
        ApiRoute.of(
                "POST",
                KEYS + "/{key}/confirm",
                "reactivates an access key that was suspended by a metadata restore",
                this::confirmKey)
            .requireRole(UserRole.ADMINISTRATOR),
        ApiRoute.of("DELETE", KEYS + "/{key}", "revokes an access key", this::revokeKey)
            .requireRole(UserRole.ADMINISTRATOR));
  }

  private ApiResponse createBucket(RequestContext call) throws IOException {
    objects(call).createBucket(call.body(BucketRequest.class).name());
    return ApiResponse.noContent();
  }

  private ApiResponse updateBucket(RequestContext call) throws IOException {
    return ApiResponse.ok(
        objects(call).updateBucket(call.pathParam("bucket"), call.body(BucketUpdate.class)));
  }

  private ApiResponse deleteBucket(RequestContext call) throws IOException {
    objects(call).deleteBucket(call.pathParam("bucket"));
    return ApiResponse.noContent();
  }

  private ApiResponse listFiles(RequestContext call) throws IOException {
    var query =
        new FileListingQuery(
            FileListingQuery.Scope.CURRENT,
            call.query("prefix").orElse(""),
            "/",
            call.query("after").orElse(""),
            0,
            call.count("limit", FileListingQuery.MAX_LIMIT).orElse(FileListingQuery.MAX_LIMIT));
    var page = objects(call).list(query);
    var next = page.next();
    return ApiResponse.ok(
        new DirectoryPage(
            page.directories(),
            page.files().stream().map(FileView::of).toList(),
            next == null ? null : next.after()));
  }

  /// Always an attachment: a browser must not run a stored page with the console's session.
  private ApiResponse download(RequestContext call) throws IOException {
    var objects = objects(call);
    var file = objects.file(fileId(call));
    var name = file.path().substring(file.path().lastIndexOf('/') + 1);
    var encoded =
        URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20").replace("*", "%2A");
    return ApiResponse.streaming("application/octet-stream", out -> objects.download(file, out))
        .withRecordable(FileView.of(file))
        .withHeader("Content-Security-Policy", "sandbox; default-src 'none'")
        .withHeader("Content-Length", Long.toString(file.sizeBytes()))
        .withHeader("Content-Disposition", "attachment; filename*=UTF-8''" + encoded);
  }

  private ApiResponse deleteFile(RequestContext call) throws IOException {
    objects(call).delete(fileId(call));
    return ApiResponse.noContent();
  }

  private static long fileId(RequestContext call) throws IOException {
    var text = call.pathParam("file");
    if (!text.matches("\\d{1,18}")) {
      throw new StorageException.InvalidArgument(
          "invalid file ID: expected a number from the directory listing");
    }
    return Long.parseLong(text);
  }

  private ApiResponse createKey(RequestContext call) throws IOException {
    var wanted = call.body(AccessKeyRequest.class);
    var seconds = wanted.validForSeconds();
    if (seconds != null && (seconds < 1 || seconds > MAX_KEY_LIFETIME.toSeconds())) {
      throw new StorageException.InvalidArgument(
          "'validForSeconds' must be between one second and 100 years");
    }
    var id = wanted.id();
    var secret = wanted.secret();
    if ((id == null) != (secret == null)) {
      throw new StorageException.InvalidArgument("specify both 'id' and 'secret', or neither");
    }
    var issued =
        keys(call)
            .create(
                wanted.name(),
                wanted.role(),
                Objects.requireNonNullElse(wanted.prefixes(), List.of()),
                seconds == null ? null : Duration.ofSeconds(seconds),
                id == null || secret == null
                    ? null
                    : new AccessKeyStore.KeyCredentials(id, secret));
    return ApiResponse.ok(issued).withRecordable(issued.key());
  }

  private ApiResponse confirmKey(RequestContext call) throws IOException {
    keys(call).confirm(call.pathParam("key"));
    return ApiResponse.noContent();
  }

  private ApiResponse revokeKey(RequestContext call) throws IOException {
    return ApiResponse.noContent().withRecordable(keys(call).revoke(call.pathParam("key")));
  }

  private ObjectStorageService objects(RequestContext call) throws IOException {
    return new ObjectStorageService(cluster(call));
  }

  private AccessKeyService keys(RequestContext call) throws IOException {
    return new AccessKeyService(cluster(call));
  }

  private SelectedCluster cluster(RequestContext call) throws IOException {
    return SelectedCluster.of(HttpUserInteraction.context(systems, call), call.pathParam("system"));
  }
}
