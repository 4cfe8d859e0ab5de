package io.lumeo.rest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import io.lumeo.common.json.Json;
import io.lumeo.http.UserRole;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.property.VolumeSettings;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests authentication of browsers and API clients.
class AccountEndpointsTest {
  private static final String PASSWORD = "correct horse battery";

  @TempDir Path directory;

  private RestApiFixture api;

  @BeforeEach
  void serve() throws Exception {
    api = new RestApiFixture(directory);
  }

  @AfterEach
  void stop() throws Exception {
    api.close();
  }

  /// A browser's state after login.
  private record Browser(String cookie, String csrf) {
    String[] reading() {
      return new String[] {"Cookie", cookie};
    }

    String[] changing() {
      return new String[] {"Cookie", cookie, "X-CSRF-Token", csrf};
    }
  }

  private Browser logIn(String body) throws Exception {
    var response = api.send("POST", "/api/v1/session", body);
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    return browser(response);
  }

  private static Browser browser(HttpResponse<String> response) throws Exception {
    var cookie = response.headers().firstValue("Set-Cookie").orElseThrow();
    return new Browser(cookie.split(";", 2)[0], (String) RestApiFixture.json(response).get("csrf"));
  }

  private Browser user(String name, String role) throws Exception {
    var wanted =
        "{\"name\":\"%s\",\"role\":\"%s\",\"password\":\"%s\"}".formatted(name, role, PASSWORD);
    assertThat(api.sendAsOwner("POST", "/api/v1/users", wanted).statusCode()).isEqualTo(201);
    return logIn("{\"user\":\"%s\",\"password\":\"%s\"}".formatted(name, PASSWORD));
  }

  @Test
  void theLastAdministratorKeepsItsRole() throws Exception {
    var ada = user("ada", "administrator").changing();
    var demotion = "{\"role\":\"viewer\"}";

    assertThat(api.send("PUT", "/api/v1/users/ada", demotion, ada).body())
        .contains("ada is the only administrator");
    assertThat(api.send("DELETE", "/api/v1/users/ada", "", ada).statusCode()).isEqualTo(422);
    user("bob", "administrator");
    assertThat(api.send("PUT", "/api/v1/users/ada", demotion, ada).statusCode()).isEqualTo(200);
  }

  @Test
  void theFirstLoginUsesAOneTimeLink() throws Exception {
    var link = "{\"link\":\"%s\"}".formatted(api.accounts.createLoginCode());

    var response = api.send("POST", "/api/v1/session", link);
    var browser = browser(response);

    assertThat(response.headers().firstValue("Set-Cookie").orElseThrow())
        .contains("HttpOnly", "SameSite=Strict", "Path=/")
        .doesNotContain("Secure");
    var session = RestApiFixture.json(api.send("GET", "/api/v1/session", "", browser.reading()));
    assertThat(session.get("user")).isEqualTo("owner");
    assertThat(session.get("role")).isEqualTo("administrator");
    assertThat(session.get("csrf")).isEqualTo(browser.csrf());
    assertThat(api.send("POST", "/api/v1/session", link).statusCode()).isEqualTo(401);
  }

  @Test
  void aChangeNeedsMoreThanTheCookie() throws Exception {
    var browser = user("ada", "operator");
    var volume = "{\"name\":\"v\",\"sizeBytes\":1048576}";

    var forged = api.send("POST", "/api/v1/systems/local/volumes", volume, browser.reading());
    assertThat(forged.statusCode()).isEqualTo(403);
    assertThat(forged.body()).contains("X-CSRF-Token");
    assertThat(
            api.send("POST", "/api/v1/systems/local/volumes", volume, browser.changing())
                .statusCode())
        .isEqualTo(200);
    assertThat(api.send("GET", "/api/v1/systems/local/volumes", "", browser.reading()).body())
        .contains("\"name\":\"v\"");
  }

