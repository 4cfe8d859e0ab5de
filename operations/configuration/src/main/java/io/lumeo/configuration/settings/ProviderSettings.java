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
              "Maps the provider's groups to roles; users in none of these groups cannot log in")
          .defaulting(
              "claim",
              Scalars.PROSE,
              "groups",
              "the claim that lists a user's groups; use dots for nested claims, as in"
                  + " realm_access.roles")
          .list("administrator", Scalars.PROSE, "the groups with the administrator role")
          .list("operator", Scalars.PROSE, "the groups with the operator role")
          .list("viewer", Scalars.PROSE, "the groups with the viewer role")
          .checked(ProviderSettings::checkRoles);

  static final Section<ProviderSettings> SECTION =
      Section.of(
              ProviderSettings.class,
              "oidc",
              "An OpenID Connect provider, in addition to password login")
          .required("name", Scalars.PROSE, "the display name, as in 'Sign in with …'")
          .required(
              "issuer", Scalars.ADDRESS, "the issuer URL, exactly as in the discovery document")
          .required("client", Scalars.PROSE, "the client id")
          .secret(
              "secret",
              Scalars.SECRET,
              "the client secret",
              "a file containing the client secret")
          .optional(
              "caCertificate",
              Scalars.PATH,
              "the CA certificate in PEM format, if the provider uses a private CA")
          .defaulting(
              "scopes",
              Listing.of(Scalars.ARGUMENT),
              List.of("profile", "email"),
              "[profile, email]",
              "the scopes to request in addition to openid; some providers need 'groups'")
          .required("roles", ROLES, "maps the provider's groups to roles")
          .checked(ProviderSettings::checkIssuer);

  /// Maps the provider's groups to roles; other groups get none.
  public record Roles(
      String claim, List<String> administrator, List<String> operator, List<String> viewer) {}

  private static void checkRoles(Values values) {
    if (ROLE_KEYS.stream().allMatch(role -> values.is(role, List.of()))) {
      values.mistake("must assign a role to at least one group");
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
          "%s is not protected against tampering; use an https URL"
              .formatted(issuer));
    }
  }
}
