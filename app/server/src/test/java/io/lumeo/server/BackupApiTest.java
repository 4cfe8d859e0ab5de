package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.common.json.Json;
import io.lumeo.testing.Slow;
import io.lumeo.thin.PoolProgressMonitor;
import io.lumeo.thin.volume.ThinVolume;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Backups over REST.
@Slow
class BackupApiTest {
  private static final String REPOSITORIES = "/api/v1/repositories";
  private static final String VAULT = REPOSITORIES + "/vault";

  @TempDir Path directory;
  private ServerFixture server;
  private Path vault;

  @BeforeEach
  void serve() throws Exception {
    server = new ServerFixture(directory);
    vault = server.addRepository();
  }

  @AfterEach
  void stop() throws Exception {
    server.close();
  }

  @Test
  void aRepositoryInThePoolsDirectoryIsRefused() throws Exception {
    var request =
        Map.of(
            "name",
            "inside",
            "address",
            directory.resolve("inside").toString(),
            "password",
            "secret");

    assertThat(server.own("POST", REPOSITORIES, Json.writeString(request)).body())
        .contains("is in the pool's directory");
    assertThat(server.own("GET", REPOSITORIES, "").body()).doesNotContain("inside");
  }

  @Test
  void aRemedyInAnErrorNamesThePool() throws Exception {
    server.own("DELETE", "/api/v1/systems/local/volumes/vol0", "");

    assertThat(
            server
                .own(
                    "POST",
                    "/api/v1/systems/local/snapshots",
                    "{\"name\": \"s\", \"origin\": \"vol0\"}")
                .field("detail"))
        .contains("'lumeo trash restore vol0 --dir %s'".formatted(directory));
  }

  @Test
  void damageShowsInTheListAndNoResponseHasThePassword() throws Exception {
    server.fill("vol0", 1 << 20);
    var id = server.backUp("vol0");
    assertThat(server.own("POST", VAULT + "/verify", "").field("damage")).isEqualTo("[]");
    assertThat(server.own("GET", VAULT + "/backups", "").body()).contains("\"damaged\":false");
    try (var files = Files.walk(vault.resolve("data"))) {
      for (var pack : files.filter(Files::isRegularFile).toList()) {
        Files.delete(pack);
      }
    }

    assertThat(server.own("POST", VAULT + "/backups/" + id + "/verify", "").field("damage"))
        .contains(id);

    assertThat(server.own("GET", VAULT + "/backups", "").body()).contains("\"damaged\":true");
    assertThat(server.own("GET", "/api/v1/systems/local/volumes/vol0", "").field("backedUpAt"))
        .isEqualTo("null");
    for (var path :
        List.of(
            "repositories", "audit", "tasks", "configuration", "configuration/versions/2/diff")) {
      var reply = server.own("GET", "/api/v1/" + path, "");
      assertThat(reply.status()).isEqualTo(200);
      assertThat(reply.body()).doesNotContain(ServerFixture.PASSWORD);
    }
  }

  /// A backup that ends before the cancellation arrives is repeated.
  @Test
  void aBackupIsATaskThatCanBeCanceled() throws Exception {
    String state;
    do {
      server.fill("vol0", 32 << 20);
      var task =
          "/api/v1/tasks/"
              + server
                  .own(
                      "POST",
                      VAULT + "/backups",
                      json("system", "local", "volume", "vol0"),
                      "Prefer",
                      "respond-async")
                  .field("id");
      server.own("DELETE", task, "");
      state =
          await()
              .until(
                  () -> server.own("GET", task, "").field("state"), now -> !now.equals("running"));
    } while (state.equals("done"));

    assertThat(state).isEqualTo("cancelled");
    assertThat(server.backUp("vol0")).hasSize(64);
  }

  @Test
  void anOperatorScrubsButCannotAcceptDamage() throws Exception {
    server.fill("vol0", 1 << 20);
    server.backUp("vol0");
    var operator = bearer("operator", "");
    var scrub =
        "/api/v1/systems/local/pools/%s/scrub"
            .formatted(
                server.own("GET", "/api/v1/systems/local/volumes/vol0", "").field("poolUuid"));

    assertThat(
            server
                .ask("POST", scrub, json("mode", "repair"), "Authorization", operator)
                .field("coveredBytes"))
        .isEqualTo("1048576");
    assertThat(
            server.ask("POST", scrub, json("mode", "accept"), "Authorization", operator).status())
        .isEqualTo(403);
    assertThat(
            server
                .ask("POST", scrub, json("mode", "repair-copies"), "Authorization", operator)
                .status())
        .isEqualTo(403);
  }

