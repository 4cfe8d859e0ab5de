package io.lumeo.cluster.files;

import io.lumeo.cluster.protocol.files.DirectoryRule;
import io.lumeo.cluster.protocol.files.FilePage;
import io.lumeo.cluster.protocol.files.FileQuery;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.Precondition;
import io.lumeo.cluster.protocol.files.Upload;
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
/// `NOT_FOUND`, `INVALID`, `STALE` for a [Precondition], `NO_SPACE`, `DAMAGED`; after `UNREACHABLE`
/// or `NOT_LEADER` a change may or may not have been made. An interrupt ends them with an
/// `InterruptedIOException`.
public interface FileStore {
  // Files

  /// Stores all of `body`, which is not closed, as the latest version of `path`. If `body` throws,
  /// even at its end, this throws the same and nothing is stored.
  ///
  /// @param expectedBytes the size if it is known, else 0; it only chooses the redundancy and the
  ///   buffers
  /// @param metadata is read only when `body` has ended
  FileVersion put(
      String path,
      InputStream body,
      long expectedBytes,
      Map<String, String> metadata,
      Precondition precondition)
      throws IOException;

  /// The same without metadata or precondition.
  default FileVersion put(String path, InputStream body) throws IOException {
    return put(path, body, 0, Map.of(), Precondition.NONE);
  }

  /// The latest version of a path, which may be a delete marker.
  Optional<FileVersion> head(String path) throws IOException;

  /// The version or delete marker with this id.
  Optional<FileVersion> version(long id) throws IOException;

  /// A range of a version, straight from the datanodes; no byte is given before its checksum is
  /// proved. The stream is for one thread, and fails with `NOT_FOUND` if the version is purged and
  /// its bytes are collected meanwhile. It fetches whole MiBs, and some ahead.
  InputStream read(FileVersion file, long offset, long lengthBytes) throws IOException;

  FilePage list(FileQuery query) throws IOException;

  /// Makes a version's bytes the latest version of `path` too, without moving them.
  ///
  /// @param metadata null for that of the source
  FileVersion copy(
      long sourceId, String path, @Nullable Map<String, String> metadata, Precondition precondition)
      throws IOException;

  /// Deletes a file as the rule of its directory says: for good, or by a delete marker, which is
  /// given. It is no error if there is no such file.
  Optional<FileVersion> delete(String path, Precondition precondition) throws IOException;

  /// Removes a version or delete marker for good; the one before it may become the latest. It is no
  /// error if there is none.
  void purge(long id) throws IOException;

  /// Brings a deleted file back from the trash.
  FileVersion restore(String path) throws IOException;

  // Uploads in parts

  Upload beginUpload(String path, Map<String, String> metadata) throws IOException;

  /// Stores a part as [#put] does a file, in place of an earlier one of that number.
  ///
  /// @param checksum is asked when `body` has ended, for [Upload.Part#checksum]
  Upload.Part putPart(long upload, int number, InputStream body, Supplier<String> checksum)
      throws IOException;

  Optional<Upload> upload(long id) throws IOException;

  /// All parts, ascending by number.
  List<Upload.Part> parts(long upload) throws IOException;

  /// At most 1,000 uploads whose paths begin with `prefix`, ascending by path and then id.
  ///
  /// @param afterPath empty at first
  /// @param afterId `Long.MAX_VALUE` to leave out all uploads of `afterPath`
  List<Upload> uploads(String prefix, String afterPath, long afterId, int limit) throws IOException;

  /// Makes these parts the latest version of the upload's path, and drops the others.
  ///
  /// @param parts ascending by number, as they were given; `STALE` if one has been replaced since
  /// @param moreMetadata is added to that of the upload
  FileVersion completeUpload(
      long upload,
      List<Upload.Part> parts,
      Map<String, String> moreMetadata,
      Precondition precondition)
      throws IOException;

  void abortUpload(long upload) throws IOException;

  // Rules

  /// Ascending by prefix; the first has the empty one.
  List<DirectoryRule> rules() throws IOException;

  /// Fails with `DENIED` on a gateway, as [#removeRule] does.
  void setRule(DirectoryRule rule) throws IOException;

  void removeRule(String prefix) throws IOException;

  /// As [io.lumeo.cluster.protocol.files.FileChange.EnableVersioning].
  ///
  /// @return an id above those of all earlier versions, and below those of all later ones
  long enableVersioning(String bucket) throws IOException;

  /// As [io.lumeo.cluster.protocol.files.FileChange.EndVersioning].
  void endVersioning(String bucket) throws IOException;

  // Properties: small records of those who serve files, such as buckets and access keys. A gateway
  // may list and set only those of buckets.

  Optional<String> property(String key) throws IOException;

  /// All whose keys begin with `prefix`.
  SortedMap<String, String> properties(String prefix) throws IOException;

  /// Compares and sets: fails with `STALE` unless the key has the value `expected`. Null stands for
  /// none. A key is as a path; a value has at most 20 KiB.
  void setProperty(String key, @Nullable String expected, @Nullable String value)
      throws IOException;
}
