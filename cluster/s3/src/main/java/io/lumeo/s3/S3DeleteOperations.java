package io.lumeo.s3;

import io.lumeo.cluster.files.VersionedFileStore;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.S3ObjectMetadata;
import io.lumeo.http.UserRole;
import io.lumeo.s3.S3Exception.Code;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Implements the S3 delete operations. Only administrators can delete versions, so a stolen
/// operator key cannot destroy data while versioning is enabled.
final class S3DeleteOperations {
  private static final int MAX_OBJECTS = 1000;

  /// For all requests together. The masters commit concurrent changes in one batch.
  private static final int CONCURRENT_KEYS = 100;

  private static final ExecutorService THREADS = newThreadPool();

  private final VersionedFileStore files;
  private final BucketManager buckets;
  private final ObjectVersionResolver versions;

  /// An object or version to delete.
  ///
  /// @param etag the expected ETag; the size and the modification time (in whole seconds) are
  ///   conditions too
  private record DeleteTarget(
      String key,
      @Nullable String version,
      @Nullable String etag,
      @Nullable String sizeBytes,
      @Nullable String modifiedAt) {
    boolean hasConditions() {
      return sizeBytes != null || modifiedAt != null || !isAnyEtag();
    }

    void requireMatch(FileVersion file) throws S3Exception {
      var modified = Optional.of(ConditionalHeaders.modified(file));
      if ((hasConditions() && file.deleteMarker())
          || (etag != null
              && !isAnyEtag()
              && !ConditionalHeaders.unquoted(etag).equals(file.etag()))
          || (sizeBytes != null && !sizeBytes.equals(Long.toString(file.sizeBytes())))
          || (modifiedAt != null && !HttpDate.parse(modifiedAt).equals(modified))) {
        throw ConditionalHeaders.preconditionFailed();
      }
    }

    private boolean isAnyEtag() {
      return etag == null || ConditionalHeaders.unquoted(etag).equals("*");
    }
  }

  S3DeleteOperations(
      VersionedFileStore files, BucketManager buckets, ObjectVersionResolver versions) {
    this.files = files;
    this.buckets = buckets;
    this.versions = versions;
  }

  S3Response deleteObject(S3RequestContext call) throws IOException {
    var request = call.request();
    var target =
        new DeleteTarget(
            call.key(),
            request.query().get("versionId"),
            request.headers().get("if-match"),
            request.headers().get("x-amz-if-match-size"),
            request.headers().get("x-amz-if-match-last-modified-time"));
    var response = S3Response.empty(204);
    var versioning = begin(call);
    return delete(call, target, versioning)
        .map(file ->
            response
                .with(ObjectVersionResolver.HEADER, versioning.idOf(file))
                .with(
                    file.deleteMarker()
                        ? Map.of(ObjectVersionResolver.MARKER_HEADER, "true")
                        : Map.of()))
        .orElse(response);
  }

  /// A cluster failure aborts the request, which is safe to retry.
  S3Response deleteObjects(S3RequestContext call) throws IOException {
    var versioning = begin(call);
    var list = call.xmlBody("Delete");
    var objects = list.all("Object");
    if (objects.isEmpty() || objects.size() > MAX_OBJECTS) {
      throw XmlElement.malformed("expected 1 to %d objects".formatted(MAX_OBJECTS));
    }
    boolean quiet = list.text("Quiet").orElse("").equals("true");
    var result = XmlBuilder.result("DeleteResult");
    var byKey =
        objects.stream()
            .map(object ->
                new DeleteTarget(
                    object.text("Key").orElse(""),
                    object.text("VersionId").orElse(null),
                    object.text("ETag").orElse(null),
                    object.text("Size").orElse(null),
                    object.text("LastModifiedTime").orElse(null)))
            .collect(
                Collectors.groupingBy(DeleteTarget::key, LinkedHashMap::new, Collectors.toList()));
    deleteConcurrently(byKey.values(), targets -> deleteInOrder(call, targets, versioning, quiet))
        .forEach(result::add);
    return S3Response.of(result);
  }

  /// Returns the entries of all keys in their order. After a failure no further key is begun.
  private List<XmlBuilder> deleteConcurrently(
      Collection<List<DeleteTarget>> keys, Function<List<DeleteTarget>, List<XmlBuilder>> delete)
      throws IOException {
    var hasFailed = new AtomicBoolean();
    var tasks = new ArrayList<Callable<List<XmlBuilder>>>();
    for (var targets : keys) {
      tasks.add(() -> {
        try {
          return hasFailed.get() ? List.of() : delete.apply(targets);
        } catch (RuntimeException e) {
          hasFailed.set(true);
          throw e;
        }
      });
    }
    try {
      var entries = new ArrayList<XmlBuilder>();
      for (var task : THREADS.invokeAll(tasks)) {
        entries.addAll(task.get());
      }
      return entries;
    } catch (ExecutionException e) {
      if (e.getCause() instanceof UncheckedIOException failure) {
        throw failure.getCause();
      }
      throw new IllegalStateException("cannot delete the objects", e);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while deleting objects");
    }
  }

