package io.lumeo.cluster.network;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.common.Sha256;
import io.lumeo.problem.RemedyAction;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.regex.Pattern;

/// A one-time token with which a node joins. The secret proves the node to the cluster, and the
/// fingerprint the cluster to the node, before the secret is sent.
///
/// @param secret 128 random bits in hex
/// @param fingerprint the SHA-256 of the authority's certificate, in hex
public record JoinToken(String secret, String fingerprint) {
  private static final String PREFIX = "lumeofs1-";
  private static final Pattern TEXT = Pattern.compile(PREFIX + "([0-9a-f]{32})-([0-9a-f]{64})");

  /// A new one for the cluster of `credentials`. It is good once the masters know its
  /// [#secretHash].
  public static JoinToken create(Credentials credentials) {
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
          "that is no join token",
          RemedyAction.CREATE_JOIN_TOKEN
              .of()
              .withInstruction("copy the whole line that '{command}' prints"));
    }
    return new JoinToken(parts.group(1), parts.group(2));
  }

  /// What the masters keep of it.
  public String secretHash() {
    return Sha256.hex(secret);
  }

  @Override
  public String toString() {
    return PREFIX + secret + "-" + fingerprint;
  }
}
