package io.lumeo.block.holder;

/// A request to a holder from a command, which may run on another host. It changes no rights.
///
/// @param id chosen by the command, so that it cannot take the answer to another request for its
///   own
public record HolderRequest(RequestState state, String id) {
  public static final HolderRequest NONE = new HolderRequest(RequestState.NONE, "");
  public static final HolderRequest UNSUPPORTED = new HolderRequest(RequestState.UNSUPPORTED, "");

  /// The progress of a request. A freeze has four steps, taken in turn by the command and the
  /// attachment's host.
  public enum RequestState {
    NONE,
    /// The entry comes from a [tag of 0.2.0][LegacyHolderTags], and nobody would answer.
    UNSUPPORTED,
    FREEZE,
    FROZEN,
    /// The command has its snapshot.
    THAW,
    /// The host confirms that the file system has stayed frozen until now.
    THAWED,
    /// The server of a guest is asked to disconnect it if its volume has grown. NBD tells the size
    /// only in the handshake.
    RECONNECT
  }

  /// The request after a command's step. A new request replaces any other, and `NONE` withdraws the
  /// command's own.
  public HolderRequest ask(RequestState step, String requestId) {
    var next = new HolderRequest(step, requestId);
    return switch (step) {
      case FREEZE, RECONNECT -> next;
      case THAW -> id.equals(requestId) && state == RequestState.FROZEN ? next : this;
      case NONE -> id.equals(requestId) ? NONE : this;
      case FROZEN, THAWED, UNSUPPORTED -> this;
    };
  }

  /// The request after the host's step. `NONE` declines it.
  public HolderRequest answer(RequestState step) {
    var next = new HolderRequest(step, id);
    return switch (step) {
      case FROZEN -> state == RequestState.FREEZE ? next : this;
      case THAWED -> state == RequestState.THAW ? next : this;
      case NONE -> NONE;
      case FREEZE, THAW, RECONNECT, UNSUPPORTED -> this;
    };
  }
}
