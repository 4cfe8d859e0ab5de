package io.lumeo.cluster.protocol;

import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.ClusterFileHealth;
import io.lumeo.cluster.protocol.files.ClusterFileStats;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.FileListingPage;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.MultipartUpload;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import io.lumeo.cluster.protocol.status.ErasureCodingStatus;
import java.time.Instant;
import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/// A metadata request from a file client to the leader. Requests never contain file data. Only a
/// master that has confirmed its leadership answers queries, unless `stale` is set: then any master
/// answers, and marks the reply as possibly stale.
public sealed interface ClusterFileRequest<R extends Record> extends ClusterRequest<R> {
  /// Applies a change.
  ///
  /// @param id a random idempotency key; a retry has no effect and gets the same reply
  record ApplyChange(long id, ClusterFileChange change)
      implements ClusterFileRequest<ChangeReply> {}

  /// The reply to a [ApplyChange].
  ///
  /// @param id the id of the created object
  /// @param version the version with this id, if the object is a version and still exists
  /// @param bucket that of the version, if any
  /// @param closesSegment true if the writer must upload no more to the segment, because one of its
  ///   datanodes is full
  record ChangeReply(
      long id,
      Instant at,
      @Nullable FileVersion version,
      @Nullable BucketState bucket,
      @Nullable Boolean closesSegment) {}

  /// The versioning of a top-level directory just after a change, which S3 needs for its response.
  /// The commit has confirmed the leadership, so this saves two linearizable queries.
  record BucketState(String name, DirectoryStorageRule rule, PropertyValue versioning) {}

  // Queries

  record Head(String path) implements ClusterFileRequest<VersionReply> {}

  record GetVersion(long id, boolean stale) implements ClusterFileRequest<VersionReply> {}

  record VersionReply(@Nullable FileVersion version, boolean stale) {}

  /// Combines the queries that serving one file takes, so that they cost one round trip and one
  /// leadership check.
  ///
  /// @param directory the path whose rule is wanted
  /// @param properties at most [#MAX_PROPERTIES] keys; further ones are ignored
  record Prefetch(String path, String directory, List<String> properties)
      implements ClusterFileRequest<PrefetchReply> {
    public static final int MAX_PROPERTIES = 8;
  }

  /// The reply to a [Prefetch].
  ///
  /// @param version the latest version of the path
  /// @param spans the first page of that version's spans
  /// @param properties the value of each requested property, in order
  record PrefetchReply(
      @Nullable FileVersion version,
      @Nullable SpanPage spans,
      DirectoryStorageRule rule,
      List<PropertyValue> properties) {}

  record ListFiles(FileListingQuery query, boolean stale)
      implements ClusterFileRequest<FileListingPage> {}

  /// Lists a page of a version's spans, starting with the one that contains `position`. A leader
  /// that knows the version replies without confirming its leadership, so the locations may be
  /// stale.
  ///
  /// @param version since protocol 1.3, also the id of an upload part
  record LocateSpans(long version, long position) implements ClusterFileRequest<SpanPage> {}

  /// A page of spans and their segments.
  ///
  /// @param position the file offset of the first span
  record SpanPage(long position, List<FileSpan> spans, List<FileSegment> segments) {}

  /// Returns a multipart upload and a page of its parts.
  record GetUpload(long id, int afterPart) implements ClusterFileRequest<UploadPartPage> {}

  record UploadPartPage(@Nullable MultipartUpload upload, List<MultipartUpload.Part> parts) {}

  record ListUploads(String prefix, String afterPath, long afterId, int limit)
      implements ClusterFileRequest<UploadPage> {}

  record UploadPage(List<MultipartUpload> uploads) {}

  record ListRules() implements ClusterFileRequest<RuleList> {}

  record RuleList(List<DirectoryStorageRule> rules) {}

  record GetProperty(String key) implements ClusterFileRequest<PropertyValue> {}

