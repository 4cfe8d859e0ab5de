package io.lumeo.server;

import static io.lumeo.server.ApiClient.object;
import static io.lumeo.server.ApiClient.part;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.commands.CommandRunner;
import io.lumeo.common.json.Json;
import io.lumeo.common.process.TimeSource;
import io.lumeo.lvm.SimulatedHost;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.service.environment.HostConnector;
import io.lumeo.service.environment.LocalUser;
import io.lumeo.service.environment.ProcessEnvironment;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests REST changes to the managed systems: a simulated LVM host and the server's own pool.
class HostChangesApiTest {
  private static final long MIB = 1 << 20;
  private static final String HOST = "/systems/db1";

  @TempDir Path directory;

  private final SimulatedHost host = new SimulatedHost().withBlankDevice("/dev/sdc");
  private LumeoServer server;
  private ApiClient api;

  @BeforeEach
  void serve() throws Exception {
    host.thick("data", 50).with("ext4", "/srv");
    host.pool("pool", 200);
    host.thin("home", "pool", 100).with("xfs", "/home");
    host.thin("home-monday", "pool", 100).tagged("lumeo.managed", "lumeo.policy=p").of("home");
    var pool = Files.createDirectory(directory.resolve("pool"));
    var file = directory.resolve("lumeo.yaml");
    Files.writeString(
        file,
        """
        state: %1$s/state
        audit: {file: %1$s/audit.jsonl}
        metrics: {port: 0}
        hosts:
          - {name: db1, kind: lvm}
          - {name: own, kind: pool, directory: %1$s/pool}
        """
            .formatted(directory));
    var configuration = new ConfigurationFile(file).read();
    server =
        LumeoServer.start(
            ServerOptions.onFreePorts(pool),
            served ->
                Optional.of(ServerAgentRuntime.open(file, configuration, surroundings(), served)));
    server.startManagement();
    api = new ApiClient("http://127.0.0.1:" + server.restAddress().getPort(), pool);
    await()
        .forever() // bounded by the class timeout
        .until(() ->
            api.list("/systems").stream().allMatch(system -> "ok".equals(system.get("state"))));
  }

  private ProcessEnvironment surroundings() {
    return new ProcessEnvironment(
        _ -> Optional.empty(),
        directory.resolve("lumeo.yaml"),
        directory.resolve("state"),
        new HostConnector() {
          @Override
          public CommandRunner local(boolean sudo) {
            return host;
          }

          @Override
          public CommandRunner ssh(String destination, boolean sudo) {
            throw new AssertionError("there is no host " + destination);
          }
        },
        TimeSource.system(),
        new Random(42));
  }

  @AfterEach
  void stop() throws IOException {
    api.close();
    server.close();
  }

  // --- requests

  private static List<String> commands(Map<String, Object> answer) {
    return ((List<?>) object(answer.get("plan")).get("steps"))
        .stream().map(step -> String.join(" ", strings(object(step).get("arguments")))).toList();
  }

  private static List<String> strings(Object list) {
    return ((List<?>) list).stream().map(String::valueOf).toList();
  }

  /// Sends the request as a dry run, which must change nothing, and then for real.
  private Map<String, Object> rehearsedAndDone(String method, String path, String body)
      throws Exception {
    var before = host.shape();
    var lines = api.list("/audit?actor=owner");
    var question = api.ask(method, path + "?dryRun=true", body);
    assertThat(question).containsEntry("result", "dry-run");
    assertThat(host.shape()).isEqualTo(before);
    assertThat(api.list("/audit?actor=owner")).isEqualTo(lines);

    var done = api.ask(method, path, body);
    assertThat(done.get("result")).as("%s", done).isEqualTo("done");
    assertThat(titles(done)).isEqualTo(titles(question));
    return done;
  }

  private static List<String> titles(Map<String, Object> answer) {
    return ((List<?>) object(answer.get("plan")).get("steps"))
        .stream()
            .map(step -> String.valueOf(object(step).get("title")))
            .map(title -> title.replaceAll("\\d{8}T\\d{6}Z|lumeo-trash-\\w+", "…"))
            .toList();
  }

