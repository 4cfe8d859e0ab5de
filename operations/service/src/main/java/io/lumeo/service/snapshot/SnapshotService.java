package io.lumeo.service.snapshot;

import io.lumeo.agent.runs.SnapshotVerificationRun;
import io.lumeo.block.StorageException;
import io.lumeo.policies.SnapshotCowSize;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.service.ChangeSetResult;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.SizeChange;
import io.lumeo.service.VolumeLookup;
import io.lumeo.service.change.ChangeRunner;
import io.lumeo.service.change.ChangeSet;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.ChangedExtent;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.plan.Change;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Creates, holds, verifies and rolls back to snapshots.
public record SnapshotService(ServiceContext context) {
  /// Creates one snapshot, or several atomically.
  public ChangeSetResult create(String system, List<SnapshotSpec> wanted) throws IOException {
    return ChangeRunner.run(
        context,
        context.open(system),
        InventoryScope.of(wanted.stream().map(SnapshotSpec::origin).toList()),
        names -> {
          var inventory = names.inventory();
          var all = new ArrayList<Change.CreateSnapshot>();
          for (var one : wanted) {
            var origin = names.volumeOrSnapshot(one.origin());
            var name =
                one.name() == null
                    ? inventory.snapshotName(origin, inventory.takenAt())
                    : one.name();
            all.add(
                new Change.CreateSnapshot(
                    origin.uuid(),
                    name,
                    one.store() == null && origin.supports(StorageCapability.CLASSIC_SNAPSHOT)
                        ? defaultStore(inventory, origin, wanted.size())
                        : one.store(),
                    one.active(),
                    one.readOnly(),
                    new TreeSet<>(one.tags())));
          }
          var taken =
              all.stream().map(Change.CreateSnapshot::name).collect(Collectors.joining("', '"));
          return ChangeSet.of(all.size() == 1 ? all.getFirst() : new Change.CreateSnapshots(all))
              .withSummary("snapshot '%s' taken".formatted(taken));
        });
  }

  /// A store that cannot overflow, if the new snapshots leave half of the group's free space.
  private Change.StoreSize defaultStore(Inventory inventory, Volume origin, int snapshots) {
    long freeBytes =
        inventory.pool(origin.pool()).map(group -> group.data().freeBytes()).orElse(0L);
    if (origin.sizeBytes() <= freeBytes / 2 / snapshots) {
      return new Change.StoreSize.OfOrigin(100);
    }
    context.warn(
        "the volume group is short of space, so the snapshot of %s gets a store of %d %%, and is lost if more changes before an agent extends that; --store 100%% prevents this"
            .formatted(origin.name(), SnapshotCowSize.DEFAULT_PERCENT));
    return new Change.StoreSize.OfOrigin(SnapshotCowSize.DEFAULT_PERCENT);
  }

  /// Rolls a volume back, after confirmation.
  public ChangeSetResult rollBack(RollbackSpec wanted) throws IOException {
    var scope =
        InventoryScope.of(
            Stream.concat(Stream.of(wanted.snapshot().path()), Stream.ofNullable(wanted.volume()))
                .toList());
    return ChangeRunner.run(
        context, context.open(wanted.snapshot().system()), scope, names -> rollback(names, wanted));
  }

  /// Extends the store of a classic snapshot.
  public ChangeSetResult extendStore(StorageAddress address, SizeChange size) throws IOException {
    return ChangeRunner.runOne(
        context,
        address,
        names -> {
          var snapshot = names.snapshot(address.path());
          long storeBytes =
              snapshot.data() == null ? snapshot.sizeBytes() : snapshot.data().sizeBytes();
          return new Change.ExtendSnapshotStore(snapshot.uuid(), size.applyTo(storeBytes));
        });
  }

  /// The ranges in which a snapshot differs from an older one.
  ///
  /// @param since a snapshot of the same system; null for all ranges that hold data
  public List<ChangedExtent> changes(StorageAddress address, @Nullable String since)
      throws IOException {
    return context.read(
        address.system(),
        scopeOf(address, since),
        (system, names) ->
            ChangedExtent.of(
                system
                    .data()
                    .delta(
                        uuid(names, address.path()), since == null ? null : uuid(names, since))));
  }

  /// At most `limit` of these ranges, from a byte offset on.
  public List<ChangedExtent> changes(
      StorageAddress address, @Nullable String since, long offset, int limit) throws IOException {
    return context.read(
        address.system(),
        scopeOf(address, since),
        (system, names) ->
            ChangedExtent.of(
                system
                    .data()
                    .delta(
                        uuid(names, address.path()),
                        since == null ? null : uuid(names, since),
                        offset,
                        limit)));
  }

