package io.lumeo.service.backup;

import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.backup.LastBackupRecorder;
import io.lumeo.agent.backup.RepositorySession;
import io.lumeo.agent.runs.SnapshotCopyRun;
import io.lumeo.agent.runs.SnapshotCopyTarget;
import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.changes.JobActionResult;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.copies.backup.BackupCatalog;
import io.lumeo.copies.backup.BackupListing;
import io.lumeo.copies.backup.RecoveryManifest;
import io.lumeo.copies.backup.VolumeBackup;
import io.lumeo.filesystem.ExternalToolRunner;
import io.lumeo.host.PersistentMounts;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.OperationResult;
import io.lumeo.service.backup.MachineRecoveryService.RecoveryOptions;
import io.lumeo.service.backup.MachineRecoveryService.RecoveryReport;
import io.lumeo.service.backup.RecoveryPlan.PlannedVolume;
import io.lumeo.service.client.RunningServerInfo;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.service.pool.NewPoolValidator;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// One run of [MachineRecoveryService]. The configuration comes after the volumes, so that no
/// policy or mount sees half a machine.
final class MachineRecovery {
  private static final String CONFIGURATION = "configuration";

  private final LocalServiceContext context;
  private final RepositorySession session;
  private final SnapshotCopyDestination target;
  private final RecoveryOptions options;
  private final VolumeRestore restore;
  private final BackupListing listing;
  private final RecoverySelection selection;
  private final List<OperationResult> results = new ArrayList<>();
  private final SequencedSet<String> nextSteps = new LinkedHashSet<>();
  private final Map<String, List<VolumeRange>> lost = new TreeMap<>();

  /// The volumes that this run or an earlier one has restored, by name.
  private final Map<String, RestoredVolume> restored = new LinkedHashMap<>();

  private final Set<String> approved = new HashSet<>();

  private record RestoredVolume(Volume volume, VolumeBackup backup) {}

  MachineRecovery(
      LocalServiceContext context,
      RepositorySession session,
      SnapshotCopyDestination target,
      RecoveryOptions options)
      throws IOException {
    this.context = context;
    this.session = session;
    this.target = target;
    this.options = options;
    restore =
        new VolumeRestore(
            context, session.repository(), session.address(), target, options.salvage());
    listing = session.list();
    var tags = new HashSet<String>();
    if (!target.needsPool()) {
      restore.openTarget().inventory().volumes().stream()
          .filter(volume -> !VolumeTags.isInTrash(volume.tags()))
          .forEach(volume -> tags.addAll(volume.tags()));
    }
    selection =
        RecoverySelection.of(
            listing,
            restore,
            options.cutoff(),
            options.from(),
            backup -> tags.contains(VolumeTags.restoredFrom(backup.id())));
  }

  RecoveryReport run() throws IOException {
    if (!options.volumesOnly()) {
      session.repository().requireAuthentic(); // its configuration has hooks and grants
    }
    reportDamage();
    var plan = plan();
    var preview = planConfiguration();
    var settings = preview.map(ConfigurationRecovery::accessSettings).orElse(List.of());
    var differences = plan.differences(preview);
    differences.forEach(line -> context.warn("not restored: " + line));
    if (!options.adopt() && !options.volumesOnly()) {
      context.warn("without --adopt this is a rehearsal: the recovered machine makes no backups");
    }
    checkSpace(plan);
    approve(Stream.of(settings, plan.mounts(), plan.grants()).flatMap(List::stream).toList());

    if (target.needsPool()) {
      results.add(
          context.dryRun()
              ? OperationResult.dryRun(target.system(), "", "create a pool")
              : target.createPool(plan.poolSpec()));
    }
    if (!context.dryRun() && !options.volumesOnly()) {
      recordAdoption(plan, preview);
    }
    for (var volume : plan.volumes()) {
      try {
        results.add(restoreVolume(plan, volume));
      } catch (StorageException.Cancelled | StorageException.Unavailable stop) {
        throw stop;
      } catch (StorageException failure) {
        fail(volume.name(), failure);
      }
    }

    if (context.dryRun()) {
      preview.ifPresent(added ->
          results.add(
              OperationResult.dryRun(target.system(), CONFIGURATION, "add " + describe(added))));
    } else {
      deleteBases(plan);
      if (!options.volumesOnly() && !restored.isEmpty()) {
        install(plan, preview.isPresent() ? planConfiguration() : preview);
      }
    }
    return new RecoveryReport(
        results,
        settings,
        plan.mounts(),
        plan.grants(),
        differences,
        Stream.concat(
                preview.map(ConfigurationRecovery::missingSecrets).orElse(List.of()).stream(),
                missingKeyFiles(plan))
            .toList(),
        selection.withoutBackup(),
        lost,
        List.copyOf(nextSteps));
  }

