package io.lumeo.service.replica;

import static java.util.stream.Collectors.joining;

import io.lumeo.agent.runs.SnapshotCopyRun;
import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.OperationResult;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.VolumeLookup;
import io.lumeo.service.backup.SnapshotCopyDestination;
import io.lumeo.service.backup.SnapshotCopyService;
import io.lumeo.service.snapshot.ResolvedSnapshot;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.ReplicaTags;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.property.VolumeSettings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Returns the content of a promoted volume to its original.
///
/// ```text
/// unused? -> fence -> copy the changes -> roll the original back to that copy -> untag -> tidy
///              ^------------- a failure takes the fence away -------------^
/// ```
///
/// The original keeps its UUID, and so its policies, shares and replicas. Neither side loses data:
/// the original gets a safety snapshot, and the promoted volume stays under another name. Tags
/// record the names from before, so an interrupted failback is simply repeated.
///
/// @param running the failbacks and [copies][SnapshotCopyService] in progress, shared by the
///   requests of a process and thread-safe
public record FailbackService(ServiceContext context, Set<String> running) {
  private static final String FENCE_SUFFIX = "-failed-back";
  private static final String REPLACED_SUFFIX = "-replaced";

  /// For a process that runs one request.
  public FailbackService(ServiceContext context) {
    this(context, new HashSet<>());
  }

  /// Fails back. If the promoted volume is in use, it only copies the changes so far.
  ///
  /// @param destination the pool of the original, which is recreated if it is lost
  /// @throws StorageException.Busy if either volume is in use
  public List<OperationResult> failBack(StorageAddress address, SnapshotCopyDestination destination)
      throws IOException {
    var promoted = find(address);
    var original =
        ReplicaTags.originalIn(promoted.snapshot().tags()).orElseThrow(() -> notPromoted(promoted));
    var failback =
        new Failback(context, running, address.system(), promoted, original, destination);
    if (context.dryRun()) {
      return failback.run();
    }
    var key = promoted.snapshot().uuid();
    if (!running.add(key)) {
      throw new StorageException.Busy(
          "%s is already being failed back; wait for that to finish".formatted(promoted.name()));
    }
    try {
      return failback.run();
    } finally {
      running.remove(key);
      context.refresh(promoted.host().name());
      context.refresh(destination.system());
    }
  }

  /// Finds a volume by its name, or by the one that it had before a failback.
  private ResolvedSnapshot find(StorageAddress address) throws IOException {
    try {
      return ResolvedSnapshot.find(context, VolumeLookup.volume(address));
    } catch (StorageException.NotFound missing) {
      var tag = ReplicaTags.formerName(address.path());
      var renamed =
          context.open(address.system()).host().system().basicInventory().volumes().stream()
              .filter(volume -> volume.tags().contains(tag) && !VolumeTags.isInTrash(volume.tags()))
              .toList();
      var interrupted =
          renamed.stream().filter(it -> ReplicaTags.originalIn(it.tags()).isPresent()).toList();
      if (interrupted.size() > 1) {
        throw new StorageException.Refused(
            "several volumes were named '%s' before their failback; specify one of %s"
                .formatted(
                    address.path(), interrupted.stream().map(Volume::name).collect(joining(", "))));
      }
      var fenced =
          Stream.concat(interrupted.stream(), renamed.stream())
              .findFirst()
              .orElseThrow(() -> missing);
      return ResolvedSnapshot.find(
          context, VolumeLookup.volume(new StorageAddress(address.system(), fenced.uuid())));
    }
  }

  private static StorageException notPromoted(ResolvedSnapshot found) {
    return ReplicaTags.formerNameIn(found.snapshot().tags())
        .map(name ->
            new StorageException.Refused(
                "'%s' has been failed back already, and is kept as %s"
                    .formatted(name, found.name())))
        .orElseGet(() ->
            new StorageException.Refused(
                "%s is not a promoted replica".formatted(found.name()),
                RemedyAction.START_MIGRATION
                    .of(found.name())
                    .withInstruction("move it with '{command}'")));
  }

