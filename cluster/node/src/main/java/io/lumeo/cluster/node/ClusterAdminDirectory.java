package io.lumeo.cluster.node;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.cluster.network.CertificateAuthority;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.network.ClusterJoinClient;
import io.lumeo.cluster.network.JoinToken;
import io.lumeo.cluster.network.NodeCredentials;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.common.text.YamlWriter;
import io.lumeo.problem.RemedyAction;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.stream.Stream;

/// The directory from which a cluster is administered. It holds administrator credentials and a
/// configuration that defines the cluster as a storage system. Commands accept it in place of a
/// pool directory.
public record ClusterAdminDirectory(Path path) {
  /// Makes the path absolute.
  public ClusterAdminDirectory {
    path = path.toAbsolutePath().normalize();
  }

  /// The directory for [ClusterAdminClient#open].
  public Path credentials() {
    return path.resolve("admin");
  }

  public Path configuration() {
    return path.resolve("lumeo.yaml");
  }

  /// Returns the gateway socket that `volume mount` uses.
  public Path nbdSocket() {
    return path.resolve("nbd.sock");
  }

  /// Whether [#initialize] has completed. The list of masters is written last.
  public boolean isInitialized() {
    return Files.exists(credentials().resolve("masters"));
  }

  /// Initializes a cluster: creates its CA, a certificate in each node's data directory, and this
  /// directory. The masters among `nodes` are the initial members.
  ///
  /// @return the cluster UUID
  /// @throws StorageException.AlreadyExists if one of the directories belongs to a cluster
  public String initialize(List<NodeConfiguration> nodes) throws IOException {
    var consensus = MasterBootstrap.consensus();
    var members = new ArrayList<ReplicatedLog.RaftMember>();
    var masters = new ArrayList<NodeConfiguration>();
    for (var node : nodes) {
      requireAbsent(node.certificates());
      if (node.role() instanceof NodeConfiguration.MasterConfig role) {
        members.add(node.member(role));
        masters.add(node);
      }
    }
    requireUnused();
    requireDistinct(nodes);

    DirectoryLock.createPrivate(path);
    for (var node : nodes) {
      DirectoryLock.createPrivate(node.dataDirectory());
    }
    var ca = CertificateAuthority.create(masters.getFirst().certificates());
    for (var node : nodes) {
      ca.enroll(node.peer(), node.certificates());
    }
    for (var master : masters) {
      consensus.bootstrap(master.raftDirectory(), members);
    }
    ca.enroll(PeerIdentity.FIRST_ADMIN, credentials());
    write(configuration(), configurationText());
    var addresses = new LinkedHashSet<String>();
    masters.forEach(master -> addresses.add(master.endpoint()));
    masters.forEach(master -> addresses.addAll(master.masters()));
    ClusterAdminClient.setMasters(credentials(), List.copyOf(addresses));
    return ca.clusterUuid();
  }

  /// Creates this directory for a running cluster. After a failure it can be retried with the same
  /// token.
  ///
  /// @param name the administrator's name
  /// @return the cluster UUID
  /// @throws StorageException.AlreadyExists if the directory has a configuration
  public String join(JoinToken token, String name, List<String> masters) throws IOException {
    requireAbsent(configuration());
    DirectoryLock.createPrivate(path);
    var joined =
        ClusterJoinClient.join(
            token, new PeerIdentity(PeerIdentity.Role.ADMIN, name), masters, credentials());
    write(configuration(), configurationText());
    ClusterAdminClient.setMasters(credentials(), masters);
    return joined.clusterUuid();
  }

  /// Creates this directory, or replaces its certificate, with a master's CA key. No node has to
  /// run.
  ///
  /// @throws IOException if the master's files cannot be read, or this directory belongs to another
  ///   cluster
  public NodeCredentials issueCredentials(NodeConfiguration master) throws IOException {
    var ca = CertificateAuthority.load(master.certificates());
    if (!Files.exists(credentials())) {
      DirectoryLock.createPrivate(path);
    }
    var issued = ca.enrollAdministrator(NodeCredentials.load(master.certificates()), credentials());
    if (!Files.exists(configuration())) {
      write(configuration(), configurationText());
    }
    if (!isInitialized()) {
      ClusterAdminClient.setMasters(
          credentials(),
          Stream.concat(Stream.of(master.endpoint()), master.masters().stream())
              .distinct()
              .toList());
    }
    return issued;
  }

  void requireUnused() throws StorageException {
    requireAbsent(credentials());
    requireAbsent(configuration());
  }

  /// Replaces a file atomically and durably.
  static void write(Path file, String text) throws IOException {
    try (var directory = TrustedDirectory.openParentOf(file)) {
      directory.write(
          String.valueOf(file.getFileName()),
          text.getBytes(StandardCharsets.UTF_8),
          TrustedDirectory.READABLE);
    }
  }

  private static void requireAbsent(Path file) throws StorageException {
    if (Files.exists(file)) {
      throw new StorageException.AlreadyExists(
          "%s already exists; a new cluster needs new directories".formatted(file));
    }
  }

  private static void requireDistinct(List<NodeConfiguration> nodes) throws StorageException {
    var seen = new HashSet<Object>();
    for (var node : nodes) {
      for (var own : List.of(node.id(), node.endpoint(), node.dataDirectory())) {
        if (!seen.add(own)) {
          throw new StorageException.InvalidArgument(
              "two nodes use %s; each node needs a unique name, port and directory".formatted(own));
        }
      }
    }
  }

  private String configurationText() {
    return """
    # The cluster as a storage system, for commands, the console and policies. This file was written
    # once and can be edited; validate it with '%s'.
    state: %s
    audit:
      file: %s
    hosts:
      - name: cluster
        kind: lumeofs
        credentials: %s
    # The server exposes metrics at /metrics, so no separate port is needed.
    metrics:
      port: 0
    """
        .formatted(
            RemedyAction.CHECK_CONFIG.of("FILE").command(),
            quoted(path.resolve("state")),
            quoted(path.resolve("state/audit.jsonl")),
            quoted(credentials()));
  }

  private static String quoted(Path path) {
    return YamlWriter.quoted(path.toString());
  }
}