  @Test
  void policyThatCannotRunIsRefusedByEveryRoute() throws Exception {
    var add =
        "{\"system\": \"db1\", \"volumes\": [\"vg/data\"], \"schedule\": \"@yearly\", \"keep\": 9%s}";
    api.refused(400, "raise snapshot.perOrigin", "POST", "/policies", add.formatted(""));
    var added = api.ask("POST", "/policies", add.formatted(", \"perOrigin\": 9"));
    assertThat(object(added.get("classicSnapshots")).get("writes")).hasToString("10");
    api.refused(400, "perOrigin is 8", "PATCH", "/policies/data", "{\"perOrigin\": 8}");

    var text =
        api.ask("GET", "/configuration", "").get("text")
            + "growth: [{name: g, volume: vg/data, threshold: 99%}]\n";
    var body = Json.writeString(Map.of("text", text));
    assertThat(api.send("POST", "/configuration/check", body).body())
        .contains("snapshot.onOriginGrowth");
    api.refused(400, "snapshot.onOriginGrowth", "PUT", "/configuration", body);
    assertThat(api.ask("PATCH", "/policies/data", "{\"onOriginGrowth\": \"delete\"}"))
        .containsEntry("onOriginGrowth", "delete");
    api.ask("PUT", "/configuration", body);
  }

  // --- a host's volumes

  @Test
  void hostVolumesAndSnapshotsAreCreatedChangedAndRemoved() throws Exception {
    var made =
        rehearsedAndDone(
            "POST",
            HOST + "/volumes",
            "{\"name\": \"mail\", \"pool\": \"vg/pool\", \"sizeBytes\": %d, \"tags\": [\"web\"]}"
                .formatted(40 * MIB));
    assertThat(commands(made)).anyMatch(line -> line.contains("lvcreate") && line.contains("mail"));
    assertThat(api.list(HOST + "/volumes"))
        .anySatisfy(volume ->
            assertThat(volume).containsEntry("path", "vg/mail").containsEntry("kind", "thin"));

    rehearsedAndDone("PATCH", HOST + "/volumes/" + part("vg/mail"), "{\"name\": \"post\"}");
    rehearsedAndDone("PATCH", HOST + "/volumes/post", "{\"tags\": [\"old\"]}");
    assertThat(strings(api.ask("GET", HOST + "/volumes/post", "").get("tags")))
        .containsExactly("old");
    api.refused(
        400, "is reserved", "PATCH", HOST + "/volumes/post", "{\"tags\": [\"lumeo.policy=p\"]}");

    rehearsedAndDone("PATCH", HOST + "/volumes/data", "{\"sizeBytes\": %d}".formatted(240 * MIB));
    assertThat(host.named("data").extents()).isEqualTo(60);
    assertThat(host.isHalfGrown()).isFalse();

    rehearsedAndDone("POST", HOST + "/snapshots", "{\"name\": \"home-now\", \"origin\": \"home\"}");
    rehearsedAndDone(
        "POST",
        HOST + "/snapshots",
        "{\"name\": \"data-now\", \"origin\": \"vg/data\", \"storePercent\": 20}");
    rehearsedAndDone(
        "PATCH", HOST + "/snapshots/data-now", "{\"sizeBytes\": %d}".formatted(100 * MIB));
    rehearsedAndDone("POST", HOST + "/volumes/home/trim", "");
    rehearsedAndDone(
        "PATCH",
        HOST + "/pools/" + part("vg/pool"),
        "{\"dataSizeBytes\": %d}".formatted(900 * MIB));
    assertThat(host.named("pool").extents()).isEqualTo(225);
    rehearsedAndDone(
        "PATCH",
        HOST + "/pools/" + part("vg/pool"),
        "{\"properties\": {\"error-if-no-space\": true}}");
  }

  @Test
  void encryptedVolumeIsCreatedLockedAndUnlocked() throws Exception {
    rehearsedAndDone(
        "POST",
        HOST + "/volumes",
        "{\"name\": \"secret\", \"pool\": \"vg\", \"sizeBytes\": %d, \"keyFile\": \"/etc/cryptsetup-keys.d/s.key\"}"
            .formatted(40 * MIB));
    var secret = HOST + "/volumes/secret";
    assertThat(api.ask("GET", secret, "")).containsEntry("isUnlocked", true);
    rehearsedAndDone("POST", secret + "/lock", "");
    assertThat(api.ask("GET", secret, "")).containsEntry("isUnlocked", false);
    rehearsedAndDone("POST", secret + "/unlock", "");
    api.refused(422, "is not encrypted", "POST", HOST + "/volumes/home/unlock", "");
  }

