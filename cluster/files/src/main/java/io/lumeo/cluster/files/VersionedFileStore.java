package io.lumeo.cluster.files;

import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.DirectoryStorageRuleUpdate;
import io.lumeo.cluster.protocol.files.FileListingPage;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.MultipartUpload;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The files of a cluster. Every change is atomic, durable when its call returns, and seen by all
/// later calls on any machine.
///
/// A path is 1 to 1,024 bytes of UTF-8 without NUL, and is not interpreted: a directory is a prefix
/// that ends with `/`, and `..` is a name like any other.
///
/// Calls block and are thread-safe. They fail with a [io.lumeo.cluster.protocol.ClusterException]:
/// `NOT_FOUND`, `INVALID`, `STALE` for a [FilePrecondition], `NO_SPACE`, `DAMAGED`; after
/// `UNREACHABLE` or `NOT_LEADER` a change may or may not have been made. An interrupt ends them
/// with an `InterruptedIOException`.
public interface VersionedFileStore {
  // Files

  /// Stores `body` as the latest version of `path`, without closing it.
  ///
  /// @param expectedBytes the size, or 0 if unknown; used only to choose the redundancy and buffers
  /// @param metadata read only after `body` has ended
  /// @throws IOException if the precondition or the write fails, or if `body` throws, in which case
  ///   nothing is stored
  FileVersion put(
      String path,
      InputStream body,
      long expectedBytes,
      Map<String, String> metadata,
      FilePrecondition precondition)
      throws IOException;

  /// Stores a file without metadata or precondition.
  ///
  /// @throws IOException if reading `body` or the write fails
  default FileVersion put(String path, InputStream body) throws IOException {
    return put(path, body, 0, Map.of(), FilePrecondition.NONE);
  }

  /// The latest version of a path, which may be a delete marker.
  ///
  /// @throws IOException if no leader responds
  Optional<FileVersion> head(String path) throws IOException;

  /// Fetches in one round trip what serving a file takes, and returns a view of this store that has
  /// the answers: [#head] of `path` and the location of its data, the [#rule] of `directory`, and
  /// each [#property].
  ///
  /// Use the view for one client request, on one thread. It gives each answer once. The first call
  /// that must go to the masters discards the rest, so the view never returns to an older state. A
  /// change that creates a version brings new answers for its bucket's rule and versioning.
  ///
  /// @throws IOException if no leader responds
  VersionedFileStore prefetch(String path, String directory, List<String> properties)
      throws IOException;

  /// The version or delete marker with this id.
  ///
  /// @throws IOException if no leader responds
  Optional<FileVersion> version(long id) throws IOException;

  /// Streams a range of a version directly from the datanodes, returning only verified data. The
  /// stream is not thread-safe, reads ahead in whole MiBs, and fails with `NOT_FOUND` if the
  /// version is purged and garbage-collected meanwhile.
  ///
  /// @throws IOException if the range is outside the file
  InputStream read(FileVersion file, long offset, long lengthBytes) throws IOException;

  /// Lists one page of files.
  ///
  /// @throws IOException if no leader responds
  FileListingPage list(FileListingQuery query) throws IOException;

  /// Copies a version to `path` without copying its data.
  ///
  /// @param metadata null to keep the source's
  /// @throws IOException if the source does not exist, the precondition fails, or no leader
  ///   responds
  FileVersion copy(
      long sourceId,
      String path,
      @Nullable Map<String, String> metadata,
      FilePrecondition precondition)
      throws IOException;

  /// Deletes a file according to its directory rule: permanently, or with a delete marker, which is
  /// returned. A missing file is not an error.
  ///
  /// @throws IOException if the precondition fails or no leader responds
  Optional<FileVersion> delete(String path, FilePrecondition precondition) throws IOException;

  /// Permanently removes a version or delete marker; the previous one may become the latest. A
  /// missing version is not an error.
  ///
  /// @throws IOException `REFUSED` if Object Lock protects the version, or if no leader responds
  void purge(long id) throws IOException;

  /// Restores a deleted file from the trash.
  ///
  /// @throws IOException if the file is not in the trash or no leader responds
  FileVersion restore(String path) throws IOException;

  // Multipart uploads

  /// Starts a multipart upload.
  ///
  /// @throws IOException if the path is invalid or no leader responds
  MultipartUpload beginUpload(String path, Map<String, String> metadata) throws IOException;

