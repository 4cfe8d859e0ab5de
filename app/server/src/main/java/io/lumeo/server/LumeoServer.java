package io.lumeo.server;

import io.lumeo.agent.process.SystemdWatchdogKeepalive;
import io.lumeo.block.StorageException;
import io.lumeo.cli.BuildVersion;
import io.lumeo.http.ApiRoute;
import io.lumeo.pools.PoolHandle;
import io.lumeo.rest.RestServer;
import io.lumeo.rest.operations.RestEndpointRegistry;
import io.lumeo.service.client.NetworkNamespace;
import io.lumeo.service.client.OwnerAccessToken;
import io.lumeo.service.client.RunningServerInfo;
import io.lumeo.service.client.ServedPoolMarker;
import io.lumeo.service.config.PoolConfigFiles;
import io.lumeo.service.server.StorageSystemRegistry;
import io.lumeo.thin.volume.PoolFiles;
import java.io.Closeable;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// The server process: it serves the API and the console over HTTP, and optionally a pool over NBD.
///
/// Components close in reverse order of their start: HTTP, so that no new request arrives; then the
/// agent; then NBD; then the pool, which commits and releases its locks.
public final class LumeoServer implements AutoCloseable {
  /// The interval at which the heap is trimmed: under load, metadata blocks are allocated at
  /// megabytes per second.
  public static final Duration HEAP_CHECK_INTERVAL = Duration.ofSeconds(1);

  private static final Logger LOG = System.getLogger(LumeoServer.class.getName());

  private final Path directory;
  private final Optional<ServedPool> pool;
  private final Optional<ServerAgentRuntime> operations;
  private final RestServer rest;
  private final RunningServerInfo self;

  /// Present if management was requested but could not start because a disk is full.
  private final Optional<DiskFullChangeRejector> full;

  private final List<String> warnings = new ArrayList<>();
  private volatile Optional<SystemdWatchdogKeepalive> standby = Optional.empty();

  /// Takes ownership of the open resources; the caller closes them if this fails.
  private LumeoServer(
      Path directory,
      InetSocketAddress address,
      Optional<ServedPool> pool,
      Optional<ServerAgentRuntime> operations,
      Optional<DiskFullChangeRejector> full)
      throws IOException {
    this.directory = directory;
    this.pool = pool;
    this.operations = operations;
    this.full = full;
    full.map(DiskFullChangeRejector::warning)
        .or(() -> operations.flatMap(ServerAgentRuntime::warning))
        .ifPresent(warnings::add);
    var instance = UUID.randomUUID().toString();
    this.rest = startRest(address, instance);
    this.self = describe(instance);
    try {
      announce();
      writeServedMarker();
    } catch (IOException | RuntimeException e) {
      rest.close();
      throw e;
    }
  }

  /// Opens or creates the pool and serves it, without a management runtime.
  ///
  /// @throws StorageException.Busy if the pool is open elsewhere or a port is in use
  public static LumeoServer start(ServerOptions options) throws IOException {
    return start(options, ServerAgentRuntime.Factory.none());
  }

  /// Starts the server with a management runtime, which is started later by [#startManagement].
  static LumeoServer start(ServerOptions options, ServerAgentRuntime.Factory factory)
      throws IOException {
    var pool = ServedPool.open(options);
    try {
      return start(options.directory(), options.rest(), Optional.of(pool), factory);
    } catch (IOException | RuntimeException e) {
      close(pool, e);
      throw e;
    }
  }

