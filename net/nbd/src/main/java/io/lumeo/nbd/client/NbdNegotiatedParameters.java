package io.lumeo.nbd.client;

/// The parameters that a client negotiated in the NBD handshake.
///
/// @param flags the transmission flags
/// @param maxPayloadBytes the server's maximum READ or WRITE length
record NbdNegotiatedParameters(
    long sizeBytes,
    int flags,
    int preferredBytes,
    int maxPayloadBytes,
    boolean structuredReplies,
    boolean allocation,
    String name,
    String description) {

  boolean has(int flag) {
    return (flags & flag) != 0;
  }
}
