package io.lumeo.persistentdata;

import java.io.IOException;

/// A visitor for the entries of a [BTree] with 8-byte values, in ascending key order.
@FunctionalInterface
public interface LongEntryVisitor {
  /// Visits one entry. Returns whether to continue.
  ///
  /// @throws IOException to abort the traversal
  boolean entry(long key, long value) throws IOException;
}
