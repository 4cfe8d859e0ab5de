package io.lumeo.s3;

import io.lumeo.accounts.Role;
import io.lumeo.cluster.files.FileStore;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.FileVersion;
import io.lumeo.s3.S3Exception.Code;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Finds the version of an object that a request means. In a versioned bucket its id is the number
/// that the masters gave it. Elsewhere an object has only the version `null`.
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
      throw Code.INVALID_ARGUMENT.because("the version id is not one that was given");
    }
    return Long.parseLong(text);
  }

  /// The object that a call reads.
  FileVersion target(Call call) throws IOException {
    return existing(call.bucket(), call.path(Role.VIEWER), call.request().query().get("versionId"));
  }

  /// The object that a call copies, if its conditions hold.
  FileVersion source(Call call) throws IOException {
    var sides = call.request().header(COPY_SOURCE).orElse("").split("\\?", 2);
    var names = PercentCoding.decode(sides[0]).replaceFirst("^/", "").split("/", 2);
    if (names.length < 2 || names[1].isEmpty() || !Buckets.isName(names[0])) {
      throw Code.INVALID_ARGUMENT.because("write the source of a copy as BUCKET/KEY");
    }
    var version = sides.length == 2 ? Request.parameters(sides[1]).get("versionId") : null;
    var file = existing(names[0], call.path(Role.VIEWER, names[0], names[1]), version);
    var conditions = new Conditions(call.request(), COPY_SOURCE + "-");
    conditions.requireMatch(file);
    if (conditions.isNotModified(file)) {
      throw Conditions.failed();
    }
    return file;
  }

  /// Uses an object, and looks for it again if it is replaced between the two: a read that races
  /// with a write gets one of the objects, and never none.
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
    throw Code.SLOW_DOWN.because("the object is replaced faster than it can be read; try again");
  }

  /// A version or delete marker of a versioned bucket. Ids count through the whole cluster, so one
  /// of another path must not be found.
  Optional<FileVersion> numbered(String path, String version) throws IOException {
    return version.equals(NULL)
        ? Optional.empty()
        : files.version(id(version)).filter(file -> file.path().equals(path));
  }

  /// The header that names a file's version, if its bucket is versioned.
  Map<String, String> header(String name, FileVersion file) throws IOException {
    return buckets.isVersioned(file.path().substring(0, file.path().indexOf('/')))
        ? Map.of(name, Long.toString(file.id()))
        : Map.of();
  }

  private FileVersion existing(String bucket, String path, @Nullable String version)
      throws IOException {
    Optional<FileVersion> found;
    if (version != null && buckets.isVersioned(bucket)) {
      found = numbered(path, version);
    } else {
      found = version == null || version.equals(NULL) ? files.head(path) : Optional.empty();
    }
    if (found.isPresent() && !found.get().deleteMarker()) {
      return found.get();
    }
    buckets.require(bucket);
    if (found.isPresent() && buckets.isVersioned(bucket)) {
      throw new S3Exception(
          version == null ? Code.NO_SUCH_KEY : Code.METHOD_NOT_ALLOWED,
          "this version of the object is a delete marker",
          Map.of(MARKER_HEADER, "true", HEADER, Long.toString(found.get().id())));
    }
    throw version == null
        ? Code.NO_SUCH_KEY.because("there is no such object")
        : Code.NO_SUCH_VERSION.because("the object has no such version");
  }
}
