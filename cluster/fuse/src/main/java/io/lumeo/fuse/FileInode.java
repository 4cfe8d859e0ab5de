package io.lumeo.fuse;

import io.lumeo.block.linux.Errno;
import io.lumeo.cluster.files.VersionedFileStore;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.S3ObjectMetadata;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// The inode of a file: its stored version and, while it is being written, a [PendingFileWrite].
///
/// When another client replaces the content, the path gets a new inode, so the kernel's per-inode
/// cache never mixes two versions.
final class FileInode extends Inode {
  private final VersionedFileStore files;
  private final FuseStreamingUploader uploads;
  private final InstantSource clock;
  private @Nullable FileVersion stored;
  private volatile @Nullable PendingFileWrite pendingWrite;

  /// Whether the path was deleted or now belongs to another inode.
  private boolean unlinked;

  FileInode(
      long id,
      String path,
      @Nullable FileVersion stored,
      VersionedFileStore files,
      FuseStreamingUploader uploads,
      InstantSource clock) {
    super(id, path);
    this.stored = stored;
    this.files = files;
    this.uploads = uploads;
    this.clock = clock;
  }

  @Override
  synchronized InodeStat status() throws FuseException {
    var pending = pendingWrite;
    return pending != null
        ? new InodeStat(id, false, pending.sizeBytes(), pending.attributes, false)
        : new InodeStat(id, false, stored().sizeBytes(), InodeAttributes.of(stored()), true);
  }

  @Override
  synchronized void updateAttributes(UnaryOperator<InodeAttributes> change) throws IOException {
    var pending = pendingWrite;
    if (pending != null) {
      pending.attributes = change.apply(pending.attributes);
      return;
    }
    requireLinked();
    var old = reloadStored();
    var changed = change.apply(InodeAttributes.of(old));
    if (!changed.equals(InodeAttributes.of(old))) {
      stored = files.copy(old.id(), path, changed.mergeInto(old.metadata()), unchanged(old));
    }
  }

  /// Does not take the inode's lock.
  boolean isBeingWritten() {
    return pendingWrite != null;
  }

  /// Checks with the cluster whether the path still refers to this file.
  synchronized boolean refresh() throws IOException {
    if (unlinked || pendingWrite != null) {
      return !unlinked;
    }
    var now = head().orElse(null);
    if (now == null || stored == null || !now.etag().equals(stored.etag())) {
      unlinked = true;
      return false;
    }
    stored = now;
    return true;
  }

  synchronized FileVersion versionForRead() throws FuseException {
    if (pendingWrite != null) {
      throw new FuseException(
          Errno.EBUSY, "cannot read a file that is being written; retry after it is closed");
    }
    return stored();
  }

  // Writing

  /// Starts writing a new file.
  ///
  /// @param exclusive whether the commit fails if another client creates the file first
  synchronized void create(OpenFileHandle writer, InodeAttributes attributes, boolean exclusive) {
    var precondition = exclusive ? new FilePrecondition.Absent() : FilePrecondition.NONE;
    pendingWrite = new PendingFileWrite(writer, null, precondition, attributes, uploads);
  }

  /// Appends bytes. A failure discards the pending write, which would be incomplete.
  synchronized void write(OpenFileHandle writer, long offset, boolean append, ByteBuffer bytes)
      throws IOException {
    edit(writer, it -> it.write(path, append ? it.sizeBytes() : offset, bytes));
  }

  synchronized void truncate(OpenFileHandle writer, long sizeBytes) throws IOException {
    edit(writer, it -> it.truncate(sizeBytes));
  }

  /// Stores this writer's data, or rethrows its earlier write error.
  synchronized void commit(OpenFileHandle writer) throws IOException {
    writer.checkNotFailed();
    var pending = pendingWrite;
    if (pending != null && pending.writer.equals(writer)) {
      try {
        stored = pending.commit(path, inheritedMetadata());
        pendingWrite = null;
      } catch (IOException e) {
        throw failWrite(writer, FuseException.of(e));
      }
    }
  }

  /// Stores the data of any writer: `fsync` applies to the file, not to one descriptor.
  synchronized void sync(OpenFileHandle caller) throws IOException {
    caller.checkNotFailed();
    var pending = pendingWrite;
    if (pending != null) {
      commit(pending.writer);
    }
  }

  /// Discards this writer's uncommitted data and returns whether there was any.
  synchronized boolean abandon(OpenFileHandle writer, FuseException error) {
    var pending = pendingWrite;
    if (pending == null || !pending.writer.equals(writer)) {
      return false;
    }
    var _ = failWrite(writer, error);
    return true;
  }

  // Names

  /// Copies the file to the target, then deletes the source: a crash in between leaves both.
  synchronized void move(String target, FilePrecondition precondition) throws IOException {
    requireLinked();
    var pending = pendingWrite;
    if (pending != null) {
      commit(pending.writer);
    }
    var old = stored();
    var moved =
        files.copy(
            old.id(), target, InodeAttributes.of(old).mergeInto(old.metadata()), precondition);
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
    var pending = pendingWrite;
    if (pending != null) {
      var _ = failWrite(pending.writer, new FuseException(Errno.ESTALE));
    }
  }

  private interface WriteAction {
    void apply(PendingFileWrite pendingWrite) throws IOException;
  }

  private void edit(OpenFileHandle writer, WriteAction edit) throws IOException {
    writer.checkNotFailed();
    try {
      var pending = pendingWriteOf(writer);
      edit.apply(pending);
      pending.attributes = pending.attributes.withModifiedAt(clock.instant());
    } catch (IOException e) {
      throw failWrite(writer, FuseException.of(e));
    }
  }

  private PendingFileWrite pendingWriteOf(OpenFileHandle writer) throws FuseException {
    requireLinked();
    var pending = pendingWrite;
    if (pending == null) {
      pending =
          new PendingFileWrite(
              writer, stored(), FilePrecondition.NONE, InodeAttributes.of(stored()), uploads);
      pendingWrite = pending;
    } else if (!pending.writer.equals(writer)) {
      throw new FuseException(
          Errno.EBUSY, "the file already has a writer; retry after it is closed");
    }
    return pending;
  }

  private FuseException failWrite(OpenFileHandle writer, FuseException error) {
    writer.fail(error.errno());
    var pending = pendingWrite;
    if (pending != null && pending.writer.equals(writer)) {
      pending.discard();
      pendingWrite = null;
    }
    return error;
  }

  /// Returns the metadata for the next version. It is read only now, because S3 clients change tags
  /// while a file is open.
  private Map<String, String> inheritedMetadata() throws IOException {
    return stored == null
        ? Map.of()
        : S3ObjectMetadata.keptOnEdit(head().orElse(stored).metadata());
  }

  /// Returns the stored version with its current metadata.
  private FileVersion reloadStored() throws IOException {
    var known = stored();
    return head().filter(now -> now.etag().equals(known.etag())).orElse(known);
  }

  private Optional<FileVersion> head() throws IOException {
    return files.head(path).filter(file -> !file.deleteMarker());
  }

  private FileVersion stored() throws FuseException {
    if (stored == null) {
      throw new FuseException(Errno.ESTALE);
    }
    return stored;
  }

  private void requireLinked() throws FuseException {
    if (unlinked) {
      throw new FuseException(Errno.ESTALE);
    }
  }

  private static FilePrecondition unchanged(FileVersion file) {
    return new FilePrecondition.HasEtag(file.etag());
  }
}
