package io.lumeo.accounts;

import io.lumeo.block.StorageException;
import io.lumeo.common.Sha256;
import io.lumeo.http.SecretGenerator;
import io.lumeo.http.TokenScope;
import io.lumeo.http.UserRole;
import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateDatabaseException;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Authentication service: a server's users, their sessions, and API tokens.
///
/// Passwords, sessions, tokens and links are stored only as hashes, so reading the state file
/// grants no access. Thread-safe.
public final class AccountService {
  /// The user of a one-time link: the one who started the server and can read its directory.
  public static final String OWNER = "owner";

  /// The maximum lifetime of a session.
  public static final Duration SESSION_LIFETIME = Duration.ofDays(7);

  /// The session lifetime of OIDC users: short, so that revocation at the provider soon takes
  /// effect.
  public static final Duration EXTERNAL_SESSION_LIFETIME = Duration.ofHours(12);

  static final Duration IDLE_TIMEOUT = Duration.ofHours(12);
  static final Duration LINK_LIFETIME = Duration.ofMinutes(10);

  private static final String TOKEN_PREFIX = "lumeo_";

  /// Starts with a letter or digit and needs no escaping.
  private static final Pattern NAME = Pattern.compile("[\\p{L}\\p{Nd}][\\p{L}\\p{Nd}._@-]{0,63}");

  /// The rate limiter's key for nameless attempts.
  private static final String ANONYMOUS = "?";

  private final AccountStore store;
  private final InstantSource clock;
  private final PasswordHasher passwords;
  private final LoginRateLimiter rateLimit = new LoginRateLimiter();

  private AccountService(AccountStore store, InstantSource clock, PasswordHasher passwords) {
    this.store = store;
    this.clock = clock;
    this.passwords = passwords;
  }

  /// The accounts in a state file that is open for writing. New passwords are hashed with the cost
  /// that the system property `lumeo.passwordCost` names: 4 to 31, by default 11.
  ///
  /// @throws StateDatabaseException also if the property is no such number
  public static AccountService open(StateDatabase database, InstantSource clock)
      throws StateDatabaseException {
    return open(database, clock, PasswordHasher.cost(System.getProperty("lumeo.passwordCost")));
  }

  /// @param cost of hashing a password
  static AccountService open(StateDatabase database, InstantSource clock, int cost)
      throws StateDatabaseException {
    return new AccountService(new AccountStore(database), clock, new PasswordHasher(cost));
  }

  // Users

  public List<User> users() {
    return store.users();
  }

  /// The user of that name.
  ///
  /// @throws StorageException.NotFound if there is none
  public User user(String name) throws StorageException {
    return store
        .user(name)
        .orElseThrow(
            () -> new StorageException.NotFound("user '%s' does not exist".formatted(name)));
  }

  /// Adds a user.
  ///
  /// @throws StorageException.AlreadyExists if there is one of that name
  public User addUser(String name, UserRole role, String password) throws StorageException {
    checkName(name);
    PasswordHasher.check(password);
    if (name.equals(OWNER)) {
      throw new StorageException.InvalidArgument(
          "the name 'owner' is reserved for the user who started the server; choose another name");
    }
    var user = new User(name, role, false, null, now(), null);
    if (!store.add(user, passwords.hash(password))) {
      throw new StorageException.AlreadyExists("user '%s' already exists".formatted(name));
    }
    return user;
  }

  private static void checkName(String name) throws StorageException {
    if (!NAME.matcher(name).matches()) {
      throw new StorageException.InvalidArgument(
          "invalid account name '%s': use at most 64 letters, digits and . _ @ -".formatted(name));
    }
  }

  /// Changes a user's role, password or both. A new password ends all of the user's sessions.
  ///
  /// @throws StorageException.Unsupported if an OIDC provider manages the user
  public User changeUser(String name, @Nullable UserRole role, @Nullable String password)
      throws StorageException {
    var known = user(name);
    if (password != null) {
      requireOwnPassword(known);
      PasswordHasher.check(password);
      store.setPassword(name, passwords.hash(password));
    }
    if (role != null && role != known.role()) {
      requireOwnRole(known);
      store.setRole(name, role);
    }
    return user(name);
  }

  private static void requireOwnPassword(User user) throws StorageException {
    if (user.provider() != null) {
      throw new StorageException.Unsupported(
          "user %s has no local password and logs in through %s"
              .formatted(user.name(), user.provider()));
    }
  }

  private static void requireOwnRole(User user) throws StorageException {
    if (user.provider() != null) {
      throw new StorageException.Unsupported(
          ("the role of user %s comes from its groups at identity provider %s; change the"
                  + " groups at that provider")
              .formatted(user.name(), user.provider()));
    }
  }

