package io.lumeo.server;

import io.lumeo.agent.change.AuditIntent;
import io.lumeo.agent.process.SystemdWatchdogKeepalive;
import io.lumeo.audit.AuditResult;
import io.lumeo.block.StorageException;
import io.lumeo.cli.BuildVersion;
import io.lumeo.http.ApiRoute;
import io.lumeo.rest.RestServer;
import io.lumeo.rest.operations.PoolMoveEndpoints;
import io.lumeo.rest.operations.RestEndpointRegistry;
import io.lumeo.service.client.NetworkNamespace;
import io.lumeo.service.client.OwnerAccessToken;
import io.lumeo.service.client.RunningServerInfo;
import io.lumeo.service.client.ServedPoolMarker;
import io.lumeo.service.config.PoolConfigFiles;
import io.lumeo.service.move.ServedPoolMover;
import io.lumeo.service.server.ServedPoolService;
import io.lumeo.service.server.StorageSystemRegistry;
import io.lumeo.thin.volume.PoolFiles;
import java.io.Closeable;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// The part of a [LumeoServer] that uses the files in its directory: the API, the console and the
/// agent. It is replaced when the pool moves.
final class ManagementServer {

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
  private ManagementServer(
      Path directory,
      InetSocketAddress address,
      Optional<ServedPool> pool,
      Optional<ServerAgentRuntime> operations,
      Optional<DiskFullChangeRejector> full,
      ServedPoolMover mover)
      throws IOException {
    this.directory = directory;
    this.pool = pool;
    this.operations = operations;
    this.full = full;
    full.map(DiskFullChangeRejector::warning)
        .or(() -> operations.flatMap(ServerAgentRuntime::warning))
        .ifPresent(warnings::add);
    var instance = UUID.randomUUID().toString();
    this.rest = startRest(address, instance, mover);
    this.self = describe(instance);
    try {
      announce();
      writeServedMarker();
    } catch (IOException | RuntimeException e) {
      rest.close();
      throw e;
    }
  }

  static ManagementServer start(
      Path directory,
      InetSocketAddress rest,
      Optional<ServedPool> pool,
      ServerAgentRuntime.Factory factory,
      ServedPoolMover mover)
      throws IOException {
    Optional<ServerAgentRuntime> operations;
    try {
      operations = factory.open(pool);
    } catch (StorageException.OutOfSpace e) {
      if (pool.isEmpty()) {
        throw e;
      }
      var full = new DiskFullChangeRejector(String.valueOf(e.getMessage()));
      return new ManagementServer(
          directory, rest, pool, Optional.empty(), Optional.of(full), mover);
    }
    try {
      return new ManagementServer(directory, rest, pool, operations, Optional.empty(), mover);
    } catch (IOException | RuntimeException e) {
      if (operations.isPresent()) {
        LumeoServer.close(operations.get(), e);
      }
      throw e;
    }
  }

  private RestServer startRest(InetSocketAddress address, String instance, ServedPoolMover mover)
      throws IOException {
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
    pool.ifPresent(served ->
        http.resources(
            new PoolMoveEndpoints(new ServedPoolService(systems, served.volumes()), mover)));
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
    var tcp = pool.flatMap(ServedPool::nbdAddress);
    return new RunningServerInfo(
        instance,
        ProcessHandle.current().pid(),
        restAddress().getAddress().getHostAddress(),
        restAddress().getPort(),
        pool.flatMap(ServedPool::nbdSocket).map(Path::toString).orElse(null),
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
  void startManagement() {
    operations.ifPresent(ServerAgentRuntime::start);
    if (operations.isEmpty()) {
      var status = full.map(DiskFullChangeRejector::warning).orElse("serving without an agent");
      standby = Optional.of(SystemdWatchdogKeepalive.start(status));
    }
  }

  void recordEvent(AuditIntent intent, AuditResult result, String description) throws IOException {
    if (operations.isPresent()) {
      operations.get().recordEvent(intent, result, description);
    }
  }

  /// Start-up warnings, one line each.
  List<String> warnings() {
    return List.copyOf(warnings);
  }

  /// The owner's one-time sign-in link, valid for ten minutes, if there is no other account yet.
  Optional<String> initialLoginLink() {
    return operations.flatMap(ServerAgentRuntime::initialLoginLink);
  }

  /// The TLS address for remote clients, if enabled.
  Optional<InetSocketAddress> remoteAddress() {
    return rest.tlsAddress();
  }

  List<ApiRoute> routes() {
    return rest.routes();
  }

  /// The REST listen address.
  InetSocketAddress restAddress() {
    return rest.address();
  }

  /// Finishes running operations, and closes `owned` before the state. Everything is closed even if
  /// something fails.
  ///
  /// @param isRestart whether the process goes on
  void close(Closeable owned, boolean isRestart) throws IOException {
    try (var _ = operations.orElse(null);
        owned;
        var _ = (Closeable) this::removeServedMarker;
        var _ = (Closeable) () -> self.remove(directory)) {
      standby.ifPresent(SystemdWatchdogKeepalive::close);
      rest.close();
      operations.ifPresent(
          isRestart ? ServerAgentRuntime::stopForRestart : ServerAgentRuntime::stop);
    }
  }
}
