package io.lumeo.configuration.settings;

import io.lumeo.alerts.channel.SecretSource;
import io.lumeo.configuration.syntax.ConfigListType;
import io.lumeo.configuration.syntax.ConfigScalarTypes;
import io.lumeo.configuration.syntax.ConfigSection;
import io.lumeo.configuration.syntax.ConfigValues;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// The settings of an OpenID Connect provider, for login without a local password.
///
/// @param caCertificate the CA certificate in PEM, if it is not a public one
public record OidcSettings(
    String name,
    URI issuer,
    String client,
    Optional<SecretSource> secret,
    Optional<Path> caCertificate,
    List<String> scopes,
    RoleMapping roles) {
  private static final List<String> ROLE_KEYS = List.of("administrator", "operator", "viewer");

  private static final ConfigSection<RoleMapping> ROLES =
      ConfigSection.of(
              RoleMapping.class,
              "providerRoles",
              "Maps the provider's groups to roles; users in none of these groups cannot log in")
          .withDefault(
              "claim",
              ConfigScalarTypes.TEXT,
              "groups",
              "the claim that lists a user's groups; use dots for nested claims, as in"
                  + " realm_access.roles")
          .list("administrator", ConfigScalarTypes.TEXT, "the groups with the administrator role")
          .list("operator", ConfigScalarTypes.TEXT, "the groups with the operator role")
          .list("viewer", ConfigScalarTypes.TEXT, "the groups with the viewer role")
          .withCheck(OidcSettings::checkRoles);

  static final ConfigSection<OidcSettings> SECTION =
      ConfigSection.of(
              OidcSettings.class,
              "oidc",
              "An OpenID Connect provider, in addition to password login")
          .required("name", ConfigScalarTypes.TEXT, "the display name, as in 'Sign in with …'")
          .required(
              "issuer",
              ConfigScalarTypes.URL,
              "the issuer URL, exactly as in the discovery document")
          .required("client", ConfigScalarTypes.TEXT, "the client id")
          .secret(
              "secret",
              ConfigScalarTypes.SECRET,
              "the client secret",
              "a file containing the client secret")
          .optional(
              "caCertificate",
              ConfigScalarTypes.PATH,
              "the CA certificate in PEM format, if the provider uses a private CA")
          .withDefault(
              "scopes",
              ConfigListType.of(ConfigScalarTypes.ARGUMENT),
              List.of("profile", "email"),
              "[profile, email]",
              "the scopes to request in addition to openid; some providers need 'groups'")
          .required("roles", ROLES, "maps the provider's groups to roles")
          .withCheck(OidcSettings::checkIssuer);

  /// Maps the provider's groups to roles; other groups get none.
  public record RoleMapping(
      String claim, List<String> administrator, List<String> operator, List<String> viewer) {}

  private static void checkRoles(ConfigValues values) {
    if (ROLE_KEYS.stream().allMatch(role -> values.is(role, List.of()))) {
      values.addError("must assign a role to at least one group");
    }
  }

  /// Anyone who can tamper with the provider's responses can impersonate any user.
  private static void checkIssuer(ConfigValues values) {
    var issuer = values.find("issuer", URI.class).orElse(null);
    if (issuer != null
        && "http".equals(issuer.getScheme())
        && !new ListenAddress(issuer.getHost(), 0).isLoopback()) {
      values.addError(
          "issuer", "%s is not protected against tampering; use an https URL".formatted(issuer));
    }
  }
}
