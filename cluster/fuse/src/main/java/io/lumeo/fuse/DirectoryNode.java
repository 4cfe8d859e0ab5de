package io.lumeo.fuse;

import io.lumeo.cluster.files.FileStore;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.Precondition;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// The inode of a directory, which is a common path prefix. As in S3, an empty marker file with the
/// directory's path stores its attributes and allows it to be empty.
final class DirectoryNode extends Node {
  private final FileStore files;
  private Attributes attributes;
  private @Nullable FileVersion marker;

  DirectoryNode(long id, String path, FileStore files, Instant now) {
    super(id, path);
    this.files = files;
    this.attributes = new Attributes(Attributes.OF_DIRECTORIES, now);
  }

  @Override
  synchronized Status status() {
    return new Status(id, true, 0, attributes, true);
  }

  /// The root has no marker: its attributes last as long as the mount.
  @Override
  synchronized void change(UnaryOperator<Attributes> change) throws IOException {
    var changed = change.apply(attributes);
    if (id != Nodes.ROOT && !changed.equals(attributes)) {
      mark(changed, Precondition.NONE);
    }
    attributes = changed;
  }

  synchronized void found(@Nullable FileVersion marker) {
    this.marker = marker;
    if (marker != null) {
      attributes = Attributes.of(marker);
    }
  }

  /// Ensures that the directory survives the deletion of its contents.
  synchronized void keep() throws IOException {
    if (id == Nodes.ROOT || marker != null) {
      return;
    }
    try {
      mark(attributes, new Precondition.Absent());
    } catch (ClusterException e) {
      // Another client created the marker, or the cluster is full and deletion must still work.
      if (e.code() != Code.STALE && e.code() != Code.NO_SPACE) {
        throw e;
      }
    }
  }

  /// Preserves the marker's content, if an S3 client gave it any.
  private void mark(Attributes wanted, Precondition ifSo) throws IOException {
    var old = files.head(path).filter(file -> !file.deleteMarker()).orElse(null);
    marker =
        old == null
            ? files.put(path, InputStream.nullInputStream(), 0, wanted.addedTo(Map.of()), ifSo)
            : files.copy(old.id(), path, wanted.addedTo(old.metadata()), ifSo);
  }
}