  private RecoveryPlan plan() throws IOException {
    if (target.needsPool()) {
      return RecoveryPlan.of(selection, restore, Optional.empty(), List.of(), options);
    }
    var there = restore.openTarget();
    selection.volumes().forEach((name, backup) -> findRestored(there, name, backup));
    return RecoveryPlan.of(
        selection, restore, Optional.of(there.pool()), otherVolumes(there.host()), options);
  }

  /// Shows whatever gives access and has not been approved yet, and asks.
  private void approve(List<String> access) throws IOException {
    var unseen = access.stream().filter(line -> !approved.contains(line)).toList();
    if (!unseen.isEmpty()) {
      unseen.forEach(line -> context.requester().disclose("to be installed: " + line));
      context.confirm(
          "the settings, mounts and grants above will be installed on this machine (--volumes-only omits them)");
      approved.addAll(unseen);
    }
  }

  /// Comes first, so that no interruption leaves a rehearsal that can write to the original's
  /// backups.
  private void recordAdoption(RecoveryPlan plan, Optional<ConfigurationRecovery> configuration)
      throws IOException {
    var policies = new ArrayList<String>();
    if (configuration.isPresent()) {
      policies.addAll(configuration.get().parse().policyIds());
      if (!options.adopt()) {
        policies.removeAll(
            new ConfigurationFile(configuration.get().file())
                .parse(configuration.get().before())
                .policyIds());
      }
    }
    var histories =
        plan.volumes().stream()
            .filter(volume ->
                volume.replacesOriginal()
                    && (options.adopt() || !restored.containsKey(volume.name())))
            .map(volume -> volume.backup().history())
            .toList();
    new BackupCatalog(stateDirectory(configuration), context::warn)
        .updatePending(pending ->
            options.adopt()
                ? pending.without(policies, histories)
                : pending.with(policies, histories));
  }

  private Path stateDirectory(Optional<ConfigurationRecovery> configuration) throws IOException {
    var own = context.stateDirectory(target.system()); // creates that of a new pool, as private
    return configuration.isPresent() ? configuration.get().parse().state() : own;
  }

  /// The estimate may be too high, so the administrator can go on. No restore fills the pool.
  private void checkSpace(RecoveryPlan plan) throws IOException {
    long neededBytes = plan.neededBytes(volume -> !restored.containsKey(volume.name()));
    long freeBytes =
        plan.pool().isPresent()
            ? plan.pool().get().dataCapacity().freeBytes()
            : NewPoolValidator.freeBytes(
                StorageAddress.directoryOf(target.system()).orElseThrow(), plan.poolSpec());
    var total =
        "about %s of the %s that are free"
            .formatted(HumanFormat.bytes(neededBytes), HumanFormat.bytes(freeBytes));
    long mostBytes =
        plan.volumes().stream()
            .filter(volume -> !restored.containsKey(volume.name()))
            .mapToLong(volume -> volume.sharing().ownBytes())
            .sum();
    if (neededBytes <= freeBytes && freeBytes < mostBytes) {
      context.warn(
          "the volumes should need %s, but up to %s if they share less than before"
              .formatted(total, HumanFormat.bytes(mostBytes)));
    }
    if (neededBytes > freeBytes) {
      var message = "not all volumes may fit: they need %s".formatted(total);
      context.confirm(message);
      if (context.dryRun()) {
        fail(
            "",
            new StorageException.OutOfSpace(
                message + "; choose a larger disk", neededBytes - freeBytes));
      }
    } else if (context.dryRun()) {
      results.add(OperationResult.dryRun(target.system(), "", "use " + total));
    }
  }

