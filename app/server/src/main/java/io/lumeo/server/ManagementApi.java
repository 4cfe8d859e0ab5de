package io.lumeo.server;

import io.lumeo.agent.ManagedHost;
import io.lumeo.block.StorageException;
import io.lumeo.common.BuildVersion;
import io.lumeo.common.supervisor.ComponentSupervisor;
import io.lumeo.common.supervisor.SupervisedComponent;
import io.lumeo.configuration.settings.ServerSettings;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.TlsCertificateFiles;
import io.lumeo.problem.Problem;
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
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

/// The HTTP side of a [ManagementServer]: its listeners, the owner's token and `server.json`. Each
/// `check` method is the action of one supervised component.
///
/// Commands find the API through `server.json`. While its address is taken it therefore listens on
/// a free loopback port, and they keep working. Thread-safe.
final class ManagementApi implements Closeable {
  private static final System.Logger LOG = System.getLogger(ManagementApi.class.getName());

  private final Path directory;
  private final Optional<ServedPool> pool;
  private final ServedPoolMover mover;
  private final Supplier<List<Problem>> faults;
  private final String instance = UUID.randomUUID().toString();
  private final Instant startedAt = Instant.now().truncatedTo(ChronoUnit.MILLIS);
  private final OwnerAccessToken unusableToken;

  private volatile OwnerAccessToken token;
  private volatile InetSocketAddress wanted;
  private volatile InetSocketAddress address;
  private volatile Optional<Endpoints> current = Optional.empty();
  private boolean isClosed; // guarded by this

  /// The routes of one agent, or those that need none.
  private static final class Endpoints {
    final RestServer rest;
    final Optional<ServerSettings> remote;
    volatile Optional<InetSocketAddress> remoteAddress = Optional.empty();

    Endpoints(RestServer rest, Optional<ServerSettings> remote) {
      this.rest = rest;
      this.remote = remote;
    }
  }

  /// @param wanted the local address; port 0 selects a free port, which is then kept
  ManagementApi(
      Path directory,
      InetSocketAddress wanted,
      Optional<ServedPool> pool,
      ServedPoolMover mover,
      Supplier<List<Problem>> faults)
      throws IOException {
    this.directory = directory;
    this.wanted = wanted;
    this.address = wanted;
    this.pool = pool;
    this.mover = mover;
    this.faults = faults;
    this.unusableToken = OwnerAccessToken.ephemeral(directory);
    this.token = unusableToken;
  }

  /// Replaces the routes with those of an agent.
  void serve(ServerAgentRuntime runtime) throws IOException {
    var http = builder();
    // A configuration that does not name the pool may call another system 'local'.
    replace(http, runtime.attach(http, ownSystem("served"), poolState()), runtime.remoteSettings());
  }

  /// Replaces the routes with those of the pool, for its owner only.
  void serveWithoutAgent() throws IOException {
    servePool(builder(), ownSystem("local"));
  }

  /// As [#serveWithoutAgent], while the agent cannot be opened.
  void serveWithoutState(UnauditedChangeRejector rejector) throws IOException {
    servePool(
        builder().auditor(rejector).withoutState(),
        ownSystem("local").map(own -> own.with(rejector.guard(own.system(), directory))));
  }

  private void servePool(RestServer.Builder http, Optional<ManagedHost> own) throws IOException {
    replace(http, new StorageSystemRegistry(Optional.empty(), own, poolState()), Optional.empty());
  }

  /// Listens on the wanted address.
  ///
  /// @param auditor for the case that no agent has started the API yet
  synchronized void checkListener(UnauditedChangeRejector auditor) throws IOException {
    if (current.isEmpty()) {
      serveWithoutState(auditor);
    }
    if (!address.equals(wanted)) {
      try {
        address = current.orElseThrow().rest.listen(wanted, null);
      } catch (StorageException.Busy e) {
        throw new StorageException.Busy(
            "%s; meanwhile it listens on port %d".formatted(e.getMessage(), address.getPort()));
      }
    }
  }

  /// Listens for other machines. That needs the accounts, and so an agent.
  void checkTlsListener() throws IOException {
    var endpoints = current.filter(it -> it.remote.isPresent()).orElse(null);
    if (endpoints == null) {
      return;
    }
    var settings = endpoints.remote.orElseThrow();
    var tls = settings.tls().orElseThrow();
    SupervisedComponent.using(
        "the files %s and %s, and DNS".formatted(tls.certificate(), tls.key()));
    var files = new TlsCertificateFiles(tls.certificate(), tls.key());
    var _ = files.readEntry();
    if (endpoints.remoteAddress.isEmpty()) {
      var remote = ServerOptions.address(settings.listen().toString());
      synchronized (this) {
        if (current.equals(Optional.of(endpoints))) {
          endpoints.remoteAddress = Optional.of(endpoints.rest.listen(remote, files));
        }
      }
    }
  }

