package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.common.json.Json;
import io.lumeo.http.UserRole;
import io.lumeo.server.ApiDocument.Operation;
import io.lumeo.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Sends every operation as every kind of caller, and compares the responses with a handwritten
/// table.
class AuthorizationMatrixTest {
  @TempDir Path directory;

  private ServerFixture server;
  private ApiDocument document;
  private Map<String, Optional<UserRole>> least;

  @BeforeEach
  void serve() throws Exception {
    server = new ServerFixture(directory);
    document = server.document();
    least = table();
  }

  @AfterEach
  void stop() throws Exception {
    server.close();
  }

  /// Returns the minimum role for each operation; empty if it needs no authentication.
  private static Map<String, Optional<UserRole>> table() throws IOException {
    var table = new TreeMap<String, Optional<UserRole>>();
    for (var line : TestTables.lines("who-may-ask.txt")) {
      var words = line.split(" +", 3);
      table.put(
          words[1] + " " + words[2],
          words[0].equals("nobody")
              ? Optional.empty()
              : Optional.of(UserRole.valueOf(words[0].toUpperCase(Locale.ROOT))));
    }
    return table;
  }

  @Test
  void everyOperationHasItsLine() {
    assertThat(least.keySet())
        .containsExactlyInAnyOrderElementsOf(
            document.operations().stream().map(Operation::toString).toList());
  }

  @Test
  void aTokenForOneVolumeReachesNoSnapshotOfAnother() throws Exception {
    var local = "/api/v1/systems/local";
    server.own("POST", local + "/volumes", "{\"name\": \"mine\", \"origin\": \"vol0\"}");
    server.own("POST", local + "/snapshots", "{\"name\": \"own\", \"origin\": \"mine\"}");
    server.own("POST", local + "/snapshots", "{\"name\": \"other\", \"origin\": \"vol0\"}");
    var scope = ", \"scopes\": [\"systems/local/volumes/mine\"]";
    var token = bearer(server.token("operator", scope).field("secret"));
    var path = local + "/volumes/mine/rollback";
    var body = "{\"snapshot\": \"%s\", \"keepSnapshot\": false}";

    assertThat(server.ask("POST", path, body.formatted("other"), token).status()).isEqualTo(403);
    assertThat(server.ask("POST", path + "?dryRun=true", body.formatted("own"), token).status())
        .isEqualTo(200);
  }

  @Test
  void anOperatorChangesPoliciesAndCannotAddOrRedirectHooks() throws Exception {
    var operator = server.join("otto", "operator").whole();
    var hourly = "{\"volumes\": [\"vol0\"], \"schedule\": \"@hourly\"%s}";
    var policies = "/api/v1/policies";
    var hook = ", \"before\": [{\"command\": [\"/bin/true\"]}]";
    assertThat(server.ask("POST", policies, hourly.formatted(hook), operator).status())
        .isEqualTo(400);
    assertThat(server.ask("POST", policies, hourly.formatted(""), operator).location())
        .isEqualTo(policies + "/vol0");

    var file = directory.resolve("conf.d/policies.yaml");
    Files.writeString(file, Files.readString(file) + "    before: [{command: [/bin/true]}]\n");
    var pause = "{\"paused\": true}";
    assertThat(server.ask("PATCH", policies + "/vol0", pause, operator).status())
        .as("what is not in force yet")
        .isEqualTo(409);
    var main = Json.writeString(Files.readString(directory.resolve("lumeo.yaml")));
    server.own("PUT", "/api/v1/configuration", "{\"text\": %s}".formatted(main));

    var redirect = "{\"volumes\": [\"vol*\"]}";
    assertThat(server.ask("PATCH", policies + "/vol0", redirect, operator).status()).isEqualTo(403);
    assertThat(server.ask("PATCH", policies + "/vol0", pause, operator).body())
        .containsPattern("\"enabled\": ?false");
  }

  /// The authorization outcome of a request.
  private enum Verdict {
    ALLOWED,
    NOT_KNOWN,
    NOT_ALLOWED;

    static Verdict of(int status) {
      return switch (status) {
        case 401 -> NOT_KNOWN;
        case 403 -> NOT_ALLOWED;
        default -> ALLOWED;
      };
    }
  }

  /// A caller of the API.
  ///
  /// @param role the role that the credentials should grant; empty if they are invalid
  /// @param isForged whether the request is a cross-site request from a user's browser
  /// @param scope the path prefix for which the credentials are valid
  private record Principal(
      String name, Optional<UserRole> role, boolean isForged, String scope, List<String> shown) {
    Principal(String name, UserRole role, boolean isForged, String... shown) {
      this(name, Optional.of(role), isForged, "/", List.of(shown));
    }

    static Principal otherUser(String name, String... shown) {
      return new Principal(name, Optional.empty(), false, "/", List.of(shown));
    }

    Verdict expected(Operation operation, Optional<UserRole> least) {
      if (least.isEmpty()) {
        return Verdict.ALLOWED;
      }
      if (role.isEmpty()) {
        return Verdict.NOT_KNOWN;
      }
      var isForgery = isForged && !operation.method().equals("GET");
      var isForThis = (unnamed(operation) + "/").startsWith(scope);
      return isForgery || !isForThis || !role.get().includes(least.get())
          ? Verdict.NOT_ALLOWED
          : Verdict.ALLOWED;
    }
  }

