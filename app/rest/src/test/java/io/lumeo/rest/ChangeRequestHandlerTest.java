package io.lumeo.rest;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import io.lumeo.http.CallerIdentity;
import io.lumeo.http.UserRole;
import io.lumeo.thin.PoolProgressMonitor;
import io.lumeo.thin.volume.ThinVolume;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests idempotency keys, preconditions and auditing of changes.
class ChangeRequestHandlerTest {
  private static final String VOLUME = "{\"name\":\"v\",\"sizeBytes\":1048576}";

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

  @Test
  void anIdempotentChangeIsAppliedOnce() throws Exception {
    var first =
        api.sendAsOwner("POST", "/api/v1/systems/local/volumes", VOLUME, "Idempotency-Key", "k1");
    var again =
        api.sendAsOwner("POST", "/api/v1/systems/local/volumes", VOLUME, "Idempotency-Key", "k1");

    assertThat(first.statusCode()).isEqualTo(200);
    assertThat(again.statusCode()).isEqualTo(200);
    assertThat(again.body()).isEqualTo(first.body());

    assertThat(again.headers().firstValue("Idempotent-Replayed")).hasValue("true");

    var other = VOLUME.replace("\"v\"", "\"w\"");
    var reused =
        api.sendAsOwner("POST", "/api/v1/systems/local/volumes", other, "Idempotency-Key", "k1");
    assertThat(reused.statusCode()).isEqualTo(422);
    assertThat(api.volumes.list()).extracting(ThinVolume::name).containsExactly("v");
  }

  /// A rejected request may succeed later.
  @Test
  void aRefusalIsNotKept() throws Exception {
    api.volumes.volumes().createVolume("v", RestApiFixture.MIB, Set.of(), null, null);
    assertThat(
            api.sendAsOwner(
                    "POST", "/api/v1/systems/local/volumes", VOLUME, "Idempotency-Key", "k1")
                .statusCode())
        .isEqualTo(409);
    api.sendAsOwner("DELETE", "/api/v1/systems/local/volumes/v", "");

    assertThat(
            api.sendAsOwner(
                    "POST", "/api/v1/systems/local/volumes", VOLUME, "Idempotency-Key", "k1")
                .statusCode())
        .isEqualTo(200);
  }

  /// Two callers may choose the same key.
  @Test
  void keysAreScopedToTheCaller() throws Exception {
    var token = api.accounts.issue("ci", UserRole.OPERATOR, List.of(), null, "bob");
    api.sendAsOwner("POST", "/api/v1/systems/local/volumes", VOLUME, "Idempotency-Key", "k1");

    var response =
        api.send(
            "POST",
            "/api/v1/systems/local/volumes",
            VOLUME,
            "Idempotency-Key",
            "k1",
            "Authorization",
            "Bearer " + token.secret());

    assertThat(response.statusCode()).isEqualTo(409);
  }

  @Test
  void aReplayOmitsTheTokenSecret() throws Exception {
    var wanted = "{\"name\":\"ci\",\"role\":\"viewer\"}";
    var first = api.sendAsOwner("POST", "/api/v1/tokens", wanted, "Idempotency-Key", "k1");
    var again = api.sendAsOwner("POST", "/api/v1/tokens", wanted, "Idempotency-Key", "k1");

    assertThat(again.headers().firstValue("Location"))
        .isPresent()
        .isEqualTo(first.headers().firstValue("Location"));
    assertThat(api.auditEvents).hasSize(1);
    assertThat(RestApiFixture.json(first).get("secret")).isNotNull();
    assertThat(RestApiFixture.json(again).get("secret")).isNull();
    assertThat(RestApiFixture.json(again).get("id"))
        .isEqualTo(RestApiFixture.json(first).get("id"));
  }

  @Test
  void ifMatchRejectsAStaleVersion() throws Exception {
    api.volumes.volumes().createVolume("v", RestApiFixture.MIB, Set.of(), null, null);
    var path = "/api/v1/systems/local/volumes/v";
    var seen = api.sendAsOwner("GET", path, "").headers().firstValue("ETag").orElseThrow();

    var mine = api.sendAsOwner("PATCH", path, "{\"tags\":[\"mine\"]}", "If-Match", seen);
    var late = api.sendAsOwner("PATCH", path, "{\"tags\":[\"late\"]}", "If-Match", seen);

    assertThat(mine.statusCode()).isEqualTo(200);
    assertThat(late.statusCode()).isEqualTo(412);
    assertThat(late.body()).contains("urn:lumeo:problem:changed", "reload it");
    assertThat(api.volumes.volumes().get("v").tags()).containsExactly("mine");
    assertThat(api.sendAsOwner("DELETE", path, "", "If-Match", seen).statusCode()).isEqualTo(412);
    var now =
        api.sendAsOwner("GET", path + "?usage=true", "").headers().firstValue("ETag").orElseThrow();
    assertThat(api.sendAsOwner("DELETE", path, "", "If-Match", now).statusCode()).isEqualTo(200);
  }