  @Test
  void anAdministratorGetsNoAccessToTheHost() throws Exception {
    var admin = bearer("administrator", "");
    var outside = server.repositoryAddress("outside").toString();
    var restore = VAULT + "/backups/" + server.backUp("vol0") + "/restore";
    for (var address : List.of(outside, "s3:http://127.0.0.1:1/bucket")) {
      assertThat(
              status(
                  "POST",
                  REPOSITORIES,
                  json("name", "x", "address", address, "password", "p"),
                  admin))
          .isEqualTo(403);
    }
    for (var key : List.of("passwordFile", "passwordCommand", "accessKeyId")) {
      assertThat(
              status(
                  "POST",
                  REPOSITORIES,
                  json("name", "x", "address", "s3://b/x", "password", "p", key, ""),
                  admin))
          .isEqualTo(400);
    }
    assertThat(
            status(
                "GET",
                REPOSITORIES + "/" + vault.toString().replace("/", "%2F") + "/backups",
                "",
                admin))
        .isIn(400, 404);
    assertThat(status("POST", restore, json("system", outside, "volume", "v"), admin))
        .isEqualTo(404);
    assertThat(Path.of(outside)).doesNotExist();

    var configuration = "/api/v1/configuration";
    var text = server.own("GET", configuration, "").field("text");
    var hostile = json("text", text.replace("/bin/true", "/bin/false"));
    assertThat(status("PUT", configuration, hostile, admin)).isEqualTo(403);
    assertThat(
            status(
                "PUT",
                configuration,
                json("text", text.replace("server: {", "server: {trustAdministrators: true, ")),
                admin))
        .isEqualTo(403);
    assertThat(status("PUT", configuration, json("text", text.replace("0 3 *", "0 4 *")), admin))
        .isEqualTo(200);
    assertThat(server.own("PUT", configuration, hostile).status()).isEqualTo(200);
    assertThat(status("POST", configuration + "/versions/1/rollback", "", admin)).isEqualTo(403);

    server.own(
        "PUT",
        configuration,
        json("text", text.replace("server: {", "server: {trustAdministrators: true, ")));
    assertThat(
            status(
                "POST",
                REPOSITORIES,
                json("name", "x", "address", outside, "password", "p"),
                admin))
        .isEqualTo(201);
  }

  @Test
  void aPolicyBacksUpOnlyToANamedRepository() throws Exception {
    var operator = bearer("operator", "");
    var policy = "{\"volumes\": [\"vol0\"], \"schedule\": \"@daily\", \"backups\": [\"%s\"]}";
    assertThat(status("POST", "/api/v1/policies", policy.formatted(vault), operator))
        .isEqualTo(400);
    assertThat(status("POST", "/api/v1/policies", policy.formatted("vault"), operator))
        .isEqualTo(201);
    assertThat(server.own("GET", REPOSITORIES, "").body()).contains("\"policies\":[\"vol0\"]");
  }

  @Test
  void theBackupsOfAPolicyShowInItsViewItsRepositoryAndTheTasks() throws Exception {
    var policy = "/api/v1/policies/vol0";
    var tasks = "/api/v1/tasks?by=policy:vol0&verb=backup.create&state=";
    server.fill("vol0", 1 << 20);
    assertThat(
            server
                .create(
                    "POST",
                    "/api/v1/policies",
                    "{\"volumes\": [\"vol0\"], \"schedule\": \"@weekly\", \"backups\": [\"vault\"], \"backupRetention\": {\"daily\": 33}}")
                .body())
        .contains("\"daily\":33", "\"monthly\":12");

    assertThat(server.create("POST", policy + "/run", "").body()).contains("backed up to");
    await().until(() -> server.own("GET", policy, "").body().contains("\"backedUpAt\":\""));
    assertThat(server.own("GET", VAULT + "/usage", "").field("sizeBytes")).matches("[1-9]\\d+");
    assertThat(server.own("GET", "/api/v1/audit?summary=true", "").body())
        .contains("backup.create")
        .doesNotContain("begin.backup.create", "\"volume.mark", "volume.tag");
    var done = server.own("GET", tasks + "done", "").body();
    var task = "/api/v1/tasks/" + done.replaceFirst("(?s).*?\"id\":\"([^\"]+)\".*", "$1");
    assertThat(server.own("GET", task, "").field("object"))
        .startsWith("repositories/vault/snapshots/");
    assertThat(server.own("DELETE", task, "").body()).contains("pause the policy");

    Files.move(vault, server.repositoryAddress("unmounted"));
    // A second run within the same second takes no snapshot.
    await()
        .until(() -> {
          server.own("POST", policy + "/run", "");
          return server.own("GET", tasks + "failed", "").body().contains("is missing");
        });
    await().until(() -> server.own("GET", policy, "").body().contains("is missing"));
    assertThat(server.own("GET", VAULT + "/usage", "").status()).isEqualTo(404);
  }

  @Test
  void aTokenForARepositoryReachesNoSystem() throws Exception {
    var token = bearer("operator", ", \"scopes\": [\"repositories/vault\"]");
    var body = json("system", "local", "volume", "vol0");
    assertThat(status("GET", VAULT + "/backups", "", token)).isEqualTo(200);
    assertThat(status("POST", VAULT + "/backups", body, token)).isEqualTo(403);
  }

