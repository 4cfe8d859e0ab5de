package io.lumeo.block;

import java.io.IOException;

/// Receives the extents of a range, in ascending order and without gaps.
@FunctionalInterface
public interface ExtentVisitor {
  /// Visits one extent. The offset and length are in bytes, and `lengthBytes > 0`.
  ///
  /// @return whether to continue
  /// @throws IOException to abort the traversal
  boolean extent(long offset, long lengthBytes, ExtentState state) throws IOException;
}
