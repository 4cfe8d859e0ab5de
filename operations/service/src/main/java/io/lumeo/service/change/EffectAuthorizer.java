package io.lumeo.service.change;

import io.lumeo.agent.backup.RepositorySession;
import io.lumeo.agent.runs.VolumeSelection;
import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.BackupSettings;
import io.lumeo.configuration.settings.PolicySettings;
import io.lumeo.configuration.settings.VolumeSelector;
import io.lumeo.copies.backup.BackupCatalog;
import io.lumeo.copies.backup.ScrubMode;
import io.lumeo.filesystem.FstabFile;
import io.lumeo.service.ServiceContext;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.property.Property;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/// Authorizes a request by its effect, whichever command or endpoint causes it. Only an
/// administrator may give one volume the content of another, send other data through a policy's
/// hooks and destinations, change when existing backups expire, or give up damaged data.
public record EffectAuthorizer(ServiceContext context) {
  /// Authorizes a change of storage.
  ///
  /// @throws StorageException.Denied if the caller may not have its effect
  public void authorize(StorageSystem system, Change change) throws StorageException {
    for (var property : change.properties().properties()) {
      if (property.role() == Property.Role.ADMINISTRATOR) {
        requireAdministrator("set " + property);
      }
    }
    var name =
        change instanceof Change.CreateClone clone
            ? clone.name()
            : change instanceof Change.Rename rename ? rename.newName() : null;
    if (name != null && !context.requester().isAdministrator() && isMountedAtBoot(name)) {
      requireAdministrator(
          "give other content the name '%s', which this host mounts at boot".formatted(name));
    }
    if (change instanceof Change.RollBack rollback && !context.requester().isAdministrator()) {
      var inventory = system.inventory(InventoryScope.of(change));
      // A clone has had the content of its origin, so its users learn nothing from that.
      if (!isDerived(inventory, rollback.snapshot(), rollback.volume())
          && !isDerived(inventory, rollback.volume(), rollback.snapshot())) {
        requireAdministrator(
            "roll a volume back to a snapshot of another volume, which its users could then read");
      }
    }
  }

  /// Authorizes an edit of policies. It asks for confirmation if existing backups get another
  /// retention.
  ///
  /// @throws StorageException.Denied if the caller may not have its effect
  public void authorize(Configuration before, Configuration after) throws IOException {
    for (var policy : after.policies()) {
      var old = before.policies().stream().filter(one -> one.id().equals(policy.id())).findFirst();
      if (old.isPresent()
          && !isPlain(old.get())
          && !(old.get().volumes().equals(policy.volumes())
              && old.get().except().equals(policy.except()))) {
        requireAdministrator(
            "change the volumes of policy '%s', which runs hook commands or sends snapshots elsewhere"
                .formatted(policy.id()));
      }
      if (old.stream()
          .flatMap(one -> one.backups().stream())
          .anyMatch(one -> policy.backups().stream().noneMatch(now -> now.id().equals(one.id())))) {
        requireAdministrator("stop the backups of policy '%s'".formatted(policy.id()));
      }
      for (var backups : policy.backups()) {
        // Also if the repository has none of them now: they may be on another rotated disk.
        if (old.stream()
            .flatMap(one -> one.backups().stream())
            .anyMatch(one ->
                one.id().equals(backups.id()) && !one.retention().equals(backups.retention()))) {
          requireAdministrator(
              "change the retention of the backups of policy '%s'".formatted(policy.id()));
        }
        boolean isRescheduled =
            old.filter(one -> !one.timetable().equals(policy.timetable())).isPresent();
        if (old.stream().flatMap(one -> one.backups().stream()).noneMatch(backups::equals)
            || (isRescheduled && keepsByCount(backups))) {
          authorizeRetention(after, policy, backups);
        }
      }
    }
  }

  /// Authorizes a manual run of a policy.
  ///
  /// @throws StorageException.Denied if the caller may not have its effect
  public void authorizeRun(PolicySettings policy) throws StorageException {
    if (policy.backups().stream().anyMatch(EffectAuthorizer::keepsByCount)) {
      requireAdministrator(
          "run policy '%s', because each run can delete an older backup".formatted(policy.id()));
    }
  }

