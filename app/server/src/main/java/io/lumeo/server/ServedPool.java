package io.lumeo.server;

import io.lumeo.block.FileDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.block.stats.IoCounters;
import io.lumeo.block.stats.OperationCounters;
import io.lumeo.certificates.NbdServerCredentials;
import io.lumeo.certificates.NbdServerDirectory;
import io.lumeo.certificates.NbdServerNames;
import io.lumeo.common.RetryWindow;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.nbd.NbdCommandStatistics;
import io.lumeo.nbd.NbdExportStatistics;
import io.lumeo.nbd.SocketAddressFormatter;
import io.lumeo.nbd.protocol.NbdCommand;
import io.lumeo.nbd.server.NbdServer;
import io.lumeo.pools.IoCountersView;
import io.lumeo.pools.NbdExportController;
import io.lumeo.pools.NbdExportView;
import io.lumeo.pools.PoolHandle;
import io.lumeo.pools.PoolLockWaiter;
import io.lumeo.server.generation.PoolRevertGuard;
import io.lumeo.service.client.RunningServerInfo;
import io.lumeo.service.client.ServedPoolMarker;
import io.lumeo.service.move.PoolDirectoryMove;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.thin.PoolEvent;
import io.lumeo.thin.PoolMode;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolume;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.Closeable;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.URLEncoder;
import java.net.UnixDomainSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// A pool that this process serves over NBD, on a Unix socket, TCP or both.
public final class ServedPool implements Closeable {
  private static final Logger LOG = System.getLogger(ServedPool.class.getName());

  private volatile ServerOptions options;

  /// A configuration names the old directory until the command that moves the pool has updated it.
  private final Set<Path> formerDirectories = ConcurrentHashMap.newKeySet();

  private volatile boolean hasOutdatedCopy;
  private volatile @Nullable NbdServerCredentials tls;

  private final ThinVolumeManager volumes;
  private final boolean isNew;
  private final PoolNbdExports exports;
  private final PoolHandle service;
  private final Optional<PoolRevertGuard> revertGuard;
  private final NbdServer nbd;
  private volatile Optional<InetSocketAddress> nbdAddress = Optional.empty();

  /// Frees the blocks of deleted volumes in the background: terabytes take minutes.
  private final ExecutorService reclaimer =
      Executors.newThreadPerTaskExecutor(
          Thread.ofPlatform().daemon().name("lumeo-reclaim").factory());

  private volatile boolean closing;

  /// Keeps the socket from being restored in a directory that the pool is leaving.
  private final Object socketLock = new Object();

  /// Takes over a pool that is open; the caller closes it if this fails.
  private ServedPool(
      ServerOptions options,
      ThinVolumeManager volumes,
      boolean isNew,
      Optional<PoolRevertGuard> revertGuard,
      PoolHolderStore.HolderListener holders)
      throws IOException {
    this.revertGuard = revertGuard;
    this.options = options;
    this.volumes = volumes;
    this.isNew = isNew;
    volumes.addListener(ServedPool::log);
    this.exports = new PoolNbdExports(volumes);
    exports
        .holderStore()
        .setListener((uuid, description) -> {
          revertGuard.ifPresent(PoolRevertGuard::wake);
          holders.onChange(uuid, description);
        });
    this.service = new PoolHandle(volumes, new NbdClients());
    this.nbd = startNbd();
    revertGuard.ifPresent(PoolRevertGuard::start);

    if (volumes.status().mode() == PoolMode.WRITE) {
      reclaimer.execute(() -> volumes.reclaim((_, _) -> !closing));
    }
  }

  /// Opens or creates the pool and starts serving it.
  ///
  /// @throws StorageException.Busy if the pool is open elsewhere or a port is in use
  /// @throws StorageException.Refused if it is an older copy of the pool that clients wait for
  static ServedPool open(
      ServerOptions options,
      Optional<PoolRevertGuard.RecordDirectories> records,
      PoolHolderStore.HolderListener holders)
      throws IOException {
    options.check();
    var first = new PoolBootstrapper(options);
    if (first.isNeeded()) {
      ListenAddressCheck.require(options);
      return serve(options, first.create(), true, records, holders);
    }
    // Replaying the mapping log may need space, and the socket needs an inode. The pool is closed
    // between attempts, so that commands can work on it.
    var retries = new RetryWindow(Duration.ofDays(1), Duration.ofSeconds(5));
    while (true) {
      try {
        return serve(options, openExisting(options), false, records, holders);
      } catch (StorageException.OutOfSpace full) {
        LOG.log(Level.WARNING, "no volume is served until there is space: {0}", full.getMessage());
        if (!retries.awaitNextAttempt()) {
          throw full;
        }
      }
    }
  }

