package io.lumeo.cluster.node;

import io.lumeo.block.StorageException;
import io.lumeo.block.stats.IoCounters;
import io.lumeo.certificates.NbdServerCredentials;
import io.lumeo.certificates.NbdServerDirectory;
import io.lumeo.certificates.NbdServerNames;
import io.lumeo.cluster.api.FileTransferRoutes;
import io.lumeo.cluster.files.AsyncFileClient;
import io.lumeo.cluster.files.ClusterFileStore;
import io.lumeo.cluster.gateway.Gateway;
import io.lumeo.cluster.gateway.GatewayNbdExports;
import io.lumeo.cluster.network.CertificateRenewer;
import io.lumeo.cluster.network.NodeCredentials;
import io.lumeo.cluster.network.TlsRpcTransport;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.status.NbdTlsListener;
import io.lumeo.common.DurableFiles;
import io.lumeo.common.supervisor.ComponentSupervisor;
import io.lumeo.common.supervisor.SupervisedComponent;
import io.lumeo.nbd.server.NbdServer;
import io.lumeo.s3.S3Server;
import io.lumeo.storage.iostat.IoSource;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URLEncoder;
import java.net.UnixDomainSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;

/// Assembles and starts a gateway, and reports its health and metrics.
final class GatewayBootstrap implements NodeHealthReporter {

  /// The path of a Unix socket has to fit `sockaddr_un`, with its final zero.
  private static final int MAX_SOCKET_PATH_BYTES = 107;

  private final HeartbeatMonitor heartbeats;
  private final NbdServer nbd;
  private final GatewayComponents components;

  private GatewayBootstrap(
      HeartbeatMonitor heartbeats, NbdServer nbd, GatewayComponents components) {
    this.heartbeats = heartbeats;
    this.nbd = nbd;
    this.components = components;
  }

  static void start(
      ClusterNode node, NodeCredentials credentials, NodeConfiguration.GatewayConfig role)
      throws IOException {
    var configuration = node.configuration();
    var loop = node.openLoop();
    var network =
        new HeartbeatMonitor(
            loop, node.register(new TlsRpcTransport(loop, credentials)), configuration.timings());
    var settings =
        new Gateway.Settings(
            configuration.id(),
            configuration.endpoint(),
            configuration.host(),
            uri(role.nbdSocket(), "{name}"),
            configuration.masters(),
            ExtentGeometry.STANDARD,
            configuration.timings());
    var gateway = new Gateway(loop, network, settings);
    var fileClient = new AsyncFileClient(loop, network, gateway, settings);
    var s3 = role.s3();
    if (s3 != null) {
      gateway.advertiseS3(s3.url(configuration.address()));
    }
    loop.execute(() -> {
      gateway.start();
      fileClient.scheduleCompaction();
      CertificateRenewer.start(loop, network, credentials, configuration.masters());
    });
    node.onStop(gateway::stop);
    var files = node.register(new ClusterFileStore(fileClient));
    checkSocketPath(role.nbdSocket());
    var nbd =
        NbdServer.builder(new GatewayNbdExports(gateway))
            .listenShared(UnixDomainSocketAddress.of(role.nbdSocket()))
            .start();
    node.<AutoCloseable>register(nbd::closeForRestart);

    var components = node.register(new GatewayComponents(configuration, node.supervisor()));
    var started = new GatewayBootstrap(network, nbd, components);

    components.supervise("NBD socket", nbd::restoreSockets);
    started.serveOverTcp(gateway, configuration, role);
    if (s3 != null) {
      components.listen(
          "S3 port",
          () ->
              S3Server.start(s3.resolve(), s3.domain(), s3.certificates(), files, node.requests())
                  ::close);
    }
    components.listen(
        "node port",
        () -> node.openPort(loop, credentials, gateway, started, FileTransferRoutes.of(files)));
    var logs = configuration.logDirectory();
    if (logs != null) {
      components.supervise("request log", () -> requireWritable(logs));
    }
    components.finishStart();
  }

  static String uri(Path socket, String volume) {
    var path =
        URLEncoder.encode(socket.toString(), StandardCharsets.UTF_8)
            .replace("+", "%20")
            .replace("%2F", "/");
    return "nbd+unix:///%s?socket=%s".formatted(volume, path);
  }

  static void checkSocketPath(Path socket) throws StorageException {
    if (socket.toString().getBytes(StandardCharsets.UTF_8).length > MAX_SOCKET_PATH_BYTES) {
      throw new StorageException.InvalidArgument(
          "socket path %s is longer than %d bytes; choose a shorter one"
              .formatted(socket, MAX_SOCKET_PATH_BYTES));
    }
  }

  private static void requireWritable(Path logs) throws IOException {
    Files.createDirectories(logs);
    if (!Files.isWritable(logs) || Files.getFileStore(logs).getUsableSpace() == 0) {
      throw new StorageException.Unavailable(
          "%s is full or not writable, so entries are dropped; check 'log_dir' and its disk"
              .formatted(logs));
    }
  }

