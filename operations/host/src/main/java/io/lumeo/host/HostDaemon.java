package io.lumeo.host;

import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.DeferredInterrupt;
import io.lumeo.common.supervisor.ComponentSupervisor;
import io.lumeo.common.supervisor.SupervisedComponent;
import io.lumeo.host.records.LockFile;
import io.lumeo.host.share.MountRequest;
import io.lumeo.problem.Problem;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The root process that supervises this host's attachments, and acts on them for their
/// unprivileged owners. It is not in the I/O path, so it can be killed at any time. See
/// `docs/design/attachments.md`.
///
/// A lock admits one daemon for each set of namespaces. That is the root helper while it runs, and
/// otherwise a process that attaching starts on demand.
public final class HostDaemon {
  /// The directory of the daemons' locks, sockets and logs.
  static final Path DIRECTORY = Path.of("/run/lumeo-host");

  static final String SOCKET_SUFFIX = ".sock";

  private static final System.Logger LOG = System.getLogger(HostDaemon.class.getName());
  private static final int IDLE_TICKS = 10;

  /// After this time another daemon is started beside one that is still starting. The lock admits
  /// only one of them.
  static final Duration START_TIMEOUT = Duration.ofMinutes(1);

  static final Duration HEARTBEAT_TIMEOUT = Duration.ofSeconds(15);

  private static final ComponentSupervisor.Timing TIMING =
      new ComponentSupervisor.Timing(AttachmentSupervisor.INTERVAL, HEARTBEAT_TIMEOUT);

  /// The passing of time.
  @FunctionalInterface
  public interface StopCondition {
    /// Waits for at most `timeout`, and returns whether the daemon must stop.
    boolean await(Duration timeout);
  }

  /// @param lock held by the daemon in charge
  /// @param helperLock held by the root helper, which has precedence
  /// @param startLock held by a daemon on demand from before its JVM starts, so that an overloaded
  ///   host does not start more and more of them
  /// @param heartbeat touched at every successful tick
  record DaemonFiles(
      Path lock, Path helperLock, Path startLock, Path heartbeat, Path socket, Path log) {
    static DaemonFiles create(Path directory, String namespace) throws IOException {
      Files.setPosixFilePermissions(
          Files.createDirectories(directory), PosixFilePermissions.fromString("rwxr-xr-x"));
      return in(directory, namespace);
    }

    static DaemonFiles in(Path directory, String namespace) {
      return new DaemonFiles(
          directory.resolve(namespace + ".lock"),
          directory.resolve(namespace + ".helper"),
          directory.resolve(namespace + ".start"),
          directory.resolve(namespace + ".heartbeat"),
          directory.resolve(namespace + SOCKET_SUFFIX),
          directory.resolve(namespace + ".log"));
    }

    /// Returns whether a daemon must be started, and then notes the time. The locks are tested in
    /// the order of their use.
    boolean prepareStart(Instant now) throws IOException {
      boolean isStarting = LockFile.isHeld(startLock);
      if ((isStarting && !isOlder(startLock, START_TIMEOUT, now))
          || LockFile.isHeld(lock)
          || LockFile.isHeld(helperLock)) {
        return false;
      }
      if (isStarting) {
        LOG.log(
            System.Logger.Level.WARNING,
            "the daemon that supervises attached volumes hangs at its start; starting another");
        releaseStartLock();
      }
      Files.setLastModifiedTime(startLock, FileTime.from(now));
      return true;
    }

    /// Whether a daemon is in charge and does not work.
    boolean isStuck(Instant now) throws IOException {
      return Files.exists(heartbeat)
          && LockFile.isHeld(lock)
          && isOlder(heartbeat, HEARTBEAT_TIMEOUT, now);
    }

    /// The clock may have been set back.
    private static boolean isOlder(Path file, Duration limit, Instant now) throws IOException {
      return Duration.between(Files.getLastModifiedTime(file).toInstant(), now)
              .abs()
              .compareTo(limit)
          > 0;
    }

    /// Replaces the file, because `flock(1)` does not tell which descriptor holds the lock.
    void releaseStartLock() throws IOException {
      Files.move(
          Files.createTempFile(startLock.resolveSibling("."), "start", null),
          startLock,
          StandardCopyOption.ATOMIC_MOVE);
    }
  }

  private final DeviceAttacher devices;
  private final AttachmentController controller;
  private final DaemonFiles files;
  private final StopCondition stop;
  private final ComponentSupervisor.Action shares;
  private final MountRequest.Handler mounts;
  private volatile List<Problem> tickFaults = List.of();
  private volatile @Nullable AttachmentHelperServer helperServer;

  HostDaemon(
      DeviceAttacher devices,
      AttachmentController controller,
      Path directory,
      StopCondition stop,
      ComponentSupervisor.Action shares,
      MountRequest.Handler mounts)
      throws IOException {
    this.devices = devices;
    this.controller = controller;
    this.files = DaemonFiles.create(directory, devices.services.namespace());
    this.stop = stop;
    this.shares = shares;
    this.mounts = mounts;
  }