  /// The threads end when they are idle, so the pool needs no shutdown.
  private static ExecutorService newThreadPool() {
    var pool =
        new ThreadPoolExecutor(
            CONCURRENT_KEYS,
            CONCURRENT_KEYS,
            10,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            Thread.ofPlatform().daemon().name("s3-delete").factory());
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  /// Returns the entries of the response.
  private List<XmlBuilder> deleteInOrder(
      S3RequestContext call,
      List<DeleteTarget> targets,
      BucketVersioning versioning,
      boolean quiet) {
    var entries = new ArrayList<XmlBuilder>();
    for (var target : targets) {
      try {
        var marker = deleteAndLog(call, target, versioning).filter(FileVersion::deleteMarker);
        var deleted = entry("Deleted", target);
        marker.ifPresent(it ->
            deleted.add("DeleteMarker", true).add("DeleteMarkerVersionId", versioning.idOf(it)));
        if (!quiet) {
          entries.add(deleted);
        }
      } catch (S3Exception e) {
        entries.add(
            entry("Error", target).add("Code", e.code().text).add("Message", e.getMessage()));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return entries;
  }

  private BucketVersioning begin(S3RequestContext call) throws IOException {
    call.requireBucketAccess(UserRole.OPERATOR);
    buckets.requireAndRegister(call.bucket());
    return buckets.versioning(call.bucket());
  }

  private Optional<FileVersion> deleteAndLog(
      S3RequestContext call, DeleteTarget target, BucketVersioning versioning) throws IOException {
    var path = call.bucket() + "/" + target.key();
    try {
      var deleted = delete(call, target, versioning);
      call.logger().logDeletion(path, target.version(), null);
      return deleted;
    } catch (IOException e) {
      call.logger().logDeletion(path, target.version(), S3Exception.of(e));
      throw e;
    }
  }

  /// Returns the deleted version or the new delete marker.
  private Optional<FileVersion> delete(
      S3RequestContext call, DeleteTarget target, BucketVersioning versioning) throws IOException {
    if (target.key().isEmpty()) {
      throw Code.INVALID_ARGUMENT.exception("an object key must not be empty");
    }
    var version = target.version();
    if (!versioning.isOff() && version != null) {
      var path = call.authorizedPath(UserRole.ADMINISTRATOR, call.bucket(), target.key());
      return purge(versions.findById(versioning, path, version), target, call.bypassesGovernance());
    }
    var path = call.authorizedPath(UserRole.OPERATOR, call.bucket(), target.key());
    if (version != null && !version.equals(ObjectVersionResolver.NULL)) {
      throw Code.INVALID_ARGUMENT.exception("the bucket is not versioned");
    }
    var precondition = FilePrecondition.NONE;
    if (target.etag() != null || target.hasConditions()) {
      var found =
          files
              .head(path)
              .filter(
                  file -> !(file.deleteMarker() && versioning.isOff()) && file.trashed() == null);
      if (found.isEmpty()) {
        return Optional.empty();
      }
      target.requireMatch(found.get());
      if (target.hasConditions()) {
        precondition = new FilePrecondition.HasEtag(found.get().etag());
      }
    }
    try {
      var marker =
          files
              .delete(path, precondition)
              .filter(it -> !versioning.isOff() && it.trashed() == null);
      if (marker.isPresent()) {
        versions.replaceNull(versioning, marker.get());
      }
      return marker;
    } catch (ClusterException e) {
      if (e.code() == ClusterException.Code.NOT_FOUND) {
        return Optional.empty(); // already deleted
      }
      throw e.code() == ClusterException.Code.STALE ? ConditionalHeaders.preconditionFailed() : e;
    }
  }

  /// Deletes the oldest first, so that an interruption cannot make an old version current.
  private Optional<FileVersion> purge(
      List<FileVersion> found, DeleteTarget target, boolean bypassGovernance) throws IOException {
    if (!found.isEmpty()) {
      target.requireMatch(found.getFirst());
    }
    for (var file : found.reversed()) {
      Code.ACCESS_DENIED.ifRefused(() -> purge(file, bypassGovernance));
    }
    return found.stream().findFirst();
  }

  /// Some clients always ask to bypass. That is audited, so it is passed on only for a version with
  /// a retention.
  private void purge(FileVersion file, boolean bypassGovernance) throws IOException {
    if (bypassGovernance && S3ObjectMetadata.retention(file.metadata()).isPresent()) {
      files.apply(new ClusterFileChange.PurgeBypassingGovernance(file.id()));
    } else {
      files.purge(file.id());
    }
  }

  private static XmlBuilder entry(String element, DeleteTarget target) {
    return new XmlBuilder(element).add("Key", target.key()).add("VersionId", target.version());
  }
}
