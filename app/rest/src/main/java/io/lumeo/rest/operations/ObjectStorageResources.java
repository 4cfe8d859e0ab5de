package io.lumeo.rest.operations;

import static io.lumeo.rest.operations.SystemResources.SYSTEM;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.files.FileQuery;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.http.Answer;
import io.lumeo.http.Call;
import io.lumeo.http.HttpProblem;
import io.lumeo.http.Role;
import io.lumeo.http.Route;
import io.lumeo.http.Shape;
import io.lumeo.rest.ResourceGroup;
import io.lumeo.s3.auth.AccessKeyView;
import io.lumeo.s3.auth.AccessKeys;
import io.lumeo.service.cluster.AccessKeyService;
import io.lumeo.service.cluster.ChosenCluster;
import io.lumeo.service.cluster.ObjectService;
import io.lumeo.service.cluster.ObjectService.BucketView;
import io.lumeo.service.server.ServedSystems;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The REST routes for the S3 buckets, files and access keys of a cluster.
record ObjectStorageResources(ServedSystems systems) implements ResourceGroup {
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
  public record AccessKeyRequest(
      String name, Role role, @Nullable List<String> prefixes, @Nullable Long validForSeconds) {}

  @Override
  public List<Route> routes() {
    return List.of(
        Route.of(
                "GET",
                BUCKETS,
                "lists the S3 buckets of a cluster",
                call -> Answer.ok(objects(call).buckets()))
            .giving(Shape.many(BucketView.class)),
        Route.of("POST", BUCKETS, "creates a bucket", this::createBucket)
            .taking(Shape.one(BucketRequest.class)),
        Route.of("DELETE", BUCKETS + "/{bucket}", "deletes an empty bucket", this::deleteBucket)
            .needs(Role.ADMINISTRATOR),
        Route.of("GET", FILES, "lists a directory of a cluster", this::listFiles)
            .asking("prefix", "string")
            .paged()
            .giving(Shape.one(DirectoryPage.class)),
        Route.of(
                "GET",
                FILES + "/{file}",
                "returns a file's metadata by ID",
                call -> Answer.ok(FileView.of(objects(call).file(fileId(call)))))
            .giving(Shape.one(FileView.class)),
        Route.of("GET", FILES + "/{file}/download", "downloads a file", this::download)
            .audited()
            .needs(Role.ADMINISTRATOR)
            .within(Route.LONG_DEADLINE)
            .giving(Shape.other("application/octet-stream")),
        Route.of(
            "DELETE",
            FILES + "/{file}",
            "deletes a file according to its directory's rule",
            this::deleteFile),
        Route.of("GET", KEYS, "lists the S3 access keys", call -> Answer.ok(keys(call).list()))
            .needs(Role.ADMINISTRATOR)
            .giving(Shape.many(AccessKeyView.class)),
        Route.of(
                "POST", KEYS, "creates an access key, and returns its secret once", this::createKey)
            .needs(Role.ADMINISTRATOR)
            .taking(Shape.one(AccessKeyRequest.class))
            .giving(Shape.one(AccessKeys.Issued.class)),
        Route.of(
                "POST",
                KEYS + "/{key}/confirm",
                "enables a key that a restore has suspended",
                this::confirmKey)
            .needs(Role.ADMINISTRATOR),
        Route.of("DELETE", KEYS + "/{key}", "revokes an access key", this::revokeKey)
            .needs(Role.ADMINISTRATOR));
  }

  private Answer createBucket(Call call) throws StorageFailure, IOException {
    objects(call).createBucket(call.body(BucketRequest.class).name());
    return Answer.nothing();
  }

  private Answer deleteBucket(Call call) throws StorageFailure, IOException {
    objects(call).deleteBucket(call.segment("bucket"));
    return Answer.nothing();
  }

  private Answer listFiles(Call call) throws IOException, StorageFailure {
    var query =
        new FileQuery(
            FileQuery.Scope.CURRENT,
            call.query("prefix").orElse(""),
            "/",
            call.query("after").orElse(""),
            0,
            call.count("limit", FileQuery.MAX_LIMIT).orElse(FileQuery.MAX_LIMIT));
    var page = objects(call).list(query);
    var next = page.next();
    return Answer.ok(
        new DirectoryPage(
            page.directories(),
            page.files().stream().map(FileView::of).toList(),
            next == null ? null : next.after()));
  }

  /// Always an attachment: a browser must not run a stored page with the console's session.
  private Answer download(Call call) throws IOException, StorageFailure {
    var objects = objects(call);
    var file = objects.file(fileId(call));
    var name = file.path().substring(file.path().lastIndexOf('/') + 1);
    var encoded =
        URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20").replace("*", "%2A");
    return Answer.flowing("application/octet-stream", out -> send(objects, file, out))
        .keeping(FileView.of(file))
        .with("Content-Security-Policy", "sandbox; default-src 'none'")
        .with("Content-Length", Long.toString(file.sizeBytes()))
        .with("Content-Disposition", "attachment; filename*=UTF-8''" + encoded);
  }

  private static void send(ObjectService objects, FileVersion file, OutputStream out)
      throws IOException {
    try {
      objects.download(file, out);
    } catch (StorageFailure failure) {
      throw HttpProblem.of(failure);
    }
  }

  private Answer deleteFile(Call call) throws StorageFailure, IOException {
    objects(call).delete(fileId(call));
    return Answer.nothing();
  }

  private static long fileId(Call call) throws IOException {
    var text = call.segment("file");
    if (!text.matches("\\d{1,18}")) {
      throw new StorageException.InvalidArgument("invalid file ID: expected a number from the directory listing");
    }
    return Long.parseLong(text);
  }

  private Answer createKey(Call call) throws StorageFailure, IOException {
    var wanted = call.body(AccessKeyRequest.class);
    var seconds = wanted.validForSeconds();
    if (seconds != null && (seconds < 1 || seconds > MAX_KEY_LIFETIME.toSeconds())) {
      throw new StorageException.InvalidArgument(
          "'validForSeconds' must be between one second and 100 years");
    }
    var issued =
        keys(call)
            .create(
                wanted.name(),
                wanted.role(),
                Objects.requireNonNullElse(wanted.prefixes(), List.of()),
                seconds == null ? null : Duration.ofSeconds(seconds));
    return Answer.ok(issued).keeping(issued.key());
  }

  private Answer confirmKey(Call call) throws StorageFailure, IOException {
    keys(call).confirm(call.segment("key"));
    return Answer.nothing();
  }

  private Answer revokeKey(Call call) throws StorageFailure, IOException {
    keys(call).revoke(call.segment("key"));
    return Answer.nothing();
  }

  private ObjectService objects(Call call) throws StorageFailure, IOException {
    return new ObjectService(cluster(call));
  }

  private AccessKeyService keys(Call call) throws StorageFailure, IOException {
    return new AccessKeyService(cluster(call));
  }

  private ChosenCluster cluster(Call call) throws StorageFailure, IOException {
    return ChosenCluster.of(CallRequester.context(systems, call), call.segment("system"));
  }
}
