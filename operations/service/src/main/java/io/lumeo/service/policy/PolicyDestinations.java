package io.lumeo.service.policy;

import io.lumeo.agent.backup.RepositorySession;
import io.lumeo.agent.backup.UnownedBackups;
import io.lumeo.agent.backup.UnownedCopies;
import io.lumeo.agent.runs.ResolvedPolicy;
import io.lumeo.agent.runs.SnapshotCopyTarget;
import io.lumeo.block.StorageException;
import io.lumeo.changes.AuditIntent;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.BackupSettings;
import io.lumeo.configuration.settings.SnapshotCopySettings;
import io.lumeo.copies.backup.BackupCatalog;
import io.lumeo.copies.backup.VolumeBackup;
import io.lumeo.service.ServiceContext;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Inspects the repositories and hosts that a policy sends snapshots to.
record PolicyDestinations(
    ServiceContext context, Configuration configuration, ResolvedPolicy policy) {
  /// Checks the destination of the policy's copies.
  ///
  /// @return a warning if another installation has copies there
  /// @throws StorageException if it is inaccessible, or that of this installation's original
  Optional<String> check(SnapshotCopySettings settings, Inventory source) throws IOException {
    var there = target(settings).orElse(null);
    if (there == null) {
      return Optional.empty();
    }
    there.checkWritable(catalog(), policy.id(), settings, source);
    return unownedCopies(settings, there).warning(configuration.commandOptions());
  }

  RepositorySession open(BackupSettings settings) throws StorageException {
    return new RepositorySession(
        settings.repository(), false, context.secrets(), catalog(), context.time());
  }

  List<PolicyRunService.Adoption> adopt() throws IOException {
    var volumes = new ArrayList<Volume>();
    for (var host : context.hosts(configuration)) {
      if (policy.settings().volumes().stream()
          .anyMatch(selector -> selector.host().matches(host.name()))) {
        volumes.addAll(
            policy.volumes(
                host.name(), context.open(configuration, host).system().basicInventory()));
      }
    }
    var changes = context.changes(Optional.of(configuration));
    var author = context.author();
    var results = new ArrayList<PolicyRunService.Adoption>();
    for (var settings : policy.settings().backups()) {
      try (var session = open(settings)) {
        var backups =
            UnownedBackups.find(
                    policy.id(), settings, volumes, session.list(), session.catalog().read())
                .backups();
        if (confirm(backups.size(), "backup", settings.name())) {
          changes.perform(
              new AuditIntent(
                  author.actor(),
                  author.source(),
                  "backup.adopt",
                  session.store().name(),
                  List.of(settings.id())),
              "%s: adopt %s"
                  .formatted(author.reason(), HumanFormat.count(backups.size(), "backup")),
              () -> {
                session.catalog().adopt(backups.stream().map(VolumeBackup::version).toList());
                return backups;
              });
        }
        if (!context.dryRun()) {
          session.catalog().takeOver(session.store().name());
        }
        results.add(new PolicyRunService.Adoption(settings.name(), backups.size()));
      }
    }
    for (var settings : policy.settings().copies()) {
      var there = target(settings).orElse(null);
      int count = 0;
      if (there != null) {
        var unowned = unownedCopies(settings, there);
        count = unowned.copies().size();
        if (confirm(count, "replicated snapshot", settings.to())) {
          unowned.adopt((system, change) -> changes.change(system, author, change));
        }
        if (!context.dryRun()) {
          catalog().takeOver(there.address());
          there.claim(catalog());
        }
      }
      results.add(new PolicyRunService.Adoption(settings.to(), count));
    }
    if (!context.dryRun()) {
      catalog()
          .updatePending(pending ->
              pending.without(
                  List.of(policy.id()), volumes.stream().map(VolumeBackup::historyOf).toList()));
    }
    return results;
  }

  /// Empty for the target of a migration, which is not among the hosts.
  private Optional<SnapshotCopyTarget> target(SnapshotCopySettings settings) throws IOException {
    for (var host : configuration.hosts()) {
      if (host.name().equals(settings.to())) {
        return Optional.of(
            SnapshotCopyTarget.on(context.open(configuration, host), settings.pool()));
      }
    }
    return Optional.empty();
  }

  private UnownedCopies unownedCopies(SnapshotCopySettings settings, SnapshotCopyTarget there) {
    return UnownedCopies.find(policy.id(), settings, there.host(), there.inventory());
  }

  private BackupCatalog catalog() {
    return new BackupCatalog(configuration.state(), context::warn);
  }

  /// Returns whether to go ahead.
  private boolean confirm(int count, String noun, String destination) throws IOException {
    if (count > 0) {
      context.confirm(
          "policy '%s' will delete %s of another installation in %s when they expire, even if that one still needs them; the next run can already replace those of the same hour or day with this machine's data"
              .formatted(policy.id(), HumanFormat.count(count, noun), destination));
    }
    return count > 0 && !context.dryRun();
  }
}