  @Test
  void longListsArePaginated() throws Exception {
    for (var name : new String[] {"d", "b", "a", "e", "c"}) {
      api.volumes.volumes().createVolume(name, RestApiFixture.MIB, Set.of(), null, null);
    }

    var names = new ArrayList<Object>();
    var next = "?limit=2";
    while (!next.isEmpty()) {
      var page = api.sendAsOwner("GET", "/api/v1/systems/local/volumes" + next, "");
      ((List<?>) RestApiFixture.tree(page))
          .forEach(item -> names.add(((Map<?, ?>) item).get("name")));
      next =
          page.headers().firstValue("Link").orElse("").replaceFirst("^<(.*)>; rel=\"next\"$", "$1");
      api.volumes.volumes().delete("b", PoolProgressMonitor.NONE);
      api.volumes.volumes().createVolume("b", RestApiFixture.MIB, Set.of(), null, null);
    }

    assertThat(names).containsExactly("a", "b", "c", "d", "e");
    assertThat(api.sendAsOwner("GET", "/api/v1/systems/local/volumes?limit=0", "").statusCode())
        .isEqualTo(400);
  }

  @Test
  void changedFieldsAreAudited() throws Exception {
    api.sendAsOwner(
        "POST",
        "/api/v1/users",
        "{\"name\":\"ada\",\"role\":\"viewer\",\"password\":\"correct horse battery\"}");
    api.sendAsOwner("PUT", "/api/v1/users/ada", "{\"role\":\"operator\"}");
    api.sendAsOwner("DELETE", "/api/v1/users/ada", "");
    api.sendAsOwner("POST", "/api/v1/systems/local/volumes", VOLUME); // writes its own audit record
    api.sendAsOwner("DELETE", "/api/v1/systems/local/volumes/none", "");

    assertThat(api.auditEvents)
        .extracting(RequestAuditEvent::verb)
        .containsExactly("user.create", "user.change", "user.delete", "volume.delete");
    var made = api.auditEvents.get(0);
    assertThat(made.object()).isEqualTo("users/ada");
    assertThat(made.before()).isEmpty();
    assertThat(made.after()).containsEntry("name", "ada").containsEntry("role", "viewer");
    var changed = api.auditEvents.get(1);
    assertThat(changed.object()).isEqualTo("users/ada");
    assertThat(changed.before()).isEqualTo(Map.of("role", "viewer"));
    assertThat(changed.after()).isEqualTo(Map.of("role", "operator"));
    assertThat(api.auditEvents.get(2).before()).containsEntry("name", "ada");
    assertThat(api.auditEvents.get(2).after()).isEmpty();
    assertThat(api.auditEvents.get(3).outcome()).isEqualTo(RequestAuditEvent.Outcome.REFUSED);
    assertThat(api.auditEvents.get(3).problem()).contains("none");
  }

  /// `ChangeServiceTest` verifies the same for storage changes.
  @Test
  void everyChangeRecordsItsIntentFirst(@TempDir Path other) throws Exception {
    var failing =
        new RequestAuditor() {
          @Override
          public void record(RequestAuditEvent deed) {}

          @Override
          public RequestAuditor.OutcomeRecorder begin(
              CallerIdentity caller, String verb, List<String> targets) throws IOException {
            throw new StorageException.OutOfSpace(verb + " " + targets);
          }
        };
    try (var full = new RestApiFixture(other, pool -> pool, builder -> builder.auditor(failing))) {

      for (var route : full.server.routes()) {
        if (route.isMutating()
            && !route.isStorageChange()
            && !route.template().endsWith("/session")) {
          var path = route.template().replaceAll("\\{\\w+}", "v");
          var status = full.sendAsOwner(route.method(), path, "{}").statusCode();
          assertThat(status)
              .as(path)
              .isIn(route.method().equals("DELETE") ? List.of(404, 507) : List.of(507));
        }
      }
      assertThat(
              full.sendAsOwner("POST", "/api/v1/tokens", "{\"name\":\"ci\",\"role\":\"viewer\"}")
                  .body())
          .contains("token.create [tokens/ci]");
      assertThat(full.sendAsOwner("GET", "/api/v1/tokens", "").body()).isEqualTo("[]");
    }
  }
}
