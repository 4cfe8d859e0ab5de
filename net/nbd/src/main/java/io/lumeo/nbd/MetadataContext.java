package io.lumeo.nbd;

import java.io.IOException;

/// Something that an export can tell of all its bytes, as flags: what is allocated, or what has
/// changed since another moment.
@FunctionalInterface
public interface MetadataContext {

  /// Tells the flags of a range, ascending and without gaps, until the range ends or the visitor
  /// has enough. Neighbors may have the same flags.
  void tell(long offset, long lengthBytes, Visitor visitor) throws IOException;

  /// Takes what is told.
  @FunctionalInterface
  interface Visitor {
    /// Takes the next piece, `lengthBytes > 0`. Returns whether to go on.
    boolean take(long lengthBytes, int flags) throws IOException;
  }

  /// One that a client has selected.
  ///
  /// @param id by which the client knows it
  record Selected(int id, MetadataContext context) {}
}
