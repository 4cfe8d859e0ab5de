package io.lumeo.cluster.protocol;

import io.lumeo.cluster.protocol.files.DirectoryRule;
import io.lumeo.cluster.protocol.files.FileChange;
import io.lumeo.cluster.protocol.files.FileHealth;
import io.lumeo.cluster.protocol.files.FilePage;
import io.lumeo.cluster.protocol.files.FileQuery;
import io.lumeo.cluster.protocol.files.FileTotals;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.Redundancy;
import io.lumeo.cluster.protocol.files.Segment;
import io.lumeo.cluster.protocol.files.Span;
import io.lumeo.cluster.protocol.files.Upload;
import io.lumeo.cluster.protocol.status.CodingStatus;
import java.time.Instant;
import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/// A metadata request from a file client to the leader. Requests never contain file data. Only a
/// master that has confirmed its leadership answers queries, unless `stale` is set: then any master
/// answers, and marks the reply as possibly stale.
public sealed interface FileRequest<R extends Record> extends Request<R> {
  /// Applies a change.
  ///
  /// @param id a random idempotency key; a retry has no effect and gets the same reply
  record Change(long id, FileChange change) implements FileRequest<Changed> {}

  /// The reply to a [Change].
  ///
  /// @param id the id of the created object
  /// @param version the version with this id, if the object is a version and still exists
  record Changed(long id, Instant at, @Nullable FileVersion version) {}

  // Queries

  record Head(String path) implements FileRequest<Found> {}

  record GetVersion(long id, boolean stale) implements FileRequest<Found> {}

  record Found(@Nullable FileVersion version, boolean stale) {}

  record ListFiles(FileQuery query, boolean stale) implements FileRequest<FilePage> {}

  /// Lists a page of a version's spans, starting with the one that contains `position`. A leader
  /// that knows the version replies without confirming its leadership, so the locations may be
  /// stale.
  record Locate(long version, long position) implements FileRequest<Located> {}

  /// A page of spans and their segments.
  ///
  /// @param position the file offset of the first span
  record Located(long position, List<Span> spans, List<Segment> segments) {}

  /// Returns a multipart upload and a page of its parts.
  record GetUpload(long id, int afterPart) implements FileRequest<Parts> {}

  record Parts(@Nullable Upload upload, List<Upload.Part> parts) {}

  record ListUploads(String prefix, String afterPath, long afterId, int limit)
      implements FileRequest<Uploads> {}

  record Uploads(List<Upload> uploads) {}

  record ListRules() implements FileRequest<Rules> {}

  record Rules(List<DirectoryRule> rules) {}

  record GetProperty(String key) implements FileRequest<Property> {}

  record Property(@Nullable String value) {}

  /// Lists a page of the properties whose keys begin with `prefix`, starting at key `from`.
  record ListProperties(String prefix, String from, int limit) implements FileRequest<Properties> {}

  /// The reply to a [ListProperties].
  ///
  /// @param next the first key of the next page, or null
  record Properties(SortedMap<String, String> values, @Nullable String next) {}

  record GetTotals() implements FileRequest<FileTotals> {}

  // Health and erasure coding

  record GetHealth(long version) implements FileRequest<FileHealth> {}

  /// Lists the unhealthy versions among the next few thousand after `afterId`.
  record ListImpaired(long afterId) implements FileRequest<Impaired> {}

  /// The reply to a [ListImpaired].
  ///
  /// @param next the id after which the next page begins; 0 after the last
  record Impaired(List<FileHealth> files, long next) {}

  record GetCoding() implements FileRequest<CodingStatus> {}

  /// Seals idle segments that are to be erasure-coded, even if they are not full.
  record SealForCoding() implements FileRequest<Done> {}

  /// Verifies every block of a fragment and reconstructs the damaged ones. Fails with `BUSY` if no
  /// replica responds; background repair then rebuilds the fragment.
  record MendFragment(long pid) implements FileRequest<Mended> {}

  /// The reply to a [MendFragment].
  ///
  /// @param computedBytes the bytes reconstructed; 0 if the fragment was intact
  record Mended(String node, long computedBytes) {}

  // Writing

  /// Returns an idle segment with free space, creating one if necessary. The caller attaches its
  /// volume.
  record TakeSegment(Redundancy redundancy, List<Long> avoid) implements FileRequest<Taken> {}

  /// The id of a segment, or 0 for none.
  record Taken(long segment) {}

  /// Sent after attaching the segment's volume. From then on, only this writer advances the
  /// segment's end.
  record BeginAppending(long segment) implements FileRequest<Segment> {}

  /// Keeps pending uploads alive.
  record KeepDrafts(List<Long> drafts) implements FileRequest<Done> {}

  // Garbage collection

  /// Runs garbage collection now: purges expired versions, seals sparse segments and deletes empty
  /// ones.
  record Collect() implements FileRequest<FileTotals> {}

  /// Claims a sealed segment that is mostly garbage and is not being compacted.
  record TakeSparse() implements FileRequest<Taken> {}

  /// Lists a page of a segment's spans; empty if the segment was deleted.
  record ListSpans(long segment, int fromOffset) implements FileRequest<Located> {}
}
