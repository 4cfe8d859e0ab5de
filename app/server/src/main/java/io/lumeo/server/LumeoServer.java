package io.lumeo.server;

import io.lumeo.audit.AuditResult;
import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.supervisor.ComponentSupervisor;
import io.lumeo.http.ApiRoute;
import io.lumeo.pools.PoolHandle;
import io.lumeo.server.generation.PoolRevertGuard;
import io.lumeo.service.client.OwnerAccessToken;
import io.lumeo.service.move.PoolDirectoryMove;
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
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/// The server process: it serves the API and the console over HTTP, and optionally a pool over NBD.
///
/// Volumes are served first and stopped last, and depend only on the pool's files. Everything else
/// is a component of one [ComponentSupervisor], which retries it when it fails. Only a first start
/// ends at such a failure, because no client depends on the server yet.
public final class LumeoServer implements AutoCloseable {
  /// The interval at which the heap is trimmed: under load, metadata blocks are allocated at
  /// megabytes per second.
  public static final Duration HEAP_CHECK_INTERVAL = Duration.ofSeconds(1);

  private static final Logger LOG = System.getLogger(LumeoServer.class.getName());

  private final Optional<ServedPool> pool;
  private final ServerAgentRuntime.Factory factory;
  private final AtomicBoolean isMoving = new AtomicBoolean();

  private final ComponentSupervisor supervisor;
  private final PendingAuditEvents events;

  private volatile ManagementServer management;
  private boolean isClosed; // guarded by this

  /// Takes ownership of the pool and the supervisor; the caller closes them if this fails.
  private LumeoServer(
      Path directory,
      InetSocketAddress address,
      Optional<ServedPool> pool,
      ServerAgentRuntime.Factory factory,
      ComponentSupervisor supervisor,
      PendingAuditEvents events)
      throws IOException {
    this.events = events;
    this.pool = pool;
    this.factory = factory;
    this.supervisor = supervisor;
    this.management = newManagement(directory, address);
    events.setListener(() -> management.wakeAuditLog());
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
    return start(
        options,
        Optional.empty(),
        factory,
        new ComponentSupervisor(ComponentSupervisor.Timing.DEFAULT));
  }

  /// Takes ownership of the supervisor.
  ///
  /// @param records empty if no client can outlive this process
  static LumeoServer start(
      ServerOptions options,
      Optional<PoolRevertGuard.RecordDirectories> records,
      ServerAgentRuntime.Factory factory,
      ComponentSupervisor supervisor)
      throws IOException {
    ServedPool pool = null;
    try {
      var events = new PendingAuditEvents();
      pool = ServedPool.open(options, records, events::addHolderChange);
      return new LumeoServer(
              options.directory(), options.rest(), Optional.of(pool), factory, supervisor, events)
          .startComponents(pool.isNew());
    } catch (IOException | RuntimeException e) {
      supervisor.close();
      if (pool != null) {
        close(pool, e);
      }
      throw e;
    }
  }

  /// Starts a server without a pool.
  ///
  /// @param directory holds the token and `server.json`; created if missing
  /// @throws IOException if the directory is already served, or a component fails at the first
  ///   start
  public static LumeoServer start(
      Path directory, InetSocketAddress rest, ServerAgentRuntime.Factory factory)
      throws IOException {
    return start(
        directory, rest, factory, new ComponentSupervisor(ComponentSupervisor.Timing.DEFAULT));
  }