  private String bearer(String role, String more) throws Exception {
    return "Bearer " + server.token(role, more).field("secret");
  }

  private int status(String method, String path, String body, String bearer) throws Exception {
    return server.ask(method, path, body, "Authorization", bearer).status();
  }

  private static String json(String... namesAndValues) {
    var fields = new HashMap<String, String>();
    for (int i = 0; i < namesAndValues.length; i += 2) {
      fields.put(namesAndValues[i], namesAndValues[i + 1]);
    }
    return Json.writeString(fields);
  }

  @Test
  void anOperatorCannotPutExistingBackupsUnderANewRetention() throws Exception {
    var operator = bearer("operator", "");
    var policy =
        "{\"id\": \"kept\", \"volumes\": [\"local:vol0\"], \"schedule\": \"@weekly\", \"backups\": [\"vault\"]}";
    var kept = "/api/v1/policies/kept";
    assertThat(server.ask("POST", "/api/v1/policies", policy, "Authorization", operator).status())
        .isEqualTo(201);
    assertThat(
            server
                .ask(
                    "PATCH",
                    kept,
                    "{\"backupRetention\": {\"daily\": 1}}",
                    "Authorization",
                    operator)
                .status())
        .isEqualTo(403);
    server.create("POST", kept + "/run", "");
    await().until(() -> server.own("GET", VAULT + "/backups", "").body().contains("kept.to.vault"));

    assertThat(
            server
                .ask("PATCH", kept, json("title", "harmless"), "Authorization", operator)
                .status())
        .isEqualTo(200);
    // Days and weeks would begin elsewhere.
    assertThat(
            server
                .ask("PATCH", kept, json("zone", "Asia/Tokyo"), "Authorization", operator)
                .status())
        .isEqualTo(403);
    server.ask("DELETE", kept, "", "Authorization", operator);
    var pool = server.pool();
    for (var snapshot : pool.list().stream().filter(ThinVolume::isSnapshot).toList()) {
      pool.delete(snapshot.name(), PoolProgressMonitor.NONE); // they reserve the policy's name
    }
    var again = server.ask("POST", "/api/v1/policies", policy, "Authorization", operator);
    assertThat(again.body())
        .contains("only an administrator can change the retention of 1 existing backup");
  }

  @Test
  void anOperatorCannotRollACloneBackToItsSiblingsSnapshot() throws Exception {
    var volumes = "/api/v1/systems/local/volumes";
    for (var name : List.of("mine", "theirs")) {
      server.create("POST", volumes, json("name", name, "origin", "vol0"));
      server.create(
          "POST", "/api/v1/systems/local/snapshots", json("name", name + "-1", "origin", name));
    }
    var operator = bearer("operator", "");
    var rollback = volumes + "/mine/rollback";

    assertThat(
            server
                .ask(
                    "POST",
                    rollback,
                    json("snapshot", "theirs@theirs-1"),
                    "Authorization",
                    operator)
                .status())
        .isEqualTo(403);
    assertThat(
            server
                .ask("POST", rollback, json("snapshot", "mine-1"), "Authorization", operator)
                .status())
        .isEqualTo(200);
    server.create("POST", volumes + "/theirs/rollback", json("snapshot", "mine@mine-1"));
  }

  @Test
  void anOperatorCannotGiveOtherDataToAnAdministratorsHooks() throws Exception {
    var volumes = "/api/v1/systems/local/volumes";
    server.create("POST", volumes, json("name", "public-1", "origin", "vol0"));
    var policy =
        "  - {id: hooked, volumes: [{name: public-*}, {tags: [public]}], schedule: '@weekly', after: [{command: [/bin/true]}]}\n";
    var text =
        server
            .create("GET", "/api/v1/configuration", "")
            .field("text")
            .replace("\npolicies:\n", "\npolicies:\n" + policy);
    server.create(
        "PUT", "/api/v1/configuration", "{\"text\": %s}".formatted(Json.writeString(text)));
    var operator = bearer("operator", "");

    for (var request :
        List.of(
            List.of("POST", volumes, json("name", "public-2", "origin", "vol0")),
            List.of("PATCH", volumes + "/vol0", json("name", "public-2")),
            List.of("PATCH", volumes + "/vol0", "{\"tags\": [\"public\"]}"))) {
      assertThat(
              server
                  .ask(request.get(0), request.get(1), request.get(2), "Authorization", operator)
                  .body())
          .contains("only an administrator can put");
    }
    assertThat(
            server
                .ask(
                    "POST",
                    volumes,
                    json("name", "public-2", "origin", "public-1"),
                    "Authorization",
                    operator)
                .status())
        .isEqualTo(200);
  }
}
