package io.lumeo.service.replica;

import io.lumeo.block.StorageException;
import io.lumeo.common.Sha256;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.VolumeReplica;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.OperationResult;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.change.ChangeRunner;
import io.lumeo.service.change.ChangeSet;
import io.lumeo.service.snapshot.CopyIntegrityCheck;
import io.lumeo.service.snapshot.ResolvedSnapshot;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.ReplicaTags;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Lists the replicas of other systems' volumes, and promotes them.
public record ReplicaService(ServiceContext context) {
  /// The name of a promoted volume until it has its first snapshot, so that nobody writes to it.
  private static final String DRAFT_PREFIX = "lumeo-promoting-";

  /// The replica of one volume.
  ///
  /// @param from the system and the volume that it is a replica of
  /// @param poolUuid the pool of its newest copy
  /// @param newest the UUID of its newest copy
  /// @param upTo when the snapshot of that copy was taken
  /// @param promoted the name of the volume that stands in for the original; null if there is none
  public record ReplicaRow(
      String volume,
      String from,
      int copies,
      String poolUuid,
      String newest,
      Instant upTo,
      @Nullable String promoted) {}

  /// Lists the replicas on a system.
  public List<ReplicaRow> list(String system) throws IOException {
    return context.read(
        system,
        InventoryScope.ALL,
        (_, names) ->
            VolumeReplica.allIn(names.inventory()).stream()
                .map(replica ->
                    new ReplicaRow(
                        replica.name(),
                        VolumeTags.copiedFromIn(replica.newest().tags()).orElseThrow(),
                        replica.copies().size(),
                        replica.newest().pool(),
                        replica.newest().uuid(),
                        replica.upTo(),
                        replica.promoted().map(Volume::name).orElse(null)))
                .toList());
  }

  /// Makes a copy a writable volume that stands in for its original.
  ///
  /// @param address the name of the original for its newest copy, or that of one copy
  /// @param name of the new volume; null for that of the original
  /// @throws StorageException if there is no such copy, or the replica is promoted already
  public OperationResult promote(StorageAddress address, @Nullable String name) throws IOException {
    var handle = context.open(address.system());
    var names = handle.resolverFactory().apply(handle.host().system().basicInventory());
    var inventory = names.inventory();
    var copy = select(names, address.path());
    var original = SnapshotCopier.originOf(copy);
    var earlier = ReplicaTags.promotedFor(original, inventory);
    if (earlier.filter(volume -> !volume.name().startsWith(DRAFT_PREFIX)).isPresent()) {
      throw new StorageException.AlreadyExists(
          "the replica is already promoted, as '%s'".formatted(earlier.get().name()));
    }
    var volume = Objects.requireNonNullElse(name, SnapshotCopier.volumeName(inventory, copy));
    var _ = ChangeRunner.check(context, handle, ChangeSet.of(clone(copy, volume)));
    ResolvedSnapshot.warnIfUnreliable(context, names, copy);
    var content = "%s, taken at %s".formatted(names.address(copy), SnapshotCopier.takenAt(copy));
    if (context.dryRun()) {
      return OperationResult.dryRun(names.systemName(), volume, "promote " + content);
    }
    new CopyIntegrityCheck(context).check(address.system(), inventory, copy);
    try {
      var steps = new ChangeSteps(context, handle);
      if (earlier.isPresent()) {
        steps.deleteWithSnapshots(earlier.get(), inventory); // of an interrupted promotion
      }
      create(steps, copy, volume, inventory);
    } finally {
      context.refresh(handle.host().name());
    }
    return OperationResult.done(names.systemName(), volume, "promoted from " + content);
  }

  /// The first snapshot has the content of the original's snapshot, and so is the base for failing
  /// back.
  private void create(ChangeSteps steps, Volume copy, String name, Inventory inventory)
      throws IOException {
    var original = SnapshotCopier.originOf(copy);
    boolean isBase =
        !copy.tags().contains(VolumeTags.DIVERGED)
            && !steps.system().data().wasWritten(copy.uuid());
    var draft = steps.create(clone(copy, DRAFT_PREFIX + Sha256.hex(original).substring(0, 8)));
    if (isBase) {
      var source = VolumeTags.copySourceIn(copy.tags()).orElseThrow();
      steps.apply(
          new Change.CreateSnapshot(
              draft.uuid(),
              inventory.snapshotName(draft.withName(name + "-promoted"), context.now()),
              null,
              false,
              true,
              new TreeSet<>(Set.of(VolumeTags.sameAs(source)))));
    }
    steps.apply(new Change.Rename(draft.uuid(), name));
  }

  private static Change.CreateClone clone(Volume copy, String name) {
    var tags = new TreeSet<>(Set.of(ReplicaTags.promoted(SnapshotCopier.originOf(copy))));
    return new Change.CreateClone(copy.uuid(), name, true, tags);
  }

  /// Returns the named copy, or the newest copy of the named volume.
  static Volume select(VolumeNameResolver names, String path) throws StorageException {
    if (path.contains("@") || names.inventory().volume(path).isPresent()) {
      var snapshot = names.snapshot(path);
      if (VolumeTags.copySourceIn(snapshot.tags()).isEmpty()
          || names.anyOrigin(snapshot).isPresent()) {
        throw new StorageException.InvalidArgument(
            "%s is not a copy of another system's volume; clone it instead"
                .formatted(names.address(snapshot).quoted()));
      }
      return snapshot;
    }
    var copies = Set.copyOf(names.copiesOf(path));
    var replicas =
        VolumeReplica.allIn(names.inventory()).stream()
            .filter(replica -> copies.contains(replica.newest()))
            .toList();
    var list = RemedyAction.LIST_REPLICAS.of().withInstruction("see '{command}'");
    if (replicas.isEmpty()) {
      throw new StorageException.NotFound(
          "%s has no replica of '%s'".formatted(names.systemName(), HumanFormat.sanitize(path)),
          list);
    }
    if (replicas.size() > 1) {
      throw new StorageException.InvalidArgument(
          "several volumes named '%s' have replicas here; specify one of their copies: %s"
              .formatted(
                  HumanFormat.sanitize(path),
                  replicas.stream()
                      .map(replica -> names.address(replica.newest()).quoted())
                      .collect(Collectors.joining(", "))),
          list);
    }
    return replicas.getFirst().newest();
  }
}
