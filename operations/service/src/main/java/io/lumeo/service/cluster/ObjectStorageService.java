package io.lumeo.service.cluster;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.driver.ClusterAdmin;
import io.lumeo.cluster.files.VersionedFileStore;
import io.lumeo.cluster.protocol.files.BucketQuota;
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

/// The files of a cluster as S3 buckets and objects. The caller audits the changes of objects.
public record ObjectStorageService(SelectedCluster cluster) {

  /// A bucket.
  ///
  /// @param createdAt null for a top-level directory that was not created as a bucket
  /// @param quotaBytes null without a quota
  /// @param usedBytes what counts against the quota; null without one, and until the bucket's files
  ///   are counted
  /// @param publicPrefixes of the keys that anyone may download; `/` for all
  public record BucketView(
      String name,
      @Nullable Instant createdAt,
      boolean keepsVersions,
      @Nullable Long quotaBytes,
      @Nullable Long usedBytes,
      List<String> publicPrefixes) {}

  /// New settings of a bucket. Null components are left unchanged.
  ///
  /// @param quotaBytes 0 removes the quota
  /// @param publicPrefixes replace all earlier ones; `/` stands for the whole bucket
  public record BucketUpdate(@Nullable Long quotaBytes, @Nullable List<String> publicPrefixes) {}

  /// Lists the buckets.
  public List<BucketView> buckets() throws IOException {
    return withFiles(files -> {
      var buckets = buckets(files);
      var views = new ArrayList<BucketView>();
      for (var bucket : buckets.all().entrySet()) {
        views.add(view(buckets, bucket.getKey(), bucket.getValue()));
      }
      return views;
    });
  }

  /// Creates a bucket.
  ///
  /// @throws IOException if this is a dry run
  public void createBucket(String name) throws IOException {
    changeBucket(
        "s3-bucket.create",
        name,
        "create the bucket " + name,
        files -> {
          buckets(files).add(name);
          return name;
        });
  }

  /// Sets the quota or the public prefixes of a bucket.
  ///
  /// @throws StorageException.NotFound if it does not exist
  public BucketView updateBucket(String name, BucketUpdate update) throws IOException {
    var quotaBytes = update.quotaBytes();
    var prefixes = update.publicPrefixes();
    if ((quotaBytes == null && prefixes == null) || (quotaBytes != null && quotaBytes < 0)) {
      throw new StorageException.InvalidArgument(
          "specify a quota of 0 or more, or the public prefixes");
    }
    // A script's unset variable must not publish the bucket.
    if (prefixes != null && prefixes.contains("")) {
      throw new StorageException.InvalidArgument(
          "a public prefix must not be empty; write / for the whole bucket");
    }
    return changeBucket(
        "s3-bucket.update",
        name,
        "set %s of the bucket %s".formatted(describe(update), name),
        files -> {
          var buckets = buckets(files);
          if (!buckets.exists(name)) {
            throw new StorageException.NotFound("bucket '%s' does not exist".formatted(name));
          }
          if (prefixes != null) {
            buckets.setPublicPrefixes(
                name, prefixes.stream().map(FileNameResolver::path).distinct().toList());
          }
          if (quotaBytes != null) {
            buckets.setQuota(name, quotaBytes);
          }
          return view(buckets, name, buckets.all().getOrDefault(name, Instant.EPOCH));
        });
  }

  /// Deletes an empty bucket.
  ///
  /// @throws IOException if this is a dry run
  public void deleteBucket(String name) throws IOException {
    changeBucket(
        "s3-bucket.delete",
        name,
        "delete the bucket " + name,
        files -> {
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

  private static BucketView view(BucketManager buckets, String name, Instant createdAt)
      throws IOException {
    var quota = buckets.quota(name);
    return new BucketView(
        name,
        createdAt.equals(Instant.EPOCH) ? null : createdAt,
        buckets.keepsVersions(name),
        quota.map(BucketQuota::limitBytes).orElse(null),
        quota.filter(it -> it.countedThrough() == null).map(BucketQuota::usedBytes).orElse(null),
        buckets.publicPrefixes(name).prefixes().stream()
            .map(prefix -> prefix.isEmpty() || prefix.startsWith("/") ? "/" + prefix : prefix)
            .toList());
  }

  private static String describe(BucketUpdate update) {
    var settings = new ArrayList<String>();
    if (update.quotaBytes() != null) {
      settings.add("quota=" + update.quotaBytes());
    }
    if (update.publicPrefixes() != null) {
      settings.add("public=" + update.publicPrefixes());
    }
    return String.join(" and ", settings);
  }

  private <T> T changeBucket(
      String verb, String name, String description, ClusterAdmin.FileTask<T> work)
      throws IOException {
    return cluster.change(
        verb,
        "s3-buckets/" + name,
        description,
        () -> {
          try {
            return cluster.administration().withFiles(description, work);
          } catch (IOException e) {
            throw ClusterAdmin.failure(description, e);
          }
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
