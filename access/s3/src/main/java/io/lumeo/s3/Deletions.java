package io.lumeo.s3;

import io.lumeo.accounts.Role;
import io.lumeo.cluster.files.FileStore;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.FileVersion;
import io.lumeo.cluster.protocol.Precondition;
import io.lumeo.s3.S3Exception.Code;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Deletes objects and versions. Only an administrator removes a version, so an operator's key that
/// is stolen cannot destroy what a versioned bucket has.
final class Deletions {
  private static final int MAX_OBJECTS = 1000;

  private final FileStore files;
  private final Buckets buckets;
  private final Versions versions;

  /// What is to be deleted.
  ///
  /// @param etag that it must have
  private record Target(String key, @Nullable String version, @Nullable String etag) {}

  Deletions(FileStore files, Buckets buckets, Versions versions) {
    this.files = files;
    this.buckets = buckets;
    this.versions = versions;
  }

  Response one(Call call) throws IOException {
    var request = call.request();
    var target =
        new Target(call.key(), request.query().get("versionId"), request.headers().get("if-match"));
    var response = Response.empty(204);
    return delete(call, target, begin(call))
        .map(file ->
            response
                .with(Versions.HEADER, Long.toString(file.id()))
                .with(Versions.MARKER_HEADER, Boolean.toString(file.deleteMarker())))
        .orElse(response);
  }

  /// A failure of the cluster ends the request; to repeat it does no harm.
  Response many(Call call) throws IOException {
    boolean versioned = begin(call);
    var list = Element.read(call.payload().checksummed(null, _ -> {}), "Delete");
    var objects = list.all("Object");
    if (objects.isEmpty() || objects.size() > MAX_OBJECTS) {
      throw Element.malformed("it must name 1 to %d objects".formatted(MAX_OBJECTS));
    }
    if (objects.stream()
        .anyMatch(it -> it.text("Size").or(() -> it.text("LastModifiedTime")).isPresent())) {
      throw Code.NOT_IMPLEMENTED.because("the only condition of a deletion is the ETag");
    }
    boolean quiet = list.text("Quiet").orElse("").equals("true");
    var result = Xml.result("DeleteResult");
    for (var object : objects) {
      var target =
          new Target(
              object.text("Key").orElse(""),
              object.text("VersionId").orElse(null),
              object.text("ETag").orElse(null));
      try {
        var marker = delete(call, target, versioned).filter(FileVersion::deleteMarker);
        var deleted = entry("Deleted", target);
        marker.ifPresent(
            it -> deleted.add("DeleteMarker", true).add("DeleteMarkerVersionId", it.id()));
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

  /// Whether the bucket is versioned.
  private boolean begin(Call call) throws IOException {
    call.requireTouches(Role.OPERATOR);
    buckets.requireAndKeep(call.bucket());
    return buckets.isVersioned(call.bucket());
  }

  /// Gives the version that was removed, or the delete marker that was made.
  private Optional<FileVersion> delete(Call call, Target target, boolean versioned)
      throws IOException {
    if (target.key().isEmpty()) {
      throw Code.INVALID_ARGUMENT.because("a key is empty");
    }
    var version = target.version();
    var etag = target.etag() == null ? "*" : Conditions.unquoted(target.etag());
    if (versioned && version != null) {
      return purge(call.path(Role.ADMINISTRATOR, call.bucket(), target.key()), version, etag);
    }
    var path = call.path(Role.OPERATOR, call.bucket(), target.key());
    if (version != null && !version.equals(Versions.NULL)) {
      throw Code.INVALID_ARGUMENT.because("the bucket is not versioned");
    }
    try {
      return files
          .delete(path, etag.equals("*") ? Precondition.NONE : new Precondition.HasEtag(etag))
          .filter(_ -> versioned);
    } catch (ClusterException e) {
      if (e.code() == ClusterException.Code.NOT_FOUND) {
        return Optional.empty(); // it is gone, as was wanted
      }
      throw e.code() == ClusterException.Code.STALE ? Conditions.failed() : e;
    }
  }

  private Optional<FileVersion> purge(String path, String version, String etag) throws IOException {
    var found = versions.numbered(path, version);
    if (found.isPresent()) {
      if (!etag.equals("*") && !etag.equals(found.get().etag())) {
        throw Conditions.failed();
      }
      files.purge(found.get().id());
    }
    return found;
  }

  private static Xml entry(String element, Target target) {
    return new Xml(element).add("Key", target.key()).add("VersionId", target.version());
  }
}
