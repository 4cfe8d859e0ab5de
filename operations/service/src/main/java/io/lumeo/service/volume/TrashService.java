package io.lumeo.service.volume;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.ChangeSetResult;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.VolumeLookup;
import io.lumeo.service.change.ChangeRunner;
import io.lumeo.service.change.ChangeSet;
import io.lumeo.service.change.FreedSpaceEstimator;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Deletes volumes and snapshots, and restores or purges trashed ones.
public record TrashService(ServiceContext context) {
  /// Moves volumes of one system to the trash. Nothing is changed unless all are found.
  ///
  /// @param keepFor null for seven days
  public ChangeSetResult trash(List<VolumeLookup> refs, @Nullable Duration keepFor)
      throws IOException {
    var time = Objects.requireNonNullElse(keepFor, Change.Trash.DEFAULT_RETENTION);
    return ChangeRunner.run(
        context,
        context.open(systemOf(refs)),
        scopeOf(refs),
        names -> {
          var volumes = resolveAll(names, refs, false);
          var until = HumanFormat.localTime(context.now().plus(time));
          var changes =
              each(
                  volumes,
                  uuid -> new Change.Trash(uuid, time),
                  " moved to the trash until " + until);
          for (var volume : volumes) {
            changes =
                changes.withHints(
                    hint(RemedyAction.RESTORE_FROM_TRASH, "to restore it:         ", names, volume),
                    hint(RemedyAction.PURGE_FROM_TRASH, "to free its space now: ", names, volume));
          }
          return changes;
        });
  }

  /// Deletes volumes of one system permanently, after confirmation. Nothing is changed unless all
  /// are found.
  public ChangeSetResult delete(List<VolumeLookup> refs) throws IOException {
    boolean prompts = context.requester().prompts();
    return ChangeRunner.run(
        context,
        context.open(systemOf(refs)),
        scopeOf(refs),
        names -> each(resolveAll(names, refs, prompts), Change.Delete::new, " deleted"));
  }

  /// Describes the space that the deletions of a dry run would free together.
  public Optional<String> describeFreedSpace(String system, ChangeSetResult dryRun)
      throws IOException {
    var changes = dryRun.results().stream().map(result -> result.plan().change()).toList();
    var inventory = dryRun.results().getFirst().inventory().orElseThrow();
    return FreedSpaceEstimator.describe(
        context, context.open(system).host().system(), inventory, changes);
  }

  /// Restores a volume from the trash under its former name.
  public ChangeSetResult restore(StorageAddress address) throws IOException {
    return ChangeRunner.run(
        context,
        address,
        names -> {
          var volume = names.trashed(address.path());
          return ChangeSet.of(new Change.RestoreFromTrash(volume.uuid()))
              .withSummary("'%s' restored".formatted(formerName(volume)));
        });
  }

  /// Deletes a volume in the trash permanently, after confirmation.
  ///
  /// @param early whether to do so before its retention time is over
  public ChangeSetResult purge(StorageAddress address, boolean early) throws IOException {
    return ChangeRunner.run(
        context,
        address,
        names -> purgeChanges(names.inventory(), List.of(names.trashed(address.path())), early));
  }

  /// Empties the trash after one confirmation. The report has no results if it is empty already.
  public ChangeSetResult purgeAll(String system) throws IOException {
    var inventory = context.read(system, InventoryScope.ALL, (_, names) -> names.inventory());
    var trash = inventory.volumes().stream().filter(VolumeNameResolver::isTrashed).toList();
    var loss = "everything in the trash will be permanently deleted: " + formatNames(trash);
    if (trash.isEmpty()) {
      return new ChangeSetResult(List.of());
    }
    var changes = purgeChanges(inventory, trash, true).withLoss(loss);
    return ChangeRunner.run(context, context.open(system), changes.scope(), _ -> changes);
  }

  private static InventoryScope scopeOf(List<VolumeLookup> refs) {
    return InventoryScope.of(refs.stream().map(ref -> ref.address().path()).toList());
  }

  private static String systemOf(List<VolumeLookup> refs) throws StorageException {
    var first = refs.getFirst();
    for (var ref : refs) {
      if (!ref.system().equals(first.system())) {
        throw new StorageException.InvalidArgument(
            "'%s' and '%s' are on different systems; delete them separately"
                .formatted(first.address(), ref.address()));
      }
    }
    return first.system();
  }

  private Set<Volume> resolveAll(VolumeNameResolver names, List<VolumeLookup> refs, boolean prompts)
      throws IOException {
    var volumes = new LinkedHashSet<Volume>();
    for (var ref : refs) {
      var volume = resolve(names, ref);
      ref.requireExactNameOrPrompt(names, volume, prompts);
      volumes.add(volume);
    }
    return volumes;
  }

  private Volume resolve(VolumeNameResolver names, VolumeLookup ref) throws IOException {
    try {
      return ref.resolve(names);
    } catch (StorageException.NotFound failure) {
      if (ref.kind() != VolumeLookup.Kind.BY_SYNTAX
          || !names.isVolumeOrSnapshot(ref.address().path())) {
        throw failure;
      }
      throw new StorageException.NotFound(
          failure.getMessage(),
          RemedyAction.TRASH_SNAPSHOT
              .of(ref.address())
              .withOptions(context.commandOptions())
              .withInstruction("delete it with: {command}"));
    }
  }

  private static ChangeSet each(
      Set<Volume> volumes, Function<String, Change> ofUuid, String result) {
    return ChangeSet.of(volumes.stream().map(Volume::uuid).map(ofUuid).toList())
        .withSummary(
            volumes.stream()
                .map(volume -> VolumeService.describe(volume) + result)
                .collect(Collectors.joining(", ")));
  }

  /// Names the volume by its UUID if the trash already has one of its name.
  private Remedy hint(RemedyAction action, String label, VolumeNameResolver names, Volume volume)
      throws IOException {
    var address = names.address(volume);
    if (names.isInTrash(address.path())) {
      address = new StorageAddress(address.system(), volume.uuid());
    }
    return action
        .of(address)
        .withOptions(context.commandOptions())
        .withInstruction(label + Remedy.COMMAND);
  }

  private static ChangeSet purgeChanges(Inventory inventory, List<Volume> volumes, boolean early) {
    var changes = new ArrayList<Change>();
    for (var volume : volumes) {
      boolean isEarly =
          early
              && VolumeTags.trashedUntilIn(volume.tags())
                  .map(inventory.takenAt()::isBefore)
                  .orElse(true);
      changes.add(
          isEarly ? new Change.Delete(volume.uuid(), true) : new Change.Purge(volume.uuid()));
    }
    return ChangeSet.of(changes).withSummary(formatNames(volumes) + " purged");
  }

  private static String formatNames(List<Volume> volumes) {
    return volumes.stream()
        .map(TrashService::formerName)
        .collect(Collectors.joining("', '", "'", "'"));
  }

  private static String formerName(Volume volume) {
    return VolumeTags.trashedNameIn(volume.tags()).orElseThrow();
  }
}
