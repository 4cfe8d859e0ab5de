package io.lumeo.rest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.lumeo.accounts.GroupRoleMapping;
import io.lumeo.accounts.oidc.OidcClient;
import io.lumeo.accounts.oidc.OidcClientConfig;
import io.lumeo.http.ErrorResponse;
import io.lumeo.http.UserRole;
import io.lumeo.testing.FakeOidcProvider;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the OIDC login flow as a browser performs it.
class OidcLoginFlowTest {
  private static final String SESSION = "/api/v1/session";
  private static final String PROVIDER = SESSION + "/provider";

  @TempDir Path directory;

  /// The clock for cached provider responses.
  private final AtomicReference<Instant> time = new AtomicReference<>(Instant.now());

  private FakeOidcProvider other;
  private RestApiFixture api;

  @BeforeEach
  void serve() throws Exception {
    other = FakeOidcProvider.start();
    var client =
        new OidcClientConfig(
            other.issuer(),
            FakeOidcProvider.CLIENT,
            () -> FakeOidcProvider.SECRET,
            null,
            List.of("profile"),
            "groups");
    var roles =
        new GroupRoleMapping(
            Map.of(UserRole.OPERATOR, List.of("storage"), UserRole.VIEWER, List.of("staff")));
    api =
        new RestApiFixture(
            directory,
            UnaryOperator.identity(),
            http -> http.provider("Example", new OidcClient(client, time::get), roles));
  }

  @AfterEach
  void stop() throws Exception {
    api.close();
    other.close();
  }

  /// Sends a same-origin request.
  private HttpResponse<String> send(String method, String path, String body, String cookie)
      throws Exception {
    return api.send(method, path, body, "Origin", api.uri(""), "Cookie", cookie);
  }

  private static String cookie(HttpResponse<String> response) {
    return response.headers().firstValue("Set-Cookie").orElseThrow().split(";", 2)[0];
  }

  /// A browser's state after the provider's redirect.
  private record CallbackState(String cookie, String body) {}

  private CallbackState visit() throws Exception {
    var begun = send("POST", PROVIDER, "", "none=0");
    assertThat(begun.statusCode()).as(begun.body()).isEqualTo(200);
    assertThat(begun.headers().firstValue("Set-Cookie").orElseThrow())
        .contains("HttpOnly", "SameSite=Strict", "Max-Age=600");
    var there = URI.create((String) RestApiFixture.json(begun).get("address"));
    assertThat(there.toString()).startsWith(other.issuer() + "/");
    var sent = api.http.send(HttpRequest.newBuilder(there).build(), BodyHandlers.ofString());
    var back = sent.headers().firstValue("Location").orElseThrow();
    assertThat(back).startsWith(api.uri("/log-in?"));
    return new CallbackState(
        cookie(begun),
        "{\"provider\":{\"state\":\"%s\",\"code\":\"%s\"}}"
            .formatted(part(back, "state"), part(back, "code")));
  }

  private static String part(String address, String name) {
    var found = Pattern.compile("[?&]" + name + "=([^&]*)").matcher(address);
    assertThat(found.find()).as(address).isTrue();
    return found.group(1);
  }

  private HttpResponse<String> logIn() throws Exception {
    var visit = visit();
    return send("POST", SESSION, visit.body(), visit.cookie());
  }

  @Test
  void groupsDetermineTheRole() throws Exception {
    assertThat(api.send("GET", PROVIDER, "").body()).isEqualTo("{\"name\":\"Example\"}");

    var entered = logIn();

    assertThat(entered.statusCode()).as(entered.body()).isEqualTo(200);
    var session = RestApiFixture.json(api.send("GET", SESSION, "", "Cookie", cookie(entered)));
    assertThat(session.get("user")).isEqualTo("ada");
    assertThat(session.get("role")).isEqualTo("viewer");
    var user = RestApiFixture.json(api.sendAsOwner("GET", "/api/v1/users/ada", ""));
    assertThat(user.get("provider")).isEqualTo(other.issuer().toString());
    other.setClaims("groups", List.of("staff", "storage"));
    assertThat(RestApiFixture.json(logIn()).get("role")).isEqualTo("operator");
    assertThat(api.auditEvents)
        .extracting(RequestAuditEvent::verb, RequestAuditEvent::outcome, RequestAuditEvent::after)
        .containsExactly(
            tuple(
                "session.create",
                RequestAuditEvent.Outcome.DONE,
                Map.of("user", "ada", "role", "viewer")),
            tuple(
                "session.create",
                RequestAuditEvent.Outcome.DONE,
                Map.of("user", "ada", "role", "operator")));
  }

  @Test
  void logoutRedirectsToTheProvider() throws Exception {
    var entered = logIn();

    var left = end(entered);

    assertThat(left.statusCode()).as(left.body()).isEqualTo(200);
    assertThat(left.headers().firstValue("Set-Cookie").orElseThrow()).contains("Max-Age=0");
    var there = URI.create((String) RestApiFixture.json(left).get("address"));
    assertThat(there.toString()).startsWith(other.issuer() + FakeOidcProvider.END);
    var sent = api.http.send(HttpRequest.newBuilder(there).build(), BodyHandlers.ofString());
    assertThat(sent.headers().firstValue("Location")).hasValue(api.uri("/"));
  }

  @Test
  void logoutSucceedsWhenTheProviderIsDown() throws Exception {
    var entered = logIn();
    other.returnGarbage(FakeOidcProvider.DISCOVERY, "<html>Down for maintenance</html>");
    time.set(Instant.now().plus(Duration.ofHours(2)));

    assertThat(end(entered).body()).isEqualTo("{\"address\":null}");
    assertThat(api.send("GET", SESSION, "", "Cookie", cookie(entered)).statusCode()).isEqualTo(401);
  }