  /// Authorizes the effect of a new name or new tags on the selectors of policies. Operators may
  /// back up any volume anyway.
  ///
  /// @throws StorageException.Denied if hooks or replication would get data that they did not get
  ///   before
  public void authorizeSelection(
      List<PolicySettings> policies, String host, StorageSystem system, Change change)
      throws StorageException {
    var guarded = policies.stream().filter(EffectAuthorizer::hasHooksOrCopies).toList();
    if (guarded.isEmpty() || context.requester().isAdministrator()) {
      return;
    }
    var inventory = system.inventory(InventoryScope.of(change));
    var subject = inventory.volume(change.subject()).orElse(null);
    if (subject == null || (subject.isSnapshot() && !(change instanceof Change.CreateClone))) {
      return;
    }
    var name = subject.name();
    var tags = new TreeSet<>(subject.tags());
    switch (change) {
      case Change.Rename rename -> name = rename.newName();
      case Change.SetTags edit -> {
        tags.removeAll(edit.remove());
        tags.addAll(edit.add());
      }
      case Change.CreateClone clone -> {
        name = clone.name();
        tags = new TreeSet<>(clone.tags());
      }
      default -> {
        return;
      }
    }
    var source =
        Optional.ofNullable(subject.isSnapshot() ? subject.origin() : subject.uuid())
            .flatMap(inventory::volume);
    var pools = VolumeSelection.poolNames(inventory, subject);
    for (var policy : guarded) {
      if (selects(policy, host, pools, name, tags)
          && source.filter(it -> selects(policy, host, pools, it.name(), it.tags())).isEmpty()) {
        requireAdministrator(
            "put '%s' under policy '%s', which runs hook commands or sends snapshots elsewhere"
                .formatted(name, policy.id()));
      }
    }
  }

  /// Authorizes a scrub.
  ///
  /// @throws StorageException.Denied if the caller may not have its effect
  public void authorize(ScrubMode mode) throws StorageException {
    if (mode == ScrubMode.REPAIR_COPIES || mode == ScrubMode.ACCEPT) {
      requireAdministrator("accept damage or repair its copies");
    }
  }

  /// A policy knows its backups by its ID, so a new one inherits those of a removed namesake.
  private void authorizeRetention(
      Configuration configuration, PolicySettings policy, BackupSettings settings)
      throws IOException {
    var catalog = new BackupCatalog(configuration.state(), context::warn);
    var contents = catalog.read();
    if (contents.owned().isEmpty()) {
      return;
    }
    String affected;
    try (var session =
        new RepositorySession(
            settings.repository(), false, context.secrets(), catalog, context.time())) {
      var backups =
          session
              .list()
              .filter(backup ->
                  settings.id().equals(backup.policy()) && contents.owns(backup.version()))
              .backups();
      if (backups.isEmpty()) {
        return;
      }
      affected =
          "%s in %s"
              .formatted(HumanFormat.count(backups.size(), "existing backup"), settings.name());
    } catch (StorageException failure) {
      affected =
          "any earlier backups of a policy '%s' in %s, which cannot be listed (%s)"
              .formatted(policy.id(), settings.name(), failure.getMessage());
    }
    requireAdministrator("change the retention of " + affected);
    context.confirm(
        "the retention of policy '%s' (%s) will apply to %s, and may delete some"
            .formatted(policy.id(), String.join(", ", settings.retention().describe()), affected));
  }

  private void requireAdministrator(String effect) throws StorageException.Denied {
    if (!context.requester().isAdministrator()) {
      throw new StorageException.Denied(
          "only an administrator can %s; ask one to do it".formatted(effect));
    }
  }

  private static boolean isDerived(Inventory inventory, String uuid, String origin) {
    return inventory.volume(uuid).filter(volume -> origin.equals(volume.origin())).isPresent();
  }

  private static boolean selects(
      PolicySettings policy, String host, List<String> pools, String name, Set<String> tags) {
    Predicate<VolumeSelector> matches = selector -> selector.matches(host, pools, name, tags);
    return policy.volumes().stream().anyMatch(matches)
        && policy.except().stream().noneMatch(matches);
  }

  private static boolean hasHooksOrCopies(PolicySettings policy) {
    return !(policy.before().isEmpty()
        && policy.after().isEmpty()
        && policy.domain().isEmpty()
        && policy.copies().isEmpty());
  }

  private static boolean isPlain(PolicySettings policy) {
    return !hasHooksOrCopies(policy) && policy.backups().isEmpty();
  }

  /// Then more runs mean a shorter history.
  private static boolean keepsByCount(BackupSettings backups) {
    return backups.retention().last() > 1;
  }

  private static boolean isMountedAtBoot(String name) throws StorageException {
    try {
      return Files.isReadable(FstabFile.SYSTEM.file())
          && FstabFile.SYSTEM.entries().stream()
              .anyMatch(entry -> entry.source().replaceFirst(".*[:/]", "").equals(name));
    } catch (IOException e) {
      throw StorageException.withContext("read " + FstabFile.SYSTEM.file(), e);
    }
  }
}
