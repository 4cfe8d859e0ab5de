package io.lumeo.server;

import io.lumeo.accounts.AccountService;
import io.lumeo.agent.change.AuditIntent;
import io.lumeo.agent.process.SystemdWatchdogKeepalive;
import io.lumeo.audit.AuditResult;
import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.http.ApiRoute;
import io.lumeo.pools.PoolHandle;
import io.lumeo.service.move.PoolDirectoryMove;
import io.lumeo.storage.StorageSystemException;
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
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;

/// The server process: it serves the API and the console over HTTP, and optionally a pool over NBD.
///
/// Components close in reverse order of their start: HTTP, so that no new request arrives; then the
/// agent; then NBD; then the pool, which commits and releases its locks.
public final class LumeoServer implements AutoCloseable {
  /// The interval at which the heap is trimmed: under load, metadata blocks are allocated at
  /// megabytes per second.
  public static final Duration HEAP_CHECK_INTERVAL = Duration.ofSeconds(1);

  private static final Logger LOG = System.getLogger(LumeoServer.class.getName());

  private final Optional<ServedPool> pool;
  private final ServerAgentRuntime.Factory factory;
  private final AtomicBoolean isMoving = new AtomicBoolean();

  /// The changes of holders that await their audit record. I/O must not wait for the state
  /// database.
  private final Queue<Map.Entry<String, String>> holderChanges = new ConcurrentLinkedQueue<>();

  private volatile ManagementServer management;

  // Guarded by this.
  private boolean isManagementOpen;
  private boolean isClosed;

  /// Takes ownership of the pool; the caller closes it if this fails.
  private LumeoServer(
      Path directory,
      InetSocketAddress address,
      Optional<ServedPool> pool,
      ServerAgentRuntime.Factory factory)
      throws IOException {
    this.pool = pool;
    this.factory = factory;
    synchronized (this) {
      pool.ifPresent(served ->
          served.setHolderListener((uuid, description) -> {
            holderChanges.add(Map.entry(uuid, description));
            Thread.ofPlatform().daemon().start(this::auditHolderChanges);
          }));
      management = ManagementServer.start(directory, address, pool, factory, this::move);
      isManagementOpen = true;
    }
  }

  private synchronized void auditHolderChanges() {
    for (var change = holderChanges.poll(); change != null; change = holderChanges.poll()) {
      LOG.log(Level.INFO, change.getValue());
      try {
        if (isManagementOpen && !isClosed) {
          management.recordEvent(
              new AuditIntent("nbd", "local", "volume.holders", "", List.of(change.getKey())),
              AuditResult.DONE,
              change.getValue());
        }
      } catch (IOException | RuntimeException e) { // the database throws unchecked exceptions
        LOG.log(Level.WARNING, "cannot audit that {0}: {1}", change.getValue(), e.getMessage());
      }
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
      return new LumeoServer(options.directory(), options.rest(), Optional.of(pool), factory);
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
    return new LumeoServer(directory, rest, Optional.empty(), factory);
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
    management.startManagement();
  }

  /// Start-up warnings, one line each.
  public List<String> warnings() {
    return management.warnings();
  }

  /// The owner's one-time sign-in link, valid for ten minutes, if there is no other account yet.
  public Optional<String> initialLoginLink() {
    return management.initialLoginLink();
  }

  /// The TLS address for remote clients, if enabled.
  Optional<InetSocketAddress> remoteAddress() {
    return management.remoteAddress();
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
    return management.routes();
  }

  /// The REST listen address.
  public InetSocketAddress restAddress() {
    return management.restAddress();
  }

  /// Finishes running operations, commits, and closes the pool. Every component is closed even if
  /// an earlier one fails.
  @Override
  public synchronized void close() throws IOException {
    auditHolderChanges();
    isClosed = true;
    pool.ifPresent(ServedPool::failWaitingWrites);
    Closeable served = pool.isPresent() ? pool.get() : () -> {};
    if (isManagementOpen) {
      management.close(served, false);
    } else {
      served.close();
    }
  }

  /// See [io.lumeo.service.move.ServedPoolMover]. The switch has its own thread, because it waits
  /// for this request.
  private PoolDirectoryMove.CopiedPool move(
      PoolDirectoryMove.PoolMoveRequest request, ProgressMonitor progress)
      throws StorageSystemException, IOException {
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
    } catch (StorageSystemException | IOException | RuntimeException e) {
      if (move != null) {
        close(move, e);
      }
      isMoving.set(false);
      throw e;
    }
  }

  private synchronized void switchTo(PoolDirectoryMove move) {
    var address = restAddress();
    var source = pool.orElseThrow().directory();
    try (move;
        var _ = SystemdWatchdogKeepalive.start("moving the pool")) {
      if (isClosed) {
        return;
      }
      stopManagement();
      move.copyFiles();
      pool.orElseThrow().commit(move);
      var log = ServerLogFile.current();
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

  private void stopManagement() {
    isManagementOpen = false;
    try {
      management.close(() -> {}, true);
    } catch (IOException e) {
      LOG.log(Level.WARNING, "cannot clean up the old directory: {0}", e.getMessage());
    }
  }

  private void restartManagement(InetSocketAddress address, Path source, Path target) {
    try {
      management =
          ManagementServer.start(
              pool.orElseThrow().directory(), address, pool, factory, this::move);
      isManagementOpen = true;
      management.startManagement();
      management.recordEvent(
          new AuditIntent(AccountService.OWNER, "local", "pool.move", "", List.of("pools/pool")),
          pool.orElseThrow().directory().equals(target) ? AuditResult.DONE : AuditResult.FAILED,
          "move the pool from %s to %s".formatted(source, target));
    } catch (IOException | RuntimeException e) {
      LOG.log(
          Level.ERROR,
          "the volumes are served, but the API and the agent did not start; restart the server",
          e);
    }
  }
}