  private HttpResponse<String> end(HttpResponse<String> entered) throws Exception {
    var csrf = (String) RestApiFixture.json(entered).get("csrf");
    return api.send(
        "DELETE",
        SESSION,
        "",
        "Origin",
        api.uri(""),
        "Cookie",
        cookie(entered),
        "X-CSRF-Token",
        csrf);
  }

  @Test
  void aUserWithoutARoleIsRejectedAndAudited() throws Exception {
    other.setClaims("groups", List.of("cooks"));

    var refused = logIn();

    assertThat(refused.statusCode()).isEqualTo(401);
    assertThat(refused.body()).contains("none of the groups of 'ada' has a role");
    assertThat(refused.headers().firstValue("Set-Cookie")).isEmpty();
    assertThat(api.auditEvents)
        .extracting(RequestAuditEvent::verb, RequestAuditEvent::outcome)
        .containsExactly(tuple("session.create", RequestAuditEvent.Outcome.REFUSED));
    assertThat(api.sendAsOwner("GET", "/api/v1/users", "").body()).isEqualTo("[]");
  }

  /// Otherwise an attacker could log victims in to the attacker's account.
  @Test
  void preventsLoginCsrf() throws Exception {
    var attackers = visit();
    var begunByVictim = visit().cookie();
    var port = api.server.address().getPort();

    for (var cookie : List.of("none=0", "lumeo-session-%d=".formatted(port), begunByVictim)) {
      var response = send("POST", SESSION, attackers.body(), cookie);
      assertThat(response.statusCode()).as(cookie).isEqualTo(401);
      assertThat(response.body()).contains(" again");
    }
    assertThat(
            api.send(
                    "POST",
                    SESSION,
                    attackers.body(),
                    "Origin",
                    "https://evil.example",
                    "Cookie",
                    attackers.cookie())
                .statusCode())
        .isEqualTo(403);
    assertThat(other.requests(FakeOidcProvider.TOKEN)).isZero();
  }

  @Test
  void aCallbackCannotBeReplayed() throws Exception {
    var visit = visit();
    assertThat(send("POST", SESSION, visit.body(), visit.cookie()).statusCode()).isEqualTo(200);

    var again = send("POST", SESSION, visit.body(), visit.cookie());

    assertThat(again.statusCode()).isEqualTo(401);
    assertThat(again.body()).contains("rejected the authorization code");
  }

  @Test
  void rejectsForeignRedirects() throws Exception {
    assertThat(api.send("POST", PROVIDER, "", "Origin", "https://evil.example").statusCode())
        .isEqualTo(403);
    assertThat(api.send("POST", PROVIDER, "").statusCode()).isEqualTo(422);
    assertThat(api.send("POST", PROVIDER + "?to=https://evil.example", "").statusCode())
        .isEqualTo(400);
    assertThat(other.requests(FakeOidcProvider.DISCOVERY)).isZero();
  }

  @Test
  void aDisabledUserCannotLogIn() throws Exception {
    var cookie = cookie(logIn());

    var changed = api.sendAsOwner("PUT", "/api/v1/users/ada", "{\"disabled\":true}");

    assertThat(RestApiFixture.json(changed).get("disabled")).isEqualTo(true);
    assertThat(api.send("GET", SESSION, "", "Cookie", cookie).statusCode()).isEqualTo(401);
    assertThat(logIn().body()).contains("ada is disabled");
    api.sendAsOwner("PUT", "/api/v1/users/ada", "{\"disabled\":false}");
    assertThat(logIn().statusCode()).isEqualTo(200);
  }

  @Test
  void anOidcUserCannotChangeAPassword() throws Exception {
    var entered = logIn();
    var response =
        api.send(
            "PUT",
            SESSION + "/password",
            "{\"currentPassword\":\"\",\"password\":\"correct horse battery\"}",
            "Cookie",
            cookie(entered),
            "X-CSRF-Token",
            (String) RestApiFixture.json(entered).get("csrf"));
    assertThat(response.statusCode()).isEqualTo(422);
    assertThat(response.body()).contains("ada has no password");
  }

  @Test
  void passwordLoginWorksWhenTheProviderIsDown() throws Exception {
    api.accounts.addUser("grace", UserRole.ADMINISTRATOR, "correct horse battery");
    other.returnGarbage(FakeOidcProvider.DISCOVERY, "<html>Down for maintenance</html>");

    var begun = send("POST", PROVIDER, "", "none=0");

    assertThat(begun.statusCode()).isEqualTo(502);
    assertThat(begun.headers().firstValue("Content-Type")).contains(ErrorResponse.MEDIA_TYPE);
    assertThat(begun.body()).contains("invalid JSON", "try again later, or log in with a password");
    assertThat(
            send(
                    "POST",
                    SESSION,
                    "{\"user\":\"grace\",\"password\":\"correct horse battery\"}",
                    "none=0")
                .statusCode())
        .isEqualTo(200);
  }

  @Test
  void loginAttemptsAreRateLimited() throws Exception {
    var visit = visit();
    var wrong = visit.body().replace("\"code\":\"", "\"code\":\"0");
    var response = send("POST", SESSION, wrong, visit.cookie());
    for (int i = 0; i < 100 && response.statusCode() == 401; i++) {
      response = send("POST", SESSION, wrong, visit.cookie());
    }

    assertThat(response.statusCode()).isEqualTo(429);
    assertThat(other.requests(FakeOidcProvider.TOKEN)).isEqualTo(50);
  }
}
