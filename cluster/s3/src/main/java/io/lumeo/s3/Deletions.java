package io.lumeo.s3;

import io.lumeo.cluster.files.FileStore;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.Precondition;
import io.lumeo.http.UserRole;
import io.lumeo.s3.S3Exception.Code;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Implements the S3 delete operations. Only administrators can delete versions, so a stolen
/// operator key cannot destroy data while versioning is enabled.
final class Deletions {
  private static final int MAX_OBJECTS = 1000;

  private final FileStore files;
  private final Buckets buckets;
  private final Versions versions;

  /// An object or version to delete.
  ///
  /// @param etag the expected ETag; the size and the modification time (in whole seconds) are
  ///     conditions too
  private record Target(
      String key,
      @Nullable String version,
      @Nullable String etag,
      @Nullable String sizeBytes,
      @Nullable String modifiedAt) {
    boolean hasConditions() {
      return sizeBytes != null || modifiedAt != null || !isAnyEtag();
    }

    void requireMatch(FileVersion file) throws S3Exception {
      var modified = Optional.of(Conditions.modified(file));
      if ((hasConditions() && file.deleteMarker())
          || (etag != null && !isAnyEtag() && !Conditions.unquoted(etag).equals(file.etag()))
          || (sizeBytes != null && !sizeBytes.equals(Long.toString(file.sizeBytes())))
          || (modifiedAt != null && !HttpDate.parse(modifiedAt).equals(modified))) {
        throw Conditions.failed();
      }
    }

    private boolean isAnyEtag() {
      return etag == null || Conditions.unquoted(etag).equals("*");
    }
  }

  Deletions(FileStore files, Buckets buckets, Versions versions) {
    this.files = files;
    this.buckets = buckets;
    this.versions = versions;
  }

  Response one(Call call) throws IOException {
    var request = call.request();
    var target =
        new Target(
            call.key(),
            request.query().get("versionId"),
            request.headers().get("if-match"),
            request.headers().get("x-amz-if-match-size"),
            request.headers().get("x-amz-if-match-last-modified-time"));
    var response = Response.empty(204);
    var versioning = begin(call);
    return delete(call, target, versioning)
        .map(file ->
            response
                .with(Versions.HEADER, versioning.idOf(file))
                .with(file.deleteMarker() ? Map.of(Versions.MARKER_HEADER, "true") : Map.of()))
        .orElse(response);
  }

  /// A cluster failure aborts the request, which is safe to retry.
  Response many(Call call) throws IOException {
    var versioning = begin(call);
    var list = Element.read(call.payload().checksummed(null, _ -> {}), "Delete");
    var objects = list.all("Object");
    if (objects.isEmpty() || objects.size() > MAX_OBJECTS) {
      throw Element.malformed("expected 1 to %d objects".formatted(MAX_OBJECTS));
    }
    boolean quiet = list.text("Quiet").orElse("").equals("true");
    var result = Xml.result("DeleteResult");
    for (var object : objects) {
      var target =
          new Target(
              object.text("Key").orElse(""),
              object.text("VersionId").orElse(null),
              object.text("ETag").orElse(null),
              object.text("Size").orElse(null),
              object.text("LastModifiedTime").orElse(null));
      try {
        var marker = deleteAndLog(call, target, versioning).filter(FileVersion::deleteMarker);
        var deleted = entry("Deleted", target);
        marker.ifPresent(it ->
            deleted.add("DeleteMarker", true).add("DeleteMarkerVersionId", versioning.idOf(it)));
        if (!quiet) {
          result.add(deleted);
        }
      } catch (S3Exception e) {
        result.add(
            entry("Error", target).add("Code", e.code().text).add("Message", e.getMessage()));
      }
    }
    return Response.of(result);
  }

  private Versioning begin(Call call) throws IOException {
    call.requireTouches(UserRole.OPERATOR);
    buckets.requireAndKeep(call.bucket());
    return buckets.versioning(call.bucket());
  }

  private Optional<FileVersion> deleteAndLog(Call call, Target target, Versioning versioning)
      throws IOException {
    var path = call.bucket() + "/" + target.key();
    try {
      var deleted = delete(call, target, versioning);
      call.logged().deletion(path, target.version(), null);
      return deleted;
    } catch (IOException e) {
      call.logged().deletion(path, target.version(), S3Exception.of(e));
      throw e;
    }
  }

  /// Returns the deleted version or the new delete marker.
  private Optional<FileVersion> delete(Call call, Target target, Versioning versioning)
      throws IOException {
    if (target.key().isEmpty()) {
      throw Code.INVALID_ARGUMENT.because("an object key must not be empty");
    }
    var version = target.version();
    if (!versioning.isOff() && version != null) {
      var path = call.path(UserRole.ADMINISTRATOR, call.bucket(), target.key());
      return purge(versions.named(versioning, path, version), target);
    }
    var path = call.path(UserRole.OPERATOR, call.bucket(), target.key());
    if (version != null && !version.equals(Versions.NULL)) {
      throw Code.INVALID_ARGUMENT.because("the bucket is not versioned");
    }
    var precondition = Precondition.NONE;
    if (target.etag() != null || target.hasConditions()) {
      var found = files.head(path).filter(file -> !(file.deleteMarker() && versioning.isOff()));
      if (found.isEmpty()) {
        return Optional.empty();
      }
      target.requireMatch(found.get());
      if (target.hasConditions()) {
        precondition = new Precondition.HasEtag(found.get().etag());
      }
    }
    try {
      var marker = files.delete(path, precondition).filter(_ -> !versioning.isOff());
      if (marker.isPresent()) {
        versions.replaceNull(versioning, marker.get());
      }
      return marker;
    } catch (ClusterException e) {
      if (e.code() == ClusterException.Code.NOT_FOUND) {
        return Optional.empty(); // already deleted
      }
      throw e.code() == ClusterException.Code.STALE ? Conditions.failed() : e;
    }
  }

  /// Deletes the oldest first, so that an interruption cannot make an old version current.
  private Optional<FileVersion> purge(List<FileVersion> found, Target target) throws IOException {
    if (!found.isEmpty()) {
      target.requireMatch(found.getFirst());
    }
    for (var file : found.reversed()) {
      files.purge(file.id());
    }
    return found.stream().findFirst();
  }

  private static Xml entry(String element, Target target) {
    return new Xml(element).add("Key", target.key()).add("VersionId", target.version());
  }
}
