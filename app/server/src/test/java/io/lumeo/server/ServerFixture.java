package io.lumeo.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.common.RetryWindow;
import io.lumeo.common.json.Json;
import io.lumeo.http.ApiRoute;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.storage.plan.Change;
import io.lumeo.testing.FakeOidcProvider;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.thin.volume.ThinVolumeManager;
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
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// A `lumeo up` server with one resource of each kind, and a client for it.
final class ServerFixture implements AutoCloseable {
  static final String PASSWORD = "correct horse battery";

  private static final long LARGE_BYTES = 128 << 20;

  /// A very low usage threshold, so that an alert fires.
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
        - {name: spare, volume: spare}
      channels: [{name: quiet, kind: command, command: [/bin/true]}]
      """;

  private final FakeOidcProvider provider = FakeOidcProvider.start();
  private final HttpClient client = HttpClient.newHttpClient();
  private final LumeoServer server;
  private final String owner;
  private final Path directory;

  /// Outside the pool's directory, which may hold no repository.
  private final Path backups = Files.createTempDirectory("backups");

  ServerFixture(Path directory) throws IOException {
    this.directory = directory;
    var own = new PoolDirectoryConfig(directory);
    own.read();
    Files.writeString(own.file(), Files.readString(own.file()) + MORE + vouching());
    server =
        LumeoServer.start(
            ServerOptions.onFreePorts(directory),
            pool ->
                Optional.of(
                    ServerAgentRuntime.open(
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

  ThinVolumeManager pool() {
    return server.volumes().volumes();
  }

  /// Returns the server's OpenAPI document.
  ApiDocument document() throws IOException, InterruptedException {
    return new ApiDocument(create("GET", "/api/v1/openapi.json", "").body());
  }

  // --- requests

  /// An HTTP response.
  ///
  /// @param type the `Content-Type`; empty if there is no body
  /// @param location the location of the created resource, or empty
  /// @param body the whole body, or the start of an endless stream
  record Reply(int status, String type, String location, String body) {
    String mediaType() {
      return type.split(";", 2)[0];
    }

    /// Returns a field of the JSON body.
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

  /// Sends a request with the given headers, as alternating names and values.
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

  /// Sends a request as the owner.
  Reply own(String method, String path, String body, String... more)
      throws IOException, InterruptedException {
    return ask(
        method,
        path,
        body,
        Stream.concat(Stream.of("Authorization", owner), Stream.of(more)).toArray(String[]::new));
  }

  /// Sends an owner request that must succeed, retrying on conflicts with the agent.
  Reply create(String method, String path, String body, String... more)
      throws IOException, InterruptedException {
    var reply = own(method, path, body, more);
    var retries = new RetryWindow(TestTimeouts.HANG, Duration.ofMillis(50));
    while (reply.status() == 409 && retries.awaitNextAttempt()) {
      System.err.printf("retrying %s %s after: %s%n", method, path, reply.body());
      reply = own(method, path, body, more);
    }
    assertThat(reply.status()).as("%s %s: %s", method, path, reply.body()).isBetween(200, 299);
    return reply;
  }

  /// Returns the lines of the endless event stream, which the caller must close.
  Stream<String> events() throws IOException, InterruptedException {
    var request =
        HttpRequest.newBuilder(URI.create(origin() + "/api/v1/events"))
            .header("Authorization", owner);
    return client.send(request.build(), BodyHandlers.ofLines()).body();
  }

  /// Returns the `Origin` that the web console sends.
  String origin() {
    return "http://127.0.0.1:" + port();
  }

  private int port() {
    return server.restAddress().getPort();
  }

  /// Sends a raw request and returns the raw response.
  String send(String request) throws IOException {
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), port())) {
      socket.setSoTimeout((int) TestTimeouts.HANG.toMillis());
      socket.getOutputStream().write(request.replace("{owner}", owner).getBytes(UTF_8));
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
  }

  // --- migrations

  /// Adds the system `rack`, starts a migration between its pools and returns the migration ID.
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

  /// Returns the ID of a migration in progress.
  String anyMigration() throws IOException, InterruptedException {
    var all = (List<?>) tree(create("GET", "/api/v1/migrations", "").body());
    return String.valueOf(((Map<?, ?>) all.getFirst()).get("id"));
  }

  /// Gives the served pool a replica of `atlas`, a new volume of the system that [#beginMigration]
  /// has added.
  void addReplica() throws IOException, InterruptedException {
    var rack = "/api/v1/systems/rack";
    create(
        "POST",
        rack + "/volumes",
        "{\"name\": \"atlas\", \"pool\": \"upper\", \"sizeBytes\": 1048576}");
    create(
        "POST",
        rack + "/snapshots",
        "{\"name\": \"first\", \"origin\": \"atlas\", \"readOnly\": true}");
    create("POST", rack + "/snapshots/atlas@first/copy", "{\"system\": \"local\"}");
  }

  // --- users

  /// Adds a user and logs in.
  ///
  /// @return the session cookie and CSRF token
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

  /// The credentials of a browser session.
  record Browser(String cookie, String csrf) {
    /// Returns all headers required for a change.
    String[] whole() {
      return new String[] {"Cookie", cookie, "X-CSRF-Token", csrf};
    }

    /// Returns only the cookie, as in a cross-site request.
    String[] cookieOnly() {
      return new String[] {"Cookie", cookie};
    }
  }

  /// Creates a token.
  Reply token(String role, String more) throws IOException, InterruptedException {
    return create(
        "POST", "/api/v1/tokens", "{\"name\": \"test\", \"role\": \"%s\"%s}".formatted(role, more));
  }

  // --- sample resources

  /// Creates one resource of each kind that a path can name.
  ///
  /// @return the values of the `{…}` path parameters
  Map<String, String> populate() throws IOException, InterruptedException {
    var served = first(awaitSome("/api/v1/systems/local/pools"));
    var pool = String.valueOf(served.get("name"));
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
    names.put("poolUuid", String.valueOf(served.get("uuid")));
    names.put("object", pool);
    names.put("volume", "db");
    names.put("uuid", uuid);
    var trim = Json.writeString(new Change.Trim(makeVolume("planned")));
    names.put("change", trim);
    names.put("plan", create("POST", "/api/v1/systems/local/plans", trim).field("id"));
    names.put("removed", "old");
    names.put("replica", "atlas");
    names.put("export", "db");
    names.put("snapshot", "db-before");
    names.put("earlier", "db-empty");
    names.put("system", "local");
    names.put("node", "datanode-1");
    names.put("bucket", "photos");
    names.put("file", "1");
    names.put("key", "backup");
    names.put("policy", "nightly");
    names.put("rule", "spare");
    names.put("channel", "quiet");
    names.put("by", "anna");
    names.put("repository", "vault");
    names.put("address", addRepository().toString());
    names.put("backup", backUp("db-empty"));
    names.put("user", "ada");
    names.put("password", PASSWORD);
    names.put("token", token("viewer", "").field("id"));
    names.put("silence", silence.field("id"));
    names.put("report", report.field("id"));
    names.put("alert", String.valueOf(alert.get("id")));
    names.put("remedy", remedyOf(alert));
    names.put("version", create("GET", "/api/v1/configuration", "").field("version"));
    names.put("configuration", Json.writeString(text));
    names.put("task", beginTask());
    return names;
  }

  /// Where a repository can be created.
  Path repositoryAddress(String name) {
    return backups.resolve(name);
  }

  /// Adds the repository `vault` and returns its directory.
  Path addRepository() throws IOException, InterruptedException {
    var address = repositoryAddress("vault");
    create(
        "POST",
        "/api/v1/repositories",
        Json.writeString(
            Map.of("name", "vault", "address", address.toString(), "password", PASSWORD)));
    return address;
  }

  /// Backs up a volume or snapshot to `vault` and returns the backup's ID.
  String backUp(String volume) throws IOException, InterruptedException {
    var reply =
        create(
            "POST",
            "/api/v1/repositories/vault/backups",
            Json.writeString(Map.of("system", "local", "volume", volume)));
    return String.valueOf(Json.at(tree(reply.body()), "backup", "id"));
  }

  /// Waits for the pool metadata alert and its remedy.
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

  /// Waits for data that appears after the agent's first poll.
  private Reply awaitSome(String path) {
    return await().until(() -> create("GET", path, ""), reply -> !reply.body().equals("[]"));
  }

  private static Map<?, ?> first(Reply list) {
    return (Map<?, ?>) ((List<?>) tree(list.body())).getFirst();
  }

  void fill(String volume, long lengthBytes) throws IOException {
    var socket = UnixDomainSocketAddress.of(server.nbdSocket().orElseThrow());
    try (var device = NbdClient.connect(socket, volume);
        var arena = Arena.ofConfined()) {
      device.write(0, arena.allocate(lengthBytes).fill((byte) 7));
      device.flush();
    }
  }

  /// Creates a volume and returns its UUID.
  private String makeVolume(String name) throws IOException, InterruptedException {
    var made =
        create(
            "POST",
            "/api/v1/systems/local/volumes",
            "{\"name\": \"%s\", \"sizeBytes\": 1048576, \"tags\": [\"office\"]}".formatted(name));
    return String.valueOf(((List<?>) object(made.body()).get("created")).getFirst());
  }

  /// Creates a trash entry. It has not expired, or the agent would purge it at once.
  ///
  /// @return its original name
  String discard() throws IOException, InterruptedException {
    var name = "discarded-" + System.nanoTime();
    makeVolume(name);
    create("DELETE", "/api/v1/systems/local/volumes/%s".formatted(name), "");
    return name;
  }

  /// Starts a short task.
  ///
  /// @return the task ID
  String beginTask() throws IOException, InterruptedException {
    return create("POST", "/api/v1/systems/local/volumes/large/trim", "", "Prefer", "respond-async")
        .field("id");
  }

  @Override
  public void close() throws IOException {
    client.close();
    server.close();
    provider.close();
    try (var files = Files.exists(backups) ? Files.walk(backups) : Stream.<Path>empty()) {
      for (var file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }
}