  /// Protects a snapshot from deletion until the holder releases it.
  public SnapshotOperationResults hold(StorageAddress address, String holder) throws IOException {
    return changeHold(
        ResolvedSnapshot.findAlone(context, VolumeLookup.snapshot(address)), holder, true);
  }

  /// Releases a hold.
  ///
  /// @param isImplied whether the holder is only a default; it is then an error if only others hold
  ///   the snapshot
  public SnapshotOperationResults release(StorageAddress address, String holder, boolean isImplied)
      throws IOException {
    var found = ResolvedSnapshot.findAlone(context, VolumeLookup.snapshot(address));
    if (isImplied) {
      requireHolder(found, holder);
    }
    return changeHold(found, holder, false);
  }

  /// Checks that the file system of a snapshot can be read.
  ///
  /// @param sentinels files that it must contain
  /// @param manifest a file in it with SHA-256 checksums
  /// @throws StorageException if the snapshot does not exist
  public SnapshotOperationResults verify(
      StorageAddress address, List<String> sentinels, Optional<Path> manifest)
      throws IOException, InterruptedException {
    var found = ResolvedSnapshot.findAlone(context, VolumeLookup.snapshot(address));
    if (context.dryRun()) {
      return found.report(found.dryRun("verify it without making permanent changes"));
    }
    context.requester().setAudited(true);
    try (var workspace = context.workspace(found.configuration());
        var stop = SnapshotInspectionCanceler.arm(context.requester())) {
      return found.report(
          new SnapshotVerificationRun(workspace.runContext(found.host()), stop)
              .verify(
                  context.author().actor(),
                  found.snapshot().uuid(),
                  found.name(),
                  sentinels,
                  manifest));
    } finally {
      context.refresh(found.host().name());
    }
  }

  private ChangeSet rollback(VolumeNameResolver names, RollbackSpec wanted) throws IOException {
    var ref = VolumeLookup.snapshot(wanted.snapshot());
    var snapshot =
        wanted.volume() == null
            ? ref.resolve(names)
            : names.snapshotOf(names.volume(wanted.volume()), wanted.snapshot().path());
    ref.requireExactNameOrPrompt(names, snapshot, context.requester().prompts());
    ResolvedSnapshot.warnIfUnreliable(context, names, snapshot);
    var volume = wanted.volume() == null ? names.origin(snapshot) : names.volume(wanted.volume());
    if (!volume.uuid().equals(snapshot.origin())) {
      context.requester().requireAccess(wanted.snapshot());
    }
    boolean keep =
        Objects.requireNonNullElse(
            wanted.keepSnapshot(), snapshot.kind() != Volume.Kind.CLASSIC_SNAPSHOT);
    var summary = "'%s' rolled back to '%s'".formatted(volume.name(), snapshot.name());
    String safety = null;
    if (wanted.safety()) {
      var inventory = names.inventory();
      safety =
          Objects.requireNonNullElse(
              wanted.safetyName(), inventory.safetySnapshotName(volume, inventory.takenAt()));
      summary += "; its previous content is saved in snapshot '%s'".formatted(safety);
    }
    return ChangeSet.of(new Change.RollBack(volume.uuid(), snapshot.uuid(), keep, safety))
        .withSummary(summary);
  }

  private static InventoryScope scopeOf(StorageAddress snapshot, @Nullable String since) {
    return since == null
        ? InventoryScope.of(snapshot.path())
        : InventoryScope.of(snapshot.path(), since);
  }

  /// A UUID also finds a snapshot in the trash, which may be the base of a copy.
  private static String uuid(VolumeNameResolver names, String snapshot) throws StorageException {
    return names.inventory().volume(snapshot).isPresent()
        ? snapshot
        : names.snapshot(snapshot).uuid();
  }

  private SnapshotOperationResults changeHold(ResolvedSnapshot found, String holder, boolean hold)
      throws IOException {
    context.requester().setAudited(true);
    try (var workspace = context.workspace(found.configuration())) {
      var operations = found.operations(context, workspace);
      return found.report(
          hold
              ? operations.hold(found.host(), found.snapshot(), holder)
              : operations.release(found.host(), found.snapshot(), holder));
    } finally {
      context.refresh(found.host().name());
    }
  }

  /// Another user's hold must be named explicitly.
  private static void requireHolder(ResolvedSnapshot found, String user) throws StorageException {
    var holders = SnapshotTags.read(found.snapshot(), false, false).holds();
    if (!holders.isEmpty() && !holders.contains(user)) {
      throw new StorageException.Refused(
          "%s is held by %s, not by you; specify the holder with --by"
              .formatted(found.name(), String.join(", ", holders)));
    }
  }
}
