package io.lumeo.fuse;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/// Encodes replies for version 7.31 of `linux/fuse.h`.
///
/// @param user the UID of the mount's user. Only root sees stored owners, which would lock any
///   other user out of their own mount
/// @param group the GID of the files without a stored one
@SuppressWarnings("ByteBufferBackingArray") // all buffers are allocated here, unsliced
record FuseReplyEncoder(int user, int group) {
  static final int MAX_WRITE_BYTES = 1 << 20;
  static final byte[] EMPTY = {};

  /// The minimum size of a `fuse_dirent`.
  static final int MIN_ENTRY_BYTES = 32;

  private static final int MAJOR = 7;
  private static final int MINOR = 31;
  private static final int ATOMIC_O_TRUNC = 1 << 3;
  private static final int BIG_WRITES = 1 << 5;
  private static final int MAX_PAGES = 1 << 22;
  private static final int FOPEN_DIRECT_IO = 1;
  private static final int PAGE_BYTES = 4096;

  private static final int HEADER_BYTES = 16;
  private static final int ATTR_BYTES = 88;
  private static final int DIRENT_BYTES = 24;
  private static final int S_IFDIR = 0040000;
  private static final int S_IFREG = 0100000;
  private static final int DT_DIR = 4;
  private static final int DT_REG = 8;
  private static final long UNKNOWN_INODE = 0xffff_ffffL;

  /// How long the kernel caches entries and attributes.
  private static final long VALID_SECONDS = 1;

  /// `fuse_out_header` and the body.
  static byte[] encode(FuseRequest request, int errno, byte[] body) {
    int length = HEADER_BYTES + body.length;
    return allocate(length)
        .putInt(length)
        .putInt(-errno)
        .putLong(request.unique())
        .put(body)
        .array();
  }

  /// `fuse_init_out`. Without `ASYNC_READ` the kernel reads ahead in order, as a stream needs it.
  static byte[] init(int readAheadBytes, int offered) {
    return allocate(64)
        .putInt(MAJOR)
        .putInt(MINOR)
        .putInt(readAheadBytes)
        .putInt(offered & (ATOMIC_O_TRUNC | BIG_WRITES | MAX_PAGES))
        .putInt(0) // the kernel's own limits for requests in the background
        .putInt(MAX_WRITE_BYTES)
        .putInt(1) // times are exact to the nanosecond
        .putShort((short) (MAX_WRITE_BYTES / PAGE_BYTES))
        .array();
  }

  /// `fuse_entry_out`.
  byte[] entry(InodeStat status) {
    long valid = status.cacheable() ? VALID_SECONDS : 0;
    var out = allocate(40 + ATTR_BYTES).putLong(status.node()).putLong(0);
    return attr(out.putLong(valid).putLong(valid).putLong(0), status);
  }

  /// `fuse_attr_out`.
  byte[] status(InodeStat status) {
    return attr(
        allocate(16 + ATTR_BYTES).putLong(status.cacheable() ? VALID_SECONDS : 0).putLong(0),
        status);
  }

  /// `fuse_open_out`. Writes bypass the page cache, so they arrive in order and from the writing
  /// thread.
  static byte[] opened(long handle, boolean writing) {
    return allocate(16).putLong(handle).putInt(writing ? FOPEN_DIRECT_IO : 0).array();
  }

  byte[] created(InodeStat status, long handle, boolean writing) {
    var entry = entry(status);
    var opened = opened(handle, writing);
    return allocate(entry.length + opened.length).put(entry).put(opened).array();
  }

  /// `fuse_write_out`.
  static byte[] written(int bytes) {
    return allocate(8).putInt(bytes).array();
  }

  /// `fuse_statfs_out`, without a count of inodes.
  static byte[] statfs(FuseMount.Capacity capacity) {
    return allocate(80)
        .putLong(capacity.sizeBytes() / PAGE_BYTES)
        .putLong(capacity.freeBytes() / PAGE_BYTES)
        .putLong(capacity.freeBytes() / PAGE_BYTES)
        .position(5 * Long.BYTES)
        .putInt(PAGE_BYTES)
        .putInt(FuseDirectoryCursor.MAX_NAME_BYTES)
        .putInt(PAGE_BYTES)
        .array();
  }

  /// Encodes as many `fuse_dirent` as fit. Each contains the index of the next.
  static byte[] entries(List<FuseDirectoryCursor.Entry> entries, long firstIndex, int maxBytes) {
    var out = allocate(maxBytes);
    long next = firstIndex;
    for (var entry : entries) {
      var name = entry.name().getBytes(UTF_8);
      int padded = Math.ceilDiv(name.length, Long.BYTES) * Long.BYTES;
      if (DIRENT_BYTES + padded > out.remaining()) {
        break;
      }
      out.putLong(UNKNOWN_INODE).putLong(++next).putInt(name.length);
      out.putInt(entry.directory() ? DT_DIR : DT_REG).put(Arrays.copyOf(name, padded));
    }
    return Arrays.copyOf(out.array(), out.position());
  }

  /// Appends `fuse_attr`. A link count of 1 tells `find` not to rely on it for directories.
  private byte[] attr(ByteBuffer out, InodeStat status) {
    var attributes = status.attributes();
    var time = attributes.modifiedAt();
    var accessed = Objects.requireNonNullElse(attributes.accessedAt(), time);
    long seconds = time.getEpochSecond();
    int nanos = time.getNano();
    out.putLong(status.node()).putLong(status.sizeBytes());
    out.putLong(Math.ceilDiv(status.sizeBytes(), 512));
    out.putLong(accessed.getEpochSecond())
        .putLong(seconds)
        .putLong(seconds)
        .putInt(accessed.getNano())
        .putInt(nanos)
        .putInt(nanos);
    out.putInt((status.directory() ? S_IFDIR : S_IFREG) | attributes.permissions());
    out.putInt(1).putInt(user == 0 ? Objects.requireNonNullElse(attributes.user(), 0) : user);
    out.putInt(Objects.requireNonNullElse(attributes.group(), group));
    return out.putInt(0).putInt(MAX_WRITE_BYTES).array();
  }

  private static ByteBuffer allocate(int bytes) {
    return ByteBuffer.allocate(bytes).order(ByteOrder.nativeOrder());
  }
}
