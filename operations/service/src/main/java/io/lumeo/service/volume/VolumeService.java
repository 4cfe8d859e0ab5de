package io.lumeo.service.volume;

import io.lumeo.block.StorageException;
import io.lumeo.common.BoundedProbes;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.Remedy;
import io.lumeo.service.ChangeSetResult;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.VolumeLookup;
import io.lumeo.service.change.ChangeRunner;
import io.lumeo.service.change.ChangeSet;
import io.lumeo.service.pool.PoolService;
import io.lumeo.service.share.ShareService;
import io.lumeo.service.snapshot.CopyIntegrityCheck;
import io.lumeo.service.snapshot.ResolvedSnapshot;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.Pool;
import io.lumeo.storage.SpaceUsageExplanation;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Change.FileSystemResize;
import io.lumeo.storage.plan.Change.MaintenanceTask;
import io.lumeo.storage.plan.IncompleteCopyValidator;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.property.PropertyValues;
import io.lumeo.storage.property.VolumeSettings;
import java.io.File;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Creates and changes volumes. Methods that take a [VolumeLookup] also apply to snapshots.
public record VolumeService(ServiceContext context) {
  private static final BoundedProbes ORIGIN_PROBES = new BoundedProbes(Duration.ofSeconds(30));

  /// Creates an empty volume.
  public ChangeSetResult create(VolumeSpec wanted) throws IOException {
    return wanted.keyFile() == null ? createInDriver(wanted) : createEncrypted(wanted);
  }

  /// Creates an empty encrypted volume. Without a key file, it gets its key when it is first
  /// attached.
  ///
  /// @throws IOException if the key is unusable, or the audit log is inaccessible
  public ChangeSetResult createEncrypted(VolumeSpec wanted) throws IOException {
    var pool =
        context.read(
            wanted.pool(), (_, names) -> PoolService.find(names, wanted.pool().path(), _ -> true));
    if (!pool.supports(StorageCapability.HOST_ENCRYPTION)) {
      if (wanted.keyFile() == null && isWrittenDirectly(pool)) {
        throw new StorageException.InvalidArgument(
            "the clients of %s could write plaintext to a volume that has no key yet; create '%s' on the command line, with --key-file"
                .formatted(pool.name(), wanted.name()));
      }
      return new EncryptedVolumeCreator(context, pool, wanted).create();
    }
    if (wanted.keyFile() == null) {
      throw new StorageException.InvalidArgument(
          "the volumes of %s are encrypted by its host; specify a key file there"
              .formatted(pool.name()));
    }
    return createInDriver(wanted);
  }

  /// Whether clients write without passing through Lumeo, which then cannot limit them either. A
  /// pool without capabilities takes no writes at all.
  private static boolean isWrittenDirectly(Pool pool) {
    return !pool.capabilities().isEmpty() && !pool.supports(StorageCapability.IO_LIMITS);
  }

  private ChangeSetResult createInDriver(VolumeSpec wanted) throws IOException {
    VolumeTags.checkNoSettings(wanted.tags());
    if (wanted.externalOrigin() != null) {
      context.requireHostAccess("set externalOrigin");
      requireRaw(wanted.externalOrigin());
    }
    return ChangeRunner.run(
        context,
        wanted.pool(),
        names -> {
          var pool = PoolService.find(names, wanted.pool().path(), _ -> true);
          var change =
              new Change.CreateVolume(
                  pool.uuid(),
                  wanted.name(),
                  wanted.sizeBytes(),
                  new TreeSet<>(wanted.tags()),
                  wanted.keyFile(),
                  wanted.externalOrigin(),
                  VolumeSettings.of(wanted.properties()));
          return ChangeSet.of(change)
              .withSummary(
                  "volume '%s' of %s created"
                      .formatted(wanted.name(), HumanFormat.bytes(wanted.sizeBytes())));
        });
  }

  private static void requireRaw(String origin) throws IOException {
    var container =
        ORIGIN_PROBES
            .ask(origin, () -> containerOf(new File(origin)))
            .orElseThrow(() ->
                new StorageException.Busy(
                    "cannot open external origin %s: it does not respond; check its disk or mount, then retry"
                        .formatted(origin)));
    if (container.isPresent()) {
      throw new StorageException.InvalidArgument(
          "%s is %s, but an external origin must be a raw disk; convert it, or import it and clone that volume"
              .formatted(origin, container.get().description()));
    }
  }

