package io.lumeo.s3;

import io.lumeo.cluster.files.FileStore;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.files.FileQuery;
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
/// masters, or `null` if versioning was not enabled at the time (see [Versioning]).
final class Versions {
  static final String NULL = "null";
  static final String HEADER = "x-amz-version-id";
  static final String MARKER_HEADER = "x-amz-delete-marker";
  static final String COPY_SOURCE = "x-amz-copy-source";
  private static final int ATTEMPTS = 8;

  private final FileStore files;
  private final Buckets buckets;

  interface Use {
    Response of(FileVersion file) throws IOException;
  }

  Versions(FileStore files, Buckets buckets) {
    this.files = files;
    this.buckets = buckets;
  }

  static long id(String text) throws S3Exception {
    if (!text.matches("[1-9]\\d{0,17}")) {
      throw Code.INVALID_ARGUMENT.because("invalid version ID");
    }
    return Long.parseLong(text);
  }

  /// The object that a call reads.
  FileVersion target(Call call) throws IOException {
    return existing(call.bucket(), call.path(UserRole.VIEWER), call.request().query().get("versionId"));
  }

  /// The object that a call copies, if its conditions hold.
  FileVersion source(Call call) throws IOException {
    var sides = call.request().header(COPY_SOURCE).orElse("").split("\\?", 2);
    var names = PercentEncoding.decode(sides[0]).replaceFirst("^/", "").split("/", 2);
    if (names.length < 2 || names[1].isEmpty() || !Buckets.isName(names[0])) {
      throw Code.INVALID_ARGUMENT.because("invalid copy source: expected BUCKET/KEY");
    }
    var version = sides.length == 2 ? PercentEncoding.parameters(sides[1]).get("versionId") : null;
    var file = existing(names[0], call.path(UserRole.VIEWER, names[0], names[1]), version);
    var conditions = new Conditions(call.request(), COPY_SOURCE + "-");
    conditions.requireMatch(file);
    if (conditions.isNotModified(file)) {
      throw Conditions.failed();
    }
    return file;
  }

  /// Resolves an object and runs the handler, retrying if the object is replaced in between. A read
  /// that races with a write thus sees either the old or the new object.
  Response use(Step<FileVersion> find, Use use) throws IOException {
    for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
      var file = find.run();
      try {
        return use.of(file);
      } catch (ClusterException e) {
        if (e.code() != ClusterException.Code.NOT_FOUND || files.version(file.id()).isPresent()) {
          throw e;
        }
      }
    }
    throw Code.SLOW_DOWN.because("the object is being overwritten faster than it can be read; try again");
  }

  /// Returns the versions and delete markers with this ID, newest first. IDs are cluster-wide, so
  /// the path must match too. Several can be `null` if some were in the trash, or if a write was
  /// interrupted before it removed the previous one.
  List<FileVersion> named(Versioning versioning, String path, String version) throws IOException {
    if (!version.equals(NULL)) {
      return files.version(id(version)).filter(it -> it.path().equals(path)).stream().toList();
    }
    var found = new ArrayList<FileVersion>();
    for (var query = FileQuery.of(FileQuery.Scope.VERSIONS, path, ""); query != null; ) {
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
  Map<String, String> mark(String bucket, String path) throws IOException {
    return buckets.switches(bucket).mark(path);
  }

  /// Completes a write and returns the version ID header.
  Map<String, String> written(FileVersion file) throws IOException {
    var versioning = versioningOf(file);
    replaceNull(versioning, file);
    return header(HEADER, versioning, file);
  }

  /// While versioning is suspended, a new version or delete marker replaces the `null` version.
  void replaceNull(Versioning versioning, FileVersion file) throws IOException {
    if (versioning.isSuspended() && versioning.isNull(file)) {
      for (var old : named(versioning, file.path(), NULL)) {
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

  private static Map<String, String> header(String name, Versioning versioning, FileVersion file) {
    return versioning.isNull(file) ? Map.of() : Map.of(name, versioning.idOf(file));
  }

  private Versioning versioningOf(FileVersion file) throws IOException {
    return buckets.versioning(file.path().substring(0, file.path().indexOf('/')));
  }

  private FileVersion existing(String bucket, String path, @Nullable String version)
      throws IOException {
    var found =
        version == null ? files.head(path) : find(buckets.versioning(bucket), path, version);
    if (found.isPresent() && !found.get().deleteMarker()) {
      return found.get();
    }
    buckets.require(bucket);
    var versioning = buckets.versioning(bucket);
    if (found.isPresent() && !versioning.isOff()) {
      throw new S3Exception(
          version == null ? Code.NO_SUCH_KEY : Code.METHOD_NOT_ALLOWED,
          "this version of the object is a delete marker",
          Map.of(MARKER_HEADER, "true", HEADER, versioning.idOf(found.get())));
    }
    throw version == null
        ? new S3Exception(
            Code.NO_SUCH_KEY, "the object does not exist", Map.of(MARKER_HEADER, "false"))
        : Code.NO_SUCH_VERSION.because("the object version does not exist");
  }

  private Optional<FileVersion> find(Versioning versioning, String path, String version)
      throws IOException {
    if (versioning.isOff()) {
      return version.equals(NULL) ? files.head(path) : Optional.empty();
    }
    return named(versioning, path, version).stream().findFirst();
  }
}