  /// Takes ownership of the supervisor.
  static LumeoServer start(
      Path directory,
      InetSocketAddress rest,
      ServerAgentRuntime.Factory factory,
      ComponentSupervisor supervisor)
      throws IOException {
    try {
      // Private, because any user who can open a lock file can also hold its lock.
      Files.createDirectories(
          directory,
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
      ServedPool.rejectServed(directory);
      return new LumeoServer(
              directory, rest, Optional.empty(), factory, supervisor, new PendingAuditEvents())
          .startComponents(!OwnerAccessToken.existsIn(directory));
    } catch (IOException | RuntimeException e) {
      supervisor.close();
      throw e;
    }
  }

  private synchronized LumeoServer startComponents(boolean isFirstStart) throws IOException {
    try {
      if (pool.isPresent()) {
        supervisor.supervise("NBD socket", pool.get()::restoreSocket);
        supervisor.supervise("external origin", pool.get().originMonitor()::check);
        var tcp = supervisor.supervise("NBD listener", pool.get()::listenOnTcp);
        if (isFirstStart) {
          tcp.requireFirstRun();
        } else {
          tcp.awaitFirstRun();
        }
      }
      management.start(isFirstStart);
      return this;
    } catch (IOException | RuntimeException e) {
      management.stop();
      throw e;
    }
  }

  private ManagementServer newManagement(Path directory, InetSocketAddress address)
      throws IOException {
    return new ManagementServer(
        new ManagementApi(directory, address, pool, this::move, supervisor::faults),
        pool,
        factory,
        supervisor,
        events);
  }

  /// Closes the resources of an aborted startup; failures to close are reported too.
  static void close(Closeable begun, Exception failure) {
    try {
      begun.close();
    } catch (IOException again) {
      failure.addSuppressed(again);
    }
  }

  /// Starts operations, if configured. Waiting for the listeners does not include this.
  public void startManagement() {
    management.enableAgent();
  }

  /// Describes the components that are failing, one line each.
  public List<String> warnings() {
    return supervisor.faults().stream().map(ComponentSupervisor::describe).toList();
  }

  /// The owner's one-time sign-in link, valid for ten minutes, if there is no other account yet.
  public Optional<String> initialLoginLink() {
    return management.initialLoginLink();
  }

  /// The TLS address for remote clients, if enabled.
  Optional<InetSocketAddress> remoteAddress() {
    return management.api().remoteAddress();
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
    return management.api().routes();
  }

  /// The REST listen address.
  public InetSocketAddress restAddress() {
    return management.api().address();
  }

  /// Finishes running operations, commits, and closes the pool. A component that hangs is
  /// abandoned.
  @Override
  public synchronized void close() throws IOException {
    if (isClosed) {
      return;
    }
    isClosed = true;
    try (var _ = pool.orElse(null);
        supervisor) {
      pool.ifPresent(ServedPool::failWaitingWrites);
      management.stop();
    } finally {
      try {
        management.savePendingEvents();
      } catch (IOException e) {
        LOG.log(Level.WARNING, e.getMessage());
      }
    }
  }

  /// See [io.lumeo.service.move.ServedPoolMover]. The switch has its own thread, because it waits
  /// for this request.
  private PoolDirectoryMove.CopiedPool move(
      PoolDirectoryMove.PoolMoveRequest request, ProgressMonitor progress) throws IOException {
    if (!isMoving.compareAndSet(false, true)) {
      throw new StorageException.Busy(
          "the pool is already being moved; wait for that move, or cancel it");
    }
    PoolDirectoryMove move = null;
    try {
      var begun = pool.orElseThrow().beginMove(Path.of(request.directory()));
      move = begun;
      var copied = begun.copy(request.readBytesPerSecond(), progress);
      Thread.ofPlatform().name("pool move").start(() -> switchTo(begun));
      return copied;
    } catch (IOException | RuntimeException e) {
      if (move != null) {
        close(move, e);
      }
      isMoving.set(false);
      throw e;
    }
  }

  private synchronized void switchTo(PoolDirectoryMove move) {
    var address = management.api().wantedAddress();
    var source = pool.orElseThrow().directory();
    try (move) {
      if (isClosed) {
        return;
      }
      if (!management.stop()) {
        throw new IOException("the state is still in use by a component that hangs");
      }
      move.copyFiles();
      pool.orElseThrow().commit(move);
      var log = ServerLog.current();
      if (log.isPresent()) {
        log.get().moveTo(move.target());
      }
      LOG.log(Level.INFO, "the pool has moved to {0}", move.target());
    } catch (IOException | RuntimeException e) {
      LOG.log(Level.ERROR, "the move to %s failed".formatted(move.target()), e);
    }
    isMoving.set(false);
    if (!isClosed) {
      restartManagement(address, source, move.target());
    }
  }

  private void restartManagement(InetSocketAddress address, Path source, Path target) {
    var directory = pool.orElseThrow().directory();
    events.addPoolChange(
        "pool.move",
        directory.equals(target) ? AuditResult.DONE : AuditResult.FAILED,
        "move the pool from %s to %s".formatted(source, target));
    try {
      management = newManagement(directory, address);
      management.start(false);
      management.enableAgent();
    } catch (IOException | RuntimeException e) {
      LOG.log(
          Level.ERROR,
          "cannot access the pool's directory after the move; check its disk, and restart the server",
          e);
    }
  }
}