  private static Optional<ImageContainer> containerOf(File origin) {
    try {
      return origin.isFile() ? ImageContainer.of(origin.toPath()) : Optional.empty();
    } catch (IOException _) {
      return Optional.empty(); // the driver reads all of it, and reports the failure
    }
  }

  /// Creates a writable clone.
  public ChangeSetResult createClone(CloneSpec wanted) throws IOException {
    VolumeTags.checkNoSettings(wanted.tags());
    return change(
        VolumeLookup.any(wanted.origin()),
        (names, source) -> {
          ResolvedSnapshot.warnIfUnreliable(context, names, source);
          new CopyIntegrityCheck(context)
              .check(wanted.origin().system(), names.inventory(), source);
          var change =
              new Change.CreateClone(
                  source.uuid(),
                  wanted.name(),
                  wanted.active(),
                  new TreeSet<>(wanted.tags()),
                  VolumeSettings.of(wanted.properties()),
                  null);
          return ChangeSet.of(change)
              .withSummary("'%s' is a clone of '%s'".formatted(wanted.name(), source.name()));
        });
  }

  /// Renames a volume.
  ///
  /// @param updatesReferences whether the settings and fstab lines that name it follow; false if
  ///   another volume is to take its place
  public ChangeSetResult rename(VolumeLookup ref, String newName, boolean updatesReferences)
      throws IOException {
    var references = new ArrayList<VolumeReferences>();
    var handle = context.open(ref.system());
    var result =
        ChangeRunner.run(
            context,
            handle,
            InventoryScope.of(ref.address().path()),
            names -> {
              var volume = ref.resolve(names);
              ref.requireExactNameOrPrompt(names, volume, false);
              if (updatesReferences && !volume.isSnapshot() && !volume.name().equals(newName)) {
                references.add(
                    VolumeReferences.find(
                        context, ref.system(), handle, names.inventory(), volume, newName));
              }
              return ChangeSet.of(new Change.Rename(volume.uuid(), newName))
                  .withSummary("%s renamed to '%s'".formatted(describe(volume), newName));
            });
    return references.isEmpty()
            || result.outcomes().stream()
                .anyMatch(outcome -> outcome.result() == PlanOutcome.Result.UNDONE)
        ? result
        : references.getLast().update(context, result);
  }

  /// Changes properties, tags or both. Nothing changes unless all are valid.
  ///
  /// @param tags null to keep them, if there are properties
  public ChangeSetResult set(VolumeLookup ref, PropertyValues properties, @Nullable TagEdit tags)
      throws IOException {
    var handle = context.open(ref.system());
    var result =
        ChangeRunner.run(
            context,
            handle,
            InventoryScope.of(ref.address().path()),
            names -> {
              var changes = settingChanges(ref.resolve(names), properties, tags);
              if (changes.changes().size() > 1) {
                var _ = handle.host().system().plan(changes.changes().getLast());
              }
              return changes;
            });
    if (ShareService.concerns(properties)) {
      new ShareService(context).refresh(ref.address());
    }
    return result;
  }

  /// Resizes a volume, or the store of a classic snapshot that is referred to as a snapshot.
  /// Shrinking needs confirmation.
  public ChangeSetResult resize(VolumeLookup ref, ResizeSpec wanted) throws IOException {
    return change(
        ref, (_, volume) -> resizeChanges(ref, IncompleteCopyValidator.check(volume), wanted));
  }

  /// Returns unused blocks to the pool.
  public ChangeSetResult trim(VolumeLookup ref) throws IOException {
    return change(ref, (_, volume) -> ChangeSet.of(new Change.Trim(volume.uuid())));
  }

  /// Creates or removes the block device of a volume.
  public ChangeSetResult activate(VolumeLookup ref, boolean active) throws IOException {
    return changeComplete(ref, uuid -> new Change.Activate(uuid, active));
  }

  /// Lets a volume be activated with its volume group.
  public ChangeSetResult autoActivate(VolumeLookup ref) throws IOException {
    return changeComplete(ref, uuid -> new Change.Maintain(uuid, MaintenanceTask.AUTOACTIVATE));
  }

  /// Opens an encrypted volume.
  ///
  /// @param keyFile on the host; null for the one used last
  public ChangeSetResult unlock(VolumeLookup ref, @Nullable String keyFile) throws IOException {
    return changeComplete(ref, uuid -> new Change.Unlock(uuid, keyFile));
  }

