package io.lumeo.cluster.protocol;

/// Who sent a request, as its certificate says.
public record Peer(Role role, String id) {
  /// The administrator that a cluster is founded with.
  public static final Peer FIRST_ADMIN = new Peer(Role.ADMIN, "admin");

  /// What a certificate entitles to.
  public enum Role {
    MASTER,
    DATANODE,
    GATEWAY,
    /// A command line or server that manages the cluster.
    ADMIN,
    /// Has no certificate, and may only ask for one.
    ANONYMOUS
  }
}
