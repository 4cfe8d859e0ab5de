package io.lumeo.accounts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.http.UserRole;
import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateDatabaseException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests OIDC users and disabled users.
class ExternalIdentityTest {
  private static final String PROVIDER = "https://login.example.com";
  private static final String PASSWORD = "correct horse battery";
  private static final int CHEAP = 4;

  @TempDir Path directory;

  private Instant now = Instant.parse("2026-12-19T12:00:00Z");
  private StateDatabase database;
  private AccountService accounts;

  @BeforeEach
  void open() throws StateDatabaseException {
    database = StateDatabase.open(directory.resolve("state.db"));
    accounts = AccountService.open(database, () -> now, CHEAP);
  }

  @AfterEach
  void close() {
    database.close();
  }

  private LoginResult logIn(String subject, String name, @Nullable UserRole role)
      throws IOException {
    return accounts.logIn(() -> new ExternalIdentity(PROVIDER, subject, name, role), "10.0.0.1");
  }

  private LoginResult.Success enter(String subject, String name, UserRole role) throws IOException {
    return (LoginResult.Success) logIn(subject, name, role);
  }

  private static String why(LoginResult barred) {
    return ((LoginResult.AccessDenied) barred).reason();
  }

  @Test
  void firstLoginCreatesUserWithCurrentRole() throws Exception {
    assertThat(enter("7", "ada", UserRole.VIEWER).session().role()).isEqualTo(UserRole.VIEWER);
    assertThat(accounts.users())
        .containsExactly(new User("ada", UserRole.VIEWER, false, PROVIDER, now, now));

    var again = enter("7", "ada.lovelace", UserRole.OPERATOR);

    assertThat(again.session().user()).as("the name stays").isEqualTo("ada");
    assertThat(again.session().role()).isEqualTo(UserRole.OPERATOR);
    assertThat(accounts.users()).hasSize(1);
  }

  @Test
  void theSessionEndsWithTheDay() throws Exception {
    var secret = enter("7", "ada", UserRole.VIEWER).secret();

    for (int hour = 0; hour < 11; hour++) {
      now = now.plus(Duration.ofHours(1));
      assertThat(accounts.session(secret)).isPresent();
    }
    now = now.plus(Duration.ofHours(1));
    assertThat(accounts.session(secret)).isEmpty();
  }

  @Test
  void losingGroupsRevokesAccessAtNextLogin() throws Exception {
    var secret = enter("7", "ada", UserRole.ADMINISTRATOR).secret();

    assertThat(why(logIn("7", "ada", null))).contains("none of the groups of 'ada' has a role");
    assertThat(accounts.session(secret)).isEmpty();
    assertThat(why(logIn("8", "bob", null))).contains("contact an administrator");
    assertThat(accounts.users()).extracting(User::name).containsExactly("ada");
  }

  @Test
  void existingNameCannotBeTaken() throws Exception {
    accounts.addUser("ada", UserRole.ADMINISTRATOR, PASSWORD);
    enter("8", "bob", UserRole.VIEWER);

    assertThat(why(logIn("7", "ada", UserRole.VIEWER))).contains("another user named 'ada'");
    assertThat(why(logIn("9", "bob", UserRole.VIEWER))).contains("another user named 'bob'");
    assertThat(why(logIn("10", "owner", UserRole.VIEWER))).contains("another user named 'owner'");
    assertThat(accounts.user("ada").role()).isEqualTo(UserRole.ADMINISTRATOR);
  }

  @Test
  void misleadingNameIsSanitized() throws Exception {
    assertThat(enter("1", "<Ada Lovelace>", UserRole.VIEWER).session().user())
        .isEqualTo("Ada-Lovelace-");
    assertThat(enter("2", "-".repeat(9), UserRole.VIEWER).session().user())
        .matches("user-[0-9a-f]{8}");
    assertThat(enter("3", "x".repeat(99), UserRole.VIEWER).session().user()).hasSize(64);
  }

  @Test
  void passwordAndRoleCannotBeSetLocally() throws Exception {
    enter("7", "ada", UserRole.VIEWER);

    assertThatThrownBy(() -> accounts.changeUser("ada", null, PASSWORD))
        .isInstanceOf(StorageException.Unsupported.class)
        .hasMessageContaining("no local password");
    assertThatThrownBy(() -> accounts.changeUser("ada", UserRole.ADMINISTRATOR, null))
        .isInstanceOf(StorageException.Unsupported.class)
        .hasMessageContaining("its groups at identity provider " + PROVIDER);
    assertThat(accounts.changeUser("ada", UserRole.VIEWER, null).role()).isEqualTo(UserRole.VIEWER);
    assertThat(accounts.logIn("ada", "", "a")).isEqualTo(new LoginResult.InvalidCredentials());
    assertThat(accounts.logIn("ada", PASSWORD, "a"))
        .isEqualTo(new LoginResult.InvalidCredentials());
  }

  @Test
  void disabledUserIsLoggedOutAndRejected() throws Exception {
    accounts.addUser("bob", UserRole.ADMINISTRATOR, PASSWORD);
    var bob = ((LoginResult.Success) accounts.logIn("bob", PASSWORD, "a")).secret();
    var ada = enter("7", "ada", UserRole.VIEWER).secret();

    accounts.disableUser("ada", true);
    assertThat(accounts.disableUser("bob", true).disabled()).isTrue();

    assertThat(accounts.session(ada)).isEmpty();
    assertThat(accounts.session(bob)).isEmpty();
    assertThat(why(logIn("7", "ada", UserRole.VIEWER))).contains("ada is disabled");
    assertThat(why(accounts.logIn("bob", PASSWORD, "a"))).contains("bob is disabled");
    assertThat(accounts.logIn("bob", "a guess, no more", "a"))
        .isEqualTo(new LoginResult.InvalidCredentials());
    accounts.disableUser("ada", false);
    assertThat(logIn("7", "ada", UserRole.VIEWER)).isInstanceOf(LoginResult.Success.class);
  }

  @Test
  void rateLimitedLoginsSkipProvider() throws Exception {
    for (int i = 0; i < LoginRateLimiter.MAX_FAILURES_PER_ADDRESS; i++) {
      enter("7", "ada", UserRole.VIEWER); // costs nothing
    }
    for (int i = 0; i < LoginRateLimiter.MAX_FAILURES_PER_ADDRESS; i++) {
      assertThatThrownBy(() -> accounts.logIn(ExternalIdentityTest::refuse, "10.0.0.1"))
          .hasMessage("no such code");
    }

    assertThat(accounts.logIn(ExternalIdentityTest::refuse, "10.0.0.1"))
        .isEqualTo(new LoginResult.RateLimited(LoginRateLimiter.WINDOW));
    assertThatThrownBy(() -> accounts.logIn(ExternalIdentityTest::refuse, "10.0.0.2"))
        .hasMessage("no such code");
  }

  private static ExternalIdentity refuse() throws IOException {
    throw new IOException("no such code");
  }

  @Test
  void theHighestRoleOfAllGroupsHolds() {
    var roles =
        new GroupRoleMapping(
            Map.of(
                UserRole.ADMINISTRATOR,
                List.of("heads"),
                UserRole.VIEWER,
                List.of("staff", "guests")));

    assertThat(roles.highestRole(List.of("staff", "heads"))).contains(UserRole.ADMINISTRATOR);
    assertThat(roles.highestRole(List.of("cooks", "guests"))).contains(UserRole.VIEWER);
    assertThat(roles.highestRole(List.of("cooks"))).isEmpty();
    assertThat(roles.highestRole(List.of())).isEmpty();
  }
}
