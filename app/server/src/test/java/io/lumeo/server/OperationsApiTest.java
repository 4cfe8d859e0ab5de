package io.lumeo.server;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.common.json.Json;
import io.lumeo.service.environment.LocalUser;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.testing.RecordCopy;
import io.lumeo.testing.TestTimeouts;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the operations resources on a `lumeo up` server with a pool and its agent.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class OperationsApiTest {
  private final HttpClient client = HttpClient.newHttpClient();
  private Path directory = Path.of("");
  private Optional<LumeoServer> running = Optional.empty();

  @BeforeAll
  void start(@TempDir Path dir) throws Exception {
    directory = dir;
    var own = new PoolDirectoryConfig(dir);
    own.read();
    Files.writeString(
        own.file(),
        Files.readString(own.file())
                .replace(
                    "\n# Automatic snapshots",
                    "  - {name: far, kind: pool, directory: %s}\n\n# Automatic snapshots"
                        .formatted(dir.resolve("far")))
            + """
            policies:
              - id: nightly
                title: Every night
                volumes: [{host: local, name: "vol*"}]
                schedule: 0 3 * * *
                zone: Europe/Berlin
                retention: {daily: 2, weekly: 0, monthly: 0, minKeep: 1}
                copies: [{to: far}]
            growth:
              - name: all
                pool: "*"
                threshold: 80%
                step: 10%
            """);
    var server =
        LumeoServer.start(
            // Verifying a snapshot reads all of it.
            RecordCopy.of(ServerOptions.onFreePorts(dir))
                .set(ServerOptions::firstVolumeBytes)
                .to(64L << 20)
                .build(),
            pool ->
                Optional.of(
                    ServerAgentRuntime.open(
                        own.file(), own.read(), ProcessEnvironment.real(), pool)));
    running = Optional.of(server);
    server.startManagement();
    await().until(() -> field(get("/systems").getFirst(), "state").equals("ok"));
  }

  @AfterAll
  void stop() throws IOException {
    client.close();
    if (running.isPresent()) {
      running.get().close();
    }
  }

  private LumeoServer server() {
    return running.orElseThrow();
  }

  // --- requests

  private HttpResponse<String> send(String method, String path, String body, String... headers)
      throws IOException, InterruptedException {
    var request =
        HttpRequest.newBuilder(
                URI.create(
                    "http://127.0.0.1:%d/api/v1%s"
                        .formatted(server().restAddress().getPort(), path)))
            .header(
                "Authorization", "Bearer " + Files.readString(directory.resolve("token")).strip())
            .header("Content-Type", "application/json")
            .method(
                method, body.isEmpty() ? BodyPublishers.noBody() : BodyPublishers.ofString(body));
    if (headers.length > 0) {
      request.headers(headers);
    }
    return client.send(request.build(), BodyHandlers.ofString());
  }

  private static Object json(HttpResponse<String> response, int status) throws IOException {
    assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
    return requireNonNull(Json.read(response.body().getBytes(StandardCharsets.UTF_8)));
  }

  @SuppressWarnings("unchecked") // a wrong cast fails the test
  private List<Map<String, Object>> get(String path) throws IOException, InterruptedException {
    return (List<Map<String, Object>>) json(send("GET", path, ""), 200);
  }

  @SuppressWarnings("unchecked")
  private Map<String, Object> one(String method, String path, String body, int status)
      throws IOException, InterruptedException {
    return (Map<String, Object>) json(send(method, path, body), status);
  }

  private static Object field(Map<?, ?> object, String name) {
    assertThat(object.containsKey(name)).as("%s in %s", name, object).isTrue();
    return requireNonNull(object.get(name), name);
  }

  @SuppressWarnings("unchecked")
  private static List<Object> list(Map<?, ?> object, String name) {
    return (List<Object>) field(object, name);
  }

  @SuppressWarnings("unchecked")
  private static Map<String, Object> object(Object tree) {
    return (Map<String, Object>) tree;
  }

  private static String encoded(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }

  private void volume(String name) throws IOException {
    server().volumes().volumes().createVolume(name, 1 << 20, Set.of(), null, null);
  }

  // --- the systems

  @Test
  void poolIsAManagedSystem() throws Exception {
    var system = one("GET", "/systems/local", "", 200);
    assertThat(field(system, "kind")).isEqualTo("pool");
    assertThat(field(system, "location")).isEqualTo(directory.toString());
    assertThat((long) field(system, "sizeBytes"))
        .isEqualTo((long) field(system, "usedBytes") + (long) field(system, "freeBytes"));
    assertThat(list(system, "capabilities")).contains("thin-snapshot");

    var pool = get("/systems/local/pools").getFirst();
    assertThat(field(pool, "kind")).isEqualTo("lumeo-pool");
    assertThat(field(pool, "health")).isEqualTo("ok");
    assertThat((long) field(pool, "metadataSizeBytes")).isPositive();

    assertThat(json(send("GET", "/systems/other", ""), 404))
        .asString()
        .contains("system 'other' does not exist; configured systems: local");
  }

  @Test
  void createdObjectsAreVisibleImmediately() throws Exception {
    volume("seen-at-once");
    assertThat(get("/systems/local/volumes"))
        .anySatisfy(volume -> {
          assertThat(volume)
              .containsEntry("name", "seen-at-once")
              .containsEntry("isCreatedByPolicy", false);
          assertThat(volume).containsEntry("sizeBytes", 1L << 20);
        });
  }

  @Test
  void overviewShowsRequiredActionsAndFreeSpace() throws Exception {
    var overview = one("GET", "/overview", "", 200);
    var capacity = (Map<?, ?>) field(overview, "space");
    assertThat((long) field(capacity, "capacityBytes"))
        .isEqualTo(
            (long) field(capacity, "usedBytes")
                + (long) field(capacity, "reservedBytes")
                + (long) field(capacity, "freeBytes"));
    assertThat(overview).containsKeys("problems", "earliestFull", "version");
  }

  // --- policies

  @Test
  void aPolicyIsRehearsedRunExplainedAndRecorded() throws Exception {
    var policy = one("GET", "/policies/nightly", "", 200);
    assertThat(field(policy, "title")).isEqualTo("Every night");
    assertThat(list(policy, "volumes")).asString().contains("local: ").contains("vol0");
    assertThat(list(policy, "next")).hasSize(10);
    assertThat(list(policy, "next").getFirst()).asString().contains("Europe/Berlin");
    assertThat(list(policy, "copies"))
        .as("wanted, though none is there yet")
        .singleElement()
        .asString()
        .contains("target=far", "upTo=null");

    var would = (List<?>) json(send("POST", "/policies/nightly/run?dryRun=true", ""), 200);
    assertThat(would).first().asString().contains("result=dry-run", "snapshot.create", "vol0");
    assertThat(get("/systems/local/snapshots"))
        .noneMatch(any -> "nightly".equals(any.get("policy")));

    var done = (List<?>) json(send("POST", "/policies/nightly/run", ""), 200);
    assertThat(done).first().asString().contains("result=done", "snapshot.create");
    var taken =
        get("/systems/local/snapshots").stream()
            .filter(any -> "nightly".equals(any.get("policy")))
            .toList();
    assertThat(taken).hasSize(1);
    assertThat(taken.getFirst())
        .containsEntry("origin", "vol0")
        .containsEntry("isCreatedByPolicy", true);

    var kept = get("/retention?policy=nightly&system=local");
    assertThat(kept).hasSize(1);
    assertThat(kept.getFirst()).containsEntry("keep", true);
    assertThat(list(kept.getFirst(), "reasons")).isNotEmpty();
    assertThat(
            ((Map<?, ?>) field(one("GET", "/policies/nightly", "", 200), "lastRun")).get("result"))
        .isEqualTo("done");

    var snapshot = "/systems/local/snapshots/" + encoded((String) field(taken.getFirst(), "name"));
    assertThat(one("POST", snapshot + "/holds", "{\"by\": \"anna\"}", 200))
        .containsEntry("result", "done");
    assertThat(get("/systems/local/snapshots"))
        .anySatisfy(any -> assertThat(any).containsEntry("holders", List.of("anna")));
    assertThat(list(get("/retention?policy=nightly").getFirst(), "reasons"))
        .asString()
        .contains("held by anna");
    assertThat(one("DELETE", snapshot + "/holds/anna", "", 200)).containsEntry("result", "done");
    assertThat(one("POST", snapshot + "/verify", "", 200)).containsKeys("result", "reason");

    assertThat(get("/audit?verb=policy.run"))
        .isNotEmpty()
        .allSatisfy(line ->
            assertThat(line)
                .containsEntry("actor", LocalUser.current().actor())
                .containsEntry("via", "127.0.0.1"));
    assertThat(get("/audit?verb=snapshot.create&actor=policy:nightly")).isNotEmpty();
  }

  @Test
  void previewShowsNextRunsAndRetention() throws Exception {
    var preview =
        one(
            "POST",
            "/policies/preview",
            """
            {"schedule": "0 3 * * *", "zone": "Asia/Shanghai",
             "retention": {"daily": 7, "weekly": 4}, "days": 14}
            """,
            200);
    assertThat(list(preview, "next")).hasSize(10);
    assertThat(list(preview, "calendar")).hasSize(14);
    assertThat(preview).containsEntry("truncatedAt", null);
    var day = object(list(preview, "calendar").getFirst());
    assertThat(object(list(day, "kept").getFirst())).containsKeys("at", "until", "reasons");

    var costliest =
        "{\"schedule\": \"* * * * *\", \"retention\": {\"last\": 100000}, \"days\": 366}";
    assertThat(one("POST", "/policies/preview", costliest, 200).get("truncatedAt")).isNotNull();

    var boundless = "{\"schedule\": \"@daily\", \"retention\": {\"last\": 2000000000}}";
    assertThat(json(send("POST", "/policies/preview", boundless), 400))
        .asString()
        .contains("must be at most 100000");
    assertThat(json(send("POST", "/policies/preview", "{\"schedule\": \"often\"}"), 400))
        .asString()
        .contains("invalid schedule \"often\" at column 1");
    assertThat(
            send("POST", "/policies/preview", "{\"schedule\": \"@daily\", \"zone\": \"Moon\"}")
                .statusCode())
        .isEqualTo(400);
  }

  @Test
  void growthIsExplained() throws Exception {
    assertThat(get("/growth"))
        .isNotEmpty()
        .allSatisfy(line ->
            assertThat(line)
                .containsEntry("system", "local")
                .containsEntry("rule", "all")
                .containsKeys("decision", "reason", "threshold", "step"));
  }

  // --- metrics and forecasts

  @Test
  void measurementsAreReturnedAsSeries() throws Exception {
    var pool = field(get("/systems/local/pools").getFirst(), "uuid");
    var series =
        one(
            "GET",
            "/series?system=local&object=%s&measure=data-used&points=10".formatted(pool),
            "",
            200);
    assertThat(series).containsEntry("unit", "bytes").containsKeys("points", "forecast");
    assertThat(json(send("GET", "/series?system=local&object=none", ""), 404))
        .asString()
        .contains("none");
    assertThat(json(send("GET", "/series?system=local&object=x&measure=joy", ""), 404)).isNotNull();
    assertThat(get("/forecasts?system=local"))
        .allSatisfy(line -> assertThat(line).containsKeys("target", "fullAt", "confidence"));
  }

  // --- alerts

  @Test
  void silenceIsCreatedShownAndEnded() throws Exception {
    var until = Instant.now().plus(Duration.ofHours(1)).toString();
    var made =
        one(
            "POST",
            "/silences",
            """
            {"matchers": ["host=\\"local\\""], "until": "%s", "comment": "we work on it"}
            """
                .formatted(until),
            201);
    assertThat(made).containsEntry("isActive", true).containsEntry("comment", "we work on it");
    assertThat(get("/silences")).contains(made);
    assertThat(send("DELETE", "/silences/" + made.get("id"), "").statusCode()).isEqualTo(204);
    assertThat(send("DELETE", "/silences/" + made.get("id"), "").statusCode()).isEqualTo(404);
    assertThat(
            json(
                send(
                    "POST",
                    "/silences",
                    "{\"until\": \"%s\", \"comment\": \"x\"}".formatted(until)),
                400))
        .asString()
        .contains("specify either an 'alert' ID");
    assertThat(get("/alerts")).allSatisfy(alert -> assertThat(alert).containsKeys("id", "state"));
  }

  // --- reports and audit log

  @Test
  void aReportIsAPageWithoutScripts() throws Exception {
    var made = one("POST", "/reports", "{}", 201);
    assertThat(get("/reports")).contains(made);
    var page = send("GET", "/reports/" + made.get("id"), "");
    assertThat(page.statusCode()).isEqualTo(200);
    assertThat(page.headers().firstValue("Content-Type")).contains("text/html; charset=utf-8");
    assertThat(page.body()).contains("<html", directory.toString()).doesNotContain("<script");
    assertThat(send("GET", "/reports/" + encoded("../state.db"), "").statusCode()).isEqualTo(404);
  }

  @Test
  void theRecordIsReadPageByPageAndFollowed() throws Exception {
    one("POST", "/reports", "{}", 201);
    one("PUT", "/configuration", configurationWith("# for the record\n"), 200);
    var first = send("GET", "/audit?limit=1", "");
    var link = first.headers().firstValue("Link").orElseThrow();
    assertThat(link).matches("</api/v1/audit\\?after=\\d+&limit=1>; rel=\"next\"");
    var newest = (long) field((Map<?, ?>) ((List<?>) json(first, 200)).getFirst(), "sequence");
    var next = get(link.replaceAll("</api/v1|>.*", "")).getFirst();
    assertThat((long) field(next, "sequence")).isEqualTo(newest - 1);
    assertThat(get("/audit?text=AGENT.START")).isNotEmpty();
    assertThat(send("GET", "/audit?result=fine", "").statusCode()).isEqualTo(400);
    assertThat(one("POST", "/audit/verify", "", 200))
        .containsEntry("valid", true)
        .containsEntry("problem", null);
  }

  // --- the configuration

  private String configurationWith(String more) throws Exception {
    var text = (String) field(one("GET", "/configuration", "", 200), "text");
    return "{\"text\": %s, \"comment\": \"a test\"}".formatted(Json.writeString(text + more));
  }

  @Test
  void configurationIsValidatedChangedComparedAndRolledBack() throws Exception {
    var before = send("GET", "/configuration", "");
    var version = (long) field((Map<?, ?>) json(before, 200), "version");
    var tag = before.headers().firstValue("ETag").orElseThrow();

    var wrong = "{\"text\": \"hosts: none\\n\"}";
    assertThat(json(send("POST", "/configuration/check", wrong), 200))
        .asString()
        .contains("line=1", "column=8", "expected a list");
    assertThat(send("PUT", "/configuration", wrong).statusCode()).isEqualTo(400);
    var more = configurationWith("# " + Instant.now() + "\n");
    assertThat(send("PUT", "/configuration", more, "If-Match", "\"0\"").statusCode())
        .isIn(409, 412);

    var changed = (Map<?, ?>) json(send("PUT", "/configuration", more, "If-Match", tag), 200);
    assertThat((long) field(changed, "version")).isEqualTo(version + 1);
    assertThat(get("/configuration/versions").getFirst())
        .containsEntry("number", version + 1)
        .containsEntry("author", LocalUser.current().name())
        .containsEntry("comment", "a test");
    assertThat(
            (String)
                field(
                    one("GET", "/configuration/versions/%d/diff".formatted(version + 1), "", 200),
                    "diff"))
        .contains("\n+# 20");
    var back = one("POST", "/configuration/versions/%d/rollback".formatted(version), "", 200);
    assertThat(back).containsEntry("version", version + 2);
    assertThat(back.get("text")).isEqualTo(((Map<?, ?>) json(before, 200)).get("text"));
  }

  // --- authentication

  @Test
  void ownerLogsInByOneTimeLinkAndActionsAreAudited() throws Exception {
    var link = server().initialLoginLink().orElseThrow();
    var code = link.replace("/?link=", "");
    assertThat(new StartupBanner(server(), directory).text())
        .contains("\nWEB    http://127.0.0.1:");
    var in = send("POST", "/session", "{\"link\": \"%s\"}".formatted(code));
    assertThat(object(json(in, 200))).containsEntry("role", "administrator").containsKey("csrf");
    assertThat(in.headers().firstValue("Set-Cookie")).isPresent();
    assertThat(send("POST", "/session", "{\"link\": \"%s\"}".formatted(code)).statusCode())
        .isEqualTo(401);

    one(
        "POST",
        "/systems/local/volumes",
        "{\"name\": \"written-down\", \"sizeBytes\": 1048576}",
        200);
    assertThat(get("/audit?verb=volume.create").getFirst())
        .containsEntry("actor", LocalUser.current().actor())
        .containsEntry("via", "127.0.0.1")
        .containsEntry("result", "done");
    assertThat(get("/audit?verb=volume.create").getFirst().get("after"))
        .asString()
        .contains("written-down");
  }

  // --- events

  @Test
  void changesFromAnySourceAreReported() throws Exception {
    BlockingQueue<String> lines = new LinkedBlockingQueue<>();
    var request =
        HttpRequest.newBuilder(
                URI.create(
                    "http://127.0.0.1:%d/api/v1/events"
                        .formatted(server().restAddress().getPort())))
            .header(
                "Authorization", "Bearer " + Files.readString(directory.resolve("token")).strip())
            .build();
    var response = client.send(request, BodyHandlers.ofInputStream());
    var reader =
        Thread.ofVirtual()
            .start(() -> {
              try (var in =
                  new BufferedReader(
                      new InputStreamReader(response.body(), StandardCharsets.UTF_8))) {
                in.lines().forEach(lines::add);
              } catch (IOException | java.io.UncheckedIOException _) {
                lines.add("closed"); // expected at the end of the test
              }
            });
    var created = LumeoInProcess.run("volume create told 1M --dir DIR", directory);
    assertThat(created.exitCode()).as(created.output()).isZero();
    one("POST", "/reports", "{}", 201);
    one("PUT", "/configuration", configurationWith("# " + Instant.now() + "\n"), 200);

    var wanted =
        new ArrayList<>(List.of("event: volume", "event: pool", "event: audit", "event: system"));
    while (!wanted.isEmpty()) {
      var line = lines.poll(TestTimeouts.HANG.toSeconds(), TimeUnit.SECONDS);
      assertThat(line).as("still to come: %s", wanted).isNotNull();
      wanted.remove(line);
    }
    response.body().close();
    reader.join();
  }

  @Test
  void aChannelIsTestedAndKeepsItsSecret() throws Exception {
    var body =
        "{\"name\": \"chat\", \"kind\": \"webhook\", \"url\": \"http://127.0.0.1:1/hunter2\"%s}";
    assertThat(send("POST", "/channels", body.formatted("")).body())
        .contains("test message failed")
        .doesNotContain("hunter2");
    assertThat(get("/channels")).isEmpty();

    assertThat(one("POST", "/channels", body.formatted(", \"skipTest\": true"), 201))
        .containsEntry("allAlerts", true);

    assertThat(get("/channels").toString()).contains("chat").doesNotContain("hunter2");
    assertThat(directory.resolve("conf.d/channels.yaml")).content().doesNotContain("hunter2");
    assertThat(directory.resolve("state/audit.jsonl")).content().doesNotContain("hunter2");
    assertThat(send("POST", "/channels/chat/test", "").body())
        .contains("\"channel\":\"chat\"")
        .doesNotContain("delivered", "hunter2");
    var mail =
        "{'name': 'chat', 'kind': 'alertmanager', 'url': 'http://127.0.0.1:1', 'skipTest': true}";
    assertThat(one("PUT", "/channels/chat", mail.replace('\'', '"'), 200))
        .containsEntry("kind", "alertmanager")
        .containsEntry("allAlerts", true);
    var version = get("/configuration/versions").getFirst().get("number");

    assertThat(send("DELETE", "/channels/chat", "").statusCode()).isEqualTo(204);

    one("POST", "/configuration/versions/%s/rollback".formatted(version), "", 200);
    assertThat(get("/channels")).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "'kind': 'command'",
        "'kind': 'webhook', 'urlFile': '/etc/shadow'",
        "'kind': 'webhook', 'url': 'env:HOME'",
        "'kind': 'webhook', 'url': 'file:///etc/shadow'",
        "'kind': 'webhook', 'url': 'https://example.com', 'tokenFile': '/etc/shadow'"
      })
  void aChannelCannotRunProgramsOrReadTheHost(String fields) throws Exception {
    var body = "{'name': 'x', 'skipTest': true, %s}".formatted(fields).replace('\'', '"');

    assertThat(send("POST", "/channels", body).statusCode()).isEqualTo(400);
  }
}
