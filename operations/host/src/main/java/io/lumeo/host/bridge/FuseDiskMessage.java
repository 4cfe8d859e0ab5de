package io.lumeo.host.bridge;

import static java.lang.foreign.ValueLayout.JAVA_INT_UNALIGNED;
import static java.lang.foreign.ValueLayout.JAVA_LONG_UNALIGNED;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.linux.FuseOpcode;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.OptionalLong;

/// A request for a FUSE file system that is a single file, and its replies, as in version 7.31 of
/// `linux/fuse.h`. A method that encodes a reply returns the used part of its target.
record FuseDiskMessage(MemorySegment bytes) {
  static final int MAX_IO_BYTES = 1 << 20;

  /// The position of a write's data, after `fuse_in_header` and `fuse_write_in`.
  static final int WRITE_DATA = 80;

  /// The longest reply that is not the data of a read.
  static final int MAX_REPLY_BYTES = 120;

  // Positions in a request. Reads, writes and `fallocate` begin alike, with a file handle.
  private static final int OPCODE = 4;
  private static final int UNIQUE = 8;
  private static final int BODY = 40;
  private static final int OFFSET = BODY + 8;
  private static final int LENGTH = BODY + 16;
  private static final int FALLOCATE_MODE = BODY + 24;
  private static final int SETATTR_SIZE = BODY + 16;
  private static final int INIT_READAHEAD = BODY + 8;
  private static final int INIT_FLAGS = BODY + 12;

  private static final int REPLY_HEADER_BYTES = 16;
  private static final int MAJOR = 7;
  private static final int MINOR = 31;
  private static final int ASYNC_READ = 1;
  private static final int BIG_WRITES = 1 << 5;
  private static final int ASYNC_DIO = 1 << 15;
  private static final int MAX_PAGES = 1 << 22;
  private static final int FOPEN_DIRECT_IO = 1;
  private static final int FATTR_SIZE = 1 << 3;
  private static final int PAGE_BYTES = 4096;
  private static final short MAX_IN_FLIGHT = 32;
  private static final int ROOT_INODE = 1;
  private static final int WRITABLE_FILE_MODE = 0100600;
  private static final int READ_ONLY_FILE_MODE = 0100400;

  /// The attributes change only through the kernel.
  private static final long VALID_SECONDS = Integer.MAX_VALUE;

  FuseOpcode opcode() {
    return FuseOpcode.of(bytes.get(JAVA_INT_UNALIGNED, OPCODE));
  }

  long unique() {
    return bytes.get(JAVA_LONG_UNALIGNED, UNIQUE);
  }

  long offset() {
    return bytes.get(JAVA_LONG_UNALIGNED, OFFSET);
  }

  int ioBytes() {
    return bytes.get(JAVA_INT_UNALIGNED, LENGTH);
  }

  long fallocateBytes() {
    return bytes.get(JAVA_LONG_UNALIGNED, LENGTH);
  }

  int fallocateMode() {
    return bytes.get(JAVA_INT_UNALIGNED, FALLOCATE_MODE);
  }

  /// The size that a `SETATTR` sets, if any.
  OptionalLong newSizeBytes() {
    return (bytes.get(JAVA_INT_UNALIGNED, BODY) & FATTR_SIZE) == 0
        ? OptionalLong.empty()
        : OptionalLong.of(bytes.get(JAVA_LONG_UNALIGNED, SETATTR_SIZE));
  }

  /// `fuse_init_out`. `ASYNC_DIO` lets a loop device have many requests in flight.
  MemorySegment replyToInit(MemorySegment target) {
    var reply = newReply(target, 64);
    int offered = bytes.get(JAVA_INT_UNALIGNED, INIT_FLAGS);
    bodyOf(reply)
        .putInt(MAJOR)
        .putInt(MINOR)
        .putInt(bytes.get(JAVA_INT_UNALIGNED, INIT_READAHEAD))
        .putInt(offered & (ASYNC_READ | BIG_WRITES | ASYNC_DIO | MAX_PAGES))
        .putShort(MAX_IN_FLIGHT)
        .putShort(MAX_IN_FLIGHT) // the congestion threshold
        .putInt(MAX_IO_BYTES)
        .putInt(1) // the granularity of times
        .putShort((short) (MAX_IO_BYTES / PAGE_BYTES));
    return reply;
  }

  /// `fuse_open_out`, for a file that is never cached.
  MemorySegment replyToOpen(MemorySegment target) {
    var reply = newReply(target, 16);
    bodyOf(reply).putLong(0).putInt(FOPEN_DIRECT_IO);
    return reply;
  }

  /// `fuse_statfs_out`. A loop device takes its discard granularity from the block size.
  MemorySegment replyToStatfs(MemorySegment target) {
    var reply = newReply(target, 80);
    bodyOf(reply).put(new byte[5 * Long.BYTES]).putInt(PAGE_BYTES).putInt(0).putInt(PAGE_BYTES);
    return reply;
  }

  /// `fuse_attr_out`, for a file of root.
  MemorySegment replyWithAttributes(MemorySegment target, long sizeBytes, boolean isWritable) {
    var reply = newReply(target, 104);
    bodyOf(reply)
        .putLong(VALID_SECONDS)
        .putLong(0)
        .putLong(ROOT_INODE)
        .putLong(sizeBytes)
        .putLong(sizeBytes / BlockDevice.SECTOR_BYTES)
        .put(new byte[3 * (Long.BYTES + Integer.BYTES)]) // the times
        .putInt(isWritable ? WRITABLE_FILE_MODE : READ_ONLY_FILE_MODE)
        .putInt(1); // the links
    return reply;
  }

  /// `fuse_write_out`.
  static MemorySegment replyToWrite(MemorySegment target, long unique, long lengthBytes) {
    var reply = target.asSlice(0, REPLY_HEADER_BYTES + Long.BYTES);
    reply.set(JAVA_INT_UNALIGNED, REPLY_HEADER_BYTES, (int) lengthBytes);
    return withReplyHeader(reply, unique, 0);
  }

  static MemorySegment emptyReply(MemorySegment target, long unique, int errno) {
    return withReplyHeader(target.asSlice(0, REPLY_HEADER_BYTES), unique, errno);
  }

  /// Overwrites the start of a whole reply with its `fuse_out_header`.
  static MemorySegment withReplyHeader(MemorySegment reply, long unique, int errno) {
    reply.set(JAVA_INT_UNALIGNED, 0, (int) reply.byteSize());
    reply.set(JAVA_INT_UNALIGNED, Integer.BYTES, -errno);
    reply.set(JAVA_LONG_UNALIGNED, UNIQUE, unique);
    return reply;
  }

  private MemorySegment newReply(MemorySegment target, int bodyBytes) {
    return withReplyHeader(
        target.asSlice(0, REPLY_HEADER_BYTES + bodyBytes).fill((byte) 0), unique(), 0);
  }

  private static ByteBuffer bodyOf(MemorySegment reply) {
    return reply.asSlice(REPLY_HEADER_BYTES).asByteBuffer().order(ByteOrder.nativeOrder());
  }
}
