package io.lumeo.service.volume;

import io.lumeo.agent.backup.RecoveryManifestBuilder;
import io.lumeo.block.StorageException;
import io.lumeo.configuration.settings.PolicySettings;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.filesystem.FstabFile;
import io.lumeo.host.PersistentMounts;
import io.lumeo.service.ChangeSetResult;
import io.lumeo.service.ConfigurationStore;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.StorageSystemHandle;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.plan.PlanBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Optional;

/// The settings and fstab lines that name a volume, and follow when it is renamed.
///
/// @param store empty if no setting changes
/// @param before the configuration's present files
/// @param after those with the new name
record VolumeReferences(
    Volume volume,
    String newName,
    List<FstabFile.Entry> mounts,
    Optional<ConfigurationStore> store,
    List<ConfigSourceFile> before,
    List<ConfigSourceFile> after) {
  /// Finds them.
  ///
  /// @throws IOException if the caller could not update one
  static VolumeReferences find(
      ServiceContext context,
      String system,
      StorageSystemHandle handle,
      Inventory inventory,
      Volume volume,
      String newName)
      throws IOException {

    var fstab = FstabFile.SYSTEM;
    var mounts =
        (Files.isReadable(fstab.file()) ? fstab.entries() : List.<FstabFile.Entry>of())
            .stream()
                .filter(entry ->
                    RecoveryManifestBuilder.mounts(entry, handle.host(), inventory, volume)
                        && !entry.source().endsWith(volume.uuid()))
                .toList();
    if (!mounts.isEmpty() && !Files.isWritable(fstab.file())) {
      throw new StorageException.Denied(
          "%s mounts %s at boot, and only root can update it; rename the volume with sudo"
              .formatted(fstab.file(), volume.name()));
    }
    if (handle
        .configuration()
        .filter(
            all -> all.hosts().stream().anyMatch(host -> host.name().equals(handle.host().name())))
        .isPresent()) {
      var store = context.configurationStore(system);
      var editor = store.editor();
      boolean isUnique =
          inventory.volumes().stream()
                  .filter(other -> !other.isSnapshot() && other.name().equals(volume.name()))
                  .count()
              == 1;
      var after =
          editor.renameVolume(handle.host().name(), inventory.nameOf(volume), newName, isUnique);
      if (!after.equals(editor.sources())) {
        PlanBuilder.checkPortableName(newName); // a selector would read * as a pattern
        store.parse(after);
        store.checkWritable(after);
        return new VolumeReferences(
            volume, newName, mounts, Optional.of(store), editor.sources(), after);
      }
    }
    return new VolumeReferences(volume, newName, mounts, Optional.empty(), List.of(), List.of());
  }

  /// Updates them after the rename, unless this is a dry run.
  ///
  /// @return the result without its warnings about the policies that have followed
  ChangeSetResult update(ServiceContext context, ChangeSetResult result) throws IOException {
    var verb = context.dryRun() ? "would use" : "now uses";
    for (var entry : mounts) {
      if (!context.dryRun()) {
        var prefix = entry.source().substring(0, entry.source().length() - volume.name().length());
        new PersistentMounts(FstabFile.SYSTEM).replace(entry, prefix + newName, entry.options());
      }
      context.warn("the fstab line of %s %s the new name".formatted(entry.target(), verb));
    }
    if (store.isEmpty()) {
      return result;
    }
    if (!context.dryRun()) {
      synchronized (store.get().monitor()) {
        store.get().replace(before, after, "rename '%s' to '%s'".formatted(volume.name(), newName));
      }
    }
    context.warn("the configuration %s the new name".formatted(verb));
    var old = store.get().parse(before).policies();
    var followed =
        store.get().parse(after).policies().stream()
            .filter(policy ->
                old.stream()
                    .anyMatch(was ->
                        was.id().equals(policy.id()) && !was.volumes().equals(policy.volumes())))
            .map(PolicySettings::id)
            .toList();
    return result.withDeselections(
        result.deselections().stream().filter(lost -> !followed.contains(lost.policy())).toList());
  }
}
