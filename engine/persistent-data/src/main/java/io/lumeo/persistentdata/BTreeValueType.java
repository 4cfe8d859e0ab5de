package io.lumeo.persistentdata;

import java.io.IOException;
import java.lang.foreign.MemorySegment;

/// The type of a [BTree]'s values: their size, and the reference counting needed when a leaf is
/// copied or values are removed.
///
/// The methods are called in the middle of a tree update. They may modify other trees and space
/// maps, but not the calling tree.
public interface BTreeValueType {
  /// The size of one value, in bytes.
  int sizeBytes();

  /// Adds a reference to each of `count` consecutive values, starting at `offset`.
  ///
  /// @throws IOException if the metadata is full, unreadable or damaged
  void increment(MemorySegment values, long offset, int count) throws IOException;

  /// Drops a reference to each of `count` consecutive values, starting at `offset`.
  ///
  /// @throws IOException if the metadata is full, unreadable or damaged
  void decrement(MemorySegment values, long offset, int count) throws IOException;

  /// Marks consecutive values as shared in the last durable commit, through a path that this
  /// transaction removed. Needed only if their targets are modified in place.
  default void markWereShared(MemorySegment values, long offset, int count) throws IOException {}

  /// Returns a type for values of `sizeBytes` that need no reference counting.
  static BTreeValueType plain(int sizeBytes) {
    return new BTreeValueType() {
      @Override
      public int sizeBytes() {
        return sizeBytes;
      }

      @Override
      public void increment(MemorySegment values, long offset, int count) {}

      @Override
      public void decrement(MemorySegment values, long offset, int count) {}
    };
  }
}
