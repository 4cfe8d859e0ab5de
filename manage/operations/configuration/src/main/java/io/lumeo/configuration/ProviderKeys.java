package io.lumeo.configuration;

import io.lumeo.configuration.ProviderSettings.Roles;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;

/// The keys of `server.oidc:`.
final class ProviderKeys {
  private static final Key<String> NAME =
      Key.required("name", Scalars.PROSE, "what people call it: 'Sign in with …'");
  private static final Key<URI> ISSUER =
      Key.required(
          "issuer", Scalars.ADDRESS, "its address, exactly as its discovery document says it");
  private static final Key<String> CLIENT =
      Key.required("client", Scalars.PROSE, "the id by which it knows this server");
  private static final Key<SecretSource> SECRET =
      Key.optional("secret", Scalars.SECRET, "by which it believes this server");
  private static final Key<SecretSource> SECRET_FILE =
      Key.optional("secretFile", Scalars.SECRET_FILE, "a file with that secret");
  private static final Key<Path> AUTHORITY =
      Key.optional(
          "authority",
          Scalars.PATH,
          "the certificate of the authority that signed its own, in PEM, when that is the house's");
  private static final Key<List<String>> SCOPES =
      Key.defaulting(
          "scopes",
          Listing.of(Scalars.ARGUMENT),
          List.of("profile", "email"),
          "[profile, email]",
          "what it is asked for besides who somebody is; some want 'groups' among them");

  private static final Key<String> CLAIM =
      Key.defaulting(
          "claim",
          Scalars.PROSE,
          "groups",
          "groups",
          "where it names the groups of a person; realm_access.roles is 'roles' in 'realm_access'");
  private static final Key<List<String>> ADMINISTRATOR = groups("administrator");
  private static final Key<List<String>> OPERATOR = groups("operator");
  private static final Key<List<String>> VIEWER = groups("viewer");
  private static final Key<Roles> ROLES =
      Key.required(
          "roles",
          Section.of(
                  "providerRoles",
                  "Which of its groups have which role here; who is in none of them is not let in",
                  List.of(CLAIM, ADMINISTRATOR, OPERATOR, VIEWER),
                  values ->
                      new Roles(
                          values.get(CLAIM),
                          values.get(ADMINISTRATOR),
                          values.get(OPERATOR),
                          values.get(VIEWER)))
              .checked(ProviderKeys::somebodyHasOne),
          "which of its groups have which role here");

  static final Section<ProviderSettings> SHAPE =
      Section.of(
              "oidc",
              "An OpenID provider by which people can log in, besides those with a password",
              List.of(NAME, ISSUER, CLIENT, SECRET, SECRET_FILE, AUTHORITY, SCOPES, ROLES),
              values ->
                  new ProviderSettings(
                      values.get(NAME),
                      values.get(ISSUER),
                      values.get(CLIENT),
                      values.find(SECRET).or(() -> values.find(SECRET_FILE)),
                      values.find(AUTHORITY),
                      values.get(SCOPES),
                      values.get(ROLES)))
          .atMostOneOf(SECRET, SECRET_FILE)
          .checked(ProviderKeys::nobodyListens);

  private ProviderKeys() {}

  private static Key<List<String>> groups(String role) {
    return Key.defaulting(
        role,
        Listing.of(Scalars.PROSE),
        List.of(),
        "[]",
        "the groups whose people are %ss".formatted(role));
  }

  private static void somebodyHasOne(Values values, Reading reading) {
    var all = List.of(ADMINISTRATOR, OPERATOR, VIEWER);
    if (all.stream().allMatch(role -> values.find(role).filter(List::isEmpty).isPresent())) {
      reading.mistake(
          values.place(), values.path(), "names no group, so nobody could log in; give one a role");
    }
  }

  /// Anyone who can tamper with the provider's responses can impersonate any user.
  private static void nobodyListens(Values values, Reading reading) {
    var issuer = values.find(ISSUER);
    if (issuer.isPresent()
        && "http".equals(issuer.get().getScheme())
        && !new ListenAddress(issuer.get().getHost(), 0).isLoopback()) {
      reading.mistake(
          values.place(ISSUER),
          Section.join(values.path(), ISSUER.name()),
          "%s could be answered for by everybody on the way; use its https address"
              .formatted(issuer.get()));
    }
  }
}