  @Test
  void removedVolumeIsRestorableUntilExpiry() throws Exception {
    var removal = api.ask("DELETE", HOST + "/snapshots/home-monday?dryRun=true", "");
    assertThat(object(removal.get("plan")).get("loss"))
        .isEqualTo("vg/home-monday will be moved to the trash and become unavailable");
    rehearsedAndDone("DELETE", HOST + "/snapshots/home-monday", "");

    assertThat(host.shape()).contains("lumeo-trash-");
    assertThat(api.list(HOST + "/trash"))
        .singleElement()
        .satisfies(item ->
            assertThat(item)
                .containsEntry("originalName", "home-monday")
                .containsKeys("until", "uuid"));
    api.refused(
        422, "stays in the trash until", "DELETE", HOST + "/trash/home-monday?dryRun=true", "");
    rehearsedAndDone("POST", HOST + "/trash/home-monday/restore", "");
    assertThat(host.find("home-monday")).isPresent();
    assertThat(api.list(HOST + "/trash")).isEmpty();

    api.ask("DELETE", HOST + "/snapshots/home-monday?keepHours=0", "");
    // The agent also purges, and may have started or finished already.
    Callable<Integer> purge =
        () -> api.send("DELETE", HOST + "/trash/home-monday", "").statusCode();
    assertThat(await().until(purge, status -> status != 409)).isIn(200, 404);
    await().forever().until(() -> api.list(HOST + "/snapshots").isEmpty());
    assertThat(host.shape()).doesNotContain("home-monday", "lumeo-trash-");
    api.refused(422, "lumeo.managed", "DELETE", HOST + "/volumes/data", "");
  }

  @Test
  void aSnapshotIsRestoredInPlaceAndToANewVolume() throws Exception {
    host.named("home").unmounted();
    rehearsedAndDone(
        "POST", HOST + "/volumes", "{\"name\": \"home-again\", \"origin\": \"home-monday\"}");

    var request = "{\"snapshot\": \"vg/home-monday\"}";
    var question = api.ask("POST", HOST + "/volumes/home/rollback?dryRun=true", request);
    assertThat(String.valueOf(object(question.get("plan")).get("loss")))
        .contains("vg/home will be rolled back to vg/home-monday", "home-before-restore-");
    assertThat(commands(question))
        .anyMatch(line -> line.matches(".* lvrename .* lumeo-rollback-.* home"));

    assertThat(api.ask("POST", HOST + "/volumes/home/rollback", request).get("result"))
        .isIn("done", "delayed");
    assertThat(api.list(HOST + "/snapshots"))
        .anySatisfy(any -> assertThat((String) any.get("name")).startsWith("home-before-restore-"));
  }

  @Test
  void onlyThePreviewedPlanIsApplied() throws Exception {
    var rename = "{\"name\": \"other\"}";
    var seen = object(api.ask("PATCH", HOST + "/volumes/data?dryRun=true", rename).get("plan"));
    host.named("home").called("moved"); // changed directly on the host
    api.ask("PATCH", HOST + "/volumes/moved", "{\"name\": \"home\"}");

    var path = HOST + "/volumes/data?sequence=" + seen.get("sequence");
    api.refused(409, "review the plan again", "PATCH", path, rename);
    assertThat(host.find("data")).isPresent();
  }

  @Test
  void retriedRequestIsAppliedOnce() throws Exception {
    var request = "{\"name\": \"once\", \"origin\": \"home\"}";
    var first = api.ask("POST", HOST + "/snapshots", request, "Idempotency-Key", "k");
    var again = api.ask("POST", HOST + "/snapshots", request, "Idempotency-Key", "k");

    assertThat(again).isEqualTo(first);
    assertThat(api.send("POST", HOST + "/snapshots", request).body())
        .contains("once", "urn:lumeo:problem:");
  }

  @Test
  void aChangeReachesTheEventStream() throws Exception {
    var token = Files.readString(directory.resolve("pool/token")).strip();
    var events =
        URI.create("http://127.0.0.1:%d/api/v1/events".formatted(server.restAddress().getPort()))
            .toURL()
            .openConnection();
    events.setRequestProperty("Authorization", "Bearer " + token);
    try (var lines =
        new BufferedReader(
            new InputStreamReader(events.getInputStream(), StandardCharsets.UTF_8))) {
      api.ask("POST", HOST + "/snapshots", "{\"name\": \"home-now\", \"origin\": \"home\"}");

      assertThat(
              lines
                  .lines()
                  .anyMatch(line -> line.contains("\"db1\"") && line.contains("\"snapshots\":2")))
          .isTrue();
    }
  }

