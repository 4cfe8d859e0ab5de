package io.lumeo.cluster.protocol;

/// Who sent a request, as its certificate says.
public record Peer(Role role, String id) {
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
