package io.lumeo.cluster.protocol;

/// The identity of a request's sender, taken from its certificate.
public record PeerIdentity(Role role, String id) {
  /// The administrator that is created with the cluster.
  public static final PeerIdentity FIRST_ADMIN = new PeerIdentity(Role.ADMIN, "admin");

  /// The role that a certificate grants.
  public enum Role {
    MASTER,
    DATANODE,
    GATEWAY,
    /// A command line or server that manages the cluster.
    ADMIN,
    /// A client without a certificate, which may only request one.
    ANONYMOUS
  }
}
