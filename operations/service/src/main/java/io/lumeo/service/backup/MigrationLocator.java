package io.lumeo.service.backup;

import io.lumeo.agent.migration.MigrationStatus;
import io.lumeo.agent.migration.VolumeMigration;
import io.lumeo.agent.migration.VolumeMigrator.Endpoints;
import io.lumeo.agent.migration.VolumeMigrator.Target;
import io.lumeo.agent.runs.SnapshotCopyTarget;
import io.lumeo.block.StorageException;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.config.PoolConfigFiles;
import io.lumeo.service.local.HostResolver;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.storage.naming.RemoteDirectory;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Finds migrations by the address of their volume, and starts them towards targets that need not
/// be configured: directories and ssh hosts.
public record MigrationLocator(LocalServiceContext context, MigrationService migrations) {
  /// The result of a start.
  ///
  /// @param action what is done, as an imperative
  /// @param status null in a dry run
  /// @param transferredBytes null if the agent copies the data
  public record MigrationStartResult(
      String action, @Nullable MigrationStatus status, @Nullable Long transferredBytes) {}

  /// Finds a migration by its ID or by the original name of its volume.
  ///
  /// @throws IOException if no migration or more than one matches, or the configuration cannot be
  ///   read
  public VolumeMigration find(StorageAddress address) throws IOException {
    var configuration = migrations.store().read();
    var host =
        address.system().isEmpty()
            ? null
            : context.configurations().hostOf(address.system(), configuration).name();
    var found =
        VolumeMigration.allOf(configuration).stream()
            .filter(one -> host == null || one.source().host().matches(host))
            .filter(one -> matches(one, address.path()))
            .toList();
    if (found.isEmpty()) {
      throw new StorageException.NotFound(
          "no migration of %s is in progress".formatted(address.quoted()),
          RemedyAction.LIST_MIGRATIONS
              .of()
              .withInstruction("list the migrations with '{command}'"));
    }
    if (found.size() > 1) {
      throw new StorageException.InvalidArgument(
          "several volumes with that name are being migrated; specify one of: "
              + found.stream().map(VolumeMigration::id).collect(Collectors.joining(", ")));
    }
    return found.getFirst();
  }

  /// Starts a migration, or catches up if it is already in progress.
  ///
  /// @param name the new volume's name; null to keep the name
  /// @param bandwidth the limit for a pool on another machine that is not configured; or null
  /// @throws StorageException if the volume cannot be migrated to the target
  public MigrationStartResult start(
      StorageAddress address,
      String target,
      @Nullable String name,
      String schedule,
      @Nullable String bandwidth)
      throws IOException, InterruptedException {
    var configuration = migrations.store().read();
    var names = context.readConfigured(address.system());
    var volume = names.volume(address.path());
    var destination = destination(address, target, configuration);
    var isDry = context.dryRun();
    var action = "start migrating %s to %s".formatted(address, target);
    if (!isDry) {
      ensureInstallationId(configuration);
    }
    for (var running : VolumeMigration.allOf(configuration)) {
      if (running.settings().volume().equals(volume.uuid())) {
        var endpoints = migrations.endpoints(running);
        checkSame(endpoints, destination, name);
        var transferred = isDry ? null : migrations.catchUp(endpoints);
        return new MigrationStartResult(
            "catch up: " + running.id(), isDry ? null : endpoints.status(), transferred);
      }
    }
    VolumeMigration.checkArrivalFinished(configuration, volume); // before a pool is created
    if (StorageAddress.directoryOf(destination.system()).isPresent() && !destination.needsPool()) {
      // A directory that the volume came from may have that migration in a configuration of its
      // own.
      var ofTarget = context.configurations().fileOf(destination.system());
      VolumeMigration.checkArrivalFinished(ofTarget.read(), volume);
    }
    if (destination.needsPool(context)) {
      if (isDry) {
        return new MigrationStartResult("create the target pool and " + action, null, null);
      }
      context.warn(target + ": " + destination.createPool(context).message());
    }
    var started =
        migrations.start(
            address, limited(target(destination, name, configuration), bandwidth), schedule);
    return new MigrationStartResult(
        action, isDry ? null : migrations.status(started.migration()), started.transferredBytes());
  }

  private SnapshotCopyDestination destination(
      StorageAddress address, String target, Configuration configuration) throws IOException {
    return configuration.hosts().stream().anyMatch(host -> host.name().equals(target))
        ? new SnapshotCopyDestination(target, Optional.empty())
        : SnapshotCopyDestination.parse(
            target, RemedyAction.START_MIGRATION.of(address), context.locator());
  }

  /// An unconfigured host is stored in the migration itself. Listing it under `hosts` would subject
  /// it to the policies and growth rules for all hosts.
  private Target target(
      SnapshotCopyDestination destination, @Nullable String name, Configuration configuration)
      throws IOException {
    var system = destination.system();
    var directory =
        StorageAddress.directoryOf(system).map(path -> path.toAbsolutePath().normalize());
    var listed =
        directory.isPresent()
            ? PoolConfigFiles.hostOf(configuration, directory.get())
            : Optional.of(HostResolver.settings(system, configuration.hosts()))
                .filter(configuration.hosts()::contains);
    if (listed.isPresent()) {
      return new Target(listed.get(), Optional.empty(), destination.pool(), name);
    }
    var location = context.locator().locate(system).configured().setup().settings().location();
    var hostName =
        directory
            .map(path -> String.valueOf(path.getFileName()))
            .or(() -> RemoteDirectory.parse(system).map(RemoteDirectory::host))
            .orElse(system);
    return new Target(
        location.selectingDirectory().isPresent() && directory.isPresent()
            ? HostResolver.inDirectory(hostName, directory.get())
            : new HostSettings(hostName, location),
        Optional.of(directory.map(StorageAddress::systemOf).orElse(system)),
        destination.pool(),
        name);
  }

  private static Target limited(Target target, @Nullable String bandwidth) throws StorageException {
    if (bandwidth != null && target.address().isEmpty()) {
      throw new StorageException.InvalidArgument(
          "%s is a configured system; set its bandwidth under 'hosts'"
              .formatted(target.host().name()));
    }
    return new Target(
        target.host().withBandwidth(bandwidth), target.address(), target.pool(), target.name());
  }

  private void checkSame(
      Endpoints endpoints, SnapshotCopyDestination destination, @Nullable String name)
      throws IOException {
    var migration = endpoints.migration();
    if (destination.needsPool(context)
        || (name != null && !name.equals(migration.settings().name()))
        || !isSamePool(endpoints, target(destination, name, endpoints.configuration()))) {
      throw new StorageException.Refused(
          "the volume is already being migrated to %s; finish or cancel that migration first"
              .formatted(migration.destination()));
    }
  }

  private static boolean isSamePool(Endpoints endpoints, Target wanted) throws StorageException {
    return wanted
            .host()
            .location()
            .identity()
            .equals(endpoints.target().settings().location().identity())
        && SnapshotCopyTarget.on(endpoints.target(), wanted.pool())
            .poolName()
            .equals(endpoints.migration().copies().pool());
  }

  private static boolean matches(VolumeMigration migration, String path) {
    var source = migration.source();
    return List.of(migration.id(), source.name().text(), source.pool() + "/" + source.name())
        .contains(path);
  }

  /// Assigns the installation ID if no agent has yet. Without one, the target's agent would treat
  /// the incomplete copy as its own and remove it.
  private void ensureInstallationId(Configuration configuration) throws IOException {
    try (var workspace = context.workspace(Optional.of(configuration))) {
      workspace.ensureInstallationId();
    }
  }
}