  /// Checks the whole table and lists all mismatches.
  @Test
  @Slow
  void responsesMatchAuthorizationMatrix() throws Exception {
    var visitors = visitors();
    var wrong = new ArrayList<String>();
    for (var operation : loggingOutLast()) {
      for (var visitor : visitors) {
        var reply = ask(operation, visitor);
        var expected = visitor.expected(operation, least.get(operation.toString()));
        if (Verdict.of(reply.status()) != expected) {
          wrong.add(
              "%s, asked by %s: %s expected, %d answered"
                  .formatted(operation, visitor.name(), expected, reply.status()));
        }
        for (var flaw : document.flaws(operation, reply)) {
          wrong.add("%s, asked by %s: %s".formatted(operation, visitor.name(), flaw));
        }
      }
    }
    assertThat(wrong).isEmpty();
  }

  private List<Operation> loggingOutLast() {
    return document.operations().stream()
        .sorted(
            Comparator.comparing(
                operation -> operation.toString().equals("DELETE /api/v1/session")))
        .toList();
  }

  /// Sends a request without side effects: it names nonexistent resources and has an empty body.
  private ServerFixture.Reply ask(Operation operation, Principal visitor) throws Exception {
    var path = unnamed(operation);
    var query = path.equals("/debug/jfr") ? "?seconds=none" : "";
    return server.ask(
        operation.method(),
        path + query,
        operation.takesBody() ? "{}" : "",
        visitor.shown().toArray(String[]::new));
  }

  /// Returns the path of a nonexistent resource.
  private static String unnamed(Operation operation) {
    return operation.path().replaceAll("\\{\\w+}", "none");
  }

  private List<Principal> visitors() throws Exception {
    var visitors = new ArrayList<Principal>();
    for (var role : UserRole.values()) {
      var word = role.name().toLowerCase(Locale.ROOT);
      var user = server.join(word, word);
      visitors.add(new Principal(word, role, false, user.whole()));
      visitors.add(
          new Principal(
              "a page in the browser of " + word, role, true, server.logIn(word).cookieOnly()));
      visitors.add(
          new Principal(
              "the token of " + word, role, false, bearer(server.token(word, "").field("secret"))));
    }
    visitors.add(tokenFor("metrics", "/metrics/"));
    visitors.add(tokenFor("tasks", "/api/v1/tasks/"));
    visitors.add(tokenFor("systems/none/snapshots", "/api/v1/systems/none/snapshots/"));
    visitors.addAll(unauthenticated());
    return visitors;
  }

  /// Returns a caller whose token is limited to one scope.
  private Principal tokenFor(String scope, String beginning) throws Exception {
    var token = server.token("operator", ", \"scopes\": [\"%s\"]".formatted(scope));
    return new Principal(
        "a token for " + scope,
        Optional.of(UserRole.OPERATOR),
        false,
        beginning,
        List.of(bearer(token.field("secret"))));
  }

  /// Returns callers with missing, wrong or no longer valid credentials.
  private List<Principal> unauthenticated() throws Exception {
    var gone = server.join("gone", "administrator");
    server.own("DELETE", "/api/v1/users/gone", "");
    var left = server.join("left", "administrator");
    server.ask("DELETE", "/api/v1/session", "", left.whole());
    var revoked = server.token("administrator", "");
    server.own("DELETE", "/api/v1/tokens/" + revoked.field("id"), "");
    var secret = server.token("administrator", "").field("secret");
    return List.of(
        Principal.otherUser("nobody"),
        Principal.otherUser("a guess", bearer("0".repeat(64))),
        Principal.otherUser("a guessed token", bearer("lumeo_" + "0".repeat(64))),
        Principal.otherUser("most of a token", bearer(secret.substring(0, secret.length() - 1))),
        Principal.otherUser("a token as a password", "Authorization", "Basic " + secret),
        Principal.otherUser("no token", "Authorization", ""),
        Principal.otherUser("a revoked token", bearer(revoked.field("secret"))),
        Principal.otherUser("a token that ended", bearer(endedToken())),
        Principal.otherUser("somebody who was removed", gone.whole()),
        Principal.otherUser("somebody who logged out", left.whole()));
  }

  private static String[] bearer(String secret) {
    return new String[] {"Authorization", "Bearer " + secret};
  }

  /// Returns an expired token that was verified to work first. A busy machine needs a longer
  /// lifetime for that.
  private String endedToken() throws Exception {
    var wanted = "{\"name\": \"test\", \"role\": \"administrator\", \"expiresAt\": \"%s\"}";
    for (int seconds = 2; ; seconds *= 2) {
      var end = Instant.now().truncatedTo(ChronoUnit.SECONDS).plusSeconds(seconds);
      var made = server.own("POST", "/api/v1/tokens", wanted.formatted(end));
      var secret = made.field("secret");
      if (sessionStatus(secret) == 200) {
        await().until(() -> sessionStatus(secret) == 401);
        return secret;
      }
      assertThat(Instant.now()).as("refused before its end: %s", made).isAfterOrEqualTo(end);
    }
  }

  private int sessionStatus(String secret) throws Exception {
    return server.ask("GET", "/api/v1/session", "", bearer(secret)).status();
  }

  /// DNS rebinding: a request with a foreign host name is rejected regardless of its credentials.
  @Test
  void requestForForeignHostNameRevealsNothing() throws Exception {
    for (var operation : document.operations()) {
      var answer =
          server.send(
              "%s %s HTTP/1.1\r\nHost: evil.example\r\nAuthorization: {owner}\r\nConnection: close\r\n\r\n"
                  .formatted(operation.method(), operation.path().replaceAll("[{}]", "")));
      assertThat(answer).as(operation.toString()).startsWith("HTTP/1.1 421 ");
    }
  }
}