  /// Disables a user, ending all sessions, or enables one.
  ///
  /// @throws StorageException.NotFound if the user does not exist
  public User disableUser(String name, boolean isDisabled) throws StorageException {
    user(name);
    store.setDisabled(name, isDisabled);
    return user(name);
  }

  /// Verifies a user's password, subject to the login rate limit.
  ///
  /// @param address the client's address
  public boolean verifyPassword(String user, String password, String address) {
    return verifyPassword(user, password, store.password(user), address);
  }

  private boolean verifyPassword(
      String user, String password, Optional<String> hash, String address) {
    var rateLimitKey = rateLimitKey(user);
    if (rateLimit.beginAttempt(rateLimitKey, address, now()).isPositive()) {
      return false;
    }
    var isCorrect = passwords.matches(password, hash.orElse(null));
    if (isCorrect) {
      rateLimit.recordSuccess(rateLimitKey, address);
    }
    return isCorrect;
  }

  /// Invalid names share one key, or the rate limiter would store arbitrary input.
  private static String rateLimitKey(String user) {
    return NAME.matcher(user).matches() ? user : ANONYMOUS;
  }

  /// Removes a user and ends the user's sessions.
  ///
  /// @throws StorageException.NotFound if the user does not exist
  public void removeUser(String name) throws StorageException {
    user(name);
    store.removeUser(name);
  }

  // Sessions

  /// Logs in a user who knows the password.
  ///
  /// @param address where the attempt comes from
  public LoginResult logIn(String user, String password, String address) {
    var now = now();
    var wait = rateLimit.retryAfter(rateLimitKey(user), address, now);
    if (wait.isPositive()) {
      return new LoginResult.RateLimited(wait);
    }
    var known = store.user(user);
    var hash = store.password(user);
    if (!verifyPassword(user, password, hash, address) || known.isEmpty()) {
      return new LoginResult.InvalidCredentials();
    }
    var logIn = logInIfEnabled(known.get(), known.get().role(), SESSION_LIFETIME, now);
    if (logIn instanceof LoginResult.Success(_, var secret) && !store.password(user).equals(hash)) {
      logOut(secret); // a concurrent password change missed this session
      return new LoginResult.InvalidCredentials();
    }
    return logIn;
  }

  /// Only an authenticated user learns that it is disabled.
  private LoginResult logInIfEnabled(User user, UserRole role, Duration lifetime, Instant now) {
    return user.disabled()
        ? new LoginResult.AccessDenied(
            "user %s is disabled; contact an administrator".formatted(user.name()))
        : createSession(user.name(), role, lifetime, now);
  }

  /// Gets an identity from a provider.
  @FunctionalInterface
  public interface IdentityLookup {
    /// Fetches the identity.
    ExternalIdentity fetch() throws IOException;
  }

  /// Logs in a user authenticated by a provider. The first login creates the user; each updates the
  /// role.
  ///
  /// @param lookup not called if the address is rate-limited
  /// @param address where the attempt comes from
  public LoginResult logIn(IdentityLookup lookup, String address) throws IOException {
    var wait = rateLimit.beginAttempt(address, now());
    if (wait.isPositive()) {
      return new LoginResult.RateLimited(wait);
    }
    var identity = lookup.fetch();
    rateLimit.recordSuccess(address);
    return logIn(identity);
  }

  private LoginResult logIn(ExternalIdentity identity) {
    var known = store.user(identity.provider(), identity.subject());
    var role = identity.role();
    if (role == null) {
      known.ifPresent(user -> store.endSessions(user.name()));
      return new LoginResult.AccessDenied(
          "none of the groups of '%s' has a role; contact an administrator"
              .formatted(identity.name()));
    }
    if (known.isEmpty()) {
      return logInNewUser(identity, role);
    }
    store.setRole(known.get().name(), role);
    return logInIfEnabled(known.get(), role, EXTERNAL_SESSION_LIFETIME, now());
  }

  /// An existing user keeps the name; otherwise a provider with user-chosen names would allow
  /// impersonation.
  private LoginResult logInNewUser(ExternalIdentity identity, UserRole role) {
    var now = now();
    var user = new User(nameOf(identity), role, false, identity.provider(), now, null);
    return !user.name().equals(OWNER) && store.addExternal(user, identity.subject())
        ? logInIfEnabled(user, role, EXTERNAL_SESSION_LIFETIME, now)
        : new LoginResult.AccessDenied(
            "another user named '%s' already exists; ask an administrator to remove that user"
                .formatted(user.name()));
  }

