package io.lumeo.fuse;

import io.lumeo.cluster.files.VersionedFileStore;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileVersion;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// The inode of a directory, which is a common path prefix. As in S3, an empty marker file with the
/// directory's path stores its attributes and allows it to be empty.
final class DirectoryInode extends Inode {
  private final VersionedFileStore files;
  private InodeAttributes attributes;
  private @Nullable FileVersion marker;

  DirectoryInode(long id, String path, VersionedFileStore files, Instant now) {
    super(id, path);
    this.files = files;
    this.attributes = new InodeAttributes(InodeAttributes.DEFAULT_DIRECTORY_MODE, now);
  }

  @Override
  synchronized InodeStat status() {
    return new InodeStat(id, true, 0, attributes, true);
  }

  @Override
  synchronized void updateAttributes(UnaryOperator<InodeAttributes> change) throws IOException {
    var changed = change.apply(attributes);
    if (!changed.equals(attributes)) {
      writeMarker(changed, FilePrecondition.NONE);
    }
    attributes = changed;
  }

  synchronized void setMarker(@Nullable FileVersion marker) {
    this.marker = marker;
    if (marker != null) {
      attributes = InodeAttributes.of(marker);
    }
  }

  synchronized void loadMarker() throws IOException {
    setMarker(storedMarker());
  }

  /// Ensures that the directory survives the deletion of its contents.
  synchronized void ensureMarker() throws IOException {
    if (id == InodeTable.ROOT || marker != null) {
      return;
    }
    try {
      writeMarker(attributes, new FilePrecondition.Absent());
    } catch (ClusterException e) {
      // Another client created the marker, or the cluster is full and deletion must still work.
      if (e.code() != Code.STALE && e.code() != Code.NO_SPACE) {
        throw e;
      }
    }
  }

  /// Preserves the marker's content, if an S3 client gave it any.
  private void writeMarker(InodeAttributes wanted, FilePrecondition precondition)
      throws IOException {
    var old = storedMarker();
    marker =
        old == null
            ? files.put(
                markerPath(),
                InputStream.nullInputStream(),
                0,
                wanted.mergeInto(Map.of()),
                precondition)
            : files.copy(old.id(), markerPath(), wanted.mergeInto(old.metadata()), precondition);
  }

  private @Nullable FileVersion storedMarker() throws IOException {
    return files.head(markerPath()).filter(file -> !file.deleteMarker()).orElse(null);
  }

  /// The path of the cluster's root is empty, which that of a file cannot be.
  private String markerPath() {
    return path.isEmpty() ? "/" : path;
  }
}
