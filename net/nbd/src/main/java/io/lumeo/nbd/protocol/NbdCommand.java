package io.lumeo.nbd.protocol;

import static io.lumeo.nbd.protocol.NbdProtocol.CMD_FLAG_DF;
import static io.lumeo.nbd.protocol.NbdProtocol.CMD_FLAG_FAST_ZERO;
import static io.lumeo.nbd.protocol.NbdProtocol.CMD_FLAG_FUA;
import static io.lumeo.nbd.protocol.NbdProtocol.CMD_FLAG_NO_HOLE;
import static io.lumeo.nbd.protocol.NbdProtocol.CMD_FLAG_REQ_ONE;

import org.jspecify.annotations.Nullable;

/// An NBD command type. FUA is valid with every command, and ignored by those that write nothing.
public enum NbdCommand {
  READ(0, CMD_FLAG_DF),
  WRITE(1, 0),
  DISCONNECT(2, 0),
  FLUSH(3, 0),
  TRIM(4, 0),
  CACHE(5, 0),
  WRITE_ZEROES(6, CMD_FLAG_NO_HOLE | CMD_FLAG_FAST_ZERO),
  BLOCK_STATUS(7, CMD_FLAG_REQ_ONE);

  private static final NbdCommand[] BY_TYPE = values();

  private final int type;
  private final int validFlags;

  NbdCommand(int type, int extraFlags) {
    this.type = type;
    this.validFlags = CMD_FLAG_FUA | extraFlags;
  }

  /// The command with this number on the wire, or null if there is none.
  public static @Nullable NbdCommand of(int type) {
    return type < BY_TYPE.length ? BY_TYPE[type] : null;
  }

  public int type() {
    return type;
  }

  public boolean accepts(int flags) {
    return (flags & ~validFlags) == 0;
  }

  /// Returns whether the command modifies data, so that a read-only export rejects it.
  public boolean isMutating() {
    return this == WRITE || this == TRIM || this == WRITE_ZEROES;
  }
}
