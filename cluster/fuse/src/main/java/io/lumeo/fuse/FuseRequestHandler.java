package io.lumeo.fuse;

import io.lumeo.block.linux.Errno;
import io.lumeo.block.linux.FuseOpcode;
import io.lumeo.cluster.files.VersionedFileStore;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Handles the FUSE requests of one mount. Thread-safe; calls block on the cluster.
final class FuseRequestHandler {
  private static final int ACCESS_MODE = 3;
  private static final int O_EXCL = 0x80;
  private static final int O_TRUNC = 0x200;
  private static final int O_APPEND = 0x400;
  private static final int RENAME_NOREPLACE = 1;
  private static final int FATTR_MODE = 1;
  private static final int FATTR_UID = 1 << 1;
  private static final int FATTR_GID = 1 << 2;
  private static final int FATTR_SIZE = 1 << 3;
  private static final int FATTR_ATIME = 1 << 4;
  private static final int FATTR_MTIME = 1 << 5;
  private static final int FATTR_FH = 1 << 6;

  /// About 30,000 years, the maximum that [InodeAttributes] can parse.
  private static final long MAX_SECONDS = 999_999_999_998L;

  private static final Set<FuseOpcode> READING =
      Set.of(FuseOpcode.LOOKUP, FuseOpcode.GETATTR, FuseOpcode.READ, FuseOpcode.READDIR);
  private static final Set<FuseOpcode> WRITING =
      Set.of(FuseOpcode.WRITE, FuseOpcode.FLUSH, FuseOpcode.FSYNC);

  private final FuseDirectoryTree tree;
  private final Executor threads;
  private final FuseReadAheadCache downloads;
  private final ProcessInspector processes;
  private final FuseReplyEncoder replies;
  private final InstantSource clock;
  private final Supplier<FuseMount.Capacity> capacity;
  private final Consumer<String> warnings;
  private final AtomicLong lastHandle = new AtomicLong();
  private final Map<Long, OpenFileHandle> openFiles = new ConcurrentHashMap<>();
  private final Map<Long, FuseDirectoryCursor> openDirectories = new ConcurrentHashMap<>();

  /// Creates a handler.
  ///
  /// @param threads must start each upload immediately
  FuseRequestHandler(
      VersionedFileStore files,
      String prefix,
      FuseReplyEncoder replies,
      ProcessInspector processes,
      Executor threads,
      InstantSource clock,
      Supplier<FuseMount.Capacity> capacity,
      Consumer<String> warnings) {
    this.tree =
        new FuseDirectoryTree(
            files, prefix, new FuseStreamingUploader(files, threads), clock, openFiles::values);
    this.downloads = new FuseReadAheadCache(files);
    this.threads = threads;
    this.processes = processes;
    this.replies = replies;
    this.clock = clock;
    this.capacity = capacity;
    this.warnings = warnings;
  }

  /// Reads the stored attributes of the mount's root.
  void loadRoot() throws IOException {
    tree.loadRoot();
  }

  /// Returns the encoded reply; empty if the kernel expects none.
  byte[] process(FuseRequest request) {
    try {
      var body = execute(request);
      return body == null ? FuseReplyEncoder.EMPTY : FuseReplyEncoder.encode(request, 0, body);
    } catch (IOException e) {
      var error = FuseException.of(e);
      if (error.getMessage() != null) {
        warn(request.node(), error.getMessage());
      }
      return FuseReplyEncoder.encode(request, error.errno(), FuseReplyEncoder.EMPTY);
    }
  }

  /// Whether a request may be answered before it has finished. A change of a name or an attribute
  /// may not: the kernel would unlock it, and the late change could undo a newer one.
  static boolean mayAbandon(FuseRequest request) {
    return READING.contains(request.opcode())
        || WRITING.contains(request.opcode())
        || (request.opcode() == FuseOpcode.OPEN && (request.arguments().getInt() & O_TRUNC) == 0);
  }

  /// Discards the data of a writer whose request is abandoned, unless it is being committed. Does
  /// not block.
  void abandon(FuseRequest request) {
    var open =
        WRITING.contains(request.opcode()) ? openFiles.get(request.arguments().getLong()) : null;
    if (open != null) {
      open.fail(Errno.EIO);
      threads.execute(() -> {
        if (open.node.abandon(open, new FuseException(Errno.EIO))) {
          warn(open.node.id, OpenFileHandle.WRITER_KILLED);
        }
      });
    }
  }