  /// Accepts exactly the token in the file, and none while that is damaged or exposed.
  void checkToken() throws IOException {
    try {
      token = OwnerAccessToken.readOrCreate(directory);
    } catch (IOException e) {
      token = unusableToken;
      throw inDirectory(directory, e);
    }
  }

  /// Keeps `server.json` current.
  synchronized void checkServerInfo() throws IOException {
    var self = describe();
    if (current.isPresent() && !RunningServerInfo.recorded(directory).equals(Optional.of(self))) {
      try {
        self.write(directory);
      } catch (IOException e) {
        throw inDirectory(directory, e);
      }
      writeServedMarker(self);
    }
  }

  /// The local address, which differs from the wanted one while that is taken.
  InetSocketAddress address() {
    return address;
  }

  InetSocketAddress wantedAddress() {
    return wanted;
  }

  Optional<InetSocketAddress> remoteAddress() {
    return current.flatMap(endpoints -> endpoints.remoteAddress);
  }

  List<ApiRoute> routes() {
    return current.orElseThrow().rest.routes();
  }

  /// Finishes running requests, and removes the files that point to this server.
  @Override
  public synchronized void close() throws IOException {
    isClosed = true;
    stopListening();
    describe().remove(directory);
    var files = filesElsewhere();
    if (files.isPresent()) {
      ServedPoolMarker.remove(files.get());
    }
  }

  /// Adds the directory to an error of the operating system, which may name no file.
  static IOException inDirectory(Path directory, IOException failure) {
    return failure instanceof StorageException
        ? failure
        : new IOException(
            "cannot write in %s: %s".formatted(directory, ComponentSupervisor.reasonOf(failure)),
            failure);
  }

  private RestServer.Builder builder() {
    return RestServer.builder(wanted, token, instance, BuildVersion.current())
        .token(() -> token)
        .faults(faults);
  }

  private Optional<ManagedHost> ownSystem(String name) {
    return pool.map(served -> ServerAgentRuntime.unconfigured(name, directory, served));
  }

  private Path poolState() {
    return directory.resolve(PoolConfigFiles.STATE);
  }

  private synchronized void replace(
      RestServer.Builder http, StorageSystemRegistry systems, Optional<ServerSettings> remote)
      throws IOException {
    if (isClosed) {
      throw new IOException("the server is stopping");
    }
    http.resources(RestEndpointRegistry.ofStorage(systems, pool.map(ServedPool::volumes)));
    pool.ifPresent(served ->
        http.pool(served.volumes())
            .resources(
                new PoolMoveEndpoints(new ServedPoolService(systems, served.volumes()), mover)));
    stopListening();
    RestServer rest;
    try {
      rest = http.startOn(wanted);
      wanted = rest.address();
    } catch (StorageException.Busy _) { // checkListener reports it
      rest = http.startOn(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    }
    address = rest.address();
    current = Optional.of(new Endpoints(rest, remote));
  }

  private void stopListening() {
    var old = current;
    current = Optional.empty();
    old.ifPresent(endpoints -> endpoints.rest.close());
  }

  private RunningServerInfo describe() {
    var tcp = pool.flatMap(ServedPool::nbdAddress);
    return new RunningServerInfo(
        instance,
        ProcessHandle.current().pid(),
        address.getAddress().getHostAddress(),
        address.getPort(),
        pool.flatMap(ServedPool::nbdSocket).map(Path::toString).orElse(null),
        tcp.map(bound ->
                pool.flatMap(ServedPool::nbdName).orElse(bound.getAddress().getHostAddress()))
            .orElse(null),
        tcp.map(InetSocketAddress::getPort).orElse(null),
        BuildVersion.current(),
        startedAt,
        NetworkNamespace.CURRENT);
  }

  private Optional<PoolFiles> filesElsewhere() {
    return pool.map(ServedPool::files).filter(files -> !files.equals(PoolFiles.in(directory)));
  }

  /// A missing marker only makes errors less helpful for commands that name the pool by its files.
  private void writeServedMarker(RunningServerInfo self) {
    var files = filesElsewhere();
    if (files.isEmpty()) {
      return;
    }
    try {
      ServedPoolMarker.write(files.get(), directory, self);
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "cannot write the marker file that identifies this server next to the pool files: {0}",
          e.toString());
    }
  }
}
