package io.lumeo.persistentdata;

import java.io.IOException;
import java.lang.foreign.MemorySegment;

/// A visitor for the entries of a [BTree], in ascending key order.
@FunctionalInterface
public interface BTreeEntryVisitor {
  /// Visits one entry, whose value starts at `valueOffset` in `node`. Returns whether to continue.
  ///
  /// @throws IOException to abort the traversal
  boolean entry(long key, MemorySegment node, long valueOffset) throws IOException;
}
