package io.lumeo.service.client;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.http.ErrorResponse;
import io.lumeo.nbd.SocketAddressFormatter;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.pools.NbdExportView;
import io.lumeo.pools.PoolHandle;
import io.lumeo.pools.PoolStatusLineView;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemView;
import io.lumeo.service.client.RemoteDriverMessages.LoginLinkView;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The REST client for the server of a pool directory. It authenticates with the owner's token and
/// converts responses to records and exceptions. Thread-safe.
///
/// While waiting, it sends periodic liveness checks, which even a busy server answers immediately.
/// Long operations have no timeout as long as these succeed.
public final class PoolServerClient {
  static final String SYSTEM = "/api/v1/systems/" + RemoteDriverMessages.OWN;

  /// The number of items requested per page.
  static final int PAGE_SIZE = 5000;

  private final RunningServerInfo server;
  private final PoolServerTransport http;
  private final UserPrincipal owner;

  /// For reads: they may wait for a change, but not forever.
  private final ReadTimeout queryTimeout;

  /// For long operations such as deleting and trimming: no limit.
  private final ReadTimeout operationTimeout;

  /// @param probeInterval the idle time between liveness checks
  /// @param limit the timeout of a query to a live server
  /// @param healthTimeout the timeout of a liveness check
  PoolServerClient(
      RunningServerInfo server,
      OwnerAccessToken token,
      Duration probeInterval,
      Duration limit,
      Duration healthTimeout) {
    this.server = server;
    this.owner = token.owner();
    this.http = new PoolServerTransport(server.rest(), token);
    this.queryTimeout =
        new ReadTimeout(probeInterval, limit, () -> server.requireAlive(healthTimeout));
    this.operationTimeout =
        new ReadTimeout(probeInterval, null, () -> server.requireAlive(healthTimeout));
  }

