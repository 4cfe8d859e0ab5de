package io.lumeo.host;

import io.lumeo.block.StorageException;
import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.common.ProgressMonitor;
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
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/// Freezes the file systems of attached volumes around a snapshot or clone. If a volume is in use
/// and cannot be frozen, its snapshot is still taken, with a warning and the tag
/// [VolumeTags#CRASH_CONSISTENT].
///
/// @param inUse the volumes, by UUID, that have an NBD or RBD client or a writing attachment
record SnapshotFreezer(
    StorageSystem driver,
    AttachmentController controller,
    AttachmentAwareStorageSystem.Lookup attachments,
    Map<String, Volume> inUse) {
  private static final Duration REMOTE_TIMEOUT = Duration.ofSeconds(30);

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
    boolean isClone = plan.change() instanceof Change.CreateClone;
    var origins =
        isClone
            ? List.of(plan.change().subject())
            : snapshotsOf(plan.change()).stream().map(Change.CreateSnapshot::volume).toList();
    if (origins.isEmpty()) {
      return driver.apply(plan, progress);
    }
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
    var failures = new LinkedHashMap<String, String>();
    PlanOutcome outcome;
    try (var remote = new RemoteFreeze(driver, REMOTE_TIMEOUT, failures::putIfAbsent)) {
      remote.start(elsewhere);
      outcome = applyFrozen(plan, progress, local, failures);
    }
    for (var failure : failures.entrySet()) {
      outcome =
          outcome.withWarning(
              warning(
                  isClone ? "clone" : "snapshot",
                  Objects.requireNonNull(names.get(failure.getKey())),
                  failure.getValue()));
    }
    return failures.isEmpty() || isClone
        ? outcome
        : tag(outcome, new ArrayList<>(failures.keySet()));
  }

  /// @param local in the order that all processes use, so that overlapping groups do not deadlock
  private PlanOutcome applyFrozen(
      Plan plan,
      ProgressMonitor progress,
      Collection<AttachmentStatus> local,
      Map<String, String> failures)
      throws StorageException {
    var frozen = new LinkedHashMap<String, Closeable>();
    try {
      for (var status : local) {
        try {
          frozen.put(status.attachment().volumeUuid(), freeze(status));
        } catch (IOException e) {
          failures.put(status.attachment().volumeUuid(), String.valueOf(e.getMessage()));
        }
      }
      return driver.apply(plan, progress);
    } finally {
      frozen.forEach((uuid, freeze) -> {
        try {
          freeze.close();
        } catch (IOException e) {
          failures.put(uuid, String.valueOf(e.getMessage()));
        }
      });
    }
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
  private PlanOutcome tag(PlanOutcome outcome, List<String> origins) {
    try {
      for (var volume : driver.inventory(InventoryScope.of(outcome.volumes())).volumes()) {
        if (outcome.volumes().contains(volume.uuid())
            && volume.isSnapshot()
            && origins.contains(volume.origin())) {
          var change =
              new Change.SetTags(
                  volume.uuid(),
                  new TreeSet<>(Set.of(VolumeTags.CRASH_CONSISTENT)),
                  new TreeSet<>());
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
