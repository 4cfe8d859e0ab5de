package io.lumeo.persistentdata;

import java.io.IOException;

/// A visitor for the keys at which two [BTree]s with 8-byte values differ, in ascending order.
@FunctionalInterface
public interface BTreeDiffVisitor {
  /// Visits one key with its value, or the absent marker, in each tree. Returns whether to
  /// continue.
  ///
  /// @throws IOException to abort the traversal
  boolean difference(long key, long olderValue, long newerValue) throws IOException;
}