  private void serveOverTcp(
      Gateway gateway, NodeConfiguration configuration, NodeConfiguration.GatewayConfig role)
      throws IOException {
    var tcp = role.nbdAddress();
    if (tcp == null) {
      return;
    }

    var names = new ArrayList<>(NbdServerNames.including(tcp, role.nbdNames()));
    names.add(configuration.address().replaceAll("[\\[\\]]", ""));
    var directory = NbdServerDirectory.in(configuration.dataDirectory());
    var tls =
        new NbdServerCredentials(
            directory, names, gateway::requestCertificate, InstantSource.system());
    components.supervise(
        "NBD certificate",
        () -> {
          if (directory.usesExternalCa()) {
            tls.refresh();
          }
        });
    components.supervise(
        "NBD port",
        () -> {
          var bound =
              nbd.addresses().stream()
                          .filter(InetSocketAddress.class::isInstance)
                          .findAny()
                          .orElse(null)
                      instanceof InetSocketAddress open
                  ? open
                  : nbd.listen(NodeConfigParser.resolve("nbd_address", tcp), tls);
          // Each time, because an administrator may replace the certificate.
          gateway.advertise(
              new NbdTlsListener(
                  NbdServerNames.advertised(bound, names),
                  directory.externalCertificateExpiry().orElse(null)));
        });
  }

  @Override
  public List<String> failedComponents() {
    return components.faults();
  }

  @Override
  public List<String> problems() {
    return heartbeats.problems();
  }

  @Override
  public void collectMetrics(NodeMetricsBuilder metrics) {
    heartbeats.measure(metrics);
    metrics.gauge("nbd_clients", "Connections that have a volume open.", nbd.clients().size());
    metrics.gauge(
        "failed_components",
        "Parts of the gateway that have failed or are stuck.",
        components.faults().size());
    var served = new TreeMap<String, IoCounters>();
    nbd.statistics()
        .exports()
        .forEach((uuid, export) -> {
          if (export.connections() > 0) {
            served.put(uuid, export.io());
          }
        });
    metrics.latencies("volume", "uuid", served);
    collectIoLimits(metrics, served);
  }

  @Override
  public List<IoSource> ioSources(String cluster, String node) {
    return nbd.statistics().exports().entrySet().stream()
        .map(it -> new IoSource(IoSource.Kind.VOLUME, it.getKey(), "", node, it.getValue().io()))
        .toList();
  }

  private void collectIoLimits(NodeMetricsBuilder metrics, Map<String, IoCounters> served) {
    var throttled = new TreeMap<String, Double>();
    var iops = new TreeMap<String, Double>();
    var bandwidth = new TreeMap<String, Double>();
    for (var client : nbd.clients()) {
      var limits = client.export().ioLimits();
      if (limits.isLimited()) {
        iops.put(client.export().name(), (double) limits.maxIops());
        bandwidth.put(client.export().name(), (double) limits.maxBytesPerSecond());
      }
      var micros =
          client.export().uuid().map(served::get).map(IoCounters::throttledMicros).orElse(0L);
      if (micros > 0) {
        throttled.put(client.export().name(), micros / 1e6);
      }
    }
    metrics.gauges("export_max_iops", "Limit of requests per second; 0 for none.", "export", iops);
    metrics.gauges(
        "export_max_bytes_per_second", "Bandwidth limit; 0 for none.", "export", bandwidth);
    metrics.counters(
        "export_throttled_seconds",
        "Time that connections have waited for the I/O limits.",
        "export",
        throttled);
  }

  /// The parts of a gateway that its NBD socket does not need. Each starts, fails and is retried by
  /// itself, except at the gateway's first start, which a wrong option should end.
  static final class GatewayComponents implements Closeable {
    /// Exists in the data directory from the first attempt to start until one has succeeded.
    private static final String FIRST_START = "first-start";

    private final Path directory;
    private final ComponentSupervisor supervisor;
    private final List<SupervisedComponent> components = new CopyOnWriteArrayList<>();

    private final Closer listeners; // guarded by this
    private boolean isClosed; // guarded by this

    /// Opens a listener, and leaves nothing open if it fails.
    @FunctionalInterface
    interface ListenerOpener {
      Closeable open() throws IOException;
    }

    GatewayComponents(NodeConfiguration node, ComponentSupervisor supervisor) {
      this.supervisor = supervisor;
      directory = node.dataDirectory();
      listeners = new Closer(node.id());
    }

    /// Records that no gateway has started in a data directory yet.
    static void markNew(Path directory) throws IOException {
      DurableFiles.write(directory.resolve(FIRST_START), new byte[0]);
    }

    static boolean isFirstStart(Path directory) {
      return Files.exists(directory.resolve(FIRST_START));
    }

    /// Returns when the component has started, failed or got stuck.
    void supervise(String name, ComponentSupervisor.Action action) throws IOException {
      var component = supervisor.supervise(name, action);
      components.add(component);
      if (isFirstStart(directory)) {
        component.requireFirstRun();
      } else {
        component.awaitFirstRun();
      }
    }

    /// Tries to open a listener until that succeeds.
    void listen(String name, ListenerOpener opener) throws IOException {
      var isOpen = new AtomicBoolean();
      supervise(
          name,
          () -> {
            if (!isOpen.get()) {
              keep(opener.open());
              isOpen.set(true);
            }
          });
    }

    /// Records that the gateway has started.
    void finishStart() throws IOException {
      if (isFirstStart(directory)) {
        Files.delete(directory.resolve(FIRST_START));
        DurableFiles.sync(directory);
      }
    }

    /// One line for each component that has failed or is stuck.
    List<String> faults() {
      return supervisor.faults().stream().map(it -> it.subject() + ": " + it.detail()).toList();
    }

    @Override
    public synchronized void close() throws IOException {
      isClosed = true;
      components.forEach(SupervisedComponent::close);
      listeners.close();
    }

    private synchronized void keep(Closeable listener) throws IOException {
      if (isClosed) {
        listener.close();
      } else {
        listeners.register(listener);
      }
    }
  }
}