  /// Takes ownership of the pool.
  private static ServedPool serve(
      ServerOptions options,
      ThinVolumeManager volumes,
      boolean isNew,
      Optional<PoolRevertGuard.RecordDirectories> records,
      PoolHolderStore.HolderListener holders)
      throws IOException {
    Optional<PoolRevertGuard> guard = Optional.empty();
    try {
      // After opening, because a busy pool is the more useful error.
      ListenAddressCheck.requireSocket(options);
      try (var directory = TrustedDirectory.openOrCreate(options.directory())) {
        directory
            .requireOwnedByCaller(); // control of the token or the configuration is control of this
        // process
      }
      if (records.isPresent()) {
        guard = Optional.of(PoolRevertGuard.open(volumes, records.get()));
      }
      return new ServedPool(options, volumes, isNew, guard, holders);
    } catch (IOException | RuntimeException e) {
      guard.ifPresent(PoolRevertGuard::close);
      LumeoServer.close(volumes, e);
      throw e;
    }
  }

  /// @throws StorageException.Busy if a server answers for the directory
  static void rejectServed(Path directory) throws IOException {
    var first = RunningServerInfo.find(directory);
    if (first.isPresent()) {
      throw new StorageException.Busy(
          "%s is already served by process %d; use that server, or stop it with 'kill %2$d'"
              .formatted(directory, first.get().pid()));
    }
  }

  private static ThinVolumeManager openExisting(ServerOptions options) throws IOException {
    // The lock decides, because after a crash any user may have the port in server.json.
    var metadata = options.files().metadata();
    if (!options.files().equals(PoolFiles.in(options.directory()))
        || (Files.isRegularFile(metadata) && FileDevice.isLocked(metadata))) {
      rejectServed(options.directory());
    }
    return PoolLockWaiter.takeOver(
        options.files(),
        () -> ServedPoolMarker.isServed(options.files()),
        () ->
            options.format().isReadOnly()
                ? ThinVolumeManager.openReadOnly(options.files())
                : ThinVolumeManager.openWithoutReclaim(options.files()));
  }

  private NbdServer startNbd() throws IOException {
    var builder = NbdServer.builder(exports);
    if (options.nbd().socket() != null) {
      builder.listenShared(UnixDomainSocketAddress.of(options.nbd().socket()));
    }
    try {
      return builder.start();
    } catch (IOException e) {
      if (StorageException.OutOfSpace.isReportedBy(e)) {
        throw new StorageException.OutOfSpace(e.getMessage() + "; free space on its file system");
      }
      if (!(e instanceof BindException) && !(e.getCause() instanceof BindException)) {
        throw e;
      }
      throw new StorageException.Busy(
          "NBD: %s; stop the process that uses the address, or choose another with --socket"
              .formatted(e.getMessage()));
    }
  }

  /// Creates the Unix socket again if it has been deleted.
  void restoreSocket() throws IOException {
    synchronized (socketLock) {
      nbd.restoreSockets();
    }
  }

  /// Opens the TCP listener, if one is wanted and not open yet. Only one thread calls this.
  void listenOnTcp() throws IOException {
    if (nbdAddress.isPresent() || options.nbd().address() == null) {
      return;
    }
    var address = options.nbd().resolve();
    var credentials = tls;
    if (credentials == null) {
      credentials =
          new NbdServerCredentials(
              NbdServerDirectory.in(options.directory()),
              options.nbd().names(),
              (publicKey, hosts) ->
                  NbdServerDirectory.in(options.directory())
                      .issueServerCertificate(publicKey, hosts),
              InstantSource.system());
      tls = credentials;
    }
    if (!address.getAddress().isLoopbackAddress()) {
      credentials.refresh();
    }
    nbdAddress = Optional.of(nbd.listen(address, credentials));
  }