  /// The client of a directory's server, if one is [running][RunningServerInfo#find].
  ///
  /// @throws StorageException.Unsupported if the server runs another version
  /// @throws IOException if the server does not respond or its token cannot be read
  public static Optional<PoolServerClient> find(Path directory) throws IOException {
    var server = RunningServerInfo.find(directory);
    if (server.isPresent()) {
      server.get().requireSameVersion(directory);
    }
    return server.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new PoolServerClient(
                server.get(),
                OwnerAccessToken.read(directory),
                Duration.ofSeconds(3),
                Duration.ofMinutes(2),
                RunningServerInfo.HEALTH_TIMEOUT));
  }

  /// Asks the listener for its identity, without sending a token.
  static HealthView health(InetSocketAddress address, Duration limit) throws IOException {
    var response =
        new PoolServerTransport(address, null).send("GET", "/health", null, ReadTimeout.of(limit));
    return JsonRecordMapper.fromTree(response.body(), HealthView.class);
  }

  /// The URL of a new link that signs the server's owner in to the console.
  public String signInLink() throws StorageException {
    var path = post("/api/v1/links", null, LoginLinkView.class).path();
    return "http://" + SocketAddressFormatter.format(server.rest()) + path;
  }

  /// Reads a part of the pool's inventory. Unlike a storage system, it never opens the pool itself
  /// if the server has stopped.
  public Inventory inventory(InventoryScope scope) throws StorageException {
    return new RemotePoolStorageSystem(
            "local",
            this,
            _ -> {
              throw new AssertionError("an inventory inspects nothing");
            })
        .inventory(scope);
  }

  /// The server's components that have failed or are stuck.
  public List<Problem> faults() throws StorageException {
    return list("/api/v1/faults", ProblemView.class).stream()
        .map(view ->
            Problem.of(view.code(), view.subject(), view.detail()).withArguments(view.arguments()))
        .toList();
  }

  /// The kernel's status line of the pool.
  public PoolStatusLineView status() throws StorageException {
    return get(SYSTEM + "/pools/" + RemoteDriverMessages.OWN + "/status", PoolStatusLineView.class);
  }

  /// Runs a long operation on the served pool.
  ///
  /// @param verb the last part of its path
  /// @throws StorageException if it fails or is canceled
  public <T> T post(String verb, Object request, Class<T> type, ProgressMonitor progress)
      throws StorageException {
    return postWithProgress(
        SYSTEM + "/pools/" + RemoteDriverMessages.OWN + "/" + verb,
        request,
        type,
        verb + " the pool",
        progress);
  }

  /// Lists the NBD exports and their clients.
  public List<NbdExportView> exports() throws StorageException {
    var all = new ArrayList<NbdExportView>();
    for (var after = ""; ; after = all.getLast().name()) {
      var page =
          list(
              SYSTEM + "/exports?limit=" + PAGE_SIZE + "&after=" + encode(after),
              NbdExportView.class);
      all.addAll(page);
      if (page.size() < PAGE_SIZE) {
        return all;
      }
    }
  }

  /// Opens a volume over NBD, as any other client: the server counts it among its users. Its writes
  /// do not wait for space.
  ///
  /// @throws StorageException.Denied if the socket that the server names is another user's: the
  ///   caller may be able to open volumes there that the pool's owner cannot
  public NbdClient open(String name) throws IOException {
    var address =
        server
            .nbd()
            .orElseThrow(() ->
                new StorageException.Unsupported(
                    "cannot read '%s' because the server has NBD disabled; start it with --nbd unix"
                        .formatted(name)));
    var client = NbdClient.connect(address, PoolHandle.COMMAND_EXPORT_PREFIX + name);
    try {
      var user = client.serverUser().orElse(owner);
      if (!user.equals(owner)) {
        throw new StorageException.Denied(
            ("refusing to open '%s': the pool belongs to user %s, but its NBD socket is"
                    + " served by user %s; check who wrote its server.json")
                .formatted(name, owner.getName(), user.getName()));
      }
      return client;
    } catch (IOException e) {
      client.close();
      throw e;
    }
  }

  // --- requests

  <T> T get(String path, Class<T> type) throws StorageException {
    return exchange(
        false,
        () -> JsonRecordMapper.fromTree(body(http.send("GET", path, null, queryTimeout)), type));
  }

  <T> List<T> list(String path, Class<T> type) throws StorageException {
    return exchange(
        false,
        () ->
            JsonRecordMapper.listFromTree(body(http.send("GET", path, null, queryTimeout)), type));
  }

  /// Posts a short request.
  <T> T post(String path, @Nullable Object body, Class<T> type) throws StorageException {
    return exchange(
        false,
        () -> JsonRecordMapper.fromTree(body(http.send("POST", path, body, queryTimeout)), type));
  }

  /// Posts a long-running request. If `progress` cancels it, the server stops at its next safe
  /// point.
  <T> T postWithProgress(
      String path,
      @Nullable Object body,
      Class<T> type,
      String description,
      ProgressMonitor progress)
      throws StorageException {
    if (progress.isCancelled()) {
      throw new StorageException.Cancelled("stopped before it could " + description);
    }
    return exchange(
        true,
        () ->
            JsonRecordMapper.fromTree(
                body(http.postWithProgress(path, body, description, progress, operationTimeout)),
                type));
  }

  static String encode(String name) {
    return URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20");
  }

  private static @Nullable Object body(PoolServerTransport.Response response)
      throws StorageException, InvalidJsonException {
    if (response.status() >= 400) {
      throw ErrorResponseConverter.toFailure(
          JsonRecordMapper.fromTree(response.body(), ErrorResponse.class));
    }
    return response.body();
  }

  private interface Exchange<T> {
    T run() throws IOException;
  }

  /// Runs a request and converts transport errors to storage exceptions.
  private static <T> T exchange(boolean isWork, Exchange<T> exchange) throws StorageException {
    try {
      return exchange.run();
    } catch (InvalidJsonException e) {
      throw invalidResponse(e);
    } catch (StorageException e) {
      throw e; // the server's error, or a different server responded
    } catch (ConnectException e) {
      throw unreachable(false, e);
    } catch (SocketTimeoutException e) {
      throw unreachable(isWork, e);
    } catch (InterruptedIOException e) {
      throw new StorageException.Cancelled(String.valueOf(e.getMessage()));
    } catch (IOException e) {
      throw unreachable(isWork, e);
    }
  }

  private static StorageException unreachable(boolean mayHaveWorked, IOException cause) {
    return new StorageException.Unavailable(
        "the server is not responding (%s); check whether it is still running%s"
            .formatted(
                cause.getMessage(),
                mayHaveWorked ? ", and whether the change was applied before you retry" : ""),
        cause);
  }

  /// The server is at fault, so the advice for clients is left out.
  private static StorageException invalidResponse(InvalidJsonException cause) {
    return new StorageException.Unavailable(
        "invalid response from the server (%s); check that it runs the same Lumeo version"
            .formatted(cause.problem().detail()),
        cause);
  }
}
