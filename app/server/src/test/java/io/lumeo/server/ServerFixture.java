package io.lumeo.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.common.json.Json;
import io.lumeo.http.ApiRoute;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.service.local.ProcessEnvironment;
import io.lumeo.storage.plan.Change;
import io.lumeo.testing.FakeOidcProvider;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// A server as `lumeo up` starts it, with a little of everything, and a client of it.
final class ServerFixture implements AutoCloseable {
  static final String PASSWORD = "correct horse battery";

  private static final long LARGE_BYTES = 128 << 20;

  /// A pool that is hardly used is called full, so that there is an alert.
  private static final String MORE =
      """
      monitors: {pollInterval: 5s, maxPollInterval: 5s}
      alerts:
        rules:
          pool-metadata-full: {warning: 1%}
      policies:
        - id: nightly
          title: Every night
          volumes: [{name: "vol*"}]
          schedule: 0 3 * * *
          zone: Europe/Berlin
          retention: {daily: 2, weekly: 0, monthly: 0, minKeep: 1}
      growth:
        - name: all
          pool: "*"
          threshold: 80%
          step: 10%
      """;

  private final FakeOidcProvider provider = FakeOidcProvider.start();
  private final HttpClient client = HttpClient.newHttpClient();
  private final LumeoServer server;
  private final String owner;

  ServerFixture(Path directory) throws IOException {
    var own = new PoolDirectoryConfig(directory);
    own.read();
    Files.writeString(own.file(), Files.readString(own.file()) + MORE + vouching());
    server =
        LumeoServer.start(
            ServerOptions.onFreePorts(directory),
            pool ->
                Optional.of(
                    ManagementRuntime.open(
                        own.file(), own.read(), ProcessEnvironment.real(), pool)));
    owner = "Bearer " + Files.readString(directory.resolve("token")).strip();
    server.startManagement();
  }

  private String vouching() {
    return "server: {oidc: {name: Example, issuer: '%s', client: lumeo, roles: {viewer: [staff]}}}\n"
        .formatted(provider.issuer());
  }

  List<ApiRoute> routes() {
    return server.routes();
  }

  /// What it says of itself.
  ApiDocument document() throws IOException, InterruptedException {
    return new ApiDocument(create("GET", "/api/v1/openapi.json", "").body());
  }

  // --- asking

  /// An answer.
  ///
  /// @param type as `Content-Type` says it; empty when there is no body
  /// @param location of what was made, or empty
  /// @param body all of it, or the beginning of one that never ends
  record Reply(int status, String type, String location, String body) {
    String mediaType() {
      return type.split(";", 2)[0];
    }

    /// One field of the object that it is.
    String field(String name) {
      return String.valueOf(object(body).get(name));
    }
  }

  private static Map<?, ?> object(String json) {
    return (Map<?, ?>) tree(json);
  }

  static Object tree(String json) {
    try {
      return java.util.Objects.requireNonNull(Json.read(json.getBytes(UTF_8)));
    } catch (IOException e) {
      throw new AssertionError(json, e);
    }
  }

  /// Asks as somebody who shows these headers, name after name and value.
  Reply ask(String method, String path, String body, String... shown)
      throws IOException, InterruptedException {
    var request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:%d%s".formatted(port(), path)))
            .timeout(TestTimeouts.HANG)
            .method(
                method, body.isEmpty() ? BodyPublishers.noBody() : BodyPublishers.ofString(body));
    if (!body.isEmpty()) {
      request.header("Content-Type", "application/json");
    }
    if (shown.length > 0) {
      request.headers(shown);
    }
    var response = client.send(request.build(), BodyHandlers.ofInputStream());
    var type = response.headers().firstValue("Content-Type").orElse("");
    try (var in = response.body()) {
      var read = type.startsWith("text/event-stream") ? in.readNBytes(1) : in.readAllBytes();
      return new Reply(
          response.statusCode(),
          type,
          response.headers().firstValue("Location").orElse(""),
          new String(read, UTF_8));
    }
  }

  /// Asks as the owner.
  Reply own(String method, String path, String body, String... more)
      throws IOException, InterruptedException {
    return ask(
        method,
        path,
        body,
        Stream.concat(Stream.of("Authorization", owner), Stream.of(more)).toArray(String[]::new));
  }

