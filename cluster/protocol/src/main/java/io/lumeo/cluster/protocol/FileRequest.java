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

/// What those who read and write files ask of the leading master. No request holds bytes of a file.
/// Questions are answered only by a master that has confirmed that it leads; those that have
/// `stale` set also by any other, which marks its answer as possibly old.
public sealed interface FileRequest<R extends Record> extends Request<R> {
  /// Makes a change.
  ///
  /// @param id random, so that a repeat changes nothing and gets the same answer
  record Change(long id, FileChange change) implements FileRequest<Changed> {}

  /// The reply to a [Change].
  ///
  /// @param id of what it made
  /// @param version that of this id, if it is one and still exists
  record Changed(long id, Instant at, @Nullable FileVersion version) {}

  // Questions

  record Head(String path) implements FileRequest<Found> {}

  record GetVersion(long id, boolean stale) implements FileRequest<Found> {}

  record Found(@Nullable FileVersion version, boolean stale) {}

  record ListFiles(FileQuery query, boolean stale) implements FileRequest<FilePage> {}

  /// A page of the spans of a version, from the one that holds the byte at `position` on. A leader
  /// that has the version answers without confirming that it leads, so the places may be old.
  record Locate(long version, long position) implements FileRequest<Located> {}

  /// Spans, and the segments that they are in.
  ///
  /// @param position of the first in its file
  record Located(long position, List<Span> spans, List<Segment> segments) {}

  /// An upload, and a page of its parts.
  record GetUpload(long id, int afterPart) implements FileRequest<Parts> {}

  record Parts(@Nullable Upload upload, List<Upload.Part> parts) {}

  record ListUploads(String prefix, String afterPath, long afterId, int limit)
      implements FileRequest<Uploads> {}

  record Uploads(List<Upload> uploads) {}

  record ListRules() implements FileRequest<Rules> {}

  record Rules(List<DirectoryRule> rules) {}

  record GetProperty(String key) implements FileRequest<Property> {}

  record Property(@Nullable String value) {}

  /// A page of the properties whose keys begin with `prefix`, from the key `from` on.
  record ListProperties(String prefix, String from, int limit) implements FileRequest<Properties> {}

  /// The reply to a [ListProperties].
  ///
  /// @param next where the next page begins, or null
  record Properties(SortedMap<String, String> values, @Nullable String next) {}

  record GetTotals() implements FileRequest<FileTotals> {}

  // Health and erasure coding

  record GetHealth(long version) implements FileRequest<FileHealth> {}

  /// Those of some thousand versions after this one that are not healthy.
  record ListImpaired(long afterId) implements FileRequest<Impaired> {}

  /// The reply to a [ListImpaired].
  ///
  /// @param next the id after which the next page begins; 0 after the last
  record Impaired(List<FileHealth> files, long next) {}

  record GetCoding() implements FileRequest<CodingStatus> {}

  /// Seals the segments that are to be coded and that nobody writes, though they are not full.
  record SealForCoding() implements FileRequest<Done> {}

  /// Proves every block of a fragment now, and computes those again that are damaged. Fails with
  /// `BUSY` if it has no replica that answers: repair rebuilds it then.
  record MendFragment(long pid) implements FileRequest<Mended> {}

  /// The reply to a [MendFragment].
  ///
  /// @param computedBytes 0 if it was sound
  record Mended(String node, long computedBytes) {}

  // Writing

  /// A segment with room that nobody writes; made if there is none. The caller attaches its volume.
  record TakeSegment(Redundancy redundancy, List<Long> avoid) implements FileRequest<Taken> {}

  /// The id of a segment, or 0 for none.
  record Taken(long segment) {}

  /// Asked after attaching its volume: from then on only this writer moves the segment's end.
  record BeginAppending(long segment) implements FileRequest<Segment> {}

  /// Says that the writer of these drafts lives.
  record KeepDrafts(List<Long> drafts) implements FileRequest<Done> {}

  // Garbage

  /// Purges what has expired, seals sparse segments and deletes empty ones, now.
  record Collect() implements FileRequest<FileTotals> {}

  /// A sealed segment that is mostly garbage, and that nobody compacts.
  record TakeSparse() implements FileRequest<Taken> {}

  /// A page of the spans of a segment; none if it is gone.
  record ListSpans(long segment, int fromOffset) implements FileRequest<Located> {}
}