  /// Otherwise an operator could read the owner's token through a volume and impersonate the owner.
  @Test
  void externalOriginRequiresAccessToTheHost() throws Exception {
    var file = directory.resolve("token");
    var volume = "{\"name\":\"v\",\"sizeBytes\":4096,\"externalOrigin\":\"%s\"}".formatted(file);

    var operator = user("ada", "operator").changing();
    var refused = api.send("POST", "/api/v1/systems/local/volumes", volume, operator);
    var change =
        new Change.CreateVolume(
            api.volumes.pool().uuid(),
            "v",
            4096,
            new TreeSet<>(),
            null,
            file.toString(),
            VolumeSettings.NONE);
    assertThat(
            api.status("POST", "/api/v1/systems/local/plans", Json.writeString(change), operator))
        .isEqualTo(403);
    var plan =
        RestApiFixture.json(
                api.sendAsOwner("POST", "/api/v1/systems/local/plans", Json.writeString(change)))
            .get("id");
    assertThat(api.status("POST", "/api/v1/systems/local/plans/" + plan + "/apply", "", operator))
        .isEqualTo(403);

    assertThat(refused.statusCode()).isEqualTo(403);
    assertThat(refused.body()).contains("only an administrator");
    assertThat(api.volumes.list()).isEmpty();
    var image = Files.write(directory.resolve("golden.img"), new byte[4096]);
    var allowed = volume.replace(file.toString(), image.toString());
    var administrator = user("eve", "administrator").changing();
    assertThat(api.status("POST", "/api/v1/systems/local/volumes", allowed, administrator))
        .isEqualTo(403);
    assertThat(
            api.status(
                "POST", "/api/v1/systems/local/plans", Json.writeString(change), administrator))
        .isEqualTo(403);
    assertThat(api.sendAsOwner("POST", "/api/v1/systems/local/volumes", allowed).statusCode())
        .isEqualTo(200);
  }

  @Test
  void rejectsCrossOriginChanges() throws Exception {
    var response =
        api.sendAsOwner(
            "POST", "/api/v1/systems/local/volumes", "{}", "Origin", "https://evil.example");

    assertThat(response.statusCode()).isEqualTo(403);
    assertThat(response.body()).contains("evil.example");
  }

  @Test
  void logoutEndsTheSession() throws Exception {
    var browser = user("ada", "viewer");

    var left = api.send("DELETE", "/api/v1/session", "", browser.changing());

    assertThat(left.statusCode()).isEqualTo(200);
    assertThat(left.body()).isEqualTo("{\"address\":null}");
    assertThat(left.headers().firstValue("Set-Cookie").orElseThrow()).contains("Max-Age=0");
    assertThat(api.send("GET", "/api/v1/session", "", browser.reading()).statusCode())
        .isEqualTo(401);
  }

  @Test
  void changingThePasswordRequiresTheCurrentOne() throws Exception {
    var ada = user("ada", "viewer");
    var change = "{\"currentPassword\":\"%s\",\"password\":\"another %s\"}";
    var path = "/api/v1/session/password";

    var guessed = api.send("PUT", path, change.formatted("a guess", PASSWORD), ada.changing());
    assertThat(guessed.statusCode()).isEqualTo(403);
    var changed = api.send("PUT", path, change.formatted(PASSWORD, PASSWORD), ada.changing());
    assertThat(changed.statusCode()).isEqualTo(204);
    assertThat(api.send("GET", "/api/v1/session", "", ada.reading()).statusCode()).isEqualTo(401);
    logIn("{\"user\":\"ada\",\"password\":\"another %s\"}".formatted(PASSWORD));
  }

  @Test
  void aTokenSecretIsReturnedOnce() throws Exception {
    var made = api.sendAsOwner("POST", "/api/v1/tokens", "{\"name\":\"ci\",\"role\":\"viewer\"}");
    var secret = (String) RestApiFixture.json(made).get("secret");
    var bearer = "Bearer " + secret;

    assertThat(made.statusCode()).isEqualTo(201);
    assertThat(
            api.send("GET", "/api/v1/systems/local/volumes", "", "Authorization", bearer)
                .statusCode())
        .isEqualTo(200);
    assertThat(api.sendAsOwner("GET", "/api/v1/tokens", "").body())
        .contains("\"secret\":null")
        .doesNotContain(secret);
    assertThat(api.auditEvents.toString()).contains("token.create").doesNotContain(secret);
    api.sendAsOwner("DELETE", made.headers().firstValue("Location").orElseThrow(), "");
    assertThat(
            api.send("GET", "/api/v1/systems/local/volumes", "", "Authorization", bearer)
                .statusCode())
        .isEqualTo(401);
  }