  /// Discards all uncommitted writes. No request may be in progress.
  void discardUncommitted() {
    for (var open : openFiles.values()) {
      if (open.node.abandon(open, new FuseException(Errno.EIO))) {
        warn(open.node.id, "the file was still open; uncommitted data was discarded");
      }
    }
  }

  /// After `ENOSYS` the kernel falls back: it handles locks locally, rejects extended attributes,
  /// and does not interrupt requests on signals, which would discard a writer's file.
  private byte @Nullable [] execute(FuseRequest in) throws IOException {
    return switch (in.opcode()) {
      case INIT -> FuseReplyEncoder.init(in.skip(8).u32(), in.u32());
      case STATFS -> FuseReplyEncoder.statfs(capacity.get());
      case LOOKUP -> replies.entry(tree.lookup(in.node(), in.name()));
      case FORGET, BATCH_FORGET -> {
        forget(in);
        yield null;
      }
      case GETATTR -> replies.status(tree.node(in.node()).status());
      case SETATTR -> setAttributes(in);
      case MKDIR -> {
        int mode = in.u32();
        yield replies.entry(
            tree.createDirectory(in.node(), in.skip(4).name(), attributesOfNew(in, mode)));
      }
      case UNLINK -> emptyReplyAfter(() -> tree.delete(in.node(), in.name()));
      case RMDIR -> emptyReplyAfter(() -> tree.deleteDirectory(in.node(), in.name()));
      case RENAME, RENAME2 -> emptyReplyAfter(() -> rename(in));
      case CREATE -> create(in);
      case OPEN -> open(in);
      case READ -> downloads.read(handle(openFiles, in.u64()).node, in.u64(), in.u32());
      case WRITE -> write(in);
      case FLUSH -> emptyReplyAfter(() -> handle(openFiles, in.u64()).close(in.thread()));
      case FSYNC -> {
        var open = handle(openFiles, in.u64());
        yield emptyReplyAfter(() -> open.node.sync(open));
      }
      case RELEASE -> emptyReplyAfter(() -> release(in.u64()));
      case OPENDIR -> FuseReplyEncoder.opened(add(openDirectories, tree.list(in.node())), false);
      case READDIR -> list(in);
      case RELEASEDIR -> emptyReplyAfter(() -> openDirectories.remove(in.u64()));
      case SYMLINK, LINK, MKNOD -> throw new FuseException(Errno.EOPNOTSUPP);
      case FALLOCATE, OTHER -> throw new FuseException(Errno.ENOSYS);
    };
  }

  private void forget(FuseRequest in) {
    if (in.opcode() == FuseOpcode.FORGET) {
      tree.forget(in.node(), in.u64());
      return;
    }
    int count = in.u32();
    in.skip(4);
    for (int i = 0; i < count; i++) {
      tree.forget(in.u64(), in.u64());
    }
  }

  /// `fuse_setattr_in`.
  private byte[] setAttributes(FuseRequest in) throws IOException {
    int valid = in.u32();
    long handle = in.skip(4).u64();
    long sizeBytes = in.u64();
    long accessSeconds = in.skip(8).u64();
    long modifySeconds = in.u64();
    var accessedAt = instant(accessSeconds, in.skip(8).u32());
    var modifiedAt = instant(modifySeconds, in.u32());
    int mode = in.skip(4).u32();
    Integer user = in.skip(4).u32();
    Integer group = in.u32();
    var node = tree.node(in.node());
    if ((valid & FATTR_MODE) != 0 && node instanceof FileInode) {
      refuseSetId(mode);
    }
    if ((valid & FATTR_SIZE) != 0 && node instanceof FileInode file) {
      if ((valid & FATTR_FH) != 0) {
        var open = handle(openFiles, handle);
        open.addWriter(in.thread());
        file.truncate(open, sizeBytes);
      } else {
        var writer = new OpenFileHandle(file, processes);
        file.truncate(writer, sizeBytes);
        file.commit(writer);
      }
    }
    if ((valid & (FATTR_MODE | FATTR_UID | FATTR_GID | FATTR_ATIME | FATTR_MTIME)) != 0) {
      node.updateAttributes(old ->
          new InodeAttributes(
              (valid & FATTR_MODE) != 0 ? mode : old.permissions(),
              (valid & FATTR_MTIME) != 0 ? modifiedAt : old.modifiedAt(),
              (valid & FATTR_ATIME) != 0 ? accessedAt : old.accessedAt(),
              (valid & FATTR_UID) != 0 ? user : old.user(),
              (valid & FATTR_GID) != 0 ? group : old.group()));
    }
    return replies.status(node.status());
  }

