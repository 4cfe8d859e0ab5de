package io.lumeo.rest;

import static io.lumeo.http.HttpBodyType.many;
import static io.lumeo.http.HttpBodyType.one;

import io.lumeo.accounts.AccountService;
import io.lumeo.accounts.ApiToken;
import io.lumeo.accounts.LoginResult;
import io.lumeo.accounts.User;
import io.lumeo.accounts.UserSession;
import io.lumeo.block.StorageException;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.CallerIdentity;
import io.lumeo.http.HttpProblemException;
import io.lumeo.http.RequestContext;
import io.lumeo.http.TokenScope;
import io.lumeo.http.UserRole;
import io.lumeo.problem.ProblemCode;
import io.lumeo.rest.AccountApiModels.LocalUserView;
import io.lumeo.rest.AccountApiModels.LoginRequest;
import io.lumeo.rest.AccountApiModels.LogoutResponse;
import io.lumeo.rest.AccountApiModels.OidcLoginRedirect;
import io.lumeo.rest.AccountApiModels.OidcProviderView;
import io.lumeo.rest.AccountApiModels.PasswordChangeRequest;
import io.lumeo.rest.AccountApiModels.SessionView;
import io.lumeo.rest.AccountApiModels.TokenRequest;
import io.lumeo.rest.AccountApiModels.TokenView;
import io.lumeo.rest.AccountApiModels.UserRequest;
import io.lumeo.rest.AccountApiModels.UserUpdateRequest;
import io.lumeo.service.client.RemoteDriverMessages.LoginLinkView;
import io.lumeo.service.environment.LocalUser;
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
/// @param allRoutes the routes of all groups
record AccountEndpoints(
    AccountService accounts,
    @Nullable OidcLoginFlow provider,
    String instance,
    String version,
    boolean isEncrypted,
    List<ApiRoute> allRoutes)
    implements EndpointGroup {
  private static final System.Logger LOG = System.getLogger(AccountEndpoints.class.getName());
  private static final String SESSION = "/api/v1/session";
  private static final String PROVIDER = SESSION + "/provider";
  private static final String USERS = "/api/v1/users";
  private static final String USER = USERS + "/{user}";
  private static final String TOKENS = "/api/v1/tokens";

  /// The time allowed for logging in at the provider.
  private static final Duration OIDC_LOGIN_TIMEOUT = Duration.ofMinutes(10);

  @Override
  public List<ApiRoute> routes() {
    return List.of(
        ApiRoute.of("GET", SESSION, "returns the current session", this::session)
            .produces(one(SessionView.class)),
        ApiRoute.of("POST", SESSION, "logs in", this::logIn)
            .permitAll()
            .consumes(one(LoginRequest.class))
            .produces(one(SessionView.class)),
        ApiRoute.of("DELETE", SESSION, "logs out", this::logOut)
            .requireRole(UserRole.VIEWER)
            .produces(one(LogoutResponse.class)),
        ApiRoute.of("GET", PROVIDER, "returns the OIDC provider", _ -> providerName())
            .permitAll()
            .produces(one(OidcProviderView.class)),
        ApiRoute.of("POST", PROVIDER, "starts an OIDC login", this::startOidcLogin)
            .readOnly()
            .permitAll()
            .produces(one(OidcLoginRedirect.class)),
        ApiRoute.of(
                "PUT",
                SESSION + "/password",
                "changes the caller's password",
                this::changeOwnPassword)
            .requireRole(UserRole.VIEWER)
            .consumes(one(PasswordChangeRequest.class)),
        ApiRoute.of("POST", "/api/v1/links", "creates a one-time login link", _ -> link())
            .requireRole(UserRole.ADMINISTRATOR)
            .creates(one(LoginLinkView.class)),
        ApiRoute.of("GET", USERS, "lists the users", _ -> ApiResponse.ok(accounts.users()))
            .requireRole(UserRole.ADMINISTRATOR)
            .produces(many(User.class)),
        ApiRoute.of("POST", USERS, "adds a user", this::addUser)
            .requireRole(UserRole.ADMINISTRATOR)
            .consumes(one(UserRequest.class))
            .creates(one(User.class)),
        ApiRoute.of(
                "GET",
                USER,
                "returns a user",
                call -> ApiResponse.ok(accounts.user(call.pathParam("user"))))
            .requireRole(UserRole.ADMINISTRATOR)
            .produces(one(User.class)),
        ApiRoute.of(
                "PUT",
                USER,
                "changes a user's role or password, or disables the user",
                this::changeUser)
            .requireRole(UserRole.ADMINISTRATOR)
            .consumes(one(UserUpdateRequest.class))
            .produces(one(User.class)),
        ApiRoute.of("DELETE", USER, "removes a user", this::removeUser)
            .requireRole(UserRole.ADMINISTRATOR),
        ApiRoute.of("GET", TOKENS, "lists the API tokens", _ -> ApiResponse.ok(tokens()))
            .requireRole(UserRole.ADMINISTRATOR)
            .produces(many(TokenView.class)),
        ApiRoute.of(
                "POST",
                TOKENS,
                "creates an API token; the secret is returned only once",
                this::issue)
            .requireRole(UserRole.ADMINISTRATOR)
            .consumes(one(TokenRequest.class))
            .creates(one(TokenView.class)),
        ApiRoute.of("DELETE", TOKENS + "/{token}", "revokes an API token", this::revoke)
            .requireRole(UserRole.ADMINISTRATOR));
  }

  // Sessions

  private ApiResponse session(RequestContext call) throws IOException {
    var caller = call.caller();
    var session =
        cookieSecret(call)
            .filter(_ -> caller.via() == CallerIdentity.AuthMethod.SESSION)
            .flatMap(accounts::session);
    return ApiResponse.ok(
        session.isPresent()
            ? view(session.get())
            : new SessionView(caller.name(), caller.role(), "", version, instance, null, owner()));
  }

  private SessionView view(UserSession session) {
    return new SessionView(
        session.user(),
        session.role(),
        session.csrf(),
        version,
        instance,
        session.expiresAt(),
        owner());
  }

  private static LocalUserView owner() {
    var user = LocalUser.current();
    return new LocalUserView(user.actor(), user.name());
  }

  private ApiResponse logIn(RequestContext call) throws IOException {
    var request = call.body(LoginRequest.class);
    return switch (attempt(request, call)) {
      case LoginResult.Success(var session, var secret) ->
          ApiResponse.ok(view(session))
              .withHeader(
                  "Set-Cookie",
                  cookie(call).setCookieHeader(secret, AccountService.SESSION_LIFETIME))
              .withRecordable(new AuditedSession(session.user(), session.role()));
      case LoginResult.InvalidCredentials() ->
          throw new HttpProblemException(
              ProblemCode.UNAUTHORIZED,
              request.link() == null
                  ? "user '%s' does not exist, or the password is wrong".formatted(request.user())
                  : "the link was already used or is older than ten minutes; the server"
                      + " prints a new login link at each startup as long as no user has a"
                      + " password");
      case LoginResult.AccessDenied(var reason) ->
          throw new HttpProblemException(ProblemCode.UNAUTHORIZED, reason);
      case LoginResult.RateLimited(var pause) ->
          throw new HttpProblemException(
              ProblemCode.TOO_MANY,
              "too many login attempts; try again in %d s".formatted(pause.toSeconds() + 1),
              "Retry-After",
              Long.toString(pause.toSeconds() + 1));
    };
  }

  private LoginResult attempt(LoginRequest request, RequestContext call) throws IOException {
    var address = call.caller().from();
    var user = request.user();
    var password = request.password();
    var link = request.link();
    var reply = request.provider();
    if (reply != null) {
      return requireProvider().logIn(accounts, reply, cookieSecret(call), call);
    }
    return user != null && password != null
        ? accounts.logIn(user, password, address)
        : accounts.logIn(String.valueOf(link), address);
  }

  private ApiResponse providerName() {
    return ApiResponse.ok(new OidcProviderView(provider == null ? null : provider.name()));
  }

  /// The cookie holds the login attempt's secret until the session's secret replaces it.
  private ApiResponse startOidcLogin(RequestContext call) throws IOException {
    var begun = requireProvider().begin(call);
    return ApiResponse.ok(new OidcLoginRedirect(begun.address().toString()))
        .withHeader("Set-Cookie", cookie(call).setCookieHeader(begun.secret(), OIDC_LOGIN_TIMEOUT));
  }

  private OidcLoginFlow requireProvider() throws StorageException {
    if (provider == null) {
      throw new StorageException.Unsupported(
          "no OIDC provider is configured; log in with a password, or add 'oidc' to the"
              + " configuration");
    }
    return provider;
  }

  /// The non-secret fields of a session.
  private record AuditedSession(String user, UserRole role) {}

  private ApiResponse logOut(RequestContext call) throws IOException {
    var secret = cookieSecret(call);
    secret.ifPresent(accounts::logOut);
    var providerLogoutUri =
        secret.isPresent() ? providerLogoutUri(secret.get(), call) : Optional.<URI>empty();
    return ApiResponse.ok(new LogoutResponse(providerLogoutUri.map(URI::toString).orElse(null)))
        .withHeader("Set-Cookie", cookie(call).setCookieHeader("", Duration.ZERO));
  }

  /// Without a provider logout, the browser's next user would be logged in silently.
  private Optional<URI> providerLogoutUri(String secret, RequestContext call)
      throws StorageException {
    return provider != null && isOidcUser(call.caller())
        ? provider.logoutUri(secret, call)
        : Optional.empty();
  }

  private ApiResponse link() {
    var link = new LoginLinkView("/?link=" + accounts.createLoginCode());
    return ApiResponse.created(link.path(), link).withRecordable(Map.of());
  }

  /// The secret in the request's session cookie.
  private Optional<String> cookieSecret(RequestContext call) {
    return call.headers().find("Cookie").flatMap(cookie(call)::secretFrom);
  }

  /// A client behind a proxy may have used TLS to it. A false claim only gets a cookie that is sent
  /// to fewer places.
  private SessionCookie cookie(RequestContext call) {
    var isProxyTls = call.headers().find("X-Forwarded-Proto").equals(Optional.of("https"));
    return SessionCookie.of(call.headers().find("Host").orElse(""), isEncrypted || isProxyTls);
  }

  // Users

  private ApiResponse addUser(RequestContext call) throws IOException {
    var wanted = call.body(UserRequest.class);
    var user = accounts.addUser(wanted.name(), wanted.role(), wanted.password());
    return ApiResponse.created(USERS + "/" + user.name(), user);
  }

  private ApiResponse changeUser(RequestContext call) throws IOException {
    var change = call.body(UserUpdateRequest.class);
    var name = call.pathParam("user");
    if (Boolean.TRUE.equals(change.disabled())
        || (change.role() != null && change.role() != UserRole.ADMINISTRATOR)) {
      requireSuccessor(call.caller(), name);
    }
    var changed = accounts.changeUser(name, change.role(), change.password());
    if (change.disabled() == null) {
      return ApiResponse.ok(changed);
    }
    var response = ApiResponse.ok(accounts.disableUser(name, change.disabled()));
    return change.disabled() ? withRemainingTokens(response, name) : response;
  }

  /// Requires the current password, in case the screen was left unlocked. The user must log in
  /// again.
  private ApiResponse changeOwnPassword(RequestContext call) throws IOException {
    var change = call.body(PasswordChangeRequest.class);
    var caller = call.caller();
    if (!hasPassword(caller)) {
      throw new StorageException.Unsupported(
          "%s has no password; create a user with a password instead".formatted(caller.name()));
    }
    if (!accounts.verifyPassword(caller.name(), change.currentPassword(), caller.from())) {
      throw new StorageException.Denied("the current password is incorrect");
    }
    accounts.changeUser(caller.name(), null, change.password());
    return ApiResponse.noContent();
  }

  private boolean hasPassword(CallerIdentity caller) throws StorageException {
    return isUser(caller) && accounts.user(caller.name()).provider() == null;
  }

  private boolean isOidcUser(CallerIdentity caller) throws StorageException {
    return isUser(caller) && accounts.user(caller.name()).provider() != null;
  }

  private static boolean isUser(CallerIdentity caller) {
    return caller.via() == CallerIdentity.AuthMethod.SESSION
        && !caller.name().equals(AccountService.OWNER);
  }

  private ApiResponse removeUser(RequestContext call) throws IOException {
    var name = call.pathParam("user");
    requireSuccessor(call.caller(), name);
    accounts.removeUser(name);
    return withRemainingTokens(ApiResponse.noContent(), name);
  }

  /// Refuses that the last administrator gives up that role: only the host could then restore it.
  private void requireSuccessor(CallerIdentity caller, String user) throws StorageException {
    if (isUser(caller)
        && caller.name().equals(user)
        && accounts.users().stream()
            .filter(other -> !other.name().equals(user) && !other.disabled())
            .noneMatch(other -> other.role() == UserRole.ADMINISTRATOR)) {
      throw new StorageException.Refused(
          "%s is the only administrator; make another user an administrator first".formatted(user));
    }
  }

  /// Names the tokens of a user who has lost access. The API promises that they stay valid: they
  /// belong to programs, such as a backup job, that must not stop when an administrator leaves.
  private ApiResponse withRemainingTokens(ApiResponse response, String user) {
    var tokens = accounts.tokensCreatedBy(user);
    for (var token : tokens) {
      LOG.log(
          System.Logger.Level.WARNING,
          "user {0} has lost access, but the token {1} ({2}) that this user created stays valid;"
              + " revoke it if the user may still have its secret",
          user,
          token.name(),
          token.id());
    }
    var ids = tokens.stream().map(ApiToken::id).toList();
    return ids.isEmpty()
        ? response
        : response.withHeader("Lumeo-Remaining-Tokens", String.join(", ", ids));
  }

  // Tokens

  private List<TokenView> tokens() {
    return accounts.tokens().stream().map(token -> TokenView.of(token, null)).toList();
  }

  private ApiResponse issue(RequestContext call) throws IOException {
    var wanted = call.body(TokenRequest.class);
    var scopes = new ArrayList<TokenScope>();
    for (var path : wanted.scopes()) {
      scopes.add(scope(path));
    }
    var issued =
        accounts.issue(
            wanted.name(), wanted.role(), scopes, wanted.expiresAt(), call.caller().name());
    return ApiResponse.created(
            TOKENS + "/" + issued.token().id(), TokenView.of(issued.token(), issued.secret()))
        .withRecordable(TokenView.of(issued.token(), null));
  }

  /// Rejects unknown paths, since a typo would create a useless token.
  private TokenScope scope(String text) throws StorageException {
    var scope = TokenScope.of(text);
    if (allRoutes.stream().noneMatch(route -> route.isInScope(scope))) {
      throw new StorageException.InvalidArgument(
          "scope '%s' matches no API path; see /api/v1/openapi.json".formatted(text));
    }
    return scope;
  }

  private ApiResponse revoke(RequestContext call) throws IOException {
    accounts.revoke(call.pathParam("token"));
    return ApiResponse.noContent();
  }
}