  @Test
  void changeIsAuditedWithItsUser() throws Exception {
    api.ask("POST", HOST + "/volumes/home/trim", "");
    api.ask("POST", HOST + "/snapshots", "{\"name\": \"home-now\", \"origin\": \"home\"}");

    assertThat(api.list("/audit?verb=snapshot.create"))
        .singleElement()
        .satisfies(line -> assertThat(line).containsEntry("object", "home@home-now"));
    assertThat(api.list("/audit?verb=volume.trim"))
        .singleElement()
        .satisfies(line -> {
          assertThat(line)
              .containsEntry("actor", LocalUser.current().actor())
              .containsEntry("via", "127.0.0.1")
              .containsEntry("object", "home");
          assertThat(String.valueOf(line.get("commands"))).contains("fstrim");
        });

    api.ask("PATCH", HOST + "/volumes/home", "{\"name\": \"house\"}");
    assertThat(api.list("/audit?verb=volume.rename"))
        .singleElement()
        .satisfies(line -> {
          assertThat(object(line.get("before"))).containsEntry("name", "home");
          assertThat(object(line.get("after"))).containsEntry("newName", "house");
        });
    api.refused(404, "none", "DELETE", HOST + "/volumes/none", "");
    assertThat(api.list("/audit?verb=volume.delete"))
        .singleElement()
        .satisfies(line -> assertThat(line).containsEntry("result", "refused"));
    assertThat(api.list("/audit?verb=volume.change")).isEmpty();
  }