  /// @param system that of the promoted volume, as an address names it
  /// @param original the UUID of the original
  private record Failback(
      ServiceContext context,
      Set<String> running,
      String system,
      ResolvedSnapshot promoted,
      String original,
      SnapshotCopyDestination destination) {

    List<OperationResult> run() throws IOException {
      var volume = promoted.snapshot();
      var existing = destination.needsPool(context) ? Optional.<Volume>empty() : checkTarget();
      var action =
          "give %s on %s the content of %s"
              .formatted(
                  existing.map(Volume::name).orElse(name()), destination.system(), promoted.name());
      if (context.dryRun()) {
        return List.of(promoted.dryRun(action));
      }
      if (isInUse()) {
        var _ = copy(new ArrayList<>());
        throw new StorageException.Busy(
            "%s is in use, so only its changes up to now were copied; stop using it, and repeat the command"
                .formatted(promoted.name()));
      }
      context.confirm(
          "this will %s%s"
              .formatted(
                  action, existing.isEmpty() ? "" : "; a snapshot keeps its present content"));
      var source = steps(system);
      var fenced = suffixed(promoted.inventory(), volume, name() + FENCE_SUFFIX);
      var results = new ArrayList<OperationResult>();
      source.apply(tag(volume, ReplicaTags.formerName(name())));
      source.apply(new Change.Rename(volume.uuid(), fenced));
      try {
        requireUnused();
        var copy = copy(results);
        requireUnused();
        results.add(restore(copy));
      } catch (IOException | RuntimeException failure) {
        unfenceAfter(source, failure);
        throw failure;
      }
      source.apply(untag(volume, ReplicaTags.promoted(original)));
      tidy(source);
      results.add(
          promoted.done("kept as '%s'; delete it when you no longer need it".formatted(fenced)));
      return results;
    }

    /// Returns the original, if it still exists.
    private Optional<Volume> checkTarget() throws IOException {
      var target = destination.open(context);
      if (target.pool().capabilities().isEmpty()) {
        throw new StorageException.Denied(
            "the SSH key for %s may only add copies; fail back with another key"
                .formatted(destination.system()));
      }
      var existing = originalIn(target.inventory());
      if (existing.isPresent()) {
        requireUnusedOnTarget(target.host().system(), existing.get());
      }
      if (existing.isEmpty()
          && target.inventory().volumes().stream()
              .anyMatch(other -> !other.isSnapshot() && other.name().equals(name()))) {
        throw new StorageException.AlreadyExists(
            "%s has a volume '%s', which is not the original; rename one of the two"
                .formatted(destination.system(), name()));
      }
      return existing;
    }

    private void requireUnusedOnTarget(StorageSystem target, Volume volume)
        throws StorageException {
      if (target.isInUse(volume.uuid())) {
        throw new StorageException.Busy(
            "the original, %s on %s, is in use; stop using it first"
                .formatted(volume.name(), destination.system()));
      }
    }

    private Optional<Volume> originalIn(Inventory inventory) {
      return inventory.volume(original).filter(volume -> !VolumeTags.isInTrash(volume.tags()));
    }

    /// The name before the fence, also after an interruption.
    private String name() {
      return nameOf(promoted.snapshot());
    }

    private static String nameOf(Volume volume) {
      return ReplicaTags.formerNameIn(volume.tags()).orElse(volume.name());
    }

    private static Change tag(Volume volume, String tag) {
      return new Change.SetTags(volume.uuid(), new TreeSet<>(Set.of(tag)), new TreeSet<>());
    }

    private static Change untag(Volume volume, String tag) {
      return new Change.SetTags(volume.uuid(), new TreeSet<>(), new TreeSet<>(Set.of(tag)));
    }

    /// Returns a name that ends in the time.
    private String suffixed(Inventory inventory, Volume volume, String stem) {
      return inventory.snapshotName(volume.withName(stem), context.now());
    }

    private boolean isInUse() throws StorageException {
      return promoted.host().system().isInUse(promoted.snapshot().uuid());
    }

    private void requireUnused() throws StorageException {
      if (isInUse()) {
        throw new StorageException.Busy(
            "%s was opened during the failback; stop using it, and repeat the command"
                .formatted(promoted.name()));
      }
    }

    /// Copies a new snapshot, and returns the copy.
    private Volume copy(List<OperationResult> results) throws IOException {
      var uuid = promoted.snapshot().uuid();
      var report =
          new SnapshotCopyService(context, running)
              .copy(
                  VolumeLookup.volume(new StorageAddress(system, uuid)), destination, null, false);
      var location = Objects.requireNonNull(report.copy());
      var path = location.address().path();
      var name = path.substring(path.lastIndexOf('@') + 1);
      var copy =
          destination.open(context).inventory().snapshotsOf(uuid).stream()
              .filter(one -> one.name().equals(name))
              .findFirst()
              .orElseThrow(
                  () -> new StorageException.NotFound("the copy %s is gone".formatted(path)));
      steps(destination.system()).apply(tag(copy, ReplicaTags.FAILBACK_COPY));
      var transfer = location.transfer();
      var transferred = HumanFormat.bytes(transfer.transferredBytes()) + " transferred";
      results.add(promoted.done(transferred + SnapshotCopyRun.suffix(transfer.warnings())));
      return copy;
    }

    private OperationResult restore(Volume copy) throws IOException {
      var target = steps(destination.system());
      var inventory = target.system().basicInventory();
      var existing = originalIn(inventory).orElse(null);
      if (existing == null) {
        boolean keepsUuid =
            inventory.volume(original).isEmpty()
                && inventory
                    .pool(copy.pool())
                    .orElseThrow()
                    .supports(StorageCapability.RESTORE_UUID);
        target.apply(clone(copy, name(), keepsUuid ? original : null));
        return OperationResult.done(destination.system(), name(), "recreated");
      }
      var safety = inventory.safetySnapshotName(existing, context.now());
      var rollback = new Change.RollBack(original, copy.uuid(), true, safety);
      if (isSupported(target, rollback)) {
        target.apply(rollback);
        return OperationResult.done(
            destination.system(),
            existing.name(),
            "failed back; its previous content is in snapshot '%s'".formatted(safety));
      }
      // A repeated failback finds the original renamed, and perhaps an earlier clone in its place.
      var name = nameOf(existing);
      target.apply(tag(existing, ReplicaTags.formerName(name)));
      var kept = existing;
      for (var volume : inventory.volumes()) {
        if (!volume.isSnapshot()
            && volume.pool().equals(existing.pool())
            && volume.name().equals(name)) {
          kept = volume.withName(suffixed(inventory, volume, name + REPLACED_SUFFIX));
          requireUnusedOnTarget(target.system(), volume);
          target.apply(new Change.Rename(volume.uuid(), kept.name()));
        }
      }
      target.apply(clone(copy, name, null));
      return OperationResult.done(
          destination.system(),
          name,
          "recreated; its previous content is in volume '%s'".formatted(kept.name()));
    }

    /// A system rolls back only to a snapshot that descends from the volume, and a full copy does
    /// not.
    private static boolean isSupported(ChangeSteps target, Change.RollBack rollback)
        throws StorageException {
      try {
        var _ = target.system().plan(rollback);
        return true;
      } catch (StorageException.Refused | StorageException.Unsupported _) {
        return false;
      }
    }

    private static Change clone(Volume copy, String name, @Nullable String uuid) {
      return new Change.CreateClone(
          copy.uuid(), name, true, new TreeSet<>(), VolumeSettings.NONE, uuid);
    }

    private void unfenceAfter(ChangeSteps source, Exception failure) {
      try {
        source.apply(new Change.Rename(promoted.snapshot().uuid(), name()));
        source.apply(untag(promoted.snapshot(), ReplicaTags.formerName(name())));
      } catch (IOException e) {
        failure.addSuppressed(e);
        context.warn(
            "%s could not get its name back: %s".formatted(promoted.name(), e.getMessage()));
      }
    }

    /// The copies have served their purpose, and so has the hold on their base.
    private void tidy(ChangeSteps source) {
      var uuid = promoted.snapshot().uuid();
      try {
        var there = destination.open(context);
        var hold = VolumeTags.hold(destination.holder(there));
        for (var snapshot : source.system().basicInventory().snapshotsOf(uuid)) {
          if (snapshot.tags().contains(hold)) {
            source.apply(untag(snapshot, hold));
          }
        }
        var target = steps(destination.system());
        for (var copy : there.inventory().snapshotsOf(uuid)) {
          if (copy.tags().contains(ReplicaTags.FAILBACK_COPY)) {
            target.apply(new Change.Delete(copy.uuid()));
          }
        }
        var replaced = originalIn(there.inventory()).orElse(null);
        if (replaced != null && ReplicaTags.formerNameIn(replaced.tags()).isPresent()) {
          target.apply(untag(replaced, ReplicaTags.formerName(nameOf(replaced))));
        }
      } catch (IOException e) {
        context.warn("the copies of the failback were not deleted: " + e.getMessage());
      }
    }

    private ChangeSteps steps(String name) throws IOException {
      return new ChangeSteps(context, context.open(name));
    }
  }
}
