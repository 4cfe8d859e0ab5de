package io.lumeo.accounts;

import io.lumeo.http.TokenScope;
import io.lumeo.http.UserRole;
import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateDatabaseException;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.JdbiException;
import org.jdbi.v3.core.mapper.RowMapper;
import org.jdbi.v3.core.statement.StatementContext;
import org.jspecify.annotations.Nullable;

/// SQL store of users, sessions, links and tokens.
final class AccountStore {
  private static final System.Logger LOG = System.getLogger(AccountStore.class.getName());
  private static final List<String> SCRIPTS =
      List.of(
          """
          CREATE TABLE account_user (
            name TEXT PRIMARY KEY,
            role TEXT NOT NULL,
            password TEXT NOT NULL,
            created INTEGER NOT NULL,
            seen INTEGER,
            disabled INTEGER NOT NULL DEFAULT 0,
            provider TEXT,
            subject TEXT);
          CREATE UNIQUE INDEX account_user_subject ON account_user (provider, subject);
          CREATE TABLE account_session (
            hash TEXT PRIMARY KEY,
            user TEXT NOT NULL,
            csrf TEXT NOT NULL,
            ends INTEGER NOT NULL,
            seen INTEGER NOT NULL);
          CREATE TABLE account_token (
            hash TEXT PRIMARY KEY,
            id TEXT NOT NULL UNIQUE,
            name TEXT NOT NULL,
            role TEXT NOT NULL,
            created INTEGER NOT NULL,
            ends INTEGER,
            used INTEGER,
            scopes TEXT NOT NULL DEFAULT '',
            author TEXT NOT NULL DEFAULT '');
          CREATE TABLE account_link (
            hash TEXT PRIMARY KEY,
            ends INTEGER NOT NULL);
          """);

  /// The password hash of an OIDC user. No password matches it.
  private static final String NO_PASSWORD = "";

  /// Last use is recorded at most this often, as each write flushes the disk.
  private static final Duration LAST_USE_INTERVAL = Duration.ofMinutes(1);

  private final StateDatabase database;

  AccountStore(StateDatabase database) throws StateDatabaseException {
    database.migrate("accounts", SCRIPTS);
    this.database = database;
  }

  private <T> List<T> list(RowMapper<T> mapper, String query, Object... arguments) {
    return database.read(handle -> handle.select(query, arguments).map(mapper).list());
  }

  private <T> Optional<T> find(RowMapper<T> mapper, String query, Object... arguments) {
    return list(mapper, query, arguments).stream().findFirst();
  }

  /// Returns how many rows it has changed.
  private int execute(String statement, @Nullable Object... arguments) {
    return database.write(handle -> handle.execute(statement, arguments));
  }

  // Users

  List<User> users() {
    return list(AccountStore::toUser, "SELECT * FROM account_user ORDER BY name");
  }

  Optional<User> user(String name) {
    return find(AccountStore::toUser, "SELECT * FROM account_user WHERE name = ?", name);
  }

  private static User toUser(ResultSet row, StatementContext context) throws SQLException {
    return new User(
        row.getString("name"),
        UserRole.valueOf(row.getString("role")),
        row.getInt("disabled") == 1,
        row.getString("provider"),
        Instant.ofEpochMilli(row.getLong("created")),
        instant(row, "seen"));
  }

  private static @Nullable Instant instant(ResultSet row, String column) throws SQLException {
    long millis = row.getLong(column);
    return row.wasNull() ? null : Instant.ofEpochMilli(millis);
  }

  /// Finds a user by OIDC provider and subject.
  Optional<User> user(String provider, String subject) {
    return find(
        AccountStore::toUser,
        "SELECT * FROM account_user WHERE provider = ? AND subject = ?",
        provider,
        subject);
  }

  /// The hash of a user's password, if it has one.
  Optional<String> password(String user) {
    return find(
            (row, _) -> row.getString(1), "SELECT password FROM account_user WHERE name = ?", user)
        .filter(hash -> !hash.equals(NO_PASSWORD));
  }

  /// Adds a user; returns false if the name is taken.
  boolean add(User user, String password) {
    return add(user, password, null);
  }

  /// Adds an OIDC user; returns false if the name is taken.
  boolean addExternal(User user, String subject) {
    return add(user, NO_PASSWORD, subject);
  }

  private boolean add(User user, String password, @Nullable String subject) {
    return execute(
            "INSERT INTO account_user (name, role, password, created, provider, subject)"
                + " VALUES (?, ?, ?, ?, ?, ?) ON CONFLICT DO NOTHING",
            user.name(),
            user.role().name(),
            password,
            user.createdAt().toEpochMilli(),
            user.provider(),
            subject)
        == 1;
  }

  void setPassword(String user, String password) {
    database.write(handle -> {
      handle.execute("UPDATE account_user SET password = ? WHERE name = ?", password, user);
      return endSessions(handle, user);
    });
  }

  void setRole(String user, UserRole role) {
    execute("UPDATE account_user SET role = ? WHERE name = ?", role.name(), user);
  }

  void setDisabled(String user, boolean isDisabled) {
    database.write(handle -> {
      if (isDisabled) {
        endSessions(handle, user);
      }
      return handle.execute(
          "UPDATE account_user SET disabled = ? WHERE name = ?", isDisabled ? 1 : 0, user);
    });
  }

  void endSessions(String user) {
    database.write(handle -> endSessions(handle, user));
  }

  private static int endSessions(Handle handle, String user) {
    return handle.execute("DELETE FROM account_session WHERE account_session.user = ?", user);
  }

