package io.lumeo.cluster.protocol.files;

import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/// A change to a cluster's files. The id of a created object is the command index of its change.
/// The masters' log stores these records as JSON, so their names and components must not change.
public sealed interface ClusterFileChange {
  /// A span whose data is flushed. If its segment has since been sealed or reattached, it is
  /// rejected with `LEASE_LOST` and must be rewritten elsewhere.
  ///
  /// @param epoch the first epoch of the attachment that wrote it
  record WrittenSpan(FileSpan span, long epoch) {}

  /// The data of a file or part: the spans of a pending upload, which is consumed, plus a final
  /// span.
  ///
  /// @param pendingSpans the expected number of spans in the pending upload; 0 if there is none
  record UploadContent(
      long pendingUpload, int pendingSpans, @Nullable WrittenSpan last, String etag) {}

  // Files

  /// Adds a span to a pending upload: data that has no path yet and is kept while its writer is
  /// alive.
  ///
  /// @param pendingUpload see [#uploadId]
  /// @param index the span's index; 0 creates the pending upload
  record AppendSpan(long pendingUpload, int index, WrittenSpan written)
      implements ClusterFileChange {

    /// Returns the id of a pending upload. Its sign tells every later leader how long to keep it.
    ///
    /// @param random a positive number
    /// @param clientWaits whether the client waits through outages, and cannot send the data again
    public static long uploadId(long random, boolean clientWaits) {
      return clientWaits ? -random : random;
    }

    /// Returns whether the client of a pending upload waits through outages.
    public static boolean clientWaits(long uploadId) {
      return uploadId < 0;
    }
  }

  record DiscardPendingUpload(long pendingUpload) implements ClusterFileChange {}

  record Put(
      String path,
      UploadContent content,
      SortedMap<String, String> metadata,
      FilePrecondition precondition)
      implements ClusterFileChange {}

  /// Creates a version that shares the spans of another.
  ///
  /// @param metadata null to keep the source's metadata
  record Copy(
      long source,
      String path,
      @Nullable SortedMap<String, String> metadata,
      FilePrecondition precondition)
      implements ClusterFileChange {}

  /// Deletes a file. Returns the id of the delete marker, or 0.
  record Delete(String path, FilePrecondition precondition) implements ClusterFileChange {}

  /// Permanently removes a version. Fails with `REFUSED` if Object Lock protects it.
  record Purge(long version) implements ClusterFileChange {}

  /// Restores a deleted file. Returns the id of the restored version.
  record Restore(String path) implements ClusterFileChange {}

  /// Purges the expired versions of the next few hundred paths following `after`.
  record ExpireVersions(String after) implements ClusterFileChange {}

  // Multipart uploads

  record BeginUpload(String path, SortedMap<String, String> metadata)
      implements ClusterFileChange {}

  record PutPart(long upload, int number, UploadContent content, String checksum)
      implements ClusterFileChange {}

  /// Creates a version from the given parts.
  ///
  /// @param partIdTotal the total of the part ids. Ids only increase, so a replaced part changes
  ///   the total, which fails with `STALE`
  record CompleteUpload(
      long upload,
      List<Integer> numbers,
      long partIdTotal,
      String etag,
      SortedMap<String, String> extraMetadata,
      FilePrecondition precondition)
      implements ClusterFileChange {}

  /// Aborts an upload.
  ///
  /// @param ifIdle abort only if no part has arrived for [MultipartUpload#IDLE_TIMEOUT], or a
  ///   lifecycle rule has expired the upload
  record AbortUpload(long upload, boolean ifIdle) implements ClusterFileChange {}

  // Rules and properties

  record SetRule(DirectoryStorageRule rule) implements ClusterFileChange {}

  /// Like [SetRule], for a change of the replica counts.
  ///
  /// @param existingFiles whether the rule's replica count also applies to the data of its existing
  ///   files
  record SetRuleReplicas(DirectoryStorageRule rule, boolean existingFiles)
      implements ClusterFileChange {}

  record RemoveRule(String prefix) implements ClusterFileChange {}

  /// Makes a top-level directory keep versions forever, unless its rule already sets a retention
  /// period. This and [EndVersioning] are the only rule changes allowed to gateways.
  ///
  /// @param bucket the directory name, without a slash
  record EnableVersioning(String bucket) implements ClusterFileChange {}

  /// Cleans up after a deleted bucket: removes its lifecycle rules and public prefixes and, if it
  /// is empty, its quota, its Object Lock configuration and a rule that is exactly as
  /// [EnableVersioning] created it.
  record EndVersioning(String bucket) implements ClusterFileChange {}

  record SetProperty(String key, @Nullable String expected, @Nullable String value)
      implements ClusterFileChange {}

  // Object Lock, tags and lifecycle rules

  /// A change for Object Lock, lifecycle rules, tags, quotas or public access.
  sealed interface S3Change extends ClusterFileChange {}

  /// Enables Object Lock until the bucket is deleted, and sets the default retention. Fails with
  /// `REFUSED` unless versioning is enabled, which it then remains.
  record ConfigureObjectLock(String bucket, ObjectLockConfig config) implements S3Change {}

  /// Sets the retention of a version. Fails with `REFUSED` if that would shorten an active
  /// retention or change its mode.
  ///
  /// @param retention null to remove it
  record SetRetention(long version, @Nullable ObjectRetention retention, boolean bypassGovernance)
      implements S3Change {}

  record SetLegalHold(long version, boolean on) implements S3Change {}

  /// Like [Purge], but ignores a retention in governance mode.
  record PurgeBypassingGovernance(long version) implements S3Change {}

  /// Replaces all tags of a version.
  record SetObjectTags(long version, SortedMap<String, String> tags) implements S3Change {}

  /// Replaces all lifecycle rules of a bucket.
  record ConfigureLifecycle(String bucket, LifecycleConfig config) implements S3Change {}

  /// Deletes a file like [Delete] if a lifecycle rule has expired its current version.
  record ExpireObject(String path) implements S3Change {}

  /// Limits the size of a bucket, and counts a page of its existing files. The caller repeats it
  /// until the [BucketQuota] is complete. A write beyond the limit fails with `REFUSED`.
  ///
  /// @param limitBytes 0 to remove the quota
  record SetBucketQuota(String bucket, long limitBytes) implements S3Change {}

  /// Replaces the [PublicPrefixes] of a bucket.
  record SetPublicPrefixes(String bucket, List<String> prefixes) implements S3Change {}

  // Segments

  record CreateSegment(RedundancyPolicy redundancy) implements ClusterFileChange {}

  /// Converts the segment's volume to a snapshot. Fails with `BUSY` while it is leased or being
  /// recovered.
  record SealSegment(long segment) implements ClusterFileChange {}

  /// Moves a span, updating all references to it.
  record MoveSpan(long segment, int offset, WrittenSpan written) implements ClusterFileChange {}

  /// Deletes a segment. Fails with `BUSY` while it has spans or a lease.
  record DropSegment(long segment) implements ClusterFileChange {}
}
