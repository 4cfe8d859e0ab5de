package io.lumeo.accounts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.http.CallerIdentity;
import io.lumeo.http.TokenScope;
import io.lumeo.http.UserRole;
import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateDatabaseException;
import io.lumeo.state.StateDatabaseLocation;
import io.lumeo.state.StateDatabaseLocation.SqliteFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AccountServiceTest {
  private static final String PASSWORD = "correct horse battery";

  /// The least that bcrypt allows.
  private static final int CHEAP = 4;

  @TempDir Path directory;

  private Instant now = Instant.parse("2026-12-18T12:00:00Z");
  private StateDatabase database;
  private AccountService accounts;

  /// The location of the state database.
  StateDatabaseLocation place() {
    return new SqliteFile(directory.resolve("state.db"));
  }

  @BeforeEach
  void open() throws StateDatabaseException {
    database = StateDatabase.open(place());
    accounts = AccountService.open(database, () -> now, CHEAP);
  }

  @AfterEach
  void close() {
    database.close();
  }

  private LoginResult.Success logIn(String user, String password) {
    return (LoginResult.Success) accounts.logIn(user, password, "10.0.0.1");
  }

  @Test
  void aUserLogsInWithTheRightPasswordOnly() throws Exception {
    accounts.addUser("ada", UserRole.OPERATOR, PASSWORD);

    assertThat(accounts.logIn("ada", "correct horse", "10.0.0.1"))
        .isEqualTo(new LoginResult.InvalidCredentials());
    assertThat(accounts.logIn("ada", "", "10.0.0.1"))
        .isEqualTo(new LoginResult.InvalidCredentials());
    assertThat(accounts.logIn("bob", PASSWORD, "10.0.0.1"))
        .isEqualTo(new LoginResult.InvalidCredentials());
    var done = logIn("ada", PASSWORD);
    assertThat(done.session().role()).isEqualTo(UserRole.OPERATOR);
    assertThat(accounts.session(done.secret())).hasValue(done.session());
    assertThat(accounts.session(done.secret() + "0")).isEmpty();
    assertThat(accounts.user("ada").lastSeenAt()).isEqualTo(now);
  }

  @Test
  void sessionEndsOnExpiryIdleAndLogout() throws Exception {
    accounts.addUser("ada", UserRole.VIEWER, PASSWORD);
    var idle = logIn("ada", PASSWORD);
    var used = logIn("ada", PASSWORD);
    var left = logIn("ada", PASSWORD);

    accounts.logOut(left.secret());
    assertThat(accounts.session(left.secret())).isEmpty();
    var end = now.plus(AccountService.SESSION_LIFETIME);
    while (now.plus(Duration.ofHours(11)).isBefore(end)) {
      now = now.plus(Duration.ofHours(11));
      assertThat(accounts.session(used.secret())).as("at %s", now).isPresent();
    }
    assertThat(accounts.session(idle.secret())).isEmpty();
    now = end;
    assertThat(accounts.session(used.secret())).isEmpty();
  }

  @Test
  void roleChangesApplyImmediately() throws Exception {
    accounts.addUser("ada", UserRole.VIEWER, PASSWORD);
    var session = logIn("ada", PASSWORD);

    accounts.changeUser("ada", UserRole.ADMINISTRATOR, null);
    assertThat(accounts.session(session.secret()).orElseThrow().role())
        .isEqualTo(UserRole.ADMINISTRATOR);

    accounts.changeUser("ada", null, "another " + PASSWORD);
    assertThat(accounts.session(session.secret())).as("of the old password").isEmpty();
    assertThat(accounts.logIn("ada", PASSWORD, "a"))
        .isInstanceOf(LoginResult.InvalidCredentials.class);

    var latest = logIn("ada", "another " + PASSWORD);
    accounts.removeUser("ada");
    assertThat(accounts.session(latest.secret())).isEmpty();
    assertThat(accounts.users()).isEmpty();
  }

  /// A login with the old password may race with the change.
  @Test
  void noSessionOutlivesThePasswordByWhichItBegan() throws Exception {
    accounts.addUser("ada", UserRole.VIEWER, PASSWORD);
    var looks = new AtomicInteger();
    var meanwhile =
        AccountService.open(
            database,
            () -> {
              if (looks.incrementAndGet() == 2) { // the first is before the password is read
                database.write(
                    handle -> handle.execute("UPDATE account_user SET password = 'new'"));
              }
              return now;
            },
            CHEAP);

    assertThat(meanwhile.logIn("ada", PASSWORD, "10.0.0.1"))
        .isInstanceOf(LoginResult.InvalidCredentials.class);
    assertThat(looks).hasValueGreaterThan(1);
    assertThat(
            database.<Integer>read(handle ->
                handle.select("SELECT count(*) FROM account_session").mapTo(Integer.class).one()))
        .isZero();
  }

  /// A login may race with the user's removal.
  @Test
  void sessionOfRemovedUserIsInvalid() throws Exception {
    accounts.addUser("ada", UserRole.VIEWER, PASSWORD);
    var session = logIn("ada", PASSWORD);

    database.write(handle -> handle.execute("DELETE FROM account_user"));

    assertThat(accounts.session(session.secret())).isEmpty();
  }

  @Test
  void guessingIsStoppedForAUserAndThenForAnAddress() throws Exception {
    accounts.addUser("ada", UserRole.VIEWER, PASSWORD);
    for (int i = 0; i < LoginRateLimiter.MAX_FAILURES_PER_USER; i++) {
      assertThat(accounts.logIn("ada", "guess " + i, "10.0.0." + i))
          .isInstanceOf(LoginResult.InvalidCredentials.class);
      now = now.plusSeconds(1);
    }

    assertThat(accounts.logIn("ada", PASSWORD, "10.0.0.99"))
        .isEqualTo(new LoginResult.RateLimited(Duration.ofSeconds(590)));
    now = now.plusSeconds(590);
    assertThat(accounts.logIn("ada", PASSWORD, "10.0.0.99"))
        .isInstanceOf(LoginResult.Success.class);

    for (int i = 0; i < LoginRateLimiter.MAX_FAILURES_PER_ADDRESS; i++) {
      accounts.logIn("user" + i, "guess", "10.0.0.1");
    }
    assertThat(accounts.logIn("ada", PASSWORD, "10.0.0.1"))
        .isInstanceOf(LoginResult.RateLimited.class);
    assertThat(accounts.logIn("ada", PASSWORD, "10.0.0.2")).isInstanceOf(LoginResult.Success.class);

    for (int i = 0; i < LoginRateLimiter.MAX_FAILURES_PER_ADDRESS; i++) {
      accounts.logIn("user" + i, "guess", "2001:db8:0:1::" + i);
    }
    assertThat(accounts.logIn("ada", PASSWORD, "2001:db8:0:1:ffff::1"))
        .as("of the same network")
        .isInstanceOf(LoginResult.RateLimited.class);
    assertThat(accounts.logIn("ada", PASSWORD, "2001:db8:0:2::1"))
        .isInstanceOf(LoginResult.Success.class);
  }

  /// Else anybody could keep an administrator out.
  @Test
  void guessingDoesNotLockOutKnownAddresses() throws Exception {
    accounts.addUser("ada", UserRole.VIEWER, PASSWORD);
    logIn("ada", PASSWORD);
    for (int i = 0; i < LoginRateLimiter.MAX_FAILURES_PER_USER; i++) {
      accounts.logIn("ada", "guess", "192.0.2." + i);
    }

    assertThat(accounts.logIn("ada", PASSWORD, "192.0.2.99"))
        .isInstanceOf(LoginResult.RateLimited.class);
    assertThat(accounts.logIn("ada", PASSWORD, "10.0.0.1")).isInstanceOf(LoginResult.Success.class);
    for (int i = 0; i < LoginRateLimiter.MAX_FAILURES_PER_USER; i++) {
      accounts.logIn("ada", "guess", "10.0.0.1");
    }
    assertThat(accounts.logIn("ada", PASSWORD, "10.0.0.1"))
        .isInstanceOf(LoginResult.RateLimited.class);
  }

  /// All are counted before the first of them is looked at.
  @Test
  void concurrentGuessesAreRateLimited() throws Exception {
    accounts.addUser("ada", UserRole.VIEWER, PASSWORD);
    try (var threads = Executors.newFixedThreadPool(8)) {
      var attempts = new ArrayList<Future<LoginResult>>();
      for (int i = 0; i < 4 * LoginRateLimiter.MAX_FAILURES_PER_USER; i++) {
        var address = "10.0.0." + i;
        attempts.add(threads.submit(() -> accounts.logIn("ada", "guess", address)));
      }
      for (var attempt : attempts) {
        assertThat(attempt.get()).isNotInstanceOf(LoginResult.Success.class);
      }
    }
    assertThat(accounts.logIn("ada", PASSWORD, "10.0.0.99"))
        .isInstanceOf(LoginResult.RateLimited.class);
  }

  @Test
  void linkIsValidOnceForTenMinutes() {
    var link = accounts.createLoginCode();
    var late = accounts.createLoginCode();

    var done = (LoginResult.Success) accounts.logIn(link, "10.0.0.1");
    assertThat(done.session().user()).isEqualTo("owner");
    assertThat(accounts.session(done.secret()).orElseThrow().role())
        .isEqualTo(UserRole.ADMINISTRATOR);
    assertThat(accounts.logIn(link, "10.0.0.1")).isInstanceOf(LoginResult.InvalidCredentials.class);
    now = now.plus(AccountService.LINK_LIFETIME);
    assertThat(accounts.logIn(late, "10.0.0.1")).isInstanceOf(LoginResult.InvalidCredentials.class);
  }

  @Test
  void tokenIsValidUntilExpiredOrRevoked() throws Exception {
    var forever = accounts.issue("ci", UserRole.VIEWER, List.of(), null, "bob");
    var hour = accounts.issue("once", UserRole.OPERATOR, List.of(), now.plusSeconds(3600), "bob");

    assertThat(accounts.token(forever.secret())).hasValue(forever.token());
    assertThat(accounts.token("lumeo_" + "0".repeat(64))).isEmpty();
    assertThat(accounts.token(hour.secret())).isPresent();
    assertThat(accounts.tokens()).extracting(ApiToken::lastUsedAt).containsOnly(now);
    now = now.plusSeconds(3600);
    assertThat(accounts.token(hour.secret())).isEmpty();
    accounts.revoke(forever.token().id());
    assertThat(accounts.token(forever.secret())).isEmpty();
    assertThatThrownBy(() -> accounts.revoke(forever.token().id()))
        .isInstanceOf(StorageException.NotFound.class);
    assertThatThrownBy(() -> accounts.issue("late", UserRole.VIEWER, List.of(), now, "bob"))
        .hasMessageContaining("is in the past");
  }

  @Test
  void scopesCoverSubpaths() throws Exception {
    var scopes = List.of(TokenScope.of("metrics"), TokenScope.of("systems/db1/volumes/vg0%2Fhome"));
    var issued = accounts.issue("backup", UserRole.OPERATOR, scopes, null, "bob");

    var known = accounts.token(issued.secret()).orElseThrow();
    assertThat(known.scopes()).isEqualTo(scopes);
    var caller =
        new CallerIdentity(
            "backup", known.role(), CallerIdentity.AuthMethod.TOKEN, "10.0.0.1", known.scopes());
    assertThat(caller.canAccess(List.of("metrics"))).isTrue();
    assertThat(caller.canAccess(List.of("systems", "db1", "volumes", "vg0/home", "trim"))).isTrue();
    assertThat(caller.canAccess(List.of("systems", "db1", "volumes"))).isFalse();
    assertThat(caller.canAccess(List.of("systems", "db1", "volumes", "vg0", "home"))).isFalse();
    assertThat(caller.canAccess(List.of("metrics2"))).isFalse();
    assertThat(accounts.issue("all", UserRole.OPERATOR, List.of(), null, "bob").token().scopes())
        .isEmpty();
    assertThatThrownBy(() -> accounts.issue("chief", UserRole.ADMINISTRATOR, scopes, null, "bob"))
        .hasMessageContaining("omit the scopes");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "/", "/volumes", "volumes/", "a//b", "a b", "a\nb", "a?b", "%zz", "%2"})
  void rejectsInvalidScopes(String text) {
    assertThatThrownBy(() -> TokenScope.of(text))
        .isInstanceOf(StorageException.InvalidArgument.class);
    assertThatThrownBy(() -> TokenScope.of("a/".repeat(50_000) + "a"))
        .isInstanceOf(StorageException.InvalidArgument.class);
  }

  @Test
  void stateFileContainsNoUsableSecrets() throws Exception {
    accounts.addUser("ada", UserRole.VIEWER, PASSWORD);
    var secrets =
        List.of(
            PASSWORD,
            logIn("ada", PASSWORD).secret(),
            accounts.issue("ci", UserRole.VIEWER, List.of(), null, "bob").secret(),
            accounts.createLoginCode());
    database.close();

    try (var files = Files.list(directory)) {
      for (var file : files.toList()) {
        var bytes = new String(Files.readAllBytes(file), StandardCharsets.ISO_8859_1);
        assertThat(secrets).as(file.toString()).noneMatch(bytes::contains);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "-rf", "a\nb", "a b", "<script>", "a/b", "owner"})
  void aNameThatWouldMisleadIsRefused(String name) {
    assertThatThrownBy(() -> accounts.addUser(name, UserRole.VIEWER, PASSWORD))
        .isInstanceOf(StorageException.InvalidArgument.class);
  }

  @Test
  void aPasswordIsNeitherShortNorCutOff() throws Exception {
    assertThatThrownBy(() -> accounts.addUser("ada", UserRole.VIEWER, "short"))
        .hasMessageContaining("at least 10 characters");
    assertThatThrownBy(() -> accounts.addUser("ada", UserRole.VIEWER, "é".repeat(37)))
        .hasMessageContaining("at most 72 bytes");
    accounts.addUser("ada", UserRole.VIEWER, PASSWORD);
    assertThatThrownBy(() -> accounts.addUser("ada", UserRole.VIEWER, PASSWORD))
        .isInstanceOf(StorageException.AlreadyExists.class);
  }
}