  private static Stream<String> missingKeyFiles(RecoveryPlan plan) {
    return plan.volumes().stream()
        .flatMap(volume -> volume.mounts().stream())
        .flatMap(mount -> PersistentMounts.keyFileIn(mount.options()).stream())
        .filter(Files::notExists)
        .map(file -> HumanFormat.escape(file.toString()))
        .distinct();
  }

  private void reportDamage() {
    listing
        .unreadable()
        .values()
        .forEach(message ->
            fail(
                "",
                new StorageException.Damaged(
                    message + "; it may be a newer backup of one of these volumes")));
    selection
        .inconsistent()
        .forEach(backup ->
            fail(
                backup.volume(),
                new StorageException.Damaged(
                    "the volumes of its group have no backups from one point in time, so %s may not match the others; check the application's data"
                        .formatted(describe(backup)))));
    if (selection.manifest().isEmpty()) {
      fail(
          CONFIGURATION,
          new StorageException.Damaged(
              "no backup has readable properties, so only the data is restored"));
    }
  }

  /// Empty if there is none, or if it is not valid here.
  private Optional<ConfigurationRecovery> planConfiguration() throws IOException {
    var manifest =
        selection
            .manifest()
            .filter(all -> !options.volumesOnly() && !all.configuration().isEmpty());
    if (manifest.isEmpty()) {
      return Optional.empty();
    }
    var plan = ConfigurationRecovery.plan(context, session, manifest.get(), target);
    try {
      plan.parse();
      return Optional.of(plan);
    } catch (StorageException invalid) {
      fail(
          CONFIGURATION,
          new StorageException.Refused(
              "not restored, because then %s; restic can read its files from /recovery.json in any backup"
                  .formatted(invalid.getMessage())));
      return Optional.empty();
    }
  }

  private OperationResult restoreVolume(RecoveryPlan plan, PlannedVolume volume)
      throws IOException {
    var name = volume.name();
    var backup = volume.backup();
    if (!options.salvage() && !restored.containsKey(name)) {
      backup.checkExact();
    }
    var dryRun =
        OperationResult.dryRun(
            target.system(),
            name,
            "restore %s, up to %s"
                .formatted(describe(backup), HumanFormat.bytes(volume.sharing().ownBytes())));
    if (target.needsPool()) {
      return dryRun;
    }
    var earlier = restored.get(name);
    if (earlier != null) {
      return OperationResult.done(
          target.system(), name, "already restored from " + describe(earlier.backup()));
    }
    var there = restore.openTarget();
    VolumeRestore.volumeName(there, backup, name);
    if (context.dryRun()) {
      return dryRun;
    }
    context.warn(
        "restoring %s (%d of %d)"
            .formatted(name, plan.volumes().indexOf(volume) + 1, plan.volumes().size()));
    try (var workspace = context.workspace(context.findConfiguration(target.system()))) {
      var run = new SnapshotCopyRun(workspace.changes(), workspace.recorder(), context.author());
      var downloaded =
          restore.download(
              run,
              backup,
              there,
              downloader ->
                  downloader.forRecovery(baseOf(volume).flatMap(there.inventory()::volume)));
      var snapshot = downloaded.snapshot();
      if (!downloaded.lost().isEmpty()) {
        lost.put(name, downloaded.lost());
      }
      restore.createVolume(
          run, there, plan.creation(volume, snapshot.volume()), volume.properties());
      findRestored(restore.openTarget(), name, backup);
      return VolumeRestore.resultOf(
          target.system(),
          name,
          "restored from %s: %s downloaded, %s%s"
              .formatted(
                  describe(backup),
                  HumanFormat.bytes(snapshot.transferredBytes()),
                  VolumeRestore.describeIntegrity(downloaded),
                  SnapshotCopyRun.suffix(snapshot.warnings())),
          downloaded.isExact());
    }
  }

  /// The UUID of the snapshot that a volume starts from.
  private Optional<String> baseOf(PlannedVolume volume) {
    return volume
        .sharing()
        .base()
        .flatMap(base ->
            restored.values().stream()
                .filter(other -> other.backup().history().equals(base.history()))
                .findFirst())
        .map(other -> other.volume().origin());
  }

