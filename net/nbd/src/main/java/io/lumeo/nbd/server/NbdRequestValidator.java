package io.lumeo.nbd.server;

import io.lumeo.block.BlockDevice;
import io.lumeo.nbd.protocol.NbdCommand;
import io.lumeo.nbd.protocol.NbdError;
import io.lumeo.nbd.protocol.NbdProtocol;
import org.jspecify.annotations.Nullable;

/// Validates requests before they reach the device. It rejects protocol violations, features that
/// were not negotiated and ranges outside the export.
final class NbdRequestValidator {
  private final BlockDevice device;
  private final boolean readOnly;
  private final boolean structuredReplies;
  private final boolean hasContext;
  private final int maxPayloadBytes;

  NbdRequestValidator(NbdHandshakeResult session, int maxPayloadBytes) {
    this.device = session.export().device();
    this.readOnly = session.export().readOnly();
    this.structuredReplies = session.structuredReplies();
    this.hasContext = !session.contexts().isEmpty();
    this.maxPayloadBytes = maxPayloadBytes;
  }

  /// Returns the rejection, or null if the request is valid.
  @Nullable NbdRequestRejection validate(
      NbdCommand command, int flags, long offset, long lengthBytes) {
    if (!command.accepts(flags)) {
      return invalid("Invalid flags for this command");
    }
    if (readOnly && command.isMutating()) {
      return new NbdRequestRejection(NbdError.EPERM, "The export is read-only");
    }
    return switch (command) {
      case FLUSH ->
          offset == 0 && lengthBytes == 0 ? null : invalid("FLUSH offset and length must be zero");
      case READ, WRITE -> validatePayload(command, flags, offset, lengthBytes);
      case WRITE_ZEROES -> validateWriteZeroes(flags, offset, lengthBytes);
      case BLOCK_STATUS -> validateBlockStatus(offset, lengthBytes);
      case TRIM, CACHE, DISCONNECT -> validateRange(command, offset, lengthBytes);
    };
  }

  private @Nullable NbdRequestRejection validatePayload(
      NbdCommand command, int flags, long offset, long lengthBytes) {
    if ((flags & NbdProtocol.CMD_FLAG_DF) != 0 && !structuredReplies) {
      return invalid("The DF (do not fragment) flag needs structured replies");
    }
    if (lengthBytes > maxPayloadBytes) {
      return invalid("The length exceeds the maximum payload");
    }
    return validateRange(command, offset, lengthBytes);
  }

  /// FAST_ZERO must fail immediately if zeroing would be no faster than writing. Punching is always
  /// faster; allocating zeroes may not be.
  private @Nullable NbdRequestRejection validateWriteZeroes(
      int flags, long offset, long lengthBytes) {
    int slow = NbdProtocol.CMD_FLAG_FAST_ZERO | NbdProtocol.CMD_FLAG_NO_HOLE;
    if ((flags & slow) == slow) {
      return new NbdRequestRejection(NbdError.ENOTSUP, "FAST_ZERO is not supported with NO_HOLE");
    }
    return validateRange(NbdCommand.WRITE_ZEROES, offset, lengthBytes);
  }

  private @Nullable NbdRequestRejection validateBlockStatus(long offset, long lengthBytes) {
    if (!hasContext) {
      return invalid("No metadata context is selected");
    }
    if (lengthBytes == 0) {
      return invalid("BLOCK_STATUS length must not be zero");
    }
    return validateRange(NbdCommand.BLOCK_STATUS, offset, lengthBytes);
  }

  private @Nullable NbdRequestRejection validateRange(
      NbdCommand command, long offset, long lengthBytes) {
    long sizeBytes = device.sizeBytes();
    if (offset >= 0 && offset <= sizeBytes - lengthBytes) {
      return null;
    }
    return new NbdRequestRejection(
        NbdError.outOfRange(command),
        "The range %s+%d is outside the export of %d bytes"
            .formatted(Long.toUnsignedString(offset), lengthBytes, sizeBytes));
  }

  private static NbdRequestRejection invalid(String message) {
    return new NbdRequestRejection(NbdError.EINVAL, message);
  }
}
