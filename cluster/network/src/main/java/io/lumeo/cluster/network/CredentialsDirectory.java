package io.lumeo.cluster.network;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.lumeo.block.TrustedDirectory;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.common.DurableFiles;
import io.lumeo.problem.RemedyAction;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;

/// The files in which a node keeps its certificate and keys. Each is replaced atomically.
record CredentialsDirectory(Path path) {
  /// The CA certificate.
  static final String CA_CERTIFICATE = "authority.pem";

  /// The CA certificate signed again without an expiry, for clients that check its dates.
  static final String RENEWED_CA_CERTIFICATE = "authority-renewed.pem";

  /// The CA key, on masters only.
  static final String CA_KEY = "authority.key";

  /// The node's key and certificate: one file, so that a renewal is one rename.
  static final String NODE = "node.pem";

  /// The key pair of a join that has not ended.
  static final String JOINING = "joining.pem";

  /// The latest revocation list from the masters.
  static final String REVOKED = "revoked";

  /// On masters only: the revocations that belong to the removal of a datanode.
  static final String REMOVED = "removed";

  private static final int MAX_BYTES = 4 << 20;

  /// Parses a file.
  interface Parser<T> {
    T parse(String text) throws GeneralSecurityException;
  }

  boolean has(String name) {
    return Files.exists(path.resolve(name));
  }

  <T> T read(String name, Parser<T> parser) throws IOException {
    try (var directory = TrustedDirectory.open(path)) {
      return parser.parse(new String(directory.read(name, MAX_BYTES), US_ASCII));
    } catch (NoSuchFileException _) {
      throw new ClusterException(
          ClusterException.Code.NOT_FOUND,
          "%s is missing".formatted(path.resolve(name)),
          RemedyAction.CREATE_JOIN_TOKEN
              .of()
              .withInstruction("join the cluster with a token from '{command}'"));
    } catch (GeneralSecurityException e) {
      throw new ClusterException(
          ClusterException.Code.DAMAGED,
          "%s cannot be used: %s".formatted(path.resolve(name), e.getMessage()),
          RemedyAction.CREATE_JOIN_TOKEN
              .of()
              .withInstruction(
                  "move the directory away and join the cluster again with a token from '{command}'"));
    }
  }

  void write(String name, String text) throws IOException {
    try (var directory = TrustedDirectory.openOrCreate(path)) {
      directory.requireOwnedByCaller();
      directory.write(
          name,
          text.getBytes(US_ASCII),
          name.equals(CA_CERTIFICATE) ? TrustedDirectory.READABLE : TrustedDirectory.PRIVATE);
    }
    DurableFiles.syncParentDirectory(path.resolve(name));
  }
}
