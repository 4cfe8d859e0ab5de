package io.lumeo.rest;

import io.lumeo.accounts.AccountService;
import io.lumeo.agent.ManagedHost;
import io.lumeo.commands.LocalCommandRunner;
import io.lumeo.common.json.Json;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.pools.IoCountersView;
import io.lumeo.pools.NbdExportView;
import io.lumeo.pools.PoolConnector;
import io.lumeo.pools.PoolHandle;
import io.lumeo.pools.PoolStorageSystem;
import io.lumeo.rest.operations.RestEndpointRegistry;
import io.lumeo.service.client.OwnerAccessToken;
import io.lumeo.service.server.StorageSystemRegistry;
import io.lumeo.state.StateDatabase;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;

/// A real server with a small pool, accounts and a state file, and a client of it.
final class RestApiFixture implements AutoCloseable {
  static final long MIB = 1L << 20;

  private static final NbdExportView EXPORT =
      new NbdExportView(
          "v", "nbd+unix:///v?socket=s", null, MIB, false, 0, List.of(), IoCountersView.NONE);

  final HttpClient http = HttpClient.newHttpClient();
  final List<RequestAuditEvent> auditEvents = new CopyOnWriteArrayList<>();
  final ServerEventBus events = new ServerEventBus();
  final StateDatabase database;
  final AccountService accounts;
  final TaskManager tasks;
  final OwnerAccessToken token;
  final PoolHandle volumes;
  final RestServer server;

  RestApiFixture(Path directory) throws IOException {
    this(directory, UnaryOperator.identity(), UnaryOperator.identity());
  }

  /// @param pool replaces the served pool
  /// @param more additional server settings
  RestApiFixture(
      Path directory, UnaryOperator<PoolHandle> pool, UnaryOperator<RestServer.Builder> more)
      throws IOException {
    var files = PoolFiles.in(directory);
    var format = new ThinVolumeManager.FormatOptions(64 << 10, 64 * MIB, 0, PoolOptions.DEFAULT);
    volumes =
        new PoolHandle(
            files.metadata().toFile().exists()
                ? ThinVolumeManager.open(files, null)
                : ThinVolumeManager.create(files, format),
            () -> List.of(EXPORT));
    database = StateDatabase.open(directory.resolve("state.db"));
    accounts = AccountService.open(database, Clock.systemUTC());
    tasks = TaskManager.open(database, events, Clock.systemUTC());
    token = OwnerAccessToken.readOrCreate(directory);
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    server =
        more.apply(
                serving(
                        RestServer.builder(address, token, "test", "0.0"),
                        pool.apply(volumes.nonClosingView()),
                        directory)
                    .accounts(accounts)
                    .tasks(tasks)
                    .events(events)
                    .state(database, Clock.systemUTC())
                    .auditor(auditEvents::add))
            .start();
  }

  /// Serves a pool as the system `local`, as a server without an agent does.
  ///
  /// @param pool a handle whose `close` leaves the pool open
  static RestServer.Builder serving(RestServer.Builder http, PoolHandle pool, Path directory) {
    var access =
        new PoolConnector() {
          @Override
          public PoolHandle connect() {
            return pool;
          }

          @Override
          public List<String> options() {
            return List.of("--dir", directory.toString());
          }
        };
    var state = directory.resolve("state");
    var host =
        new ManagedHost(
            new HostSettings("local", new HostSettings.LumeoPool(directory)),
            new PoolStorageSystem("local", access, state, Clock.systemUTC(), new Random()),
            LocalCommandRunner.direct());
    var systems = new StorageSystemRegistry(Optional.empty(), Optional.of(host), state);
    return http.pool(pool).resources(RestEndpointRegistry.ofStorage(systems, Optional.of(pool)));
  }

  String uri(String path) {
    return "http://127.0.0.1:" + server.address().getPort() + path;
  }

  /// Sends a request; `headers` alternates names and values.
  HttpResponse<String> send(String method, String path, String body, String... headers)
      throws IOException, InterruptedException {
    return http.send(request(method, path, body, headers), HttpResponse.BodyHandlers.ofString());
  }

  /// Returns the status without waiting for the body.
  int status(String method, String path, String body, String... headers)
      throws IOException, InterruptedException {
    var response =
        http.send(request(method, path, body, headers), HttpResponse.BodyHandlers.ofInputStream());
    response.body().close();
    return response.statusCode();
  }

  private HttpRequest request(String method, String path, String body, String... headers) {
    var request =
        HttpRequest.newBuilder(URI.create(uri(path)))
            .timeout(TestTimeouts.HANG)
            .method(method, HttpRequest.BodyPublishers.ofString(body));
    if (!body.isEmpty()) {
      request.header("Content-Type", "application/json");
    }
    if (headers.length > 0) {
      request.headers(headers);
    }
    return request.build();
  }

  /// Sends a request with the owner's token.
  HttpResponse<String> sendAsOwner(String method, String path, String body, String... headers)
      throws IOException, InterruptedException {
    var all = new String[headers.length + 2];
    System.arraycopy(headers, 0, all, 2, headers.length);
    all[0] = "Authorization";
    all[1] = token.authorization();
    return send(method, path, body, all);
  }

  static Object tree(HttpResponse<String> response) throws IOException {
    return Json.read(response.body().getBytes(StandardCharsets.UTF_8));
  }

  static Map<?, ?> json(HttpResponse<String> response) throws IOException {
    return (Map<?, ?>) tree(response);
  }

  @Override
  public void close() throws IOException {
    http.close();
    server.close();
    volumes.close();
    database.close();
  }
}
