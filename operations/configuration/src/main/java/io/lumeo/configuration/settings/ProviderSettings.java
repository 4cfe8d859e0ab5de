package io.lumeo.configuration.settings;

import io.lumeo.alerts.channel.SecretSource;
import io.lumeo.configuration.syntax.Listing;
import io.lumeo.configuration.syntax.Scalars;
import io.lumeo.configuration.syntax.Section;
import io.lumeo.configuration.syntax.Values;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// The settings of an OpenID Connect provider, for login without a local password.
///
/// @param authority the CA certificate in PEM, if it is not a public one
public record ProviderSettings(
    String name,
    URI issuer,
    String client,
    Optional<SecretSource> secret,
    Optional<Path> authority,
    List<String> scopes,
    Roles roles) {
  private static final List<String> ROLE_KEYS = List.of("administrator", "operator", "viewer");

  private static final Section<Roles> ROLES =
      Section.of(
              Roles.class,
              "providerRoles",
              "Which of its groups have which role here; who is in none of them is not let in")
          .defaulting(
              "claim",
              Scalars.PROSE,
              "groups",
              "where it names the groups of a person; realm_access.roles is 'roles' in 'realm_access'")
          .list("administrator", Scalars.PROSE, "the groups whose people are administrators")
          .list("operator", Scalars.PROSE, "the groups whose people are operators")
          .list("viewer", Scalars.PROSE, "the groups whose people are viewers")
          .checked(ProviderSettings::checkRoles);

  static final Section<ProviderSettings> SECTION =
      Section.of(
              ProviderSettings.class,
              "oidc",
              "An OpenID provider by which people can log in, besides those with a password")
          .required("name", Scalars.PROSE, "what people call it: 'Sign in with …'")
          .required(
              "issuer", Scalars.ADDRESS, "its address, exactly as its discovery document says it")
          .required("client", Scalars.PROSE, "the id by which it knows this server")
          .secret(
              "secret",
              Scalars.SECRET,
              "by which it believes this server",
              "a file with that secret")
          .optional(
              "authority",
              Scalars.PATH,
              "the certificate of the authority that signed its own, in PEM, when that is the house's")
          .defaulting(
              "scopes",
              Listing.of(Scalars.ARGUMENT),
              List.of("profile", "email"),
              "[profile, email]",
              "what it is asked for besides who somebody is; some want 'groups' among them")
          .required("roles", ROLES, "which of its groups have which role here")
          .checked(ProviderSettings::checkIssuer);

  /// Maps the provider's groups to roles; other groups get none.
  public record Roles(
      String claim, List<String> administrator, List<String> operator, List<String> viewer) {}

  private static void checkRoles(Values values) {
    if (ROLE_KEYS.stream().allMatch(role -> values.is(role, List.of()))) {
      values.mistake("names no group, so nobody could log in; give one a role");
    }
  }

  /// Anyone who can tamper with the provider's responses can impersonate any user.
  private static void checkIssuer(Values values) {
    var issuer = values.find("issuer", URI.class).orElse(null);
    if (issuer != null
        && "http".equals(issuer.getScheme())
        && !new ListenAddress(issuer.getHost(), 0).isLoopback()) {
      values.mistake(
          "issuer",
          "%s could be answered for by everybody on the way; use its https address"
              .formatted(issuer));
    }
  }
}