  @Test
  void asyncChangeIsCancelableTask() throws Exception {
    var isMade = new CountDownLatch(1);
    var isAsked = new CountDownLatch(1);
    host.beforeEachChange(arguments -> {
      isMade.countDown();
      try {
        isAsked.await();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    });
    var task =
        api.ask(
            "PATCH",
            HOST + "/volumes/" + api.ask("GET", HOST + "/volumes/data", "").get("uuid"),
            "{\"sizeBytes\": %d}".formatted(240 * MIB),
            "Prefer",
            "respond-async");
    isMade.await();
    assertThat(task.get("object")).asString().endsWith("/volumes/data");
    var path = "/tasks/" + task.get("id");
    assertThat(api.ask("GET", path, ""))
        .containsEntry("state", "running")
        .containsEntry("verb", "volume.change")
        .hasEntrySatisfying("plan", plan -> assertThat(plan).isNotNull());
    assertThat(api.send("DELETE", path, "").statusCode()).isEqualTo(204);
    isAsked.countDown();

    await().forever().until(() -> !"running".equals(api.ask("GET", path, "").get("state")));
    assertThat(api.ask("GET", path, "").get("state")).isEqualTo("cancelled");
  }

  // --- native pool

  @Test
  void aPoolOfLumeosOwnIsChangedInTheSameWay() throws Exception {
    var own = "/systems/own";
    var pool = String.valueOf(api.list(own + "/pools").getFirst().get("name"));
    api.ask(
        "POST",
        own + "/volumes",
        "{\"name\": \"web\", \"pool\": \"%s\", \"sizeBytes\": %d}".formatted(pool, 8 * MIB));
    api.ask("POST", own + "/snapshots", "{\"name\": \"web-1\", \"origin\": \"web\"}");
    api.ask(
        "PATCH",
        own + "/volumes/web",
        "{\"sizeBytes\": %d, \"growFileSystem\": false}".formatted(16 * MIB));
    var back =
        api.ask("POST", own + "/volumes/web/rollback?dryRun=true", "{\"snapshot\": \"web-1\"}");
    assertThat(commands(back))
        .anyMatch(line -> line.startsWith("lumeo snapshot rollback web --to web-1 "));
    api.ask("POST", own + "/volumes/web/rollback", "{\"snapshot\": \"web-1\"}");
    api.ask("DELETE", own + "/snapshots/web-1", "");
    assertThat(api.list(own + "/trash"))
        .anySatisfy(item -> assertThat(item).containsEntry("originalName", "web-1"));
    api.ask("POST", own + "/trash/web-1/restore", "");
    assertThat(api.ask("GET", own + "/snapshots/web-1", "")).containsEntry("origin", "web");
  }

  @Test
  void aCommandsChangeOfTheServedPoolIsRecordedByTheServerOnly() throws Exception {
    var outcome =
        LumeoInProcess.run(
            "volume create typed 1M --dir DIR/pool --config DIR/lumeo.yaml", directory);

    assertThat(outcome.exitCode()).as(outcome.output()).isZero();
    assertThat(Files.readAllLines(directory.resolve("audit.jsonl")))
        .filteredOn(line -> line.contains("volume.create"))
        .hasSize(2)
        .allMatch(line -> line.contains("\"source\":\"127.0.0.1\""));
  }

  @Test
  void nativePoolReportsAdditionalCapabilities() throws Exception {
    var own = "/systems/_own";
    var made =
        api.ask(
            "POST",
            own + "/volumes",
            "{\"name\": \"web\", \"sizeBytes\": 8388608, \"properties\": {\"quota\": 1048576}}");
    var uuid = strings(made.get("created")).getFirst();
    var web = own + "/volumes/" + uuid;
    api.refused(400, "cannot shrink", "PATCH", web, "{\"sizeBytes\": 4194304}");
    api.ask("PATCH", web, "{\"sizeBytes\": 4194304, \"shrink\": true}");
    api.ask("PATCH", web, "{\"properties\": {\"quota\": 2097152}}");
    assertThat(Json.at(api.ask("GET", web, ""), "space", "exclusiveBytes"))
        .as("nothing is shared, so no scan is needed")
        .isEqualTo(0L);
    assertThat(api.ask("GET", web + "?usage=true", ""))
        .containsEntry("system", "own")
        .containsEntry("sizeBytes", 4 * MIB)
        .containsEntry("properties", Map.of("quota", 2 * MIB))
        .containsEntry("tags", List.of())
        .containsEntry("address", server.socketUri("web").orElseThrow())
        .hasEntrySatisfying(
            "capabilities", can -> assertThat(strings(can)).contains("shrink", "quota"));
    assertThat(api.list(own + "/volumes?limit=1&after=pool/w").getFirst())
        .satisfies(row -> assertThat(Json.at(row, "space", "exclusiveBytes")).isEqualTo(0L))
        .doesNotContainEntry("countedAt", null);

    api.ask(
        "POST",
        own + "/snapshots",
        "[{\"name\": \"a\", \"origin\": \"web\"}, {\"name\": \"b\", \"origin\": \"web\"}]");
    assertThat(api.list(own + "/snapshots?originUuid=" + uuid)).hasSize(2);
    api.ask("DELETE", own + "/snapshots/a?now=true", "");
    api.ask("DELETE", own + "/snapshots/b", "");
    assertThat(api.list(own + "/snapshots")).isEmpty();
    api.ask("DELETE", own + "/trash/b?now=true", "");
    assertThat(api.list(own + "/trash")).isEmpty();

    api.ask("PATCH", own + "/pools/pool", "{\"properties\": {\"commit-period\": 30}}");
    assertThat(object(api.ask("GET", own + "/pools/pool", "").get("properties")))
        .containsEntry("commit-period", 30L);
    api.refused(404, "exists only for the served pool", "GET", HOST + "/exports", "");
  }

  @Test
  void serverCreatesAnEncryptedVolumeWithoutItsKey() throws Exception {
    var volumes = "/systems/_own/volumes";
    var body = "{\"name\": \"secret\", \"sizeBytes\": 8388608, %s}";
    api.refused(
        400,
        "must not see the key",
        "POST",
        volumes,
        body.formatted("\"keyFile\": \"/etc/passwd\""));
    var encrypted = body.formatted("\"encrypted\": true");
    var sequence =
        object(api.ask("POST", volumes + "?dryRun=true", encrypted).get("plan")).get("sequence");

    var created =
        strings(api.ask("POST", volumes + "?sequence=" + sequence, encrypted).get("created"));

    assertThat(created).hasSize(1);
    assertThat(api.ask("GET", volumes + "/" + created.getFirst(), ""))
        .containsEntry("isEncrypted", true);
    assertThat(api.list("/systems/_own/snapshots")).isEmpty();
  }
}
