package io.lumeo.s3;

import io.lumeo.cluster.files.VersionedFileStore;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.http.PercentEncoding;
import io.lumeo.http.UserRole;
import io.lumeo.s3.S3Exception.Code;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Resolves the object version that a request refers to. A version ID is the number assigned by the
/// masters, or `null` if versioning was not enabled at the time (see [BucketVersioning]).
final class ObjectVersionResolver {
  static final String NULL = "null";
  static final String HEADER = "x-amz-version-id";
  static final String MARKER_HEADER = "x-amz-delete-marker";
  static final String COPY_SOURCE = "x-amz-copy-source";
  private static final int MAX_ATTEMPTS = 8;

  private final VersionedFileStore files;
  private final BucketManager buckets;

  interface VersionHandler {
    S3Response handle(FileVersion file) throws IOException;
  }

  ObjectVersionResolver(VersionedFileStore files, BucketManager buckets) {
    this.files = files;
    this.buckets = buckets;
  }

  static long parseId(String text) throws S3Exception {
    if (!text.matches("[1-9]\\d{0,17}")) {
      throw Code.INVALID_ARGUMENT.exception("invalid version ID");
    }
    return Long.parseLong(text);
  }

  /// The object that a call reads.
  FileVersion target(S3RequestContext call) throws IOException {
    return requireVersion(
        call.bucket(),
        call.authorizedPath(UserRole.VIEWER),
        call.request().query().get("versionId"));
  }

  /// The object that a call copies, if its conditions hold.
  FileVersion source(S3RequestContext call) throws IOException {
    var parts = call.request().header(COPY_SOURCE).orElse("").split("\\?", 2);
    var names = PercentEncoding.decode(parts[0]).replaceFirst("^/", "").split("/", 2);
    if (names.length < 2 || names[1].isEmpty() || !BucketManager.isValidName(names[0])) {
      throw Code.INVALID_ARGUMENT.exception("invalid copy source: expected BUCKET/KEY");
    }
    var version = parts.length == 2 ? PercentEncoding.parameters(parts[1]).get("versionId") : null;
    var file =
        requireVersion(names[0], call.authorizedPath(UserRole.VIEWER, names[0], names[1]), version);
    var conditions = new ConditionalHeaders(call.request(), COPY_SOURCE + "-");
    conditions.requireMatch(file);
    if (conditions.isNotModified(file)) {
      throw ConditionalHeaders.preconditionFailed();
    }
    return file;
  }

  /// Resolves an object and runs the handler, retrying if the object is replaced in between. A read
  /// that races with a write thus sees either the old or the new object.
  S3Response resolveAndRun(ClusterCallable<FileVersion> find, VersionHandler handler)
      throws IOException {
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      var file = find.run();
      try {
        return handler.handle(file);
      } catch (ClusterException e) {
        if (e.code() != ClusterException.Code.NOT_FOUND || files.version(file.id()).isPresent()) {
          throw e;
        }
      }
    }
    throw Code.SLOW_DOWN.exception(
        "the object is being overwritten faster than it can be read; try again");
  }

  /// Returns the versions and delete markers with this ID, newest first. IDs are cluster-wide, so
  /// the path must match too. Several can be `null` if 0.2.0 has left some in the trash, or if a
  /// write was interrupted before it removed the previous one.
  List<FileVersion> findById(BucketVersioning versioning, String path, String version)
      throws IOException {
    if (!version.equals(NULL)) {
      return files
          .version(parseId(version))
          .filter(it -> it.path().equals(path) && it.trashed() == null)
          .stream()
          .toList();
    }
    var found = new ArrayList<FileVersion>();
    for (var query =
            FileListingQuery.of(FileListingQuery.Scope.VERSIONS, path, "").excludingTrash();
        query != null; ) {
      var page = files.list(query);
      page.files().stream()
          .filter(file -> file.path().equals(path) && versioning.isNull(file))
          .forEach(found::add);
      var next = page.next();
      query = next != null && next.after().equals(path) ? next : null;
    }
    return found;
  }

  /// Returns the metadata that a new version needs.
  Map<String, String> beginWrite(String bucket, String path) throws IOException {
    return buckets.versioningHistory(bucket).nullMarker(path);
  }

  /// Completes a write and returns the version ID header.
  Map<String, String> finishWrite(FileVersion file) throws IOException {
    var versioning = versioningOf(file);
    replaceNull(versioning, file);
    return header(HEADER, versioning, file);
  }

  /// While versioning is suspended, a new version or delete marker replaces the `null` version.
  void replaceNull(BucketVersioning versioning, FileVersion file) throws IOException {
    if (versioning.isSuspended() && versioning.isNull(file)) {
      for (var old : findById(versioning, file.path(), NULL)) {
        if (old.id() < file.id()) {
          files.purge(old.id());
        }
      }
    }
  }

  /// Returns the version ID header, unless the ID is `null`.
  Map<String, String> header(String name, FileVersion file) throws IOException {
    return header(name, versioningOf(file), file);
  }

  private static Map<String, String> header(
      String name, BucketVersioning versioning, FileVersion file) {
    return versioning.isNull(file) ? Map.of() : Map.of(name, versioning.idOf(file));
  }

  private BucketVersioning versioningOf(FileVersion file) throws IOException {
    return buckets.versioning(file.path().substring(0, file.path().indexOf('/')));
  }

  private FileVersion requireVersion(String bucket, String path, @Nullable String version)
      throws IOException {
    var found =
        version == null ? files.head(path) : find(buckets.versioning(bucket), path, version);
    if (found.isPresent() && !found.get().deleteMarker()) {
      return found.get();
    }
    buckets.require(bucket);
    var versioning = buckets.versioning(bucket);
    if (found.isPresent() && !versioning.isOff() && found.get().trashed() == null) {
      throw new S3Exception(
          version == null ? Code.NO_SUCH_KEY : Code.METHOD_NOT_ALLOWED,
          "this version of the object is a delete marker",
          Map.of(MARKER_HEADER, "true", HEADER, versioning.idOf(found.get())));
    }
    throw version == null
        ? new S3Exception(
            Code.NO_SUCH_KEY, "the object does not exist", Map.of(MARKER_HEADER, "false"))
        : Code.NO_SUCH_VERSION.exception("the object version does not exist");
  }

  private Optional<FileVersion> find(BucketVersioning versioning, String path, String version)
      throws IOException {
    if (versioning.isOff()) {
      return version.equals(NULL) ? files.head(path) : Optional.empty();
    }
    return findById(versioning, path, version).stream().findFirst();
  }
}
