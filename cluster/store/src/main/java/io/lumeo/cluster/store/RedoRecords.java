package io.lumeo.cluster.store;

import static io.lumeo.cluster.store.Bytes.U32;
import static io.lumeo.cluster.store.Bytes.U64;

import io.lumeo.thin.ProvisioningDevice;
import java.io.IOException;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;

/// A buffer for the redo records of one log entry: writes and block copies. The records are
/// idempotent. Not thread-safe.
final class RedoRecords {
  /// The head of a record. The kind is the code of the file to write, and the bytes follow; or it
  /// is [#COPY], the offset is in the data, and the offset of the origin follows, -1 for zeroes.
  private static final StructLayout HEAD =
      MemoryLayout.structLayout(
          U32.withName("kind"), U32.withName("length"), U64.withName("offset"));

  private static final long KIND = Bytes.offset(HEAD, "kind");
  private static final long LENGTH = Bytes.offset(HEAD, "length");
  private static final long OFFSET = Bytes.offset(HEAD, "offset");
  private static final long HEAD_BYTES = HEAD.byteSize();
  private static final int COPY = 255;

  private MemorySegment buffer = Bytes.offHeap(64 << 10);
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

  void addCopy(Batch.Copy copy, int blockBytes) {
    addHead(COPY, copy.block() * blockBytes, blockBytes);
    boolean zeroes = copy.origin() == ProvisioningDevice.ZEROES;
    take(Long.BYTES).set(U64, 0, zeroes ? -1 : copy.origin() * blockBytes);
  }

  /// Merges a write into the previous record if they are contiguous.
  void addWrite(Part part, long offset, MemorySegment bytes) {
    if (size == 0
        || buffer.get(U32, last + KIND) != part.code
        || buffer.get(U64, last + OFFSET) + buffer.get(U32, last + LENGTH) != offset) {
      addHead(part.code, offset, 0);
    }
    take(bytes.byteSize()).copyFrom(bytes);
    buffer.set(U32, last + LENGTH, Math.toIntExact(size - last - HEAD_BYTES));
  }

  private void addHead(int kind, long offset, int lengthBytes) {
    last = size;
    var head = take(HEAD_BYTES);
    head.set(U32, KIND, kind);
    head.set(U32, LENGTH, lengthBytes);
    head.set(U64, OFFSET, offset);
  }

  private MemorySegment take(long lengthBytes) {
    if (size + lengthBytes > buffer.byteSize()) {
      buffer = Bytes.offHeap(2 * buffer.byteSize() + lengthBytes).copyFrom(entry());
    }
    size += lengthBytes;
    return buffer.asSlice(size - lengthBytes, lengthBytes);
  }

  /// Applies the writes of a newly logged entry. Its block copies were already executed.
  static void writeBack(MemorySegment entry, StoreFiles files) throws IOException {
    apply(entry, files, false);
  }

  /// Applies all records of an entry.
  static void replay(MemorySegment entry, StoreFiles files) throws IOException {
    apply(entry, files, true);
  }

  private static void apply(MemorySegment entry, StoreFiles files, boolean copying)
      throws IOException {
    for (long at = 0; at < entry.byteSize(); ) {
      int kind = entry.get(U32, at + KIND);
      int length = entry.get(U32, at + LENGTH);
      long offset = entry.get(U64, at + OFFSET);
      var body = entry.asSlice(at + HEAD_BYTES, kind == COPY ? Long.BYTES : length);
      var file = files.get(kind == COPY ? Part.DATA : Part.of(kind));
      file.requireSize(offset + length);
      if (kind != COPY) {
        file.write(offset, body);
      } else if (copying) {
        copy(file, body.get(U64, 0), offset, length);
      }
      at += HEAD_BYTES + body.byteSize();
    }
  }

  private static void copy(StoreFile data, long from, long to, int lengthBytes) throws IOException {
    if (from < 0) {
      data.zero(to, lengthBytes);
      return;
    }
    data.requireSize(from + lengthBytes);
    var block = Bytes.onHeap(lengthBytes);
    data.read(from, block);
    data.write(to, block);
  }
}