  private static void log(PoolEvent event) {
    switch (event) {
      case PoolEvent.DataLow(long free, long lowWater) ->
          LOG.log(
              Level.WARNING,
              "data space is low: {0} blocks free, the low-water mark is {1}; extend the pool",
              free,
              lowWater);
      case PoolEvent.MetadataLow(long left, long lowWater) ->
          LOG.log(
              Level.WARNING,
              "metadata space is low: {0} blocks left for changes, the low-water mark is"
                  + " {1}; extend the metadata",
              left,
              lowWater);
      case PoolEvent.ModeChanged(var from, var to, var reason) ->
          LOG.log(
              Level.WARNING,
              "the pool mode changed from {0} to {1}: {2}",
              JsonRecordMapper.enumName(from),
              JsonRecordMapper.enumName(to),
              reason);
      case PoolEvent.DataExtended(long from, long to) ->
          LOG.log(Level.INFO, "pool data grew from {0} to {1} blocks", from, to);
      case PoolEvent.MetadataExtended(long from, long to) ->
          LOG.log(Level.INFO, "pool metadata grew from {0} to {1} blocks", from, to);
      case PoolEvent.ExtensionFailed(var reason) ->
          LOG.log(Level.ERROR, "the pool could not grow: {0}", reason);
    }
  }

  /// Exposes the exports and their clients to the service layer.
  private final class NbdClients implements NbdExportController {
    @Override
    public List<NbdExportView> exports() {
      return exports(volumes.list());
    }

    @Override
    public List<NbdExportView> exports(List<ThinVolume> among) {
      var clients = clients();
      return among.stream()
          .filter(volume -> PoolNbdExports.isListed(volume) || clients.containsKey(volume.id()))
          .map(volume -> view(volume, clients.getOrDefault(volume.id(), List.of()), io(volume)))
          .toList();
    }

    @Override
    public Optional<NbdExportView> export(ThinVolume volume) {
      return VolumeTags.isInTrash(volume.tags()) || VolumeTags.isIncompleteCopy(volume.tags())
          ? Optional.empty()
          : Optional.of(view(volume, clients().getOrDefault(volume.id(), List.of()), io(volume)));
    }

    @Override
    public Optional<Map<String, IoCounters>> ioCounters() {
      return Optional.of(
          nbd.statistics().exports().entrySet().stream()
              .collect(Collectors.toMap(Map.Entry::getKey, export -> export.getValue().io())));
    }

    @Override
    public void onTagsChanged() {
      nbd.enforceGrants();
    }

    @Override
    public <T> T runExclusively(ThinVolume volume, ExclusiveOperation<T> change)
        throws IOException {
      return exports.withExclusiveAccess(
          volume, id -> clients().getOrDefault(id, List.of()), change);
    }
  }

  /// The client addresses of each open device.
  private Map<ThinDeviceId, List<String>> clients() {
    return nbd.clients().stream()
        .filter(client -> client.export() instanceof PoolNbdExports.VolumeExport)
        .collect(
            Collectors.groupingBy(
                client -> ((PoolNbdExports.VolumeExport) client.export()).id(),
                Collectors.mapping(NbdServer.ConnectedClient::address, Collectors.toList())));
  }

  /// The I/O counters of the exports that have had clients, by UUID.
  private IoCountersView io(ThinVolume volume) {
    return nbd.statistics(volumes.uuid(volume)).map(ServedPool::ioOf).orElse(IoCountersView.NONE);
  }

  private static IoCountersView ioOf(NbdExportStatistics export) {
    var commands = export.commands();
    var none = new NbdCommandStatistics(0, 0, 0);
    var read = commands.getOrDefault(NbdCommand.READ, none);
    var written = commands.getOrDefault(NbdCommand.WRITE, none);
    var flushed = commands.getOrDefault(NbdCommand.FLUSH, none);
    return new IoCountersView(
        read.bytes(),
        written.bytes(),
        read.requests(),
        written.requests(),
        flushed.requests(),
        millis(export.io().reads()),
        millis(export.io().writes()),
        millis(export.io().flushes()),
        Objects.requireNonNullElse(export.io().throttledMicros(), 0L) / 1000);
  }

  private static long millis(@Nullable OperationCounters counters) {
    return counters == null ? 0 : Math.round(counters.totalSeconds() * 1000);
  }

  private NbdExportView view(ThinVolume volume, List<String> clients, IoCountersView io) {
    // A snapshot's name alone may be ambiguous.
    var export = volume.isSnapshot() ? volumes.uuid(volume) : volume.name();
    return new NbdExportView(
        volume.name(),
        socketUri(export).orElse(null),
        tcpUri(export).orElse(null),
        volume.sizeBytes(),
        volume.isSnapshot() || volumes.options().readOnly(),
        clients.size(),
        clients,
        io);
  }

