package io.lumeo.nbd.server;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentState;
import io.lumeo.nbd.MetadataContext;
import io.lumeo.nbd.protocol.Protocol;

/// The metadata contexts that every export offers, and how each tells extents.
///
/// Both use the same two flags. They differ only in what a device shares with another.
public enum Allocation {
  /// Where there is something to read. Shared data is data: clients take HOLE for "not allocated"
  /// and leave such a range out of their copies, whether or not it is also ZERO.
  BASE(Protocol.BASE_ALLOCATION, 0),

  /// Where a write may need space: flag 1 is set for holes and for shared data.
  ///
  /// A server that offers `base:allocation` alone promises that a write to data never fails with
  /// ENOSPC. We reserve nothing for shared data, so this context must always be offered.
  SPACE("lumeo:space", Protocol.STATE_HOLE);

  private final String contextName;
  private final int sharedFlags;

  Allocation(String contextName, int sharedFlags) {
    this.contextName = contextName;
    this.sharedFlags = sharedFlags;
  }

  public String contextName() {
    return contextName;
  }

  /// Whether a query of LIST_META_CONTEXT asks for it: by its name or by its namespace.
  boolean isListedFor(String query) {
    return query.endsWith(":") ? contextName.startsWith(query) : contextName.equals(query);
  }

  MetadataContext of(BlockDevice device) {
    return (offset, lengthBytes, visitor) ->
        device.extents(
            offset, lengthBytes, (_, length, state) -> visitor.take(length, flags(state)));
  }

  private int flags(ExtentState state) {
    return switch (state) {
      case HOLE -> Protocol.STATE_HOLE | Protocol.STATE_ZERO;
      case ZERO -> Protocol.STATE_ZERO;
      case DATA -> 0;
      case SHARED -> sharedFlags;
    };
  }

  /// What a server means by these flags, in either context. Only ZERO lets a reader skip a range.
  public static ExtentState state(int flags) {
    boolean hole = (flags & Protocol.STATE_HOLE) != 0;
    boolean zero = (flags & Protocol.STATE_ZERO) != 0;
    if (zero) {
      return hole ? ExtentState.HOLE : ExtentState.ZERO;
    }
    return hole ? ExtentState.SHARED : ExtentState.DATA;
  }
}
