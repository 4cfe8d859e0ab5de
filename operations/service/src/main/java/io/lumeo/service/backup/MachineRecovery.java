package io.lumeo.service.backup;

import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.backup.LastBackupRecorder;
import io.lumeo.agent.backup.RepositorySession;
import io.lumeo.agent.change.JobActionResult;
import io.lumeo.agent.runs.SnapshotCopyRun;
import io.lumeo.agent.runs.SnapshotCopyTarget;
import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.copies.SnapshotCopyResult;
import io.lumeo.copies.backup.BackupCatalog;
import io.lumeo.copies.backup.BackupListing;
import io.lumeo.copies.backup.RecoveryManifest;
import io.lumeo.copies.backup.VolumeBackup;
import io.lumeo.filesystem.ExternalToolRunner;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.OperationResult;
import io.lumeo.service.backup.MachineRecoveryService.RecoveryOptions;
import io.lumeo.service.backup.MachineRecoveryService.RecoveryReport;
import io.lumeo.service.client.RunningServerInfo;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.service.mount.PersistentMounts;
import io.lumeo.storage.IoExceptionMapper;
import io.lumeo.storage.StorageSystemException;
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
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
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

  /// The volumes that this run or an earlier one has restored, with their backups.
  private final Map<Volume, VolumeBackup> restored = new LinkedHashMap<>();

  MachineRecovery(
      LocalServiceContext context,
      RepositorySession session,
      SnapshotCopyDestination target,
      RecoveryOptions options)
      throws StorageSystemException {
    this.context = context;
    this.session = session;
    this.target = target;
    this.options = options;
    restore = new VolumeRestore(context, session.repository(), target, options.salvage());
    listing = session.list();
    selection = RecoverySelection.of(listing, restore, options.cutoff(), options.from());
  }

  RecoveryReport run() throws StorageSystemException, IOException {
    reportOmissions();
    if (!target.needsPool()) {
      restore.openTarget();
    }
    var preview = planConfiguration();
    var programs =
        preview.stream()
            .flatMap(plan -> plan.result().programs().stream())
            .map(HumanFormat::sanitize)
            .toList();
    var mounts = new ArrayList<String>();
    selection
        .volumes()
        .forEach((name, backup) ->
            mountsOf(backup)
                .forEach(mount ->
                    mounts.add(
                        HumanFormat.sanitize(
                            "%s is mounted at %s at boot (%s)"
                                .formatted(
                                    name,
                                    mount.mountPoint(),
                                    String.join(
                                        ",", PersistentMounts.userOptions(mount.options())))))));
    if (!programs.isEmpty() || !mounts.isEmpty()) {
      Stream.concat(programs.stream(), mounts.stream())
          .forEach(line -> context.warn("to be installed: " + line));
      context.confirm(
          "the settings and mounts above will be installed on this machine (--volumes-only omits them)");
    }
    if (target.needsPool()) {
      results.add(
          context.dryRun()
              ? OperationResult.dryRun(target.system(), "", "create a pool")
              : target.createPool());
    }
    for (var volume : selection.volumes().entrySet()) {
      try {
        results.add(restoreVolume(volume.getKey(), volume.getValue()));
      } catch (StorageSystemException.Cancelled | StorageSystemException.Unreachable stop) {
        throw stop;
      } catch (StorageSystemException failure) {
        fail(volume.getKey(), failure);
      }
    }
    if (context.dryRun()) {
      preview.ifPresent(plan ->
          results.add(
              OperationResult.dryRun(target.system(), CONFIGURATION, "add " + describe(plan))));
    } else if (!options.volumesOnly() && !restored.isEmpty()) {
      install(preview.isPresent() ? planConfiguration() : preview);
    }
    return new RecoveryReport(
        results,
        programs,
        mounts,
        Stream.concat(
                preview.map(ConfigurationRecovery::missingSecrets).orElse(List.of()).stream(),
                missingKeyFiles())
            .toList(),
        selection.withoutBackup(),
        lost,
        List.copyOf(nextSteps));
  }

  private Stream<String> missingKeyFiles() {
    return selection.volumes().values().stream()
        .flatMap(backup -> mountsOf(backup).stream())
        .flatMap(mount -> PersistentMounts.keyFileIn(mount.options()).stream())
        .filter(Files::notExists)
        .map(file -> HumanFormat.sanitize(file.toString()))
        .distinct();
  }

  private void reportOmissions() {
    listing
        .unreadable()
        .values()
        .forEach(message ->
            fail(
                "",
                new StorageSystemException.Damaged(
                    message + "; it may be a newer backup of one of these volumes")));
    if (!selection.withoutBackup().isEmpty()) {
      context.warn(
          "these volumes are not restored, because the repository has no backup of them: "
              + String.join(", ", selection.withoutBackup()));
    }
    selection
        .deleted()
        .forEach(backup ->
            context.warn(
                "not restored, because it had been deleted: %s; its last backup is %s"
                    .formatted(backup.volume(), backup.shortId())));
    if (selection.manifest().isEmpty()) {
      fail(
          CONFIGURATION,
          new StorageSystemException.Damaged(
              "no backup has readable properties, so only the data is restored"));
    }
  }

  /// Empty if there is none, or if it is not valid here.
  private Optional<ConfigurationRecovery> planConfiguration()
      throws StorageSystemException, IOException {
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
          new StorageSystemException.Refused(
              "not restored, because then %s; restic can read its files from /recovery.json in any backup"
                  .formatted(invalid.getMessage())));
      return Optional.empty();
    }
  }

  private OperationResult restoreVolume(String name, VolumeBackup backup)
      throws StorageSystemException, IOException {
    var dryRun =
        OperationResult.dryRun(
            target.system(),
            name,
            "restore %s, up to %s"
                .formatted(describe(backup), HumanFormat.bytes(backup.dataBytes())));
    if (target.needsPool()) {
      return dryRun;
    }
    var there = restore.openTarget();
    var earlier = findRestored(there, name, backup);
    if (earlier.isPresent()) {
      return OperationResult.done(
          target.system(), name, "already restored from " + describe(earlier.get()));
    }
    VolumeRestore.volumeName(there, backup, name);
    if (context.dryRun()) {
      return dryRun;
    }
    context.warn(
        "restoring %s (%d of %d)"
            .formatted(
                name, selection.volumes().headMap(name).size() + 1, selection.volumes().size()));
    try (var workspace = context.workspace(context.findConfiguration(target.system()))) {
      var run = new SnapshotCopyRun(workspace.changes(), workspace.recorder(), context.author());
      var downloaded = restore.download(run, backup, there);
      var snapshot = downloaded.snapshot();
      if (!downloaded.lost().isEmpty()) {
        lost.put(name, downloaded.lost());
      }
      // Only the volume's own backup has its options.
      var own =
          there.pool().traits().volumeOptions().isEmpty()
              ? Optional.<RecoveryManifest>empty()
              : restore.manifest(backup);
      restore.createVolume(
          run,
          there,
          backup,
          snapshot,
          name,
          own.flatMap(all -> all.propertiesOf(backup)).or(() -> selection.propertiesOf(backup)));
      findRestored(restore.openTarget(), name, backup);
      if (!snapshot.unchanged()) {
        deleteSnapshot(run, there, snapshot);
      }
      return VolumeRestore.resultOf(
          target.system(),
          name,
          "restored from %s: %s downloaded, %s%s"
              .formatted(
                  describe(backup),
                  HumanFormat.bytes(snapshot.transferredBytes()),
                  VolumeRestore.describeIntegrity(downloaded.lost()),
                  SnapshotCopyRun.suffix(snapshot.warnings())),
          downloaded.lost());
    }
  }

  /// No policy would ever free its space.
  private void deleteSnapshot(
      SnapshotCopyRun run, SnapshotCopyTarget there, SnapshotCopyResult snapshot) {
    try {
      run.applier().applyOrThrow(there.host().system(), new Change.Delete(snapshot.volume()));
    } catch (StorageSystemException failure) {
      context.warn("snapshot %s was kept: %s".formatted(snapshot.name(), failure.getMessage()));
    }
  }

  /// Records the volume if it has been restored, and returns its backup. The original may have made
  /// a newer one since.
  private Optional<VolumeBackup> findRestored(
      SnapshotCopyTarget there, String name, VolumeBackup wanted) {
    for (var volume : there.inventory().volumes()) {
      if (volume.name().equals(name)
          && volume.pool().equals(there.pool().uuid())
          && !volume.isSnapshot()) {
        var source =
            selection.ancestors().stream()
                .filter(backup -> volume.tags().contains(VolumeTags.restoredFrom(backup.id())))
                .filter(backup ->
                    options.cutoff().equals(Instant.MAX)
                        ? backup.history().equals(wanted.history())
                        : backup.equals(wanted))
                .findFirst();
        source.ifPresent(backup -> restored.put(volume, backup));
        return source;
      }
    }
    return Optional.empty();
  }

  private void install(Optional<ConfigurationRecovery> configuration)
      throws StorageSystemException, IOException {
    var host = context.open(target.system()).host();
    var directory =
        host.settings()
            .location()
            .selectingDirectory()
            .map(path -> path.toAbsolutePath().normalize());
    var state =
        configuration.isPresent()
            ? configuration.get().parse().state()
            : context.stateDirectory(target.system());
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
    restored.forEach((volume, backup) ->
        mountsOf(backup)
            .forEach(mount ->
                installMount(
                    new StorageAddress(
                        system, directory.isPresent() ? volume.name() : inventory.nameOf(volume)),
                    volume,
                    host,
                    file,
                    mount)));
  }

  /// Lets the next backups join those of the original volumes, which count for the new ones until
  /// then.
  private void continueHistory(ManagedHost host, BackupCatalog catalog)
      throws StorageSystemException, IOException {
    var versions = selection.ancestors().stream().map(VolumeBackup::version).toList();
    catalog.inherit(versions);
    if (options.adopt()) {
      catalog.adopt(versions);
    }
    try (var workspace = context.workspace(context.findConfiguration(target.system()))) {
      var applier =
          new SnapshotCopyRun(workspace.changes(), workspace.recorder(), context.author())
              .applier();
      var live = liveHistories(host);
      for (var volume : restored.entrySet()) {
        if (live.contains(volume.getValue().history())) {
          context.warn(
              "%s starts a new backup history, because its original still exists"
                  .formatted(volume.getKey().name()));
          continue;
        }
        applier.applyOrThrow(
            host.system(),
            new Change.SetTags(
                volume.getKey().uuid(),
                new TreeSet<>(List.of(VolumeTags.backupHistory(volume.getValue().history()))),
                new TreeSet<>()));
      }
      session.useCatalog(catalog);
      session.trust();
      new LastBackupRecorder(host, applier).update(session, listing);
    }
  }

  /// The histories of this installation's other volumes. In a shared one, each volume's backups
  /// would displace the other's.
  private Set<String> liveHistories(ManagedHost opened) throws StorageSystemException, IOException {
    var volumes = new ArrayList<>(opened.system().basicInventory().volumes());
    for (var configuration : context.findConfiguration(target.system()).stream().toList()) {
      for (var host : configuration.hosts()) {
        try {
          volumes.addAll(context.open(configuration, host).system().basicInventory().volumes());
        } catch (StorageSystemException failure) {
          context.warn(
              "assuming that %s has none of the original volumes: %s"
                  .formatted(host.name(), failure.getMessage()));
        }
      }
    }
    var own = restored.keySet().stream().map(Volume::uuid).collect(Collectors.toSet());
    return volumes.stream()
        .filter(volume -> !own.contains(volume.uuid()) && !VolumeTags.isInTrash(volume.tags()))
        .map(VolumeBackup::historyOf)
        .collect(Collectors.toSet());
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
      plan.result()
          .kept()
          .forEach(setting ->
              context.warn("not restored, because this machine has its own: " + setting));
      var installed = plan.parse();
      installed.policies().stream()
          .filter(policy -> !options.adopt() && !policy.backups().isEmpty())
          .forEach(policy ->
              nextSteps.add(
                  RemedyAction.ADOPT_POLICY
                          .of(policy.id())
                          .withOptions(installed.commandOptions())
                          .command()
                      + " # if the original is gone; until then its backups do not expire"));
    } catch (IOException e) {
      fail(CONFIGURATION, IoExceptionMapper.map("write " + plan.file(), e));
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
      fail(volume.name(), IoExceptionMapper.map("add %s to fstab".formatted(mountPoint), e));
    }
  }

  private List<RecoveryManifest.PersistentMount> mountsOf(VolumeBackup backup) {
    return selection
        .propertiesOf(backup)
        .filter(_ -> !options.volumesOnly())
        .map(RecoveryManifest.VolumeProperties::mounts)
        .orElse(List.of());
  }

  private void fail(String object, StorageSystemException failure) {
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
