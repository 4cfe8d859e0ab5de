package io.lumeo.nbd;

import java.io.IOException;

/// An NBD metadata context: a source of status flags for an export's ranges, such as allocation or
/// changes since a snapshot.
@FunctionalInterface
public interface NbdMetadataContext {

  /// Visits the flags of a range in ascending order without gaps, until the range ends or the
  /// visitor stops. Adjacent extents may have equal flags.
  void query(long offset, long lengthBytes, Visitor visitor) throws IOException;

  /// A visitor for extents and their flags.
  @FunctionalInterface
  interface Visitor {
    /// Visits the next extent; `lengthBytes > 0`. Returns whether to continue.
    ///
    /// @throws IOException to abort the traversal
    boolean visit(long lengthBytes, int flags) throws IOException;
  }

  /// A context that a client has selected.
  ///
  /// @param id the context id sent to the client
  record Selection(int id, NbdMetadataContext context) {}
}