  /// Creates the daemon of this host.
  ///
  /// @param shares is called every second, to make the shares follow their volumes
  /// @throws IOException if the caller is not root
  public static HostDaemon create(
      StopCondition stop, ComponentSupervisor.Action shares, MountRequest.Handler mounts)
      throws IOException {
    VolumeMounter.requireRoot();
    return new HostDaemon(
        DeviceAttacher.SYSTEM, LocalAttachmentController.SYSTEM, DIRECTORY, stop, shares, mounts);
  }

  /// Asks the root helper to mount or unmount a volume for this process.
  ///
  /// @throws IOException also if it does not run for this user
  public static void request(MountRequest request) throws IOException {
    new AttachmentHelperClient(DIRECTORY, LocalAttachmentController.SYSTEM).mount(request);
  }

  /// Starts a daemon on demand if the caller is root and attachments have none, as after an
  /// upgrade. A failure is logged.
  public static void startIfNeeded() {
    try {
      if (TrustedDirectory.callerIsRoot()) {
        var _ = DeviceAttacher.SYSTEM.list(_ -> true);
      }
    } catch (IOException e) {
      LOG.log(System.Logger.Level.WARNING, "cannot list the attachments: {0}", e.getMessage());
    }
  }

  /// Runs as the root helper until it is stopped, and then leaves any attachments to a daemon on
  /// demand.
  ///
  /// @param administrators the users who may act on the attachments without an owner
  public void runAsHelper(Set<String> administrators) throws IOException, InterruptedException {
    try (var helperLock = awaitLock(files.helperLock());
        var lock = helperLock == null ? null : awaitLock(files.lock())) {
      if (lock != null) {
        supervise(administrators, false);
      }
    }
    if (hasWork()) {
      devices.services.startDaemon();
    }
  }

  /// Runs until it is stopped, another daemon is in charge, or nothing has been attached for ten
  /// seconds.
  public void runOnDemand() throws IOException, InterruptedException {
    do {
      try (var lock = LockFile.tryAcquire(files.lock()).orElse(null)) {
        files.releaseStartLock();
        if (lock != null) {
          supervise(Set.of(), true);
        }
      }
      // A command that has seen the lock relies on this process, so look again after unlocking.
    } while (hasWork()
        && !LockFile.isHeld(files.lock())
        && !LockFile.isHeld(files.helperLock())
        && !stop.await(AttachmentSupervisor.INTERVAL));
  }

  private void supervise(Set<String> administrators, boolean isOnDemand)
      throws IOException, InterruptedException {
    var threads =
        Executors.newCachedThreadPool(
            Thread.ofPlatform().daemon().name("attachment-check").factory());
    var components = new ComponentSupervisor(TIMING);
    var socket = components.supervise("socket " + files.socket(), () -> listen(administrators));
    try (components;
        var _ = components.supervise("shares", shares);
        Closeable _ = () -> stopListening(socket);
        var supervisor = new AttachmentSupervisor(devices, controller, threads);
        var _ = components.watch(supervisor::faults);
        var _ = components.watch(() -> tickFaults)) {
      socket.awaitFirstRun();
      int idleTicks = 0;
      do {
        idleTicks = tick(supervisor) ? 0 : idleTicks + 1;
      } while (!(isOnDemand && (idleTicks > IDLE_TICKS || LockFile.isHeld(files.helperLock())))
          && !stop.await(AttachmentSupervisor.INTERVAL));
      // Removing the package right after an unmount must leave no proxy.
      var _ = tick(supervisor);
    } finally {
      threads.shutdown();
      try (var _ = DeferredInterrupt.begin()) {
        // The next daemon repeats what takes longer.
        var _ = threads.awaitTermination(5, TimeUnit.SECONDS);
      }
    }
  }

  private void listen(Set<String> administrators) throws IOException {
    if (helperServer == null) {
      helperServer =
          AttachmentHelperServer.start(
              files.socket(),
              controller,
              it -> !it.isUnreadable() && (it.isOwnDevice() || devices.isSupervisedHere(it)),
              administrators,
              mounts);
    }
  }

  private void stopListening(SupervisedComponent socket) throws IOException {
    socket.close();
    try (var _ = DeferredInterrupt.begin()) {
      socket.awaitTermination();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    try (var _ = helperServer) {
      helperServer = null;
    }
  }

  /// Returns whether there may be work. It runs on the daemon's thread, because it decides when
  /// that exits.
  private boolean tick(AttachmentSupervisor supervisor) {
    try {
      boolean hasWork = supervisor.tick();
      Files.setLastModifiedTime(
          Files.writeString(files.heartbeat(), ""), FileTime.from(Instant.now()));
      tickFaults = List.of();
      return hasWork;
    } catch (IOException | RuntimeException e) {
      tickFaults =
          List.of(
              ComponentSupervisor.fault("attachment supervision", ComponentSupervisor.reasonOf(e)));
      return true;
    }
  }

  private boolean hasWork() throws IOException {
    return !devices.records(devices::isSupervisedHere).isEmpty() || !devices.unreleased().isEmpty();
  }

  /// Null if the daemon is stopped first.
  private @Nullable LockFile awaitLock(Path file) throws IOException {
    var lock = LockFile.tryAcquire(file);
    while (lock.isEmpty() && !stop.await(AttachmentSupervisor.INTERVAL)) {
      lock = LockFile.tryAcquire(file);
    }
    return lock.orElse(null);
  }
}
