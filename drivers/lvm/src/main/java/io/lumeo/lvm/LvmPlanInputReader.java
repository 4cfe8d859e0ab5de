package io.lumeo.lvm;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.NotFound;
import io.lumeo.commands.HostCommand;
import io.lumeo.lvm.inventory.LayeredMountFinder;
import io.lumeo.lvm.inventory.LvmHostState;
import io.lumeo.lvm.inventory.LvmHostState.VolumeContent;
import io.lumeo.lvm.inventory.LvmStateReader;
import io.lumeo.lvm.plan.EncryptionPlanner;
import io.lumeo.lvm.plan.LvmNameValidator;
import io.lumeo.lvm.plan.LvmPlanInputs;
import io.lumeo.lvm.plan.LvmPlanner;
import io.lumeo.storage.plan.Change;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Reads what a plan depends on besides the host's LVM state: device contents, installed programs,
/// key files and metadata backups. Thread-safe.
final class LvmPlanInputReader {
  private final HostCommandRunner host;
  private final LvmStateReader reader;
  private final LvmDriverConfig rules;

  LvmPlanInputReader(LvmHostTracker tracker, LvmDriverConfig rules) {
    this.host = tracker.host();
    this.reader = tracker.reader();
    this.rules = rules;
  }

  LvmPlanInputs read(Change change, LvmHostState state) throws StorageException {
    return switch (change) {
      case Change.AddDevices c -> new LvmPlanInputs(probe(c.devices()), Set.of(), Map.of());
      case Change.RestoreGroupMetadata c ->
          new LvmPlanInputs(Map.of(), Set.of(), readBackup(c.backup()));
      case Change.ExtendVolume c ->
          new LvmPlanInputs(Map.of(), missingGrowTools(c.volume(), state), Map.of());
      case Change.GrowFileSystem c ->
          new LvmPlanInputs(Map.of(), missingGrowTools(c.volume(), state), Map.of());
      case Change.CreateVolume c when c.keyFile() != null -> encryptionInputs(c.keyFile());
      case Change.Unlock c -> encryptionInputs(c.keyFile());
      case Change.Lock _ -> encryptionInputs(null);
      case Change.CreateClone c -> snapshotInputs(c.source(), state);
      case Change.CreateSnapshot c -> snapshotInputs(c.volume(), state);
      case Change.RollBack c when c.safetySnapshot() != null -> snapshotInputs(c.volume(), state);
      default -> LvmPlanInputs.NONE;
    };
  }

  private LvmPlanInputs snapshotInputs(String uuid, LvmHostState state) throws StorageException {
    var origin = state.report().volume(uuid);
    var thick = origin.filter(volume -> !volume.isThin());
    return new LvmPlanInputs(
        Map.of(),
        Set.of(),
        Map.of(),
        hasCacheVolume(uuid, state) ? reader.version() : null,
        thick.isEmpty() ? null : reader.bootReferences().find(thick.get()).orElse(null),
        origin.isEmpty() ? List.of() : new LayeredMountFinder(host).findAbove(origin.get()));
  }

  private static boolean hasCacheVolume(String uuid, LvmHostState state) throws StorageException {
    var volume = state.report().volume(uuid);
    return LvmPlanner.group(state, uuid)
        .flatMap(group -> volume.map(group::hasCacheVolume))
        .orElse(false);
  }

  /// @param keyFile a key file that must exist; null to use the recorded one
  private LvmPlanInputs encryptionInputs(@Nullable String keyFile) throws StorageException {
    if (!reader.hasTool(EncryptionPlanner.TOOL)) {
      return new LvmPlanInputs(Map.of(), Set.of(EncryptionPlanner.TOOL), Map.of());
    }
    if (keyFile != null) {
      LvmNameValidator.checkKeyFile(keyFile);
      if (!host.run(HostCommand.of("test", "-s", keyFile)).succeeded()) {
        throw new NotFound(
            ("key file %s on %s is missing or empty; create one that only root can read:"
                    + " (umask 077; head -c 64 /dev/urandom >%s)")
                .formatted(keyFile, host.host(), keyFile));
      }
    }
    return LvmPlanInputs.NONE;
  }

  private Map<String, VolumeContent> probe(List<String> devices) throws StorageException {
    var contents = new HashMap<String, VolumeContent>();
    for (var device : devices) {
      LvmNameValidator.checkDevice(device);
      try {
        contents.put(device, reader.probe(device));
      } catch (StorageException.CommandFailed e) {
        throw new NotFound("cannot probe %s: %s".formatted(device, e.getMessage()));
      }
    }
    return contents;
  }

  private Map<String, String> readBackup(String backup) throws StorageException {
    LvmNameValidator.checkFile(backup);
    var result =
        host.run(HostCommand.of("cat", rules.backupDirectory().resolve(backup).toString()));
    return result.succeeded() ? Map.of(backup, result.stdout()) : Map.of();
  }

  /// Returns the programs that are needed to grow this file system but are not installed.
  private Set<String> missingGrowTools(String volume, LvmHostState state) throws StorageException {
    var missing = new HashSet<String>();
    for (var tool : state.content(volume).map(LvmPlanInputReader::toolsToGrow).orElse(List.of())) {
      if (!reader.hasTool(tool)) {
        missing.add(tool);
      }
    }
    return missing;
  }

  private static List<String> toolsToGrow(VolumeContent content) {
    var tools = new ArrayList<>(List.of(content.type().equals("xfs") ? "xfs_growfs" : "resize2fs"));
    if (!content.mounted() && !content.type().equals("xfs")) {
      tools.add("e2fsck");
    }
    if (content.isEncrypted()) {
      tools.add(EncryptionPlanner.TOOL);
    }
    return tools;
  }
}