  @Test
  void scopesRestrictAToken() throws Exception {
    var wanted = "{\"name\":\"backup\",\"role\":\"%s\",\"scopes\":[\"%s\"]}";
    var made =
        api.sendAsOwner(
            "POST", "/api/v1/tokens", wanted.formatted("operator", "systems/local/snapshots"));
    var shown = new String[] {"Authorization", "Bearer " + RestApiFixture.json(made).get("secret")};
    api.volumes.volumes().createVolume("v", RestApiFixture.MIB, Set.of(), null, null);

    var snapshot = "{\"name\":\"s\",\"origin\":\"v\"}";
    assertThat(api.send("POST", "/api/v1/systems/local/snapshots", snapshot, shown).statusCode())
        .isEqualTo(200);
    assertThat(api.send("GET", "/api/v1/systems/local/snapshots/s", "", shown).statusCode())
        .isEqualTo(200);
    var refused = api.send("DELETE", "/api/v1/systems/local/volumes/v", "", shown);
    assertThat(refused.statusCode()).isEqualTo(403);
    assertThat(refused.body())
        .contains("the token of backup is limited to systems/local/snapshots");
    assertThat(api.auditEvents.getLast().outcome()).isEqualTo(RequestAuditEvent.Outcome.REFUSED);
    assertThat(api.send("GET", "/api/v1/systems/local/volumes", "", shown).statusCode())
        .isEqualTo(403);

    assertThat(
            api.sendAsOwner("POST", "/api/v1/tokens", wanted.formatted("viewer", "snapshot"))
                .body())
        .contains("scope 'snapshot' matches no API path");
    assertThat(
            api.sendAsOwner("POST", "/api/v1/tokens", wanted.formatted("administrator", "users"))
                .body())
        .contains("omit the scopes");
  }

  /// An account may be disabled while its event stream is open.
  @Test
  void disablingAUserEndsTheEventStream() throws Exception {
    var ada = user("ada", "viewer");
    var watching = new FutureTask<>(() -> api.send("GET", "/api/v1/events", "", ada.reading()));
    Thread.startVirtualThread(watching);
    await().forever().until(() -> api.events.subscribers() == 1); // bounded by the test timeout

    api.sendAsOwner("PUT", "/api/v1/users/ada", "{\"disabled\":true}");

    await()
        .forever()
        .until(() -> {
          api.events.publish(ServerEventBus.Type.TASK, Map.of("id", "1"));
          return api.events.subscribers() == 0;
        });
    assertThat(watching.get().statusCode()).isEqualTo(200);
  }

  @Test
  void passwordGuessingIsRateLimited() throws Exception {
    var guess = "{\"user\":\"ada\",\"password\":\"guess guess\"}";
    var response = api.send("POST", "/api/v1/session", guess);
    for (int i = 0; i < 100 && response.statusCode() == 401; i++) {
      response = api.send("POST", "/api/v1/session", guess);
    }

    assertThat(response.statusCode()).isEqualTo(429);
    assertThat(Integer.parseInt(response.headers().firstValue("Retry-After").orElseThrow()))
        .isBetween(1, 601);
  }

  @Test
  void disablingOrRemovingAUserNamesTheTokensThatStayValid() throws Exception {
    user("ada", "administrator");
    var own = api.accounts.issue("ci", UserRole.VIEWER, List.of(), null, "ada");
    api.accounts.issue("other", UserRole.VIEWER, List.of(), null, "bob");

    var disabled = api.sendAsOwner("PUT", "/api/v1/users/ada", "{\"disabled\":true}");
    var removed = api.sendAsOwner("DELETE", "/api/v1/users/ada", "");

    assertThat(removed.statusCode()).isEqualTo(204);
    for (var response : List.of(disabled, removed)) {
      assertThat(response.headers().firstValue("Lumeo-Remaining-Tokens"))
          .contains(own.token().id());
    }
    assertThat(api.accounts.token(own.secret())).isPresent();
  }

  @Test
  void loginsAreAuditedWithoutSecrets() throws Exception {
    var browser = user("ada", "viewer");
    api.send("POST", "/api/v1/session", "{\"user\":\"ada\",\"password\":\"guess guess\"}");
    api.send("DELETE", "/api/v1/users/ada", "", browser.changing());

    assertThat(api.auditEvents)
        .extracting(
            RequestAuditEvent::verb, deed -> deed.caller().name(), RequestAuditEvent::outcome)
        .containsExactly(
            tuple("user.create", "owner", RequestAuditEvent.Outcome.DONE),
            tuple("session.create", "ada", RequestAuditEvent.Outcome.DONE),
            tuple("session.create", "anonymous", RequestAuditEvent.Outcome.REFUSED),
            tuple("user.delete", "ada", RequestAuditEvent.Outcome.REFUSED));
    assertThat(api.auditEvents.get(1).after()).isEqualTo(Map.of("user", "ada", "role", "viewer"));
    assertThat(api.auditEvents.get(2).problem()).contains("'ada'");
    assertThat(api.auditEvents.get(0).caller().from()).isEqualTo("127.0.0.1");
    assertThat(api.auditEvents.toString())
        .doesNotContain(List.of(PASSWORD, "guess guess", browser.csrf(), browser.cookie()));
  }
}
