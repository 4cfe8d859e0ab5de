package io.lumeo.agent.backup;

import io.lumeo.common.text.HumanFormat;
import io.lumeo.configuration.settings.BackupSettings;
import io.lumeo.copies.backup.BackupCatalog;
import io.lumeo.copies.backup.BackupListing;
import io.lumeo.copies.backup.VolumeBackup;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.Volume;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// The backups of a policy's volumes that its retention must not delete, because another
/// installation with the same identity wrote them.
///
/// @param hasDiverged whether one was written after the two installations separated
public record UnownedBackups(
    String policy, String repository, List<VolumeBackup> backups, boolean hasDiverged) {
  /// Finds a policy's unowned backups in a repository's listing.
  ///
  /// @param volumes those that the policy selects
  public static UnownedBackups find(
      String policy,
      BackupSettings settings,
      List<Volume> volumes,
      BackupListing listing,
      BackupCatalog.Contents catalog) {
    var histories = volumes.stream().map(VolumeBackup::historyOf).collect(Collectors.toSet());
    var backups =
        listing
            .filter(backup ->
                settings.id().equals(backup.policy())
                    && histories.contains(backup.history())
                    && !catalog.owns(backup.version()))
            .backups();
    return new UnownedBackups(
        policy,
        listing.repository(),
        backups,
        backups.stream().anyMatch(backup -> !catalog.knows(backup.version())));
  }

  /// Describes the problem and its remedy; empty if there is none.
  ///
  /// @param options those that select the configuration in a command
  public Optional<String> warning(List<String> options) {
    if (backups.isEmpty()) {
      return Optional.empty();
    }
    var last = backups.getLast();
    return Optional.of(
        "%s has %s of the same volumes from %s (the last is %s on %s), which retention will not delete; if that one is gone, run '%s'"
            .formatted(
                repository,
                HumanFormat.count(backups.size(), "backup"),
                hasDiverged
                    ? "a second writer with this installation's identity"
                    : "the installation that this one was copied or recovered from",
                last.shortId(),
                last.host(),
                RemedyAction.ADOPT_POLICY.of(policy).withOptions(options).command()));
  }
}
