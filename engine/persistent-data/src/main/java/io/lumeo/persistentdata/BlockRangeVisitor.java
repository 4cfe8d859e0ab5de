package io.lumeo.persistentdata;

import java.io.IOException;

/// A visitor for contiguous block ranges, in ascending order.
@FunctionalInterface
public interface BlockRangeVisitor {
  /// Visits the blocks `[begin, end)`.
  ///
  /// @throws IOException to abort the traversal
  void run(long begin, long end) throws IOException;
}