  /// Starts a server without a pool.
  ///
  /// @param directory holds the token and `server.json`; created if missing
  /// @throws IOException if the state cannot be opened or the address is in use
  public static LumeoServer start(
      Path directory, InetSocketAddress rest, ServerAgentRuntime.Factory factory)
      throws IOException {
    // Private, because any user who can open a lock file can also hold its lock.
    Files.createDirectories(
        directory,
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    return start(directory, rest, Optional.empty(), factory);
  }

  private static LumeoServer start(
      Path directory,
      InetSocketAddress rest,
      Optional<ServedPool> pool,
      ServerAgentRuntime.Factory factory)
      throws IOException {
    Optional<ServerAgentRuntime> operations;
    try {
      operations = factory.open(pool);
    } catch (StorageException.OutOfSpace e) {
      if (pool.isEmpty()) {
        throw e;
      }
      var full = new DiskFullChangeRejector(String.valueOf(e.getMessage()));
      return new LumeoServer(directory, rest, pool, Optional.empty(), Optional.of(full));
    }
    try {
      return new LumeoServer(directory, rest, pool, operations, Optional.empty());
    } catch (IOException | RuntimeException e) {
      if (operations.isPresent()) {
        close(operations.get(), e);
      }
      throw e;
    }
  }

  /// Closes the resources of an aborted startup; failures to close are reported too.
  static void close(Closeable begun, Exception failure) {
    try {
      begun.close();
    } catch (IOException again) {
      failure.addSuppressed(again);
    }
  }

  private RestServer startRest(InetSocketAddress address, String instance) throws IOException {
    var http = RestServer.builder(address, token(), instance, BuildVersion.current());
    pool.ifPresent(served -> http.pool(served.volumes()));
    // A configuration that does not name the pool may call another system 'local'.
    var name = operations.isPresent() ? "served" : "local";
    var own = pool.map(served -> ServerAgentRuntime.unconfigured(name, directory, served));
    var state = directory.resolve(PoolConfigFiles.STATE);
    var systems =
        operations.isPresent()
            ? operations.get().attach(http, own, state)
            : new StorageSystemRegistry(Optional.empty(), own, state);
    http.resources(RestEndpointRegistry.ofStorage(systems, pool.map(ServedPool::volumes)));
    full.ifPresent(http::auditor);
    return http.start();
  }

  private OwnerAccessToken token() throws IOException {
    try {
      return OwnerAccessToken.readOrCreate(directory);
    } catch (IOException e) {
      if (!DiskFullChangeRejector.isCauseOf(e)) {
        throw e;
      }
      warnings.add("the owner cannot use the API: no space for a token file in " + directory);
      return OwnerAccessToken.ephemeral(directory);
    }
  }

  /// Lets commands find this server. NBD clients do not need that.
  private void announce() throws IOException {
    try {
      self.write(directory);
    } catch (IOException e) {
      if (!DiskFullChangeRejector.isCauseOf(e)) {
        throw e;
      }
      warnings.add(
          "CLI commands will not find this server: no space for server.json in %s"
              .formatted(directory));
    }
  }

  private RunningServerInfo describe(String instance) {
    var tcp = nbdAddress();
    return new RunningServerInfo(
        instance,
        ProcessHandle.current().pid(),
        restAddress().getAddress().getHostAddress(),
        restAddress().getPort(),
        nbdSocket().map(Path::toString).orElse(null),
        tcp.map(address ->
                pool.flatMap(ServedPool::nbdName).orElse(address.getAddress().getHostAddress()))
            .orElse(null),
        tcp.map(InetSocketAddress::getPort).orElse(null),
        BuildVersion.current(),
        Instant.now(),
        NetworkNamespace.CURRENT);
  }

  private Optional<PoolFiles> filesElsewhere() {
    return pool.map(ServedPool::files).filter(files -> !files.equals(PoolFiles.in(directory)));
  }

  /// A missing marker only makes errors less helpful for commands that name the pool by its files,
  /// so serving continues.
  private void writeServedMarker() {
    var files = filesElsewhere();
    if (files.isEmpty()) {
      return;
    }
    try {
      ServedPoolMarker.write(files.get(), directory, self);
    } catch (IOException e) {
      LOG.log(
          Level.WARNING,
          "cannot write the marker file that identifies this server next to the pool files: {0}",
          e.toString());
    }
  }

  private void removeServedMarker() throws IOException {
    var files = filesElsewhere();
    if (files.isPresent()) {
      ServedPoolMarker.remove(files.get());
    }
  }

  /// Starts operations, if configured. Waiting for the listeners does not include this.
  public void startManagement() {
    operations.ifPresent(ServerAgentRuntime::start);
    if (operations.isEmpty()) {
      var status = full.map(DiskFullChangeRejector::warning).orElse("serving without an agent");
      standby = Optional.of(SystemdWatchdogKeepalive.start(status));
    }
  }

  /// Start-up warnings, one line each.
  public List<String> warnings() {
    return List.copyOf(warnings);
  }

  /// The owner's one-time sign-in link, valid for ten minutes, if there is no other account yet.
  public Optional<String> initialLoginLink() {
    return operations.flatMap(ServerAgentRuntime::initialLoginLink);
  }

  /// The TLS address for remote clients, if enabled.
  Optional<InetSocketAddress> remoteAddress() {
    return rest.tlsAddress();
  }

  /// A volume's URI on the Unix socket, if enabled.
  public Optional<String> socketUri(String volume) {
    return pool.flatMap(served -> served.socketUri(volume));
  }

  /// A volume's URI on TCP, if enabled.
  public Optional<String> tcpUri(String volume) {
    return pool.flatMap(served -> served.tcpUri(volume));
  }

  /// Whether this startup created the pool.
  public boolean createdPool() {
    return pool.map(ServedPool::isNew).orElse(false);
  }

  /// The pool, as the commands and resources see it.
  ///
  /// @throws java.util.NoSuchElementException if it has none
  public PoolHandle volumes() {
    return pool.orElseThrow().volumes();
  }

  /// The pool's files.
  ///
  /// @throws java.util.NoSuchElementException if there is no pool
  public PoolFiles files() {
    return pool.orElseThrow().files();
  }

  /// The NBD Unix socket, if enabled.
  public Optional<Path> nbdSocket() {
    return pool.flatMap(ServedPool::nbdSocket);
  }

  /// The NBD TCP address, if enabled.
  public Optional<InetSocketAddress> nbdAddress() {
    return pool.flatMap(ServedPool::nbdAddress);
  }

  List<ApiRoute> routes() {
    return rest.routes();
  }

  /// The REST listen address.
  public InetSocketAddress restAddress() {
    return rest.address();
  }

  /// Finishes running operations, commits, and closes the pool. Every component is closed even if
  /// an earlier one fails.
  @Override
  public void close() throws IOException {
    try (var _ = operations.orElse(null);
        var _ = pool.orElse(null);
        var _ = (Closeable) this::removeServedMarker;
        var _ = (Closeable) () -> self.remove(directory)) {
      standby.ifPresent(SystemdWatchdogKeepalive::close);
      pool.ifPresent(ServedPool::failWaitingWrites);
      rest.close();
      operations.ifPresent(ServerAgentRuntime::stop);
    }
  }
}
