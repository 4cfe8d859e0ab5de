package io.lumeo.service.cluster;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.driver.ClusterAdmin;
import io.lumeo.cluster.files.VersionedFileStore;
import io.lumeo.cluster.protocol.files.FileListingPage;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.s3.BucketManager;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The files of a cluster as S3 buckets and objects. The caller audits the changes.
public record ObjectStorageService(SelectedCluster cluster) {

  /// A bucket.
  ///
  /// @param createdAt null for a top-level directory that was not created as a bucket
  public record BucketView(String name, @Nullable Instant createdAt, boolean keepsVersions) {}

  /// Lists the buckets.
  public List<BucketView> buckets() throws IOException {
    return withFiles(files -> {
      var buckets = buckets(files);
      var views = new ArrayList<BucketView>();
      for (var bucket : buckets.all().entrySet()) {
        var createdAt = bucket.getValue().equals(Instant.EPOCH) ? null : bucket.getValue();
        views.add(
            new BucketView(bucket.getKey(), createdAt, buckets.keepsVersions(bucket.getKey())));
      }
      return views;
    });
  }

  /// Creates a bucket.
  ///
  /// @throws IOException if this is a dry run
  public void createBucket(String name) throws IOException {
    change(files -> {
      buckets(files).add(name);
      return name;
    });
  }

  /// Deletes an empty bucket.
  ///
  /// @throws IOException if this is a dry run
  public void deleteBucket(String name) throws IOException {
    change(files -> {
      buckets(files).remove(name);
      return name;
    });
  }

  /// Lists one page of files.
  public FileListingPage list(FileListingQuery query) throws StorageException {
    return cluster.administration().listFiles(query, false);
  }

  /// The file whose current version has this ID.
  public FileVersion file(long id) throws IOException {
    return withFiles(files -> current(files, id));
  }

  /// Writes a file's content to a stream.
  public void download(FileVersion file, OutputStream out) throws IOException {
    withFiles(files -> {
      try (var content = files.read(file, 0, file.sizeBytes())) {
        return content.transferTo(out);
      }
    });
  }

  /// Deletes a file. An ID identifies one version, so a caller with a stale listing cannot delete a
  /// newer file.
  ///
  /// @throws IOException if this is a dry run
  public void delete(long id) throws IOException {
    change(files -> {
      var file = current(files, id);
      return files.delete(file.path(), new FilePrecondition.HasEtag(file.etag()));
    });
  }

  private static FileVersion current(VersionedFileStore files, long id) throws IOException {
    return files
        .version(id)
        .filter(file -> file.latest() && !file.deleteMarker())
        .orElseThrow(() -> FileVersion.notFound(id));
  }

  private void change(ClusterAdmin.FileTask<?> work) throws IOException {
    cluster.context().requireNoDryRun("changing a bucket or an object");
    withFiles(work);
  }

  private <T> T withFiles(ClusterAdmin.FileTask<T> work) throws IOException {
    return cluster.administration().withFiles("access the files", work);
  }

  private static BucketManager buckets(VersionedFileStore files) {
    return new BucketManager(files, InstantSource.system());
  }
}
