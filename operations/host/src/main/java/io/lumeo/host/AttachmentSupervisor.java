package io.lumeo.host;

import io.lumeo.block.StorageException;
import io.lumeo.common.RetryWindow;
import io.lumeo.common.supervisor.ComponentSupervisor;
import io.lumeo.host.kernel.KernelDevices;
import io.lumeo.nbd.NbdControlRequest;
import io.lumeo.nbd.NbdControlRequest.Operation;
import io.lumeo.problem.Problem;
import java.io.Closeable;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The periodic checks of the [HostDaemon]. They work from the records and the kernel's state, so a
/// new supervisor continues where a killed one has stopped.
///
/// Each check of each attachment is a task of its own, because any server may hang. Only one thread
/// may call [#tick].
final class AttachmentSupervisor implements Closeable {
  /// The time between two calls of [#tick].
  static final Duration INTERVAL = Duration.ofSeconds(1);

  private static final System.Logger LOG = System.getLogger(AttachmentSupervisor.class.getName());
  private static final int SHORT_PERIOD_TICKS = 2;
  private static final int LONG_PERIOD_TICKS = 5;
  private static final long RELEASE_TICKS = Duration.ofHours(1).dividedBy(INTERVAL);

  /// Longer than a command waits for the other hosts of a group.
  private static final Duration FREEZE_TIMEOUT = Duration.ofSeconds(45);

  /// A check that has run for this long is reported as stuck.
  private static final Duration CHECK_TIMEOUT = ComponentSupervisor.Timing.DEFAULT.timeout();

  /// The check that may also hold a freeze.
  private static final String FOLLOW = "follow";

  private interface Check {
    void run() throws IOException;
  }

  /// The progress of one attachment's checks, by their names.
  private static final class CheckState {
    /// The tick at which each running check began.
    final Map<String, Long> running = new ConcurrentHashMap<>();

    final Map<String, Problem> faults = new ConcurrentHashMap<>();

    /// Whether its connection may be dead. The kernel cannot be asked, and reports that only once.
    final AtomicBoolean needsConnection = new AtomicBoolean(true);

    final AtomicLong ticks = new AtomicLong();
    volatile long grownToBytes;
    volatile boolean isDisconnected;
  }

  private final DeviceAttacher devices;
  private final AttachmentController controller;
  private final Executor executor;
  private final Map<Attachment, CheckState> states = new ConcurrentHashMap<>();
  private final Map<Attachment, CheckState> unreleasedStates = new ConcurrentHashMap<>();
  private KernelDevices.@Nullable LinkMonitor links;
  private boolean hasUpgradedRecords;

  AttachmentSupervisor(DeviceAttacher devices, AttachmentController controller, Executor executor) {
    this.devices = devices;
    this.controller = controller;
    this.executor = executor;
  }

  /// Starts the checks that are due, and returns whether there is anything to supervise.
  boolean tick() throws IOException {
    if (!hasUpgradedRecords) {
      devices.upgradeRecords();
      hasUpgradedRecords = true;
    }
    track(states, devices.records(devices::isSupervisedHere));
    track(unreleasedStates, devices.unreleased());
    var byBackend = states.isEmpty() ? Map.<String, Path>of() : devices.kernel.byBackend();
    var directories = new HashSet<Optional<String>>();
    states.forEach((attachment, state) -> {
      var device = devices.stack(attachment).top(byBackend).orElse(null);
      if (attachment.isUnreadable()) {
        start(
            attachment,
            state,
            LONG_PERIOD_TICKS,
            "read",
            () -> devices.requireReadable(attachment));
      }
      if (device == null) {
        start(attachment, state, 1, "remove", () -> devices.removeIfIncomplete(attachment.id()));
      } else if (devices.isAborted(attachment)) {
        if (!state.isDisconnected) {
          start(attachment, state, 1, "disconnect", () -> finishAbort(attachment, state));
        }
      } else if (!attachment.isUnreadable()) {
        checkAttached(attachment, state, device);
        // Its server may have restarted in another unit.
        if (directories.add(Optional.ofNullable(attachment.directory()))) {
          start(
              attachment,
              state,
              LONG_PERIOD_TICKS,
              "order the shutdown of",
              () -> devices.services.registerForShutdown(attachment));
        }
      }
    });
    unreleasedStates.forEach((attachment, state) ->
        start(
            attachment,
            state,
            LONG_PERIOD_TICKS,
            "release",
            state.ticks.get() < RELEASE_TICKS
                ? () -> devices.releaseAtServer(attachment)
                : () -> devices.forgetUnreleased(attachment)));
    checkLinks(byBackend);
    return !states.isEmpty() || !unreleasedStates.isEmpty();
  }