  /// Closes an encrypted volume.
  public ChangeSetResult lock(VolumeLookup ref) throws IOException {
    return changeComplete(ref, Change.Lock::new);
  }

  /// Explains the space that a volume uses.
  public SpaceUsageExplanation explain(VolumeLookup ref) throws IOException {
    return context.read(
        ref.address(), (system, names) -> system.space().explain(ref.resolve(names).uuid()));
  }

  private interface ChangeSetBuilder {
    ChangeSet build(VolumeNameResolver names, Volume volume) throws IOException;
  }

  private ChangeSetResult change(VolumeLookup ref, ChangeSetBuilder builder) throws IOException {
    return ChangeRunner.run(
        context, ref.address(), names -> builder.build(names, ref.resolve(names)));
  }

  private ChangeSetResult changeComplete(VolumeLookup ref, Function<String, Change> ofUuid)
      throws IOException {
    return change(
        ref,
        (_, volume) -> ChangeSet.of(ofUuid.apply(IncompleteCopyValidator.check(volume).uuid())));
  }

  private static ChangeSet settingChanges(
      Volume volume, PropertyValues properties, @Nullable TagEdit tags) {
    var changes = new ArrayList<Change>();
    var results = new ArrayList<String>();
    if (!properties.isEmpty()) {
      changes.add(Change.SetProperties.ofVolume(volume.uuid(), properties));
      results.add(properties.toString());
    }
    if (tags != null) {
      var tagging = tags.applyTo(volume);
      var after = new TreeSet<>(volume.tags());
      after.removeAll(tagging.remove());
      after.addAll(tagging.add());
      changes.add(tagging);
      results.add(VolumeTags.describe(after).text());
    }
    // The plan of new replica counts has effects and warnings that a summary would hide.
    return properties.replicaCounts().isEmpty()
        ? ChangeSet.of(changes)
            .withSummary("%s has %s".formatted(describe(volume), String.join(" and ", results)))
        : ChangeSet.of(changes);
  }

  private static ChangeSet resizeChanges(VolumeLookup ref, Volume volume, ResizeSpec wanted)
      throws StorageException {
    var uuid = volume.uuid();
    if (wanted.size() == null) {
      return ChangeSet.of(new Change.GrowFileSystem(uuid));
    }
    long bytes = wanted.size().applyTo(volume.sizeBytes());
    var later =
        volume.open() && volume.fileSystem() == null
            ? "; connected clients see the new size after reopening the volume"
            : "";
    var summary =
        "volume '%s' resized to %s%s".formatted(volume.name(), HumanFormat.bytes(bytes), later);
    if (wanted.direction() == ResizeSpec.Direction.SHRINK
        || (wanted.direction() == ResizeSpec.Direction.EITHER && bytes < volume.sizeBytes())) {
      return ChangeSet.of(new Change.ShrinkVolume(uuid, bytes)).withSummary(summary);
    }
    if (ref.kind() == VolumeLookup.Kind.SNAPSHOT && volume.kind() == Volume.Kind.CLASSIC_SNAPSHOT) {
      return ChangeSet.of(new Change.ExtendSnapshotStore(uuid, bytes));
    }
    var grow = wanted.growFileSystem();
    if (wanted.resume()
        && bytes == volume.sizeBytes()
        && (grow == null ? volume.path() != null : grow)) {
      return ChangeSet.of(new Change.GrowFileSystem(uuid));
    }
    var fileSystem =
        grow == null
            ? FileSystemResize.GROW_IF_DETECTED
            : grow ? FileSystemResize.GROW : FileSystemResize.LEAVE;
    var changes =
        ChangeSet.of(new Change.ExtendVolume(uuid, bytes, fileSystem)).withSummary(summary);
    var data = volume.data();
    boolean mayHideFileSystem = volume.fileSystem() == null && data != null && data.usedBytes() > 0;
    return bytes > volume.sizeBytes() && grow == null && mayHideFileSystem
        ? changes.withHints(
            Remedy.manual(
                "an ext4 or XFS file system on it grows when Lumeo mounts it; grow any other content"
                    + " where it is used"))
        : changes;
  }

  static String describe(Volume volume) {
    return "%s '%s'".formatted(volume.isSnapshot() ? "snapshot" : "volume", volume.name());
  }
}
