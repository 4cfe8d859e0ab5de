package io.lumeo.nbd.server;

/// The TLS state of a connection during option negotiation.
enum NbdTlsState {
  /// Plaintext; the listener has no certificate.
  UNAVAILABLE,
  /// Plaintext; the client may start TLS.
  OFFERED,
  /// Plaintext; the client can only start TLS or abort.
  REQUIRED,
  /// Encrypted, without a client certificate. The client can only abort. It is refused in NBD
  /// rather than in TLS, because clients show the text of an NBD error but not a TLS alert.
  ANONYMOUS,
  /// Encrypted, with a trusted client certificate.
  AUTHENTICATED
}
