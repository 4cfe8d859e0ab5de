package io.lumeo.persistentdata;

import java.lang.foreign.MemorySegment;

/// An in-memory copy of one metadata block. Its byte array is never reused for another block, so a
/// reader can safely keep using it after eviction. Only the transaction that created the frame
/// modifies it.
final class MetadataCacheFrame {
  /// The [#transaction] of a frame that was read from the device.
  static final long COMMITTED = 0;

  private final long block;
  private final MetadataBlockKind kind;
  private final byte[] bytes;
  private final long transaction;

  MetadataCacheFrame(long block, MetadataBlockKind kind, byte[] bytes, long transaction) {
    this.block = block;
    this.kind = kind;
    this.bytes = bytes;
    this.transaction = transaction;
  }

  long block() {
    return block;
  }

  MetadataBlockKind kind() {
    return kind;
  }

  byte[] bytes() {
    return bytes;
  }

  MemorySegment segment() {
    return MemorySegment.ofArray(bytes);
  }

  /// The number of the transaction that created the frame and may modify it.
  long transaction() {
    return transaction;
  }
}
