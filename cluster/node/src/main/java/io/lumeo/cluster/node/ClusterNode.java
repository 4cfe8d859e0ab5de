package io.lumeo.cluster.node;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.api.NodeApiServer;
import io.lumeo.cluster.network.ClusterJoinClient;
import io.lumeo.cluster.network.JoinToken;
import io.lumeo.cluster.network.NodeCredentials;
import io.lumeo.cluster.network.SerialEventLoop;
import io.lumeo.cluster.network.TlsRpcServer;
import io.lumeo.cluster.node.GatewayBootstrap.GatewayComponents;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.RequestLog;
import io.lumeo.cluster.protocol.RpcHandler;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.supervisor.ComponentSupervisor;
import io.lumeo.common.text.UnitFormat;
import io.lumeo.http.ApiRoute;
import io.lumeo.problem.RemedyAction;
import java.io.Closeable;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A running master, datanode or gateway.
///
/// Components are closed in reverse start order: listeners first, then the event loop, then the
/// disks.
public final class ClusterNode implements Closeable {
  private static final System.Logger LOG = System.getLogger(ClusterNode.class.getName());
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);

  private final Consumer<Throwable> onFatal;
  private final TestRpcInterceptor interceptor;
  private final LongSupplier clock;
  private final InstantSource wallClock;
  private final RequestLog requests;
  private final Closer closer;
  private @Nullable ComponentSupervisor supervisor;
  private volatile NodeConfiguration configuration;

  private ClusterNode(
      NodeConfiguration configuration,
      Consumer<Throwable> onFatal,
      TestRpcInterceptor interceptor,
      LongSupplier clock,
      InstantSource wallClock) {
    this.wallClock = wallClock;
    this.clock = clock;
    this.interceptor = interceptor;
    this.configuration = configuration;
    this.onFatal = onFatal;
    closer = new Closer(configuration.id());
    requests =
        new RequestLogWriter(
            configuration.logDirectory(),
            configuration.id(),
            InstantSource.system(),
            logWriter(closer));
  }

  /// Registered first and thus closed last, when it writes the queued entries.
  private static Executor logWriter(Closer closer) {
    var writer =
        new ThreadPoolExecutor(
            1,
            1,
            0,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            Thread.ofPlatform().name("request-log").daemon().factory(),
            new ThreadPoolExecutor.DiscardPolicy());
    closer.<AutoCloseable>register(() -> {
      writer.shutdown();
      if (!writer.awaitTermination(STOP_TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
        throw new IOException(
            "timed out writing the request log; check the disk that holds 'log_dir'");
      }
    });
    return writer;
  }

  /// Starts a node, first joining with its token if it has no certificate.
  ///
  /// @param onFatal called on an unrecoverable failure
  /// @throws StorageException.Busy if its directory or a port is in use
  public static ClusterNode start(NodeConfiguration configuration, Consumer<Throwable> onFatal)
      throws IOException {
    return start(configuration, onFatal, null);
  }

  /// @param supervisor that of the process, which outlives the node; null for one of its own
  static ClusterNode start(
      NodeConfiguration configuration,
      Consumer<Throwable> onFatal,
      @Nullable ComponentSupervisor supervisor)
      throws IOException {
    var node =
        new ClusterNode(
            configuration,
            onFatal,
            TestRpcInterceptor.NONE,
            System::nanoTime,
            InstantSource.system());
    node.supervisor = supervisor;
    return startOrClose(node);
  }

  static ClusterNode start(
      NodeConfiguration configuration,
      Consumer<Throwable> onFatal,
      TestRpcInterceptor interceptor,
      LongSupplier clock,
      InstantSource wallClock)
      throws IOException {
    return startOrClose(new ClusterNode(configuration, onFatal, interceptor, clock, wallClock));
  }

  /// Whether this is a gateway that has started before, and so outlives failures of its components.
  public static boolean isEstablishedGateway(NodeConfiguration node) {
    return node.role() instanceof NodeConfiguration.GatewayConfig
        && DirectoryLock.wasEverAcquired(node.dataDirectory())
        && !GatewayComponents.isFirstStart(node.dataDirectory());
  }

  private static ClusterNode startOrClose(ClusterNode node) throws IOException {
    try {
      node.start();
      return node;
    } catch (IOException | RuntimeException e) {
      try {
        node.close();
      } catch (IOException closeFailure) {
        e.addSuppressed(closeFailure);
      }
      throw e;
    }
  }

  /// Stops the node cleanly. All components are closed even if one fails.
  @Override
  public void close() throws IOException {
    closer.close();
  }

  private void start() throws IOException {
    configuration.warnings().forEach(note -> LOG.log(Level.WARNING, note));
    var directory = configuration.dataDirectory();
    boolean isGateway = configuration.role() instanceof NodeConfiguration.GatewayConfig;
    boolean isNew = !DirectoryLock.wasEverAcquired(directory);
    register(DirectoryLock.acquire(directory));
    if (isGateway && isNew) {
      GatewayComponents.markNew(directory);
    }
    if (!isEstablishedGateway(configuration)) {
      if (configuration.logDirectory() != null) {
        Files.createDirectories(configuration.logDirectory());
      }
      PortChecker.requireFree(configuration);
    }
    var credentials = credentials();
    switch (configuration.role()) {
      case NodeConfiguration.MasterConfig role -> MasterBootstrap.start(this, credentials, role);
      case NodeConfiguration.DatanodeConfig role ->
          DatanodeBootstrap.start(this, credentials, role);
      case NodeConfiguration.GatewayConfig role -> GatewayBootstrap.start(this, credentials, role);
    }
    LOG.log(
        Level.INFO,
        "{0} of cluster {1} has started on {2}",
        configuration.id(),
        credentials.clusterUuid(),
        configuration.endpoint());
  }

  private NodeCredentials credentials() throws IOException {
    if (!NodeCredentials.exist(configuration.certificates())) {
      join();
    }
    var credentials = NodeCredentials.load(configuration.certificates(), wallClock);
    var holder = credentials.peer();
    if (!holder.equals(configuration.peer())) {
      throw new StorageException.InvalidArgument(
          "directory %s belongs to the %s %s; use a separate 'data_dir' for node %s"
              .formatted(
                  configuration.dataDirectory(),
                  JsonRecordMapper.enumName(holder.role()),
                  holder.id(),
                  configuration.id()));
    }
    return credentials;
  }

  private void join() throws IOException {
    var token = configuration.joinToken();
    if (token == null || configuration.masters().isEmpty()) {
      throw new StorageException.InvalidArgument(
          "%s has no certificate yet".formatted(configuration.id()),
          RemedyAction.CREATE_JOIN_TOKEN
              .of()
              .withInstruction(
                  ("set 'master_address' and a 'join_token' from '{command}', or create a"
                          + " cluster with '%s'")
                      .formatted(RemedyAction.CREATE_CLUSTER.of().command())));
    }
    ClusterJoinClient.join(
        JoinToken.parse(token),
        configuration.peer(),
        configuration.masters(),
        configuration.certificates());
    LOG.log(
        Level.INFO,
        "{0} joined the cluster; its join token is no longer valid",
        configuration.id());
  }

  /// Returns the configuration currently in effect.
  NodeConfiguration configuration() {
    return configuration;
  }

  /// Records a configuration change applied at runtime.
  void reconfigure(NodeConfiguration.RoleConfig role) {
    configuration = configuration.withRole(role);
  }

  Consumer<Throwable> onFatal() {
    return onFatal;
  }

  /// Returns the supervisor of the node's components. Only the starting thread may call it.
  ComponentSupervisor supervisor() {
    if (supervisor == null) {
      supervisor = register(new ComponentSupervisor(ComponentSupervisor.Timing.DEFAULT));
    }
    return supervisor;
  }

  RequestLog requests() {
    return requests;
  }

  /// Registers a resource to be closed with the node.
  <T extends AutoCloseable> T register(T resource) {
    return closer.register(resource);
  }

  /// Registers a shutdown step. It is awaited with a timeout, since it may depend on other nodes.
  void onStop(Supplier<CompletableFuture<Ack>> step) {
    closer.<AutoCloseable>register(() -> {
      try {
        step.get().get(STOP_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      } catch (ExecutionException e) {
        throw ClusterException.of(e);
      } catch (TimeoutException _) {
        throw new IOException(
            "flushing pending writes timed out after " + UnitFormat.format(STOP_TIMEOUT));
      }
    });
  }

  EventLoop openLoop() {
    return register(new SerialEventLoop(configuration.id(), clock, wallClock, onFatal));
  }

  /// Serves the cluster protocol and the REST API on the node's port.
  ///
  /// @param roleRoutes the role-specific routes
  void listen(
      EventLoop loop,
      NodeCredentials credentials,
      RpcHandler service,
      NodeHealthReporter report,
      List<ApiRoute> roleRoutes)
      throws IOException {
    register(openPort(loop, credentials, service, report, roleRoutes));
  }

  /// Like [#listen], but the caller closes the result. May be called on any thread.
  Closeable openPort(
      EventLoop loop,
      NodeCredentials credentials,
      RpcHandler service,
      NodeHealthReporter report,
      List<ApiRoute> roleRoutes)
      throws IOException {
    var port = new Closer(configuration.id());
    var routes = new ArrayList<>(new MonitoringRoutes(credentials, loop, report).routes());
    routes.addAll(roleRoutes);
    var api =
        port.register(
            new NodeApiServer(
                configuration.peer(), routes, configuration.apiTrustedAddresses(), requests));
    try {
      var server =
          port.register(
              TlsRpcServer.listen(
                  new InetSocketAddress(configuration.listen(), configuration.port()),
                  loop,
                  credentials,
                  api.timed(interceptor.wrap(configuration.id(), loop, service)),
                  api));
      if (configuration.servesLocalhost()) {
        serveLocalhost(server);
      }
      return port;
    } catch (IOException | RuntimeException e) {
      try (port) {
        throw e;
      }
    }
  }

  /// Localhost is shared by all nodes and servers of a machine, so the node starts without it. It
  /// does not try again, which would take the port from a server that is restarting.
  private void serveLocalhost(TlsRpcServer server) throws IOException {
    try {
      server.serveHttpOnLocalhost();
    } catch (BindException e) {
      LOG.log(
          Level.WARNING,
          "the REST API is only at {0}, and not on localhost: {1}",
          configuration.endpoint(),
          e.getMessage());
    }
  }
}
