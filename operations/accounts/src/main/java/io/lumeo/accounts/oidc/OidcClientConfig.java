package io.lumeo.accounts.oidc;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// This server's OIDC client registration.
///
/// @param issuer the provider's issuer URL, exactly as it states it
/// @param id the client id
/// @param secret the client secret; null for a public client
/// @param scopes the scopes to request besides `openid`
/// @param caCertificate the PEM file of the provider's CA; null for the system's trust store
/// @param groupsClaim the claim that names the groups of a person; `a.b` is what `b` is within `a`
public record OidcClientConfig(
    URI issuer,
    String id,
    @Nullable SecretSupplier secret,
    @Nullable Path caCertificate,
    List<String> scopes,
    String groupsClaim) {

  /// Supplies the client secret on each use, so that rotation needs no restart.
  @FunctionalInterface
  public interface SecretSupplier {
    /// Reads the secret.
    String read() throws IOException;
  }
}