  /// No policy would ever free their space. Those that a repetition needs stay.
  private void deleteBases(RecoveryPlan plan) throws IOException {
    var there = restore.openTarget();
    var bases =
        restored.values().stream()
            .map(one -> one.volume().origin())
            .collect(Collectors.toCollection(HashSet::new));
    plan.volumes().stream()
        .filter(volume -> !restored.containsKey(volume.name()))
        .forEach(volume -> baseOf(volume).ifPresent(bases::remove));
    try (var workspace = context.workspace(context.findConfiguration(target.system()))) {
      for (var snapshot : there.inventory().volumes()) {
        try {
          if (bases.contains(snapshot.uuid())
              && snapshot.tags().contains(VolumeTags.RECOVERY_BASE)) {
            workspace
                .changes()
                .change(
                    there.host().system(), context.author(), new Change.Delete(snapshot.uuid()));
          }
        } catch (StorageException failure) {
          context.warn("snapshot %s was kept: %s".formatted(snapshot.name(), failure.getMessage()));
        }
      }
    }
  }

  /// Records the volume if it has been restored. The original may have made a newer backup since,
  /// but a group must stay at one point in time.
  private void findRestored(SnapshotCopyTarget there, String name, VolumeBackup wanted) {
    for (var volume : there.inventory().volumes()) {
      if (volume.name().equals(name)
          && volume.pool().equals(there.pool().uuid())
          && !volume.isSnapshot()) {
        selection.ancestors().stream()
            .filter(backup -> volume.tags().contains(VolumeTags.restoredFrom(backup.id())))
            .filter(backup ->
                (options.cutoff().equals(Instant.MAX) && wanted.group() == null)
                    ? backup.history().equals(wanted.history())
                    : backup.id().equals(wanted.id()))
            .findFirst()
            .ifPresent(backup -> restored.put(name, new RestoredVolume(volume, backup)));
      }
    }
  }

  private void install(RecoveryPlan plan, Optional<ConfigurationRecovery> configuration)
      throws IOException {
    approve(configuration.map(ConfigurationRecovery::accessSettings).orElse(List.of()));
    var host = context.open(target.system()).host();
    var directory =
        host.settings()
            .location()
            .selectingDirectory()
            .map(path -> path.toAbsolutePath().normalize());
    var state = stateDirectory(configuration);
    continueHistory(host, new BackupCatalog(state, context::warn));
    var inventory = host.system().basicInventory();
    if (configuration.isPresent()) {
      installConfiguration(configuration.get(), directory, state);
    }
    if (directory.isPresent() && RunningServerInfo.find(directory.get()).isEmpty()) {
      nextSteps.addFirst(
          configuration.filter(ConfigurationRecovery::isSystemWide).isPresent()
              ? "systemctl enable lumeo-server && systemctl restart lumeo-server"
              : "%s # or '%s'; policies and mounts need a server"
                  .formatted(
                      RemedyAction.INSTALL_SERVICE.of(directory.get()).command(),
                      RemedyAction.SERVE_POOL.of(directory.get()).command()));
    }
    var system =
        directory
            .map(Path::toString)
            .or(() -> configuration.map(ConfigurationRecovery::system))
            .orElse(host.name());
    var file = configuration.map(ConfigurationRecovery::file).filter(_ -> directory.isEmpty());
    // A parent's line must precede those of the mounts in it.
    var byDepth =
        Comparator.<PlannedVolume>comparingInt(volume ->
            volume.mounts().stream()
                .mapToInt(mount -> mount.mountPoint().length())
                .max()
                .orElse(0));
    for (var planned : plan.volumes().stream().sorted(byDepth).toList()) {
      var done = restored.get(planned.name());
      if (done != null) {
        var address =
            new StorageAddress(
                system, directory.isPresent() ? planned.name() : inventory.nameOf(done.volume()));
        planned.mounts().forEach(mount -> installMount(address, done.volume(), host, file, mount));
      }
    }
  }