  /// The provider's name for the user, made valid here.
  private static String nameOf(ExternalIdentity identity) {
    var name = NAME.matcher(identity.name().replaceAll("[^\\p{L}\\p{Nd}._@-]", "-"));
    return name.find() ? name.group() : "user-" + Sha256.hex(identity.subject()).substring(0, 8);
  }

  /// Creates a one-time code that logs in [OWNER] within ten minutes. Users may have to copy it, so
  /// it is half as long as other secrets; 128 bits cannot be guessed in that time.
  public String createLoginCode() {
    var code = SecretGenerator.next().substring(0, 32);
    store.addLink(Sha256.hex(code), now().plus(LINK_LIFETIME));
    return code;
  }

  /// Logs in with a one-time code, and consumes it.
  ///
  /// @param address where the attempt comes from
  public LoginResult logIn(String link, String address) {
    var now = now();
    if (store.consumeLink(Sha256.hex(link), now)) {
      return createSession(OWNER, UserRole.ADMINISTRATOR, SESSION_LIFETIME, now);
    }
    var wait = rateLimit.beginAttempt(ANONYMOUS, address, now);
    return wait.isPositive()
        ? new LoginResult.RateLimited(wait)
        : new LoginResult.InvalidCredentials();
  }

  private LoginResult createSession(String user, UserRole role, Duration lifetime, Instant now) {
    var secret = SecretGenerator.next();
    var session = new UserSession(user, role, SecretGenerator.next(), now.plus(lifetime));
    store.addSession(Sha256.hex(secret), session, now);
    return new LoginResult.Success(session, secret);
  }

  /// The session for a browser's secret, unless expired.
  public Optional<UserSession> session(String secret) {
    var now = now();
    return store.session(Sha256.hex(secret), now, now.minus(IDLE_TIMEOUT));
  }

  public void logOut(String secret) {
    store.removeSession(Sha256.hex(secret));
  }

  // Tokens

  /// A newly issued token.
  ///
  /// @param secret the bearer secret; returned only here
  public record NewToken(ApiToken token, String secret) {}

  public List<ApiToken> tokens() {
    return store.tokens();
  }

  /// Returns the unexpired tokens that a user has created. They outlive the user.
  public List<ApiToken> tokensCreatedBy(String user) {
    var now = now();
    return tokens().stream()
        .filter(token -> token.createdBy().equals(user))
        .filter(token -> token.expiresAt() == null || token.expiresAt().isAfter(now))
        .toList();
  }

  /// Issues a token.
  ///
  /// @param scopes the resources it is limited to; empty for no limit
  /// @param expiresAt the expiry time, or null for none
  /// @param createdBy the creator
  /// @throws StorageException.InvalidArgument if the name is invalid, the expiry is in the past, or
  ///   an administrator token has scopes
  public NewToken issue(
      String name,
      UserRole role,
      List<TokenScope> scopes,
      @Nullable Instant expiresAt,
      String createdBy)
      throws StorageException {
    checkName(name);
    if (role == UserRole.ADMINISTRATOR && !scopes.isEmpty()) {
      // Any administrator right can be used to gain all the others.
      throw new StorageException.InvalidArgument(
          "an administrator token cannot have scopes; use the operator or viewer role, or"
              + " omit the scopes");
    }
    var now = now();
    if (expiresAt != null && !expiresAt.isAfter(now)) {
      throw new StorageException.InvalidArgument(
          "the expiry time %s is in the past".formatted(expiresAt));
    }
    var secret = TOKEN_PREFIX + SecretGenerator.next();
    var hash = Sha256.hex(secret);
    var token =
        new ApiToken(
            hash.substring(0, 12),
            name,
            role,
            List.copyOf(scopes),
            now,
            createdBy,
            expiresAt,
            null);
    store.addToken(hash, token);
    return new NewToken(token, secret);
  }

  /// The token for a bearer secret, if still valid.
  public Optional<ApiToken> token(String secret) {
    return secret.startsWith(TOKEN_PREFIX)
        ? store.token(Sha256.hex(secret), now())
        : Optional.empty();
  }

  /// Revokes a token.
  ///
  /// @throws StorageException.NotFound if the token does not exist
  public void revoke(String id) throws StorageException {
    if (!store.removeToken(id)) {
      throw new StorageException.NotFound("token '%s' does not exist".formatted(id));
    }
  }

  /// The current time, truncated to the stored precision of milliseconds.
  private Instant now() {
    return Instant.ofEpochMilli(clock.millis());
  }
}
