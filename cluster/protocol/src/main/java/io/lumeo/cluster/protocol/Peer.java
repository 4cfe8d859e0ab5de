package io.lumeo.cluster.protocol;

/// The identity of a request's sender, taken from its certificate.
public record Peer(Role role, String id) {
  /// The administrator that is created with the cluster.
  public static final Peer FIRST_ADMIN = new Peer(Role.ADMIN, "admin");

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