  /// The same of something that must go well, once the agent does not change the pool at the same
  /// moment.
  private Reply create(String method, String path, String body, String... more)
      throws IOException, InterruptedException {
    var reply = own(method, path, body, more);
    while (reply.status() == 409) {
      reply = own(method, path, body, more);
    }
    assertThat(reply.status()).as("%s %s: %s", method, path, reply.body()).isBetween(200, 299);
    return reply;
  }

  /// As a page of its console says where it is from.
  String origin() {
    return "http://127.0.0.1:" + port();
  }

  private int port() {
    return server.restAddress().getPort();
  }

  /// Sends a request byte by byte, as no client would, and returns all that comes back.
  String send(String request) throws IOException {
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), port())) {
      socket.setSoTimeout((int) TestTimeouts.HANG.toMillis());
      socket.getOutputStream().write(request.replace("{owner}", owner).getBytes(UTF_8));
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
  }

  // --- migrations

  /// Adds the system `rack`, and begins to move a volume between its pools. Returns the id.
  String beginMigration() throws IOException, InterruptedException {
    var text =
        create("GET", "/api/v1/configuration", "")
            .field("text")
            .replace("\nhosts:\n", "\nhosts:\n  - {name: rack, kind: fake}\n");
    create("PUT", "/api/v1/configuration", "{\"text\": %s}".formatted(Json.writeString(text)));
    create(
        "POST",
        "/api/v1/systems/rack/volumes",
        "{\"name\": \"maps\", \"pool\": \"upper\", \"sizeBytes\": 1048576}");
    return create(
            "POST",
            "/api/v1/migrations",
            "{\"system\": \"rack\", \"volume\": \"maps\", \"to\": \"rack\", \"pool\": \"lower\"}")
        .field("id");
  }

  /// The id of one that is under way.
  String anyMigration() throws IOException, InterruptedException {
    var all = (List<?>) tree(create("GET", "/api/v1/migrations", "").body());
    return String.valueOf(((Map<?, ?>) all.getFirst()).get("id"));
  }

  // --- people

  /// Adds a user and logs in.
  ///
  /// @return what the browser shows from then on: a cookie, and what changes need besides
  Browser join(String name, String role) throws IOException, InterruptedException {
    create(
        "POST",
        "/api/v1/users",
        "{\"name\": \"%s\", \"role\": \"%s\", \"password\": \"%s\"}"
            .formatted(name, role, PASSWORD));
    return logIn(name);
  }

  Browser logIn(String name) throws IOException, InterruptedException {
    var body = "{\"user\": \"%s\", \"password\": \"%s\"}".formatted(name, PASSWORD);
    var request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:%d/api/v1/session".formatted(port())))
            .header("Content-Type", "application/json")
            .POST(BodyPublishers.ofString(body))
            .build();
    var response = client.send(request, BodyHandlers.ofString());
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    var cookie = response.headers().firstValue("Set-Cookie").orElseThrow().split(";", 2)[0];
    return new Browser(cookie, String.valueOf(object(response.body()).get("csrf")));
  }

  /// What a browser has after it logged in.
  record Browser(String cookie, String csrf) {
    /// With all that a change needs.
    String[] whole() {
      return new String[] {"Cookie", cookie, "X-CSRF-Token", csrf};
    }

    /// As a page from elsewhere can have it sent.
    String[] cookieOnly() {
      return new String[] {"Cookie", cookie};
    }
  }

  /// Makes a token.
  Reply token(String role, String more) throws IOException, InterruptedException {
    return create(
        "POST", "/api/v1/tokens", "{\"name\": \"test\", \"role\": \"%s\"%s}".formatted(role, more));
  }

  // --- a little of everything

  /// Makes one of each thing that a path can name.
  ///
  /// @return what stands for `{…}` in paths
  Map<String, String> populate() throws IOException, InterruptedException {
    var pool = String.valueOf(first(awaitSome("/api/v1/systems/local/pools")).get("name"));
    var uuid = makeVolume("db");
    makeVolume("old");
    create("DELETE", "/api/v1/systems/local/volumes/old", "");
    create(
        "POST", "/api/v1/systems/local/snapshots", "{\"name\": \"db-empty\", \"origin\": \"db\"}");
    fill("db", 4096);
    create(
        "POST",
        "/api/v1/systems/local/snapshots",
        "{\"name\": \"db-before\", \"origin\": \"db\", \"tags\": [\"office\"]}");
    create(
        "POST",
        "/api/v1/systems/local/volumes",
        "{\"name\": \"large\", \"sizeBytes\": %d}".formatted(LARGE_BYTES));
    fill("large", LARGE_BYTES);
    create("POST", "/api/v1/policies/nightly/run", "");
    join("ada", "operator");
    var silence =
        create(
            "POST",
            "/api/v1/silences",
            "{\"matchers\": [\"host=\\\"db1\\\"\"], \"until\": \"2099-01-01T00:00:00Z\","
                + " \"comment\": \"it is new\"}");
    var report = create("POST", "/api/v1/reports", "{}");
    var text = object(create("GET", "/api/v1/configuration", "").body()).get("text");
    var alert = awaitAlert();
    awaitSome("/api/v1/forecasts");
    var names = new HashMap<String, String>();
    names.put("pool", pool);
    names.put("object", pool);
    names.put("volume", "db");
    names.put("uuid", uuid);
    var trim = Json.writeString(new Change.Trim(makeVolume("planned")));
    names.put("change", trim);
    names.put("plan", create("POST", "/api/v1/systems/local/plans", trim).field("id"));
    names.put("removed", "old");
    names.put("export", "db");
    names.put("snapshot", "db-before");
    names.put("earlier", "db-empty");
    names.put("system", "local");
    names.put("node", "datanode-1");
    names.put("bucket", "photos");
    names.put("file", "1");
    names.put("key", "backup");
    names.put("policy", "nightly");
    names.put("by", "anna");
    names.put("user", "ada");
    names.put("password", PASSWORD);
    names.put("token", token("viewer", "").field("id"));
    names.put("silence", silence.field("id"));
    names.put("report", report.field("id"));
    names.put("alert", String.valueOf(alert.get("id")));
    names.put("remedy", remedyOf(alert));
    names.put("version", "1");
    names.put("configuration", Json.writeString(text));
    names.put("task", beginTask());
    return names;
  }

  /// The alert of the pool's metadata, with a remedy.
  Map<?, ?> awaitAlert() {
    return await()
        .until(
            () ->
                ((List<?>) tree(create("GET", "/api/v1/alerts", "").body()))
                    .stream()
                        .<Map<?, ?>>map(alert -> (Map<?, ?>) alert)
                        .filter(alert -> "PoolMetadataFull".equals(alert.get("rule")))
                        .filter(alert -> !List.of().equals(alert.get("remedies")))
                        .findFirst(),
            Optional::isPresent)
        .orElseThrow();
  }

  /// The id of an alert's first remedy.
  static String remedyOf(Map<?, ?> alert) {
    return String.valueOf(((Map<?, ?>) ((List<?>) alert.get("remedies")).getFirst()).get("id"));
  }

  /// What is only there once the agent has looked around.
  private Reply awaitSome(String path) {
    return await().until(() -> create("GET", path, ""), reply -> !reply.body().equals("[]"));
  }

  private static Map<?, ?> first(Reply list) {
    return (Map<?, ?>) ((List<?>) tree(list.body())).getFirst();
  }

  private void fill(String volume, long lengthBytes) throws IOException {
    var socket = UnixDomainSocketAddress.of(server.nbdSocket().orElseThrow());
    try (var device = NbdClient.connect(socket, volume);
        var arena = Arena.ofConfined()) {
      device.write(0, arena.allocate(lengthBytes).fill((byte) 7));
      device.flush();
    }
  }

  /// Makes a volume, and returns its uuid.
  private String makeVolume(String name) throws IOException, InterruptedException {
    var made =
        create(
            "POST",
            "/api/v1/systems/local/volumes",
            "{\"name\": \"%s\", \"sizeBytes\": 1048576, \"tags\": [\"office\"]}".formatted(name));
    return String.valueOf(((List<?>) object(made.body()).get("created")).getFirst());
  }

  /// Puts something into the trash that has had its time there.
  ///
  /// @return what it was called
  String discard() throws IOException, InterruptedException {
    var name = "discarded-" + System.nanoTime();
    makeVolume(name);
    create("DELETE", "/api/v1/systems/local/volumes/%s?keepHours=0".formatted(name), "");
    return name;
  }

  /// Begins something that takes a moment.
  ///
  /// @return its id
  String beginTask() throws IOException, InterruptedException {
    return create("POST", "/api/v1/systems/local/volumes/large/trim", "", "Prefer", "respond-async")
        .field("id");
  }

  @Override
  public void close() throws IOException {
    client.close();
    server.close();
    provider.close();
  }
}