  /// The checks that are stuck or failed last time, for [ComponentSupervisor#watch]. Any thread may
  /// call it.
  List<Problem> faults() {
    return Stream.concat(states.entrySet().stream(), unreleasedStates.entrySet().stream())
        .flatMap(entry -> faultsOf(entry.getKey(), entry.getValue()).stream())
        .toList();
  }

  @Override
  public void close() throws IOException {
    try (var _ = links) {
      links = null;
    }
  }

  private static Collection<Problem> faultsOf(Attachment attachment, CheckState state) {
    var faults = new HashMap<>(state.faults);
    state.running.forEach((verb, began) -> {
      var timeout = verb.equals(FOLLOW) ? CHECK_TIMEOUT.plus(FREEZE_TIMEOUT) : CHECK_TIMEOUT;
      if (state.ticks.get() - began > timeout.dividedBy(INTERVAL)) {
        var reason =
            "no response for more than %d s; check its server and its device"
                .formatted(timeout.toSeconds());
        faults.put(verb, fault(attachment, verb, reason));
      }
    });
    return faults.values();
  }

  private static Problem fault(Attachment attachment, String verb, String reason) {
    return ComponentSupervisor.fault(
        "the task to %s the attachment of %s".formatted(verb, attachment.displayName()), reason);
  }

  /// The process that began it may have been killed.
  private void finishAbort(Attachment attachment, CheckState state) throws IOException {
    devices.abortIfCurrent(attachment);
    state.isDisconnected = true;
  }

  /// Reconnects the direct attachments that have lost their servers.
  private void checkLinks(Map<String, Path> byBackend) throws IOException {
    var direct =
        states.keySet().stream().map(devices::stack).filter(it -> it.state().direct()).toList();
    if (direct.stream()
        .noneMatch(it -> it.transport(byBackend).filter(KernelDevices::isNbd).isPresent())) {
      close(); // the subscription would not survive a reload of the module
    } else if (links == null) {
      links = devices.kernel.monitorLinks();
    }
    Predicate<Path> isDead = links == null ? _ -> false : links.poll();
    for (var stack : direct) {
      var state = Objects.requireNonNull(states.get(stack.attachment()));
      var transport = stack.transport(byBackend);
      if (transport.filter(isDead).isPresent()) {
        state.needsConnection.set(true);
      }
      if (transport.isPresent() && state.needsConnection.get()) {
        start(stack.attachment(), state, 1, "reconnect", () -> reconnect(stack, state));
      }
    }
  }

  private void reconnect(DeviceStack stack, CheckState state) throws IOException {
    state.needsConnection.set(false); // first, so that a report about the new connection counts
    try {
      stack.reconnect();
    } catch (IOException | RuntimeException e) {
      state.needsConnection.set(true);
      // Its volume was deleted after a forced detach, and the kernel would wait forever.
      if (e instanceof StorageException.NotFound && devices.isDetached(stack.attachment())) {
        devices.abortIfCurrent(stack.attachment());
      }
      throw e;
    }
  }

  private static void track(Map<Attachment, CheckState> known, List<Attachment> current) {
    known.keySet().retainAll(Set.copyOf(current));
    known.values().forEach(state -> state.ticks.incrementAndGet());
    current.forEach(attachment -> known.computeIfAbsent(attachment, _ -> new CheckState()));
  }

