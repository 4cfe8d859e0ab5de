package io.lumeo.host.records;

/// The part of an attachment's record that changes: the layers of its device, and their state.
///
/// @param direct whether the transport connects to the server, without a proxy
/// @param dmCrypt whether dm-crypt decrypts
/// @param releasing whether the kernel has been told to remove the transport at its last close
public record StackState(boolean direct, boolean dmCrypt, boolean releasing, Link link) {
  /// The state before any layer exists.
  public static final StackState INITIAL = new StackState(false, false, false, Link.CONNECTED);

  /// The state of the transport's connection.
  public enum Link {
    CONNECTED,
    /// The proxy is being restarted, and the transport is not connected to it yet.
    RESUMING,
    /// Its I/O has been failed on purpose. It stays so.
    ABORTED
  }

  public boolean isAborted() {
    return link == Link.ABORTED;
  }

  public StackState withLayers(boolean direct, boolean dmCrypt) {
    return new StackState(direct, dmCrypt, releasing, link);
  }

  public StackState withReleasing(boolean releasing) {
    return new StackState(direct, dmCrypt, releasing, link);
  }

  /// Changes nothing after an abort, which may overtake any other step.
  public StackState transitionTo(Link next) {
    return isAborted() ? this : new StackState(direct, dmCrypt, releasing, next);
  }
}