  /// A volume's URI on the Unix socket, if enabled.
  Optional<String> socketUri(String volume) {
    return nbdSocket()
        .map(socket -> encode(socket.toString()).replace("%2F", "/"))
        .map(socket -> "nbd+unix:///%s?socket=%s".formatted(encode(volume), socket));
  }

  /// A volume's URI on TCP, if enabled.
  Optional<String> tcpUri(String volume) {
    return nbdAddress()
        .map(address ->
            !address.getAddress().isLoopbackAddress()
                ? "nbds://%s/%s"
                    .formatted(
                        NbdServerNames.advertised(address, options.nbd().names()), encode(volume))
                : "nbd://%s/%s".formatted(SocketAddressFormatter.format(address), encode(volume)));
  }

  private static String encode(String name) {
    return URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20");
  }

  /// The NBD Unix socket, if enabled.
  Optional<Path> nbdSocket() {
    return Optional.ofNullable(options.nbd().socket()).map(Path::toAbsolutePath);
  }

  /// The NBD TCP address, if enabled.
  Optional<InetSocketAddress> nbdAddress() {
    return nbdAddress;
  }

  /// The first name that the administrator gave the NBD server, if any.
  Optional<String> nbdName() {
    return options.nbd().names().stream().findFirst();
  }

  /// Whether this startup created the pool.
  boolean isNew() {
    return isNew;
  }

  /// Whether it is the pool that belongs to a directory: its files are there, or it is served from
  /// there.
  boolean isServedFrom(Path directory) {
    return directory().equals(directory.normalize())
        || (formerDirectories.contains(directory.normalize())
            && (hasOutdatedCopy || Files.notExists(PoolFiles.in(directory).metadata())));
  }

  PoolFiles files() {
    return options.files();
  }

  /// The absolute directory that it is served from.
  Path directory() {
    return options.directory().toAbsolutePath().normalize();
  }

  /// The path of a file that may have moved with the pool.
  Path currentPathOf(Path file) {
    var path = file.toAbsolutePath().normalize();
    return formerDirectories.stream()
        .filter(path::startsWith)
        .findAny()
        .map(former -> directory().resolve(former.relativize(path)))
        .orElse(file);
  }

  PoolDirectoryMove beginMove(Path target) throws IOException {
    var _ = options.movedTo(target);
    return new PoolDirectoryMove(volumes, options.directory(), target);
  }

  /// Serves the pool from its new directory. Clients stay connected.
  void commit(PoolDirectoryMove move) throws IOException {
    synchronized (socketLock) {
      switchTo(move);
    }
  }

  private void switchTo(PoolDirectoryMove move) throws IOException {
    var moved = options.movedTo(move.target());
    var old = options.nbd().socket();
    move.commit();
    formerDirectories.add(directory());
    hasOutdatedCopy = Files.exists(options.files().metadata());
    options = moved;
    revertGuard.ifPresent(PoolRevertGuard::wake);
    if (tls != null) {
      tls.moveTo(NbdServerDirectory.in(move.target()));
    }
    var socket = moved.nbd().socket();
    if (old != null && socket != null && socket.startsWith(move.target())) {
      nbd.moveSocket(UnixDomainSocketAddress.of(old), UnixDomainSocketAddress.of(socket));
      PoolDirectoryMove.redirectSocket(old, socket);
    }
  }

  ExternalOriginMonitor originMonitor() {
    return new ExternalOriginMonitor(volumes);
  }

  /// Sets what runs when a read or scrub finds new damage. It must not block.
  void setDamageListener(Runnable listener) {
    volumes.damage().setListener(listener);
  }

  /// The pool, as the commands and resources see it.

  PoolHandle volumes() {
    return service;
  }

  /// Stops writes from waiting for space, which would block the shutdown. Those of NBD clients get
  /// no reply, as if the server had been killed, and are resent to the next one.
  void failWaitingWrites() {
    nbd.prepareForRestart();
    volumes.failWaitingWrites();
  }

  /// Finishes requests in flight, commits, and closes the pool.
  @Override
  public void close() throws IOException {
    closing = true;
    failWaitingWrites();
    try (volumes;
        reclaimer;
        var _ = revertGuard.orElse(null)) {
      nbd.closeForRestart();
    }
  }
}