  /// Stores a part, replacing any part with the same number.
  ///
  /// @param checksum supplies [MultipartUpload.Part#checksum] after `body` has ended
  /// @throws IOException if the upload does not exist, or reading `body` or the write fails
  MultipartUpload.Part putPart(long upload, int number, InputStream body, Supplier<String> checksum)
      throws IOException;

  /// Finds a multipart upload.
  ///
  /// @throws IOException if no leader responds
  Optional<MultipartUpload> upload(long id) throws IOException;

  /// All parts, ascending by number.
  ///
  /// @throws IOException if the upload does not exist or no leader responds
  List<MultipartUpload.Part> parts(long upload) throws IOException;

  /// At most 1,000 uploads whose paths begin with `prefix`, ascending by path and then id.
  ///
  /// @param afterPath empty at first
  /// @param afterId `Long.MAX_VALUE` to leave out all uploads of `afterPath`
  /// @throws IOException if no leader responds
  List<MultipartUpload> uploads(String prefix, String afterPath, long afterId, int limit)
      throws IOException;

  /// Publishes these parts as the latest version of the upload's path, and discards the others.
  ///
  /// @param parts as returned by this store, sorted by number
  /// @param extraMetadata added to the upload's metadata
  /// @throws IOException `STALE` if a part was replaced or the precondition fails, `NOT_FOUND` if
  ///   the upload does not exist
  FileVersion completeUpload(
      long upload,
      List<MultipartUpload.Part> parts,
      Map<String, String> extraMetadata,
      FilePrecondition precondition)
      throws IOException;

  /// Aborts a multipart upload and discards its parts.
  ///
  /// @throws IOException if the request is rejected or no leader responds
  void abortUpload(long upload) throws IOException;

  // Rules

  /// The directory rules, sorted by prefix; the first has the empty prefix.
  ///
  /// @throws IOException if no leader responds
  List<DirectoryStorageRule> rules() throws IOException;

  /// The rule that applies to a path.
  ///
  /// @throws IOException if no leader responds
  DirectoryStorageRule rule(String path) throws IOException;

  /// Creates or replaces a directory rule.
  ///
  /// @throws IOException `DENIED` on a gateway, or if no leader responds
  void setRule(DirectoryStorageRule rule) throws IOException;

  /// Stores the rule that results from an edit. A replica count in the edit also applies to
  /// existing files.
  ///
  /// @throws IOException `DENIED` on a gateway, or if no leader responds
  void updateRule(DirectoryStorageRule rule, DirectoryStorageRuleUpdate edit) throws IOException;

  /// Removes a directory rule.
  ///
  /// @throws IOException `DENIED` on a gateway, or if no leader responds
  void removeRule(String prefix) throws IOException;

  /// Makes a bucket keep versions; see
  /// [io.lumeo.cluster.protocol.files.ClusterFileChange.EnableVersioning].
  ///
  /// @return an id above those of all earlier versions, and below those of all later ones
  /// @throws IOException if the request is rejected or no leader responds
  long enableVersioning(String bucket) throws IOException;

  /// Cleans up the settings of a deleted bucket; see
  /// [io.lumeo.cluster.protocol.files.ClusterFileChange.EndVersioning].
  ///
  /// @throws IOException if the request is rejected or no leader responds
  void endVersioning(String bucket) throws IOException;

  /// Changes Object Lock settings, tags or lifecycle rules.
  ///
  /// @throws IOException if the request is rejected or no leader responds
  void apply(ClusterFileChange.S3Change change) throws IOException;

  // Properties: small records for file servers, such as buckets and access keys. A gateway may list
  // and set only bucket properties.

  /// Returns the value of a property.
  ///
  /// @throws IOException if no leader responds
  Optional<String> property(String key) throws IOException;

  /// The properties whose keys start with `prefix`.
  ///
  /// @throws IOException if access is denied or no leader responds
  SortedMap<String, String> properties(String prefix) throws IOException;

  /// Compares and sets a property; null means absent. Keys follow the rules for paths, and values
  /// are limited to 20 KiB.
  ///
  /// @throws IOException `STALE` if the current value is not `expected`
  void setProperty(String key, @Nullable String expected, @Nullable String value)
      throws IOException;
}