  /// Lets the next backups join those of the original volumes, which count for the new ones until
  /// then.
  private void continueHistory(ManagedHost host, BackupCatalog catalog) throws IOException {
    var versions = selection.ancestors().stream().map(VolumeBackup::version).toList();
    catalog.inherit(versions);
    if (options.adopt()) {
      catalog.adopt(versions);
    }
    try (var workspace = context.workspace(context.findConfiguration(target.system()))) {
      var applier =
          new SnapshotCopyRun(workspace.changes(), workspace.recorder(), context.author())
              .applier();
      session.useCatalog(catalog);
      session.trust();
      if (options.adopt()) {
        catalog.takeOver(session.store().name());
      }
      new LastBackupRecorder(host, applier).update(session, listing);
    }
  }

  /// This installation's volumes that the recovery has not restored.
  private List<Volume> otherVolumes(ManagedHost opened) throws IOException {
    var volumes = new ArrayList<>(opened.system().basicInventory().volumes());
    for (var configuration : context.findConfiguration(target.system()).stream().toList()) {
      for (var host : configuration.hosts()) {
        try {
          volumes.addAll(context.open(configuration, host).system().basicInventory().volumes());
        } catch (StorageException failure) {
          context.warn(
              "assuming that %s has none of the original volumes: %s"
                  .formatted(host.name(), failure.getMessage()));
        }
      }
    }
    var own =
        restored.values().stream().map(one -> one.volume().uuid()).collect(Collectors.toSet());
    return volumes.stream().filter(volume -> !own.contains(volume.uuid())).toList();
  }

  private void installConfiguration(
      ConfigurationRecovery plan, Optional<Path> directory, Path state) {
    try {
      if (plan.isSystemWide()
          && TrustedDirectory.callerIsRoot()
          && !Files.getOwner(directory.orElseThrow()).equals(Files.getOwner(state))) {
        new ExternalToolRunner()
            .runChecked(
                "coreutils",
                List.of(
                    "chown",
                    "--recursive",
                    "--no-dereference",
                    "--reference",
                    state.toString(),
                    directory.orElseThrow().toString()));
      }
      plan.install();
      results.add(OperationResult.done(target.system(), CONFIGURATION, "added " + describe(plan)));

      var installed = plan.parse();
      installed.policies().stream()
          .filter(policy ->
              !options.adopt() && !(policy.backups().isEmpty() && policy.copies().isEmpty()))
          .forEach(policy ->
              nextSteps.add(
                  RemedyAction.ADOPT_POLICY
                          .of(policy.id())
                          .withOptions(installed.commandOptions())
                          .command()
                      + " # if the original is gone; until then this is a rehearsal, which makes no backups"));
    } catch (IOException e) {
      fail(CONFIGURATION, StorageException.withContext("write " + plan.file(), e));
    }
  }

  private void installMount(
      StorageAddress address,
      Volume volume,
      ManagedHost host,
      Optional<Path> configuration,
      RecoveryManifest.PersistentMount mount) {
    var mountPoint = HumanFormat.sanitize(mount.mountPoint());
    var flags = new ArrayList<>(PersistentMounts.userOptions(mount.options()));
    configuration.ifPresent(file -> flags.add("config=" + file));
    try {
      if (PersistentMounts.restore(
          address,
          volume.uuid(),
          host.settings().location().mountDirectory(),
          Path.of(mount.mountPoint()),
          flags,
          context::warn)) {
        results.add(
            OperationResult.done(
                target.system(), volume.name(), "mounted at %s at boot".formatted(mountPoint)));
        nextSteps.add("mount --all --types lumeo");
      } else {
        context.warn(
            "%s will not be mounted, because this machine uses %s already"
                .formatted(volume.name(), mountPoint));
      }
    } catch (IOException e) {
      fail(volume.name(), StorageException.withContext("add %s to fstab".formatted(mountPoint), e));
    }
  }

  private void fail(String object, StorageException failure) {
    results.add(OperationResult.of(target.system(), object, new JobActionResult.Failed(failure)));
  }

  private static String describe(VolumeBackup backup) {
    return "backup %s of %s"
        .formatted(backup.shortId(), backup.takenAt().truncatedTo(ChronoUnit.SECONDS));
  }

  private static String describe(ConfigurationRecovery plan) {
    var added = plan.result().added();
    return "%s to %s"
        .formatted(added.isEmpty() ? "nothing" : String.join(", ", added), plan.file());
  }
}
