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

/// A directory: the paths that begin alike. An empty file with the directory's own path, its
/// marker, keeps its attributes and lets it be empty, as is the custom in S3.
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

  /// Sees to it that the directory outlasts what is in it.
  synchronized void keep() throws IOException {
    if (id == Nodes.ROOT || marker != null) {
      return;
    }
    try {
      mark(attributes, new Precondition.Absent());
    } catch (ClusterException e) {
      // Somebody else has marked it; or the cluster is full, and deleting must work all the more.
      if (e.code() != Code.STALE && e.code() != Code.NO_SPACE) {
        throw e;
      }
    }
  }

  /// S3 lets a marker have bytes, which are not ours to drop.
  private void mark(Attributes wanted, Precondition ifSo) throws IOException {
    var old = files.head(path).filter(file -> !file.deleteMarker()).orElse(null);
    marker =
        old == null
            ? files.put(path, InputStream.nullInputStream(), 0, wanted.addedTo(Map.of()), ifSo)
            : files.copy(old.id(), path, wanted.addedTo(old.metadata()), ifSo);
  }
}
