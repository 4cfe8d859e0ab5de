package io.lumeo.fuse;

import io.lumeo.block.linux.Errno;
import io.lumeo.cluster.files.FileStore;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.Precondition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// A file: the version that the cluster has, and the [Draft] of the next while somebody writes.
///
/// When another machine replaces the bytes, the path gets another node. So the kernel, which caches
/// by node, never mixes two versions.
final class FileNode extends Node {
  private final FileStore files;
  private final Uploads uploads;
  private final InstantSource clock;
  private @Nullable FileVersion stored;
  private volatile @Nullable Draft draft;

  /// Its path was deleted, or is another node's now.
  private boolean unlinked;

  FileNode(
      long id,
      String path,
      @Nullable FileVersion stored,
      FileStore files,
      Uploads uploads,
      InstantSource clock) {
    super(id, path);
    this.stored = stored;
    this.files = files;
    this.uploads = uploads;
    this.clock = clock;
  }

  @Override
  synchronized Status status() throws Refusal {
    var written = draft;
    return written != null
        ? new Status(id, false, written.sizeBytes(), written.attributes, false)
        : new Status(id, false, stored().sizeBytes(), Attributes.of(stored()), true);
  }

  @Override
  synchronized void change(UnaryOperator<Attributes> change) throws IOException {
    var written = draft;
    if (written != null) {
      written.attributes = change.apply(written.attributes);
      return;
    }
    requireLinked();
    var old = stored();
    var changed = change.apply(Attributes.of(old));
    if (!changed.equals(Attributes.of(old))) {
      stored = files.copy(old.id(), path, changed.addedTo(old.metadata()), unchanged(old));
    }
  }

  /// Does not wait for the node.
  boolean isBeingWritten() {
    return draft != null;
  }

  /// Asks the cluster whether this still is the file of its path.
  synchronized boolean refresh() throws IOException {
    if (unlinked || draft != null) {
      return !unlinked;
    }
    var now = files.head(path).filter(file -> !file.deleteMarker()).orElse(null);
    if (now == null || stored == null || !now.etag().equals(stored.etag())) {
      unlinked = true;
      return false;
    }
    stored = now;
    return true;
  }

  synchronized FileVersion readable() throws Refusal {
    if (draft != null) {
      throw new Refusal(Errno.EBUSY, "it is being written; read it when it is closed");
    }
    return stored();
  }

  // Writing

  /// Begins a file that is new.
  ///
  /// @param exclusive whether storing it fails if another machine has been quicker
  synchronized void create(OpenFile writer, int permissions, boolean exclusive) {
    var attributes = new Attributes(permissions, clock.instant());
    var ifSo = exclusive ? new Precondition.Absent() : Precondition.NONE;
    draft = new Draft(writer, null, ifSo, attributes, uploads);
  }

  /// Adds bytes. A failure drops the draft: what lacks a write is not whole.
  synchronized void write(OpenFile writer, long offset, boolean atEnd, ByteBuffer bytes)
      throws IOException {
    edit(writer, it -> it.write(path, atEnd ? it.sizeBytes() : offset, bytes));
  }

  synchronized void truncate(OpenFile writer, long sizeBytes) throws IOException {
    edit(writer, it -> it.truncate(sizeBytes));
  }

  /// Stores what this writer has written, or fails as its writing has.
  synchronized void commit(OpenFile writer) throws IOException {
    writer.requireSound();
    var written = draft;
    if (written != null && written.writer.equals(writer)) {
      try {
        stored = written.commit(path);
        draft = null;
      } catch (IOException e) {
        throw drop(writer, Refusal.of(e));
      }
    }
  }

  /// Stores what anybody has written: `fsync` is about the file, and not about one descriptor.
  synchronized void sync(OpenFile asker) throws IOException {
    asker.requireSound();
    var written = draft;
    if (written != null) {
      commit(written.writer);
    }
  }

  /// Drops what this writer has written since the last commit, and tells whether there was any.
  synchronized boolean abandon(OpenFile writer, Refusal why) {
    var written = draft;
    if (written == null || !written.writer.equals(writer)) {
      return false;
    }
    var _ = drop(writer, why);
    return true;
  }

  // Names

  /// Gives the bytes a second path, then deletes the first: a crash between leaves both.
  synchronized void move(String target, Precondition ifSo) throws IOException {
    requireLinked();
    var written = draft;
    if (written != null) {
      commit(written.writer);
    }
    var old = stored();
    var moved = files.copy(old.id(), target, Attributes.of(old).addedTo(old.metadata()), ifSo);
    try {
      files.delete(path, unchanged(old));
    } catch (ClusterException e) {
      // Another machine has deleted or replaced it since, as it could have after the move.
      if (e.code() != Code.STALE && e.code() != Code.NOT_FOUND) {
        throw e;
      }
    }
    stored = moved;
    path = target;
  }

  /// Readers go on as long as the cluster keeps their version; a writer fails.
  synchronized void unlink() {
    unlinked = true;
    var written = draft;
    if (written != null) {
      var _ = drop(written.writer, new Refusal(Errno.ESTALE));
    }
  }

  private interface Edit {
    void of(Draft draft) throws IOException;
  }

  private void edit(OpenFile writer, Edit edit) throws IOException {
    writer.requireSound();
    try {
      var written = draftOf(writer);
      edit.of(written);
      written.attributes = written.attributes.at(clock.instant());
    } catch (IOException e) {
      throw drop(writer, Refusal.of(e));
    }
  }

  private Draft draftOf(OpenFile writer) throws Refusal {
    requireLinked();
    var written = draft;
    if (written == null) {
      written = new Draft(writer, stored(), Precondition.NONE, Attributes.of(stored()), uploads);
      draft = written;
    } else if (!written.writer.equals(writer)) {
      throw new Refusal(Errno.EBUSY, "it is being written; write it when it is closed");
    }
    return written;
  }

  private Refusal drop(OpenFile writer, Refusal why) {
    writer.fail(why.errno());
    var written = draft;
    if (written != null && written.writer.equals(writer)) {
      written.discard();
      draft = null;
    }
    return why;
  }

  private FileVersion stored() throws Refusal {
    if (stored == null) {
      throw new Refusal(Errno.ESTALE);
    }
    return stored;
  }

  private void requireLinked() throws Refusal {
    if (unlinked) {
      throw new Refusal(Errno.ESTALE);
    }
  }

  private static Precondition unchanged(FileVersion file) {
    return new Precondition.HasEtag(file.etag());
  }
}
