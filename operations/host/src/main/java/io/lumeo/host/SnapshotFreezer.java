package io.lumeo.host;

import io.lumeo.block.StorageException;
import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.RetryWindow;
import io.lumeo.problem.Message;
import io.lumeo.storage.FileSystemInfo;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.ChangeAuditContext;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanOutcome;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/// Freezes the file systems of attached volumes around a snapshot or clone. If a volume is in use
/// and cannot be frozen, its snapshot is still taken, with a warning and the tag
/// [VolumeTags#CRASH_CONSISTENT]. A freeze that fails is tried again first, and then adds
/// [VolumeTags#FREEZE_FAILED], which raises an alert.
///
/// @param inUse the volumes, by UUID, that have an NBD or RBD client or a writing attachment
record SnapshotFreezer(
    StorageSystem driver,
    AttachmentController controller,
    AttachmentAwareStorageSystem.Lookup attachments,
    Map<String, Volume> inUse) {
  private static final Duration REMOTE_TIMEOUT = Duration.ofSeconds(30);
  private static final int MAX_ATTEMPTS = 3;

  /// No attempt starts later, so that a host that is down delays a snapshot by two timeouts.
  private static final Duration RETRY_WINDOW = REMOTE_TIMEOUT.plusSeconds(15);

  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

  /// Why a volume was not frozen.
  ///
  /// @param isSupported false if it never can be, such as a device without a file system
  private record Failure(String reason, boolean isSupported) {
    static Failure of(IOException cause) {
      return new Failure(
          String.valueOf(cause.getMessage()), !(cause instanceof StorageException.Unsupported));
    }
  }

  /// Marks the snapshots of volumes whose client is not an attachment, such as a virtual machine.
  Plan markUnfreezable(Plan plan, FileSystemChangeExecutor.Planner planner)
      throws StorageException {
    var snapshots = new ArrayList<Change.CreateSnapshot>();
    var warnings = new ArrayList<Message>();
    for (var snapshot : snapshotsOf(plan.change())) {
      var volume = inUse.get(snapshot.volume());
      var tags = new TreeSet<>(snapshot.tags());
      if (volume != null
          && HolderRequestSender.toWriter(driver, volume, VolumeHolder.HostAttachment.class)
              .isEmpty()
          && !tags.contains(VolumeTags.QUIESCED)
          && attachments.find(snapshot.volume()::equals).isEmpty()) {
        tags.add(VolumeTags.CRASH_CONSISTENT);
        warnings.add(
            Message.of(
                "the snapshot of '%s' is only crash-consistent: Lumeo cannot freeze the client that uses the volume",
                volume.name()));
      }
      snapshots.add(snapshot.withTags(tags));
    }
    if (warnings.isEmpty()) {
      return plan;
    }
    var marked =
        planner.plan(
            plan.change() instanceof Change.CreateSnapshot
                ? snapshots.getFirst()
                : new Change.CreateSnapshots(snapshots));
    return marked.withWarning(Message.join(Message.of("; "), warnings));
  }

  /// Applies any plan, and freezes the volumes that it snapshots or clones.
  PlanOutcome apply(Plan plan, ProgressMonitor progress) throws StorageException {
    var origins =
        plan.change() instanceof Change.CreateClone
            ? List.of(plan.change().subject())
            : snapshotsOf(plan.change()).stream().map(Change.CreateSnapshot::volume).toList();
    if (origins.isEmpty()) {
      return driver.apply(plan, progress);
    }
    var retries = new RetryWindow(RETRY_WINDOW, RETRY_INTERVAL);
    var reasons = new LinkedHashSet<String>();
    for (int attempt = 1; ; attempt++) {
      boolean isLast = attempt == MAX_ATTEMPTS;
      var outcome =
          attempt(plan, progress, origins, reasons, () -> !isLast && retries.awaitNextAttempt());
      if (outcome.isPresent()) {
        return outcome.get();
      }
    }
  }

  /// Returns empty, with everything thawed, if a freeze has failed and is to be tried again.
  ///
  /// @param earlier the reasons of the failed attempts. They are reported even after a success,
  ///   because the kernel reports a lost write only once
  private Optional<PlanOutcome> attempt(
      Plan plan,
      ProgressMonitor progress,
      List<String> origins,
      Set<String> earlier,
      BooleanSupplier mayRetry)
      throws StorageException {
    var names = new HashMap<String, String>();
    var local = attachments.find(origins::contains);
    local.forEach(
        status -> names.put(status.attachment().volumeUuid(), status.attachment().displayName()));
    var elsewhere =
        origins.stream()
            .distinct()
            .filter(uuid -> !names.containsKey(uuid))
            .flatMap(uuid -> Stream.ofNullable(inUse.get(uuid)))
            .toList();
    elsewhere.forEach(volume -> names.put(volume.uuid(), volume.name()));
    var failures = new LinkedHashMap<String, Failure>();
    var frozen = new LinkedHashMap<String, Closeable>();
    PlanOutcome outcome;
    try (var remote =
        new RemoteFreeze(
            driver,
            REMOTE_TIMEOUT,
            (uuid, reason) -> failures.putIfAbsent(uuid, new Failure(reason, true)))) {
      remote.start(elsewhere);
      try {
        // All processes use this order, so that overlapping groups do not deadlock.
        for (var status : local) {
          try {
            frozen.put(status.attachment().volumeUuid(), freeze(status));
          } catch (IOException e) {
            failures.put(status.attachment().volumeUuid(), Failure.of(e));
          }
        }
        if (failures.values().stream().anyMatch(Failure::isSupported) && mayRetry.getAsBoolean()) {
          failures.values().stream()
              .filter(Failure::isSupported)
              .map(Failure::reason)
              .forEach(earlier::add);
          return Optional.empty();
        }
        outcome = driver.apply(plan, progress);
      } finally {
        thaw(frozen, failures);
      }
    }
    failures.values().stream().map(Failure::reason).forEach(earlier::remove);
    for (var reason : earlier) {
      outcome = outcome.withWarning("the freeze had to be repeated: " + reason);
    }
    boolean isClone = plan.change() instanceof Change.CreateClone;
    for (var failure : failures.entrySet()) {
      outcome =
          outcome.withWarning(
              warning(
                  isClone ? "clone" : "snapshot",
                  Objects.requireNonNull(names.get(failure.getKey())),
                  failure.getValue().reason()));
    }
    return Optional.of(failures.isEmpty() || isClone ? outcome : tag(outcome, failures));
  }

  private static void thaw(Map<String, Closeable> frozen, Map<String, Failure> failures) {
    frozen.forEach((uuid, freeze) -> {
      try {
        freeze.close();
      } catch (IOException e) {
        failures.put(uuid, Failure.of(e));
      }
    });
  }

  /// Does not wait for a device that is known not to respond.
  private Closeable freeze(AttachmentStatus status) throws IOException {
    var source = status.attachment().source();
    if (source.readOnly()) {
      return () -> {};
    }
    var problem =
        Optional.ofNullable(status.fileSystem())
            .map(FileSystemInfo::problem)
            .or(source::serverProblem);
    if (problem.isPresent()) {
      throw new IOException(problem.get());
    }
    return controller.freeze(status.attachment().id());
  }

  /// The snapshots exist, so a failure here is only a warning.
  private PlanOutcome tag(PlanOutcome outcome, Map<String, Failure> failures) {
    try {
      for (var volume : driver.inventory(InventoryScope.of(outcome.volumes())).volumes()) {
        var failure = failures.get(volume.origin());
        if (outcome.volumes().contains(volume.uuid()) && volume.isSnapshot() && failure != null) {
          var tags = new TreeSet<>(Set.of(VolumeTags.CRASH_CONSISTENT));
          if (failure.isSupported()) {
            tags.add(VolumeTags.FREEZE_FAILED);
          }
          var change = new Change.SetTags(volume.uuid(), tags, new TreeSet<>());
          new ChangeAuditContext("snapshot.tag", "mark it as crash-consistent")
              .apply(driver, driver.plan(change), ProgressMonitor.none());
        }
      }
      return outcome;
    } catch (StorageException e) {
      return outcome.withWarning("it could not be tagged as such: " + e.getMessage());
    }
  }

  private static String warning(String kind, String volume, String reason) {
    return "the %s of '%s' is only crash-consistent: %s".formatted(kind, volume, reason);
  }

  private static List<Change.CreateSnapshot> snapshotsOf(Change change) {
    return switch (change) {
      case Change.CreateSnapshot one -> List.of(one);
      case Change.CreateSnapshots group -> group.snapshots();
      default -> List.of();
    };
  }
}
