package io.lumeo.configuration;

import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// The settings of an OpenID Connect provider, for login without a local password.
///
/// @param name its display name
/// @param issuer its issuer URL
/// @param client this server's client id
/// @param secret the client secret
/// @param authority the CA certificate in PEM, if it is not a public one
/// @param scopes the scopes requested besides the identity
public record ProviderSettings(
    String name,
    URI issuer,
    String client,
    Optional<SecretSource> secret,
    Optional<Path> authority,
    List<String> scopes,
    Roles roles) {

  /// Maps the provider's groups to roles; other groups get none.
  ///
  /// @param claim in which it names the groups of a person
  public record Roles(
      String claim, List<String> administrator, List<String> operator, List<String> viewer) {}
}
