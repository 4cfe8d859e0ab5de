package io.lumeo.cluster.protocol.files;

import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/// A change to the files of a cluster. What it makes has its decision as its id. The masters' log
/// holds these as JSON, so a record keeps its name and its components.
public sealed interface FileChange {
  /// A span whose bytes are flushed. It is refused with `LEASE_LOST` if its segment has been sealed
  /// or attached again since, and must then be written elsewhere.
  ///
  /// @param epoch the first of the attachment that wrote it
  record Written(Span span, long epoch) {}

  /// The bytes of a file or part: the spans of a draft, which ends with this, and one more.
  ///
  /// @param draftSpans how many the draft must have; with 0 there is none
  record Content(long draft, int draftSpans, @Nullable Written last, String etag) {}

  // Files

  /// Adds a span to a draft: bytes that have no name yet, and are kept while their writer lives.
  ///
  /// @param draft a random number
  /// @param index 0 makes the draft
  record Append(long draft, int index, Written written) implements FileChange {}

  record Discard(long draft) implements FileChange {}

  record Put(
      String path, Content content, SortedMap<String, String> metadata, Precondition precondition)
      implements FileChange {}

  /// Makes a version that shares the spans of another.
  ///
  /// @param metadata null for that of the source
  record Copy(
      long source,
      String path,
      @Nullable SortedMap<String, String> metadata,
      Precondition precondition)
      implements FileChange {}

  /// Answered with the id of the delete marker, or 0.
  record Delete(String path, Precondition precondition) implements FileChange {}

  record Purge(long version) implements FileChange {}

  /// Answered with the id of the version that is back.
  record Restore(String path) implements FileChange {}

  /// Purges what its rule no longer keeps, of some hundred paths that follow this one.
  record Expire(String after) implements FileChange {}

  // Uploads in parts

  record BeginUpload(String path, SortedMap<String, String> metadata) implements FileChange {}

  record PutPart(long upload, int number, Content content, String checksum) implements FileChange {}

  /// Makes a version of some parts.
  ///
  /// @param idSum of the parts' ids. They only rise, so it differs if one was replaced: `STALE`
  record CompleteUpload(
      long upload,
      List<Integer> numbers,
      long idSum,
      String etag,
      SortedMap<String, String> moreMetadata,
      Precondition precondition)
      implements FileChange {}

  /// Drops an upload.
  ///
  /// @param ifIdle only if it has had no part for [Upload#PATIENCE]
  record AbortUpload(long upload, boolean ifIdle) implements FileChange {}

  // Rules and properties

  record SetRule(DirectoryRule rule) implements FileChange {}

  record RemoveRule(String prefix) implements FileChange {}

  /// Makes a top directory keep its versions for ever, unless its rule keeps them for some time.
  /// This and [EndVersioning] are all that a gateway may do to rules.
  ///
  /// @param bucket the directory's name, without a slash
  record EnableVersioning(String bucket) implements FileChange {}

  /// Removes the rule of a top directory, if it says no more than [EnableVersioning] did, and no
  /// version is there that it keeps.
  record EndVersioning(String bucket) implements FileChange {}

  record SetProperty(String key, @Nullable String expected, @Nullable String value)
      implements FileChange {}

  // Segments

  record CreateSegment(Redundancy redundancy) implements FileChange {}

  /// Makes its volume a snapshot. `BUSY` while it has a lease or is being recovered.
  record SealSegment(long segment) implements FileChange {}

  /// Gives a span another place, for all that refer to it.
  record MoveSpan(long segment, int offset, Written written) implements FileChange {}

  /// Deletes a segment. `BUSY` while it has a span or a lease.
  record DropSegment(long segment) implements FileChange {}
}