  private static void refuseSetId(int mode) throws FuseException {
    if ((mode & InodeAttributes.SET_ID_BITS) != 0) {
      throw new FuseException(
          Errno.EPERM,
          "files cannot be setuid or setgid; keep such files in a volume or an archive");
    }
  }

  private static Instant instant(long seconds, int nanos) {
    return Instant.ofEpochSecond(Math.clamp(seconds, -MAX_SECONDS, MAX_SECONDS), nanos);
  }

  private void rename(FuseRequest in) throws IOException {
    long newParent = in.u64();
    int flags = 0;
    if (in.opcode() == FuseOpcode.RENAME2) {
      flags = in.u32();
      in.skip(4);
    }
    if ((flags & ~RENAME_NOREPLACE) != 0) {
      throw new FuseException(Errno.EINVAL);
    }
    tree.rename(in.node(), in.name(), newParent, in.name(), flags == 0);
  }

  private byte[] create(FuseRequest in) throws IOException {
    int flags = in.u32();
    int mode = in.u32();
    refuseSetId(mode);
    var open =
        tree.create(
            in.node(),
            in.skip(8).name(),
            attributesOfNew(in, mode),
            (flags & O_EXCL) != 0,
            processes);
    open.addWriter(in.thread());
    return replies.created(open.node.status(), add(openFiles, open), (flags & ACCESS_MODE) != 0);
  }

  /// What another user creates belongs to that user. The mount's own user stores no owner.
  private InodeAttributes attributesOfNew(FuseRequest in, int mode) {
    return in.user() == replies.user()
        ? new InodeAttributes(mode, clock.instant())
        : new InodeAttributes(mode, clock.instant(), null, in.user(), in.group());
  }

  /// After `ESTALE` the kernel looks the name up again, so an `open` always gets the latest
  /// version.
  private byte[] open(FuseRequest in) throws IOException {
    int flags = in.u32();
    if (!(tree.node(in.node()) instanceof FileInode file) || !file.refresh()) {
      throw new FuseException(Errno.ESTALE);
    }
    var open = new OpenFileHandle(file, processes);
    if ((flags & (ACCESS_MODE | O_TRUNC)) != 0) {
      open.addWriter(in.thread());
    }
    if ((flags & O_TRUNC) != 0) {
      file.truncate(open, 0);
    }
    return FuseReplyEncoder.opened(add(openFiles, open), (flags & ACCESS_MODE) != 0);
  }

  /// `fuse_write_in`. With `O_APPEND`, the kernel's offset may refer to a discarded write.
  private byte[] write(FuseRequest in) throws IOException {
    var open = handle(openFiles, in.u64());
    long offset = in.u64();
    int count = in.u32();
    int flags = in.skip(12).u32();
    open.addWriter(in.thread());
    open.node.write(open, offset, (flags & O_APPEND) != 0, in.skip(4).body().slice());
    return FuseReplyEncoder.written(count);
  }

  private void release(long handle) throws IOException {
    var open = handle(openFiles, handle);
    try {
      open.release();
    } finally {
      openFiles.remove(handle);
      downloads.invalidate(open.node);
    }
  }

  private byte[] list(FuseRequest in) throws IOException {
    var listing = handle(openDirectories, in.u64());
    long index = in.u64();
    int maxBytes = in.u32();
    var entries = listing.read(index, maxBytes / FuseReplyEncoder.MIN_ENTRY_BYTES);
    return FuseReplyEncoder.entries(entries, index, maxBytes);
  }

  private <T> long add(Map<Long, T> open, T value) {
    long handle = lastHandle.incrementAndGet();
    open.put(handle, value);
    return handle;
  }

  private static <T> T handle(Map<Long, T> open, long handle) throws FuseException {
    var found = open.get(handle);
    if (found == null) {
      throw new FuseException(Errno.EBADF);
    }
    return found;
  }

  private interface VoidOperation {
    void run() throws IOException;
  }

  private static byte[] emptyReplyAfter(VoidOperation work) throws IOException {
    work.run();
    return FuseReplyEncoder.EMPTY;
  }

  /// Paths are untrusted, so control characters are masked before they reach a terminal.
  private void warn(long node, String reason) {
    warnings.accept("%s: %s".formatted(tree.nameOf(node), reason).replaceAll("\\p{Cc}", "?"));
  }
}
