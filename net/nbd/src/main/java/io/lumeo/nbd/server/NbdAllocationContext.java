package io.lumeo.nbd.server;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentState;
import io.lumeo.nbd.NbdMetadataContext;
import io.lumeo.nbd.protocol.NbdProtocol;

/// The allocation metadata contexts that every export offers.
///
/// Both use the same two flags, and differ only in how they report shared data.
public enum NbdAllocationContext {
  /// Reports the ranges that contain data, including shared data. Clients treat HOLE as "not
  /// allocated" and omit such a range from copies, whether or not it is also ZERO.
  BASE(NbdProtocol.BASE_ALLOCATION, 0),

  /// Reports the ranges in which a write may need space: flag 1 is set for holes and for shared
  /// data.
  ///
  /// A server that offers only `base:allocation` guarantees that a write to data never fails with
  /// ENOSPC. Lumeo reserves no space for shared data, so it must always offer this context.
  SPACE("lumeo:space", NbdProtocol.STATE_HOLE);

  private final String contextName;
  private final int sharedFlags;

  NbdAllocationContext(String contextName, int sharedFlags) {
    this.contextName = contextName;
    this.sharedFlags = sharedFlags;
  }

  public String contextName() {
    return contextName;
  }

  /// Returns whether a LIST_META_CONTEXT query matches this context's name or namespace.
  boolean matchesQuery(String query) {
    return query.endsWith(":") ? contextName.startsWith(query) : contextName.equals(query);
  }

  NbdMetadataContext of(BlockDevice device) {
    return (offset, lengthBytes, visitor) ->
        device.extents(
            offset, lengthBytes, (_, length, state) -> visitor.visit(length, flags(state)));
  }

  private int flags(ExtentState state) {
    return switch (state) {
      case HOLE -> NbdProtocol.STATE_HOLE | NbdProtocol.STATE_ZERO;
      case ZERO -> NbdProtocol.STATE_ZERO;
      case DATA -> 0;
      case SHARED -> sharedFlags;
    };
  }

  /// Decodes the flags of either context. Only ZERO allows a reader to skip a range.
  public static ExtentState state(int flags) {
    boolean hole = (flags & NbdProtocol.STATE_HOLE) != 0;
    boolean zero = (flags & NbdProtocol.STATE_ZERO) != 0;
    if (zero) {
      return hole ? ExtentState.HOLE : ExtentState.ZERO;
    }
    return hole ? ExtentState.SHARED : ExtentState.DATA;
  }
}