  record PropertyValue(@Nullable String value) {}

  /// Lists a page of the properties whose keys begin with `prefix`, starting at key `from`.
  record ListProperties(String prefix, String from, int limit)
      implements ClusterFileRequest<PropertyPage> {}

  /// The reply to a [ListProperties].
  ///
  /// @param next the first key of the next page, or null
  record PropertyPage(SortedMap<String, String> values, @Nullable String next) {}

  record GetTotals() implements ClusterFileRequest<ClusterFileStats> {}

  // Health and erasure coding

  record GetHealth(long version) implements ClusterFileRequest<ClusterFileHealth> {}

  /// Lists the unhealthy versions among the next few thousand after `afterId`.
  record ListUnhealthyFiles(long afterId) implements ClusterFileRequest<UnhealthyFilePage> {}

  /// The reply to a [ListUnhealthyFiles].
  ///
  /// @param next the id after which the next page begins; 0 after the last
  record UnhealthyFilePage(List<ClusterFileHealth> files, long next) {}

  record GetErasureCodingStatus() implements ClusterFileRequest<ErasureCodingStatus> {}

  /// Seals idle segments that are to be erasure-coded, even if they are not full.
  record SealForEncoding() implements ClusterFileRequest<Ack> {}

  /// Verifies every block of a fragment and reconstructs the damaged ones. Fails with `BUSY` if no
  /// replica responds; background repair then rebuilds the fragment.
  record RepairFragment(long pid) implements ClusterFileRequest<RepairFragmentReply> {}

  /// The reply to a [RepairFragment].
  ///
  /// @param computedBytes the bytes reconstructed; 0 if the fragment was intact
  record RepairFragmentReply(String node, long computedBytes) {}

  // Writing

  /// Returns an idle segment with free space, creating one if necessary. The caller attaches its
  /// volume.
  ///
  /// @param forCompaction true to use the datanodes' reserve if necessary
  record AllocateSegment(
      RedundancyPolicy redundancy, List<Long> avoid, @Nullable Boolean forCompaction)
      implements ClusterFileRequest<SegmentAssignment> {}

  /// The id of a segment, or 0 for none.
  record SegmentAssignment(long segment) {}

  /// Sent after attaching the segment's volume. From then on, only this writer advances the
  /// segment's end.
  record BeginAppend(long segment) implements ClusterFileRequest<FileSegment> {}

  /// Asks whether files can be written.
  record GetWriteCapacity() implements ClusterFileRequest<WriteCapacity> {}

  /// The reply to a [GetWriteCapacity].
  ///
  /// @param inService the datanodes that accept writes
  /// @param full whether some uploads are refused for lack of space
  record WriteCapacity(int inService, boolean full) {}

  /// Keeps pending uploads alive.
  record RenewPendingUploads(List<Long> pendingUploads) implements ClusterFileRequest<Ack> {}

  // Garbage collection

  /// Names the versions that a client is downloading, whose data must outlast their removal. It
  /// replaces the client's previous report.
  ///
  /// @param client a random number
  /// @param sequence increases with each report
  record ReportDownloads(long client, long sequence, List<Long> versions)
      implements ClusterFileRequest<Ack> {}

  /// Runs garbage collection now: purges expired versions, seals sparse segments and deletes empty
  /// ones.
  record Collect() implements ClusterFileRequest<ClusterFileStats> {}

  /// Claims a sealed segment that is mostly garbage and is not being compacted. Fails with
  /// `NO_SPACE` if none of them can be copied.
  ///
  /// @param below if not null, claims the newest segment with a lower id that is worth compacting
  ///   on a nearly full datanode
  record ClaimSparseSegment(@Nullable Long below)
      implements ClusterFileRequest<SegmentAssignment> {}

  /// Lists a page of a segment's spans; empty if the segment was deleted.
  record ListSpans(long segment, int fromOffset) implements ClusterFileRequest<SpanPage> {}
}