  private void checkAttached(Attachment attachment, CheckState state, Path device) {
    var source = attachment.source();
    start(attachment, state, SHORT_PERIOD_TICKS, "resume", () -> devices.recover(attachment));
    start(
        attachment,
        state,
        SHORT_PERIOD_TICKS,
        "thaw",
        () -> new LocalAttachmentController(devices).thawIfAbandoned(attachment.id(), device));
    if (attachment.isRemote()) {
      start(
          attachment,
          state,
          LONG_PERIOD_TICKS,
          "shorten the keepalive time of",
          devices.proxy(devices.directory(attachment.id()))::shortenKeepalive);
      start(
          attachment,
          state,
          LONG_PERIOD_TICKS,
          FOLLOW,
          () -> followRemote(attachment, state, device));
    } else if (source.hasHolder()) {
      start(attachment, state, SHORT_PERIOD_TICKS, FOLLOW, () -> followGateway(attachment));
    }
  }

  /// Starts a check if it is due and not running.
  private void start(
      Attachment attachment, CheckState state, int periodTicks, String verb, Check check) {
    long now = state.ticks.get();
    if (now % periodTicks != 0 || state.running.putIfAbsent(verb, now) != null) {
      return;
    }
    executor.execute(() -> {
      try {
        check.run();
        state.faults.remove(verb);
      } catch (IOException | RuntimeException e) {
        state.faults.put(verb, fault(attachment, verb, ComponentSupervisor.reasonOf(e)));
      } finally {
        state.running.remove(verb);
      }
    });
  }

  /// The snapshots of a local pool are taken on this host, and need no request.
  private void followGateway(Attachment attachment) throws IOException {
    if (Optional.ofNullable(attachment.directory())
            .map(Path::of)
            .flatMap(GatewayDirectory::at)
            .isPresent()
        && devices.services.request(attachment, Operation.IDENTIFY).wantsFreeze()) {
      freezeOnRequest(attachment);
    }
  }

  private void followRemote(Attachment attachment, CheckState state, Path device)
      throws IOException {
    NbdControlRequest.ControlReply volume;
    try {
      volume = devices.services.request(attachment, Operation.IDENTIFY);
    } catch (StorageException.NotFound e) {
      // The proxy would wait forever to reconnect. It may have older credentials that still
      // work.
      if (!devices.kernel.completesRead(device)) {
        LOG.log(
            Level.ERROR, "failing all I/O of {0}: its grant was revoked", attachment.displayName());
        devices.abortIfCurrent(attachment);
      }
      throw e;
    }
    if (volume.wantsFreeze()) {
      freezeOnRequest(attachment);
    }
    long sizeBytes = volume.sizeBytes();
    if (sizeBytes
        > Math.max(
            state.grownToBytes, Objects.requireNonNull(attachment.source().remote()).sizeBytes())) {
      try (var _ = devices.lockSequence(attachment.id())) {
        controller.grow(attachment.id(), sizeBytes, false);
        state.grownToBytes =
            sizeBytes; // a file system that cannot grow now does so at its next mount
        controller.grow(
            attachment.id(), sizeBytes, attachment.purpose() == Attachment.Purpose.MOUNT);
      }
    }
  }

  /// Keeps the file system frozen until another host has its snapshot. Only the task that has held
  /// the freeze confirms it.
  private void freezeOnRequest(Attachment attachment) throws IOException {
    var server = devices.services;
    if (!server.request(attachment, Operation.CHECK).wantsFreeze()) {
      return; // a gateway's copy of the record was old
    }
    try (var _ = controller.freeze(attachment.id())) {
      var retries = new RetryWindow(FREEZE_TIMEOUT, Duration.ofMillis(100));
      while (server.request(attachment, Operation.FROZEN).wantsFreeze()) {
        if (!retries.awaitNextAttempt()) {
          throw new StorageException.Unavailable(
              "the snapshot for which it was frozen has not completed");
        }
      }
    } catch (IOException e) {
      try (Closeable _ = () -> server.request(attachment, Operation.DECLINE)) {
        throw e;
      }
    }
    var _ = server.request(attachment, Operation.THAWED);
  }
}