  void removeUser(String name) {
    database.write(handle -> {
      endSessions(handle, name);
      return handle.execute("DELETE FROM account_user WHERE name = ?", name);
    });
  }

  // Sessions

  /// Adds a session and deletes expired ones.
  void addSession(String hash, UserSession session, Instant now) {
    database.write(handle -> {
      handle.execute("DELETE FROM account_session WHERE ends <= ?", now.toEpochMilli());
      updateLastSeen(handle, session.user(), now);
      return handle.execute(
          "INSERT INTO account_session VALUES (?, ?, ?, ?, ?)",
          hash,
          session.user(),
          session.csrf(),
          session.expiresAt().toEpochMilli(),
          now.toEpochMilli());
    });
  }

  /// A stored session, with its user's current role.
  private record StoredSession(UserSession session, Instant seen) {}

  /// Finds an unexpired session used since `idleSince`, and records this use.
  Optional<UserSession> session(String hash, Instant now, Instant idleSince) {
    var found =
        find(
            AccountStore::toSession,
            "SELECT s.user, s.csrf, s.ends, s.seen, u.role FROM account_session s"
                + " LEFT JOIN account_user u ON u.name = s.user"
                + " WHERE s.hash = ? AND (u.disabled = 0 OR s.user = ?)"
                + " AND s.ends > ? AND s.seen > ?",
            hash,
            AccountService.OWNER,
            now.toEpochMilli(),
            idleSince.toEpochMilli());
    if (found.isPresent() && isDue(found.get().seen(), now)) {
      recordUse(handle -> {
        updateLastSeen(handle, found.get().session().user(), now);
        return handle.execute(
            "UPDATE account_session SET seen = ? WHERE hash = ?", now.toEpochMilli(), hash);
      });
    }
    return found.map(StoredSession::session);
  }

  /// The owner logs in with a link and has no row in the user table.
  private static StoredSession toSession(ResultSet row, StatementContext context)
      throws SQLException {
    var role = row.getString("role");
    return new StoredSession(
        new UserSession(
            row.getString("user"),
            role == null ? UserRole.ADMINISTRATOR : UserRole.valueOf(role),
            row.getString("csrf"),
            Instant.ofEpochMilli(row.getLong("ends"))),
        Instant.ofEpochMilli(row.getLong("seen")));
  }

  /// A full disk must not lock out users who need to free space.
  private void recordUse(Function<Handle, Integer> update) {
    try {
      database.write(update);
    } catch (JdbiException full) {
      LOG.log(
          System.Logger.Level.DEBUG, "cannot record when a session or token was last used", full);
    }
  }

  private static void updateLastSeen(Handle handle, String user, Instant now) {
    handle.execute("UPDATE account_user SET seen = ? WHERE name = ?", now.toEpochMilli(), user);
  }

  void removeSession(String hash) {
    execute("DELETE FROM account_session WHERE hash = ?", hash);
  }

  // Links

  void addLink(String hash, Instant ends) {
    execute("INSERT INTO account_link VALUES (?, ?)", hash, ends.toEpochMilli());
  }

  /// Consumes a link and returns whether it was valid. A wrong guess causes no write.
  boolean consumeLink(String hash, Instant now) {
    if (find((_, _) -> true, "SELECT 1 FROM account_link WHERE hash = ?", hash).isEmpty()) {
      return false;
    }

    return database.write(handle -> {
      handle.execute("DELETE FROM account_link WHERE ends <= ?", now.toEpochMilli());
      return handle.execute("DELETE FROM account_link WHERE hash = ?", hash) == 1;
    });
  }

  // Tokens

  List<ApiToken> tokens() {
    return list(AccountStore::toToken, "SELECT * FROM account_token ORDER BY created, id");
  }

  private static ApiToken toToken(ResultSet row, StatementContext context) throws SQLException {
    return new ApiToken(
        row.getString("id"),
        row.getString("name"),
        UserRole.valueOf(row.getString("role")),
        row.getString("scopes").lines().map(TokenScope::new).toList(),
        Instant.ofEpochMilli(row.getLong("created")),
        row.getString("author"),
        instant(row, "ends"),
        instant(row, "used"));
  }

  void addToken(String hash, ApiToken token) {
    var ends = token.expiresAt();
    execute(
        "INSERT INTO account_token (hash, id, name, role, created, author, ends, scopes)"
            + " VALUES (?, ?, ?, ?, ?, ?, ?, ?)",
        hash,
        token.id(),
        token.name(),
        token.role().name(),
        token.createdAt().toEpochMilli(),
        token.createdBy(),
        ends == null ? null : ends.toEpochMilli(),
        token.scopes().stream().map(TokenScope::path).collect(Collectors.joining("\n")));
  }

  /// Finds an unexpired token and records this use.
  Optional<ApiToken> token(String hash, Instant now) {
    var found =
        find(
            AccountStore::toToken,
            "SELECT * FROM account_token WHERE hash = ? AND (ends IS NULL OR ends > ?)",
            hash,
            now.toEpochMilli());
    if (found.isPresent() && isDue(found.get().lastUsedAt(), now)) {
      recordUse(handle ->
          handle.execute(
              "UPDATE account_token SET used = ? WHERE hash = ?", now.toEpochMilli(), hash));
    }
    return found;
  }

  private static boolean isDue(@Nullable Instant recordedAt, Instant now) {
    return recordedAt == null || recordedAt.plus(LAST_USE_INTERVAL).isBefore(now);
  }

  boolean removeToken(String id) {
    return execute("DELETE FROM account_token WHERE id = ?", id) == 1;
  }
}
