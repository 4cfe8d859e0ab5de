package io.lumeo.agent.backup;

import io.lumeo.agent.InstallationId;
import io.lumeo.agent.ManagedHost;
import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.configuration.settings.SnapshotCopySettings;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;

/// The replicated snapshots of a policy that its retention must not delete, because a
/// [twin][InstallationId#isTwin] of this installation wrote them.
///
/// @param host that has them
public record UnownedCopies(String policy, ManagedHost host, List<Volume> copies) {
  /// Finds a policy's unowned replicated snapshots in the destination's inventory.
  public static UnownedCopies find(
      String policy, SnapshotCopySettings settings, ManagedHost host, Inventory inventory) {
    return new UnownedCopies(
        policy,
        host,
        InstallationId.of(host).stream()
            .flatMap(own ->
                inventory.volumes().stream()
                    .filter(copy ->
                        VolumeTags.foreignInstallation(own.id(), copy.tags())
                            .filter(own::isTwin)
                            .filter(twin ->
                                (settings.id() + "@" + twin)
                                    .equals(SnapshotTags.read(copy, false, false).owner()))
                            .isPresent())
                    .filter(copy -> !VolumeTags.isInTrash(copy.tags()) && !copy.isIncompleteCopy()))
            .toList());
  }

  /// Describes the problem and its remedy; empty if there is none.
  ///
  /// @param options those that select the configuration in a command
  public Optional<String> warning(List<String> options) {
    return copies.stream()
        .findFirst()
        .map(first ->
            "%s has %s from a second writer with this installation's identity, such as %s, which retention will not delete; if that one is gone, run '%s'"
                .formatted(
                    host.name(),
                    HumanFormat.count(copies.size(), "replicated snapshot"),
                    first.name(),
                    RemedyAction.ADOPT_POLICY.of(policy).withOptions(options).command()));
  }

  /// Assigns the replicated snapshots to this installation.
  public void adopt(SnapshotCopier.ChangeApplier applier) throws StorageException {
    for (var copy : copies) {
      var own = InstallationId.of(host).orElseThrow().id();
      var twin = VolumeTags.foreignInstallation(own, copy.tags()).orElseThrow();
      applier.applyOrThrow(
          host.system(),
          new Change.SetTags(
              copy.uuid(),
              new TreeSet<>(List.of(VolumeTags.installation(own))),
              new TreeSet<>(List.of(VolumeTags.installation(twin)))));
    }
  }
}
