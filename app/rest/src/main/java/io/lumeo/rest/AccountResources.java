package io.lumeo.rest;

import static io.lumeo.http.Shape.many;
import static io.lumeo.http.Shape.one;

import io.lumeo.accounts.Accounts;
import io.lumeo.accounts.LogIn;
import io.lumeo.accounts.Session;
import io.lumeo.accounts.User;
import io.lumeo.block.StorageException;
import io.lumeo.http.Answer;
import io.lumeo.http.Call;
import io.lumeo.http.Caller;
import io.lumeo.http.HttpProblem;
import io.lumeo.http.Role;
import io.lumeo.http.Route;
import io.lumeo.http.Scope;
import io.lumeo.problem.ProblemCode;
import io.lumeo.rest.AccountBodies.LogInRequest;
import io.lumeo.rest.AccountBodies.PasswordChange;
import io.lumeo.rest.AccountBodies.ProviderStart;
import io.lumeo.rest.AccountBodies.ProviderView;
import io.lumeo.rest.AccountBodies.SessionEnd;
import io.lumeo.rest.AccountBodies.SessionView;
import io.lumeo.rest.AccountBodies.TokenRequest;
import io.lumeo.rest.AccountBodies.TokenView;
import io.lumeo.rest.AccountBodies.UserChange;
import io.lumeo.rest.AccountBodies.UserRequest;
import io.lumeo.service.client.DriverBodies.LinkView;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The REST routes for sessions, users and API tokens.
///
/// @param provider the OIDC login flow, or null
/// @param all the routes of all groups
record AccountResources(
    Accounts accounts,
    @Nullable ProviderLogIn provider,
    String instance,
    String version,
    boolean isEncrypted,
    List<Route> all)
    implements ResourceGroup {
  private static final String SESSION = "/api/v1/session";
  private static final String PROVIDER = SESSION + "/provider";
  private static final String USERS = "/api/v1/users";
  private static final String USER = USERS + "/{user}";
  private static final String TOKENS = "/api/v1/tokens";

  /// The time allowed for logging in at the provider.
  private static final Duration ATTEMPT = Duration.ofMinutes(10);

  @Override
  public List<Route> routes() {
    return List.of(
        Route.of("GET", SESSION, "returns the current session", this::session).giving(one(SessionView.class)),
        Route.of("POST", SESSION, "logs in", this::logIn)
            .open()
            .taking(one(LogInRequest.class))
            .giving(one(SessionView.class)),
        Route.of("DELETE", SESSION, "logs out", this::logOut)
            .needs(Role.VIEWER)
            .giving(one(SessionEnd.class)),
        Route.of("GET", PROVIDER, "returns the OIDC provider", _ -> providerName())
            .open()
            .giving(one(ProviderView.class)),
        Route.of("POST", PROVIDER, "starts an OIDC login", this::beginAtProvider)
            .harmless()
            .open()
            .giving(one(ProviderStart.class)),
        Route.of("PUT", SESSION + "/password", "changes the caller's password", this::changeOwn)
            .needs(Role.VIEWER)
            .taking(one(PasswordChange.class)),
        Route.of("POST", "/api/v1/links", "creates a one-time login link", _ -> link())
            .needs(Role.ADMINISTRATOR)
            .making(one(LinkView.class)),
        Route.of("GET", USERS, "lists the users", _ -> Answer.ok(accounts.users()))
            .needs(Role.ADMINISTRATOR)
            .giving(many(User.class)),
        Route.of("POST", USERS, "adds a user", this::addUser)
            .needs(Role.ADMINISTRATOR)
            .taking(one(UserRequest.class))
            .making(one(User.class)),
        Route.of("GET", USER, "returns a user", call -> Answer.ok(accounts.user(call.segment("user"))))
            .needs(Role.ADMINISTRATOR)
            .giving(one(User.class)),
        Route.of(
                "PUT", USER, "changes a user's role or password, or disables the user", this::changeUser)
            .needs(Role.ADMINISTRATOR)
            .taking(one(UserChange.class))
            .giving(one(User.class)),
        Route.of("DELETE", USER, "removes a user", this::removeUser).needs(Role.ADMINISTRATOR),
        Route.of("GET", TOKENS, "lists the API tokens", _ -> Answer.ok(tokens()))
            .needs(Role.ADMINISTRATOR)
            .giving(many(TokenView.class)),
        Route.of("POST", TOKENS, "creates an API token and returns its secret once", this::issue)
            .needs(Role.ADMINISTRATOR)
            .taking(one(TokenRequest.class))
            .making(one(TokenView.class)),
        Route.of("DELETE", TOKENS + "/{token}", "revokes an API token", this::revoke)
            .needs(Role.ADMINISTRATOR));
  }

  // Sessions

  private Answer session(Call call) throws IOException {
    var caller = call.caller();
    var session =
        shown(call).filter(_ -> caller.via() == Caller.Via.SESSION).flatMap(accounts::session);
    return Answer.ok(
        session.isPresent()
            ? view(session.get())
            : new SessionView(caller.name(), caller.role(), "", version, instance, null));
  }

  private SessionView view(Session session) {
    return new SessionView(
        session.user(), session.role(), session.csrf(), version, instance, session.expiresAt());
  }

  private Answer logIn(Call call) throws IOException {
    var request = call.body(LogInRequest.class);
    return switch (attempt(request, call)) {
      case LogIn.Done(var session, var secret) ->
          Answer.ok(view(session))
              .with("Set-Cookie", cookie(call).keep(secret, Accounts.SESSION))
              .keeping(new Entered(session.user(), session.role()));
      case LogIn.Refused() ->
          throw new HttpProblem(
              ProblemCode.UNAUTHORIZED,
              request.link() == null
                  ? "user '%s' does not exist, or the password is wrong".formatted(request.user())
                  : "the link was already used or is older than ten minutes; until a"
                      + " user has a password, the server prints a new link at startup");
      case LogIn.Barred(var why) -> throw new HttpProblem(ProblemCode.UNAUTHORIZED, why);
      case LogIn.TooMany(var pause) ->
          throw new HttpProblem(
              ProblemCode.TOO_MANY,
              "too many login attempts; try again in %d s".formatted(pause.toSeconds() + 1),
              "Retry-After",
              Long.toString(pause.toSeconds() + 1));
    };
  }

  private LogIn attempt(LogInRequest request, Call call) throws IOException {
    var address = call.caller().from();
    var user = request.user();
    var password = request.password();
    var link = request.link();
    var reply = request.provider();
    if (reply != null) {
      return requireProvider().logIn(accounts, reply, shown(call), call);
    }
    return user != null && password != null
        ? accounts.logIn(user, password, address)
        : accounts.logIn(String.valueOf(link), address);
  }

  private Answer providerName() {
    return Answer.ok(new ProviderView(provider == null ? null : provider.name()));
  }

  /// The cookie holds the login attempt's secret until the session's secret replaces it.
  private Answer beginAtProvider(Call call) throws IOException {
    var begun = requireProvider().begin(call);
    return Answer.ok(new ProviderStart(begun.address().toString()))
        .with("Set-Cookie", cookie(call).keep(begun.secret(), ATTEMPT));
  }

  private ProviderLogIn requireProvider() throws StorageException {
    if (provider == null) {
      throw new StorageException.Unsupported(
          "no OIDC provider is configured; log in with a password, or add 'oidc' to the"
              + " configuration");
    }
    return provider;
  }

  /// The non-secret fields of a session.
  private record Entered(String user, Role role) {}

  private Answer logOut(Call call) throws IOException {
    var secret = shown(call);
    secret.ifPresent(accounts::logOut);
    var elsewhere = secret.isPresent() ? elsewhere(secret.get(), call) : Optional.<URI>empty();
    return Answer.ok(new SessionEnd(elsewhere.map(URI::toString).orElse(null)))
        .with("Set-Cookie", cookie(call).keep("", Duration.ZERO));
  }

  /// Without a provider logout, the browser's next user would be logged in silently.
  private Optional<URI> elsewhere(String secret, Call call) throws StorageException {
    return provider != null && isVouchedFor(call.caller())
        ? provider.end(secret, call)
        : Optional.empty();
  }

  private Answer link() {
    var link = new LinkView("/?link=" + accounts.link());
    return Answer.created(link.path(), link).keeping(Map.of());
  }

  /// The secret in the request's session cookie.
  private Optional<String> shown(Call call) {
    return call.headers().find("Cookie").flatMap(cookie(call)::in);
  }

  /// A client behind a proxy may have used TLS to it. A false claim only gets a cookie that is sent
  /// to fewer places.
  private SessionCookie cookie(Call call) {
    var isEncryptedBefore = call.headers().find("X-Forwarded-Proto").equals(Optional.of("https"));
    return SessionCookie.of(
        call.headers().find("Host").orElse(""), isEncrypted || isEncryptedBefore);
  }

  // Users

  private Answer addUser(Call call) throws IOException {
    var wanted = call.body(UserRequest.class);
    var user = accounts.addUser(wanted.name(), wanted.role(), wanted.password());
    return Answer.created(USERS + "/" + user.name(), user);
  }

  private Answer changeUser(Call call) throws IOException {
    var change = call.body(UserChange.class);
    var name = call.segment("user");
    var changed = accounts.changeUser(name, change.role(), change.password());
    return Answer.ok(
        change.disabled() == null ? changed : accounts.disableUser(name, change.disabled()));
  }

  /// Requires the current password, in case the screen was left unlocked. The user must log in
  /// again.
  private Answer changeOwn(Call call) throws IOException {
    var change = call.body(PasswordChange.class);
    var caller = call.caller();
    if (!hasPassword(caller)) {
      throw new StorageException.Unsupported(
          "%s has no password; create a user with a password instead".formatted(caller.name()));
    }
    if (!accounts.isPassword(caller.name(), change.currentPassword(), caller.from())) {
      throw new StorageException.Denied("the current password is incorrect");
    }
    accounts.changeUser(caller.name(), null, change.password());
    return Answer.nothing();
  }

  private boolean hasPassword(Caller caller) throws StorageException {
    return isUser(caller) && accounts.user(caller.name()).provider() == null;
  }

  private boolean isVouchedFor(Caller caller) throws StorageException {
    return isUser(caller) && accounts.user(caller.name()).provider() != null;
  }

  private static boolean isUser(Caller caller) {
    return caller.via() == Caller.Via.SESSION && !caller.name().equals(Accounts.OWNER);
  }

  private Answer removeUser(Call call) throws IOException {
    accounts.removeUser(call.segment("user"));
    return Answer.nothing();
  }

  // Tokens

  private List<TokenView> tokens() {
    return accounts.tokens().stream().map(token -> TokenView.of(token, null)).toList();
  }

  private Answer issue(Call call) throws IOException {
    var wanted = call.body(TokenRequest.class);
    var scopes = new ArrayList<Scope>();
    for (var path : wanted.scopes()) {
      scopes.add(scope(path));
    }
    var issued =
        accounts.issue(
            wanted.name(), wanted.role(), scopes, wanted.expiresAt(), call.caller().name());
    return Answer.created(
            TOKENS + "/" + issued.token().id(), TokenView.of(issued.token(), issued.secret()))
        .keeping(TokenView.of(issued.token(), null));
  }

  /// Rejects unknown paths, since a typo would create a useless token.
  private Scope scope(String text) throws StorageException {
    var scope = Scope.of(text);
    if (all.stream().noneMatch(route -> route.liesIn(scope))) {
      throw new StorageException.InvalidArgument(
          "scope '%s' matches no API path; see /api/v1/openapi.json".formatted(text));
    }
    return scope;
  }

  private Answer revoke(Call call) throws IOException {
    accounts.revoke(call.segment("token"));
    return Answer.nothing();
  }
}
