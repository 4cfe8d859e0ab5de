package io.lumeo.cluster.network;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.common.Sha256;
import io.lumeo.problem.RemedyAction;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.regex.Pattern;

/// A one-time token for joining a cluster. The fingerprint authenticates the cluster to the node,
/// and the secret then authenticates the node.
///
/// @param secret 128 random bits in hex
/// @param fingerprint the SHA-256 of the CA certificate, in hex
public record JoinToken(String secret, String fingerprint) {
  private static final String PREFIX = "lumeofs1-";
  private static final Pattern TEXT = Pattern.compile(PREFIX + "([0-9a-f]{32})-([0-9a-f]{64})");

  /// Creates a token for the cluster of `credentials`. It is valid once the masters know its
  /// [#secretHash].
  public static JoinToken create(NodeCredentials credentials) {
    var secret = new byte[16];
    new SecureRandom().nextBytes(secret);
    return new JoinToken(HexFormat.of().formatHex(secret), credentials.fingerprint());
  }

  /// Reads what [#toString] has written.
  ///
  /// @throws ClusterException `INVALID`
  public static JoinToken parse(String text) throws ClusterException {
    var parts = TEXT.matcher(text.strip());
    if (!parts.matches()) {
      throw new ClusterException(
          ClusterException.Code.INVALID,
          "invalid join token",
          RemedyAction.CREATE_JOIN_TOKEN
              .of()
              .withInstruction("copy the whole line that '{command}' prints"));
    }
    return new JoinToken(parts.group(1), parts.group(2));
  }

  /// The hash that the masters store.
  public String secretHash() {
    return Sha256.hex(secret);
  }

  @Override
  public String toString() {
    return PREFIX + secret + "-" + fingerprint;
  }
}
