package io.lumeo.service.volume;

import io.lumeo.block.StorageException;
import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.ChangeSetResult;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.VolumeLookup;
import io.lumeo.service.change.ChangeRunner;
import io.lumeo.service.change.ChangeSet;
import io.lumeo.storage.Volume;
import io.lumeo.storage.plan.Change;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Takes volumes from their holders by force, and reserves them for Kubernetes nodes.
public record HolderService(ServiceContext context) {
  /// Detaches one holder. All its I/O fails from then on, and a guest stays blocked until its
  /// process ends or [#unblock] is called.
  ///
  /// @param client as for [VolumeHolder#matches]; null for the only holder, or the writer among
  ///   guests
  /// @throws StorageException unless exactly one holder matches
  public ChangeSetResult detach(VolumeLookup ref, @Nullable String client) throws IOException {
    return update(ref, Change.HolderAction.DETACH, client);
  }

  /// Removes one blocklist entry.
  ///
  /// @param client as for [#detach]
  /// @throws StorageException unless exactly one blocked guest matches
  public ChangeSetResult unblock(VolumeLookup ref, @Nullable String client) throws IOException {
    return update(ref, Change.HolderAction.UNBLOCK, client);
  }

  /// Reserves a volume for attachments through one gateway, until that node is detached.
  ///
  /// @throws StorageException.Busy if it has another writer
  public void publish(VolumeLookup ref, String node) throws IOException {
    ChangeRunner.run(
        context,
        ref.address(),
        names ->
            ChangeSet.of(
                new Change.UpdateHolders(
                    ref.resolve(names).uuid(), Change.HolderAction.PUBLISH, List.of(node))));
  }

  private ChangeSetResult update(
      VolumeLookup ref, Change.HolderAction action, @Nullable String client) throws IOException {
    return ChangeRunner.run(
        context,
        ref.address(),
        names -> {
          var volume = ref.resolve(names);
          boolean unblocks = action == Change.HolderAction.UNBLOCK;
          var selected = select(volume, unblocks, client);
          var first = selected.getFirst();
          var summary =
              unblocks
                  ? "%2$s may use '%1$s' again"
                  : "'%s' is detached from %s, whose I/O now fails";
          boolean staysBlocked =
              !unblocks
                  && first instanceof VolumeHolder.Guest
                  && first.localLifetime().filter(it -> it.pid() > 0).isEmpty();
          return ChangeSet.of(
                  new Change.UpdateHolders(
                      volume.uuid(), action, selected.stream().map(VolumeHolder::id).toList()))
              .withSummary(
                  summary.formatted(volume.name(), first.name())
                      + (staysBlocked
                          ? "; when its guest has stopped, run '%s --unblock'"
                              .formatted(
                                  context.command(RemedyAction.DETACH_VOLUME.of(volume.name())))
                          : ""));
        });
  }

  private static List<VolumeHolder> select(Volume volume, boolean blocked, @Nullable String client)
      throws StorageException {
    var found =
        volume.holders().stream()
            .filter(it ->
                (it.access() == VolumeHolder.Access.BLOCKED) == blocked
                    && (client == null || it.matches(client)))
            .toList();
    var writers = found.stream().filter(it -> it.access() == VolumeHolder.Access.WRITER).toList();
    if (client == null
        && !writers.isEmpty()
        && found.stream().allMatch(it -> it instanceof VolumeHolder.Guest)) {
      return writers;
    }
    if (found.isEmpty()) {
      throw new StorageException.NotFound(
          "'%s' has no %s%s; its details list the holders"
              .formatted(
                  volume.name(),
                  blocked ? "blocked guest" : "holder",
                  client == null ? "" : " " + HumanFormat.sanitize(client)));
    }
    var names = found.stream().map(VolumeHolder::name).distinct().toList();
    if (names.size() > 1) {
      throw new StorageException.InvalidArgument(
          "'%s' has the holders %s; select one with --client"
              .formatted(volume.name(), String.join(", ", names)));
    }
    return found;
  }
}
