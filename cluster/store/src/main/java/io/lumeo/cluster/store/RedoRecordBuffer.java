package io.lumeo.cluster.store;

import static io.lumeo.cluster.store.ExtentStoreEncoding.U32;
import static io.lumeo.cluster.store.ExtentStoreEncoding.U64;

import io.lumeo.thin.BlockInitializingDevice;
import java.io.IOException;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;

/// A buffer for the redo records of one log entry: writes and block copies. The records are
/// idempotent. Not thread-safe.
final class RedoRecordBuffer {
  /// The head of a record. The kind is the code of the file to write, and the bytes follow; or it
  /// is [#COPY], the offset is in the data, and the offset of the origin follows, -1 for zeroes.
  private static final StructLayout HEADER =
      MemoryLayout.structLayout(
          U32.withName("kind"), U32.withName("length"), U64.withName("offset"));

  private static final long KIND = ExtentStoreEncoding.offset(HEADER, "kind");
  private static final long LENGTH = ExtentStoreEncoding.offset(HEADER, "length");
  private static final long OFFSET = ExtentStoreEncoding.offset(HEADER, "offset");
  private static final long HEADER_BYTES = HEADER.byteSize();
  private static final int COPY = 255;

  private MemorySegment buffer = ExtentStoreEncoding.offHeap(64 << 10);
  private long size;

  /// Where the last record begins.
  private long last;

  void clear() {
    size = 0;
  }

  /// The encoded records; valid until the next change.
  MemorySegment entry() {
    return buffer.asSlice(0, size);
  }

  void addCopy(JournalBatch.BlockCopy copy, int blockBytes) {
    addHeader(COPY, copy.block() * blockBytes, blockBytes);
    boolean zeroes = copy.origin() == BlockInitializingDevice.ZEROES;
    reserve(Long.BYTES).set(U64, 0, zeroes ? -1 : copy.origin() * blockBytes);
  }

  /// Merges a write into the previous record if they are contiguous.
  void addWrite(ExtentStoreFileType part, long offset, MemorySegment bytes) {
    if (size == 0
        || buffer.get(U32, last + KIND) != part.code
        || buffer.get(U64, last + OFFSET) + buffer.get(U32, last + LENGTH) != offset) {
      addHeader(part.code, offset, 0);
    }
    reserve(bytes.byteSize()).copyFrom(bytes);
    buffer.set(U32, last + LENGTH, Math.toIntExact(size - last - HEADER_BYTES));
  }

  private void addHeader(int kind, long offset, int lengthBytes) {
    last = size;
    var head = reserve(HEADER_BYTES);
    head.set(U32, KIND, kind);
    head.set(U32, LENGTH, lengthBytes);
    head.set(U64, OFFSET, offset);
  }

  private MemorySegment reserve(long lengthBytes) {
    if (size + lengthBytes > buffer.byteSize()) {
      buffer = ExtentStoreEncoding.offHeap(2 * buffer.byteSize() + lengthBytes).copyFrom(entry());
    }
    size += lengthBytes;
    return buffer.asSlice(size - lengthBytes, lengthBytes);
  }

  /// Applies the writes of a newly logged entry. Its block copies were already executed.
  static void writeBack(MemorySegment entry, ExtentStoreFileSet files) throws IOException {
    apply(entry, files, false);
  }

  /// Applies all records of an entry.
  static void replay(MemorySegment entry, ExtentStoreFileSet files) throws IOException {
    apply(entry, files, true);
  }

  private static void apply(MemorySegment entry, ExtentStoreFileSet files, boolean copying)
      throws IOException {
    for (long at = 0; at < entry.byteSize(); ) {
      int kind = entry.get(U32, at + KIND);
      int length = entry.get(U32, at + LENGTH);
      long offset = entry.get(U64, at + OFFSET);
      var body = entry.asSlice(at + HEADER_BYTES, kind == COPY ? Long.BYTES : length);
      var file = files.get(kind == COPY ? ExtentStoreFileType.DATA : ExtentStoreFileType.of(kind));
      file.requireSize(offset + length);
      if (kind != COPY) {
        file.write(offset, body);
      } else if (copying) {
        copy(file, body.get(U64, 0), offset, length);
      }
      at += HEADER_BYTES + body.byteSize();
    }
  }

  private static void copy(ExtentStoreFile data, long from, long to, int lengthBytes)
      throws IOException {
    if (from < 0) {
      data.zero(to, lengthBytes);
      return;
    }
    data.requireSize(from + lengthBytes);
    var block = ExtentStoreEncoding.onHeap(lengthBytes);
    data.read(from, block);
    data.write(to, block);
  }
}
