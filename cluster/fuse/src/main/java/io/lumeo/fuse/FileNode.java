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

/// The inode of a file: its stored version and, while it is being written, a [Draft].
///
/// When another client replaces the content, the path gets a new inode, so the kernel's per-inode
/// cache never mixes two versions.
final class FileNode extends Node {
  private final FileStore files;
  private final Uploads uploads;
  private final InstantSource clock;
  private @Nullable FileVersion stored;
  private volatile @Nullable Draft draft;

  /// Whether the path was deleted or now belongs to another inode.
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

  /// Does not take the inode's lock.
  boolean isBeingWritten() {
    return draft != null;
  }

  /// Checks with the cluster whether the path still refers to this file.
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
      throw new Refusal(Errno.EBUSY, "cannot read a file that is being written; retry after it is closed");
    }
    return stored();
  }

  // Writing

  /// Starts writing a new file.
  ///
  /// @param exclusive whether the commit fails if another client creates the file first
  synchronized void create(OpenFile writer, int permissions, boolean exclusive) {
    var attributes = new Attributes(permissions, clock.instant());
    var ifSo = exclusive ? new Precondition.Absent() : Precondition.NONE;
    draft = new Draft(writer, null, ifSo, attributes, uploads);
  }

  /// Appends bytes. A failure discards the pending write, which would be incomplete.
  synchronized void write(OpenFile writer, long offset, boolean atEnd, ByteBuffer bytes)
      throws IOException {
    edit(writer, it -> it.write(path, atEnd ? it.sizeBytes() : offset, bytes));
  }

  synchronized void truncate(OpenFile writer, long sizeBytes) throws IOException {
    edit(writer, it -> it.truncate(sizeBytes));
  }

  /// Stores this writer's data, or rethrows its earlier write error.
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

  /// Stores the data of any writer: `fsync` applies to the file, not to one descriptor.
  synchronized void sync(OpenFile asker) throws IOException {
    asker.requireSound();
    var written = draft;
    if (written != null) {
      commit(written.writer);
    }
  }

  /// Discards this writer's uncommitted data and returns whether there was any.
  synchronized boolean abandon(OpenFile writer, Refusal why) {
    var written = draft;
    if (written == null || !written.writer.equals(writer)) {
      return false;
    }
    var _ = drop(writer, why);
    return true;
  }

  // Names

  /// Copies the file to the target, then deletes the source: a crash in between leaves both.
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
      // Another client deleted or replaced the source, which could also happen after the move.
      if (e.code() != Code.STALE && e.code() != Code.NOT_FOUND) {
        throw e;
      }
    }
    stored = moved;
    path = target;
  }

  /// Readers continue while the cluster retains their version; a writer fails.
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
      throw new Refusal(Errno.EBUSY, "the file already has a writer; retry after it is closed");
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
