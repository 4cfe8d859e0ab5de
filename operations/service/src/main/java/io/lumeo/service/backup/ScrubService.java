package io.lumeo.service.backup;

import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.backup.ScrubRun;
import io.lumeo.agent.runs.SnapshotCopyRun;
import io.lumeo.block.StorageException;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.configuration.settings.RepositorySettings;
import io.lumeo.configuration.settings.ScrubSettings;
import io.lumeo.copies.BlockChecksums;
import io.lumeo.copies.backup.BackupCatalog;
import io.lumeo.copies.backup.PoolScrubber;
import io.lumeo.copies.backup.ScrubMode;
import io.lumeo.copies.backup.ScrubReport;
import io.lumeo.copies.restic.RepositoryPassword;
import io.lumeo.service.ProgressActivity;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.change.EffectAuthorizer;
import io.lumeo.service.pool.PoolService;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The entry point for scrubs, which find and repair damaged data.
public record ScrubService(ServiceContext context) {
  /// How to scrub.
  ///
  /// @param readLimit in bytes per second; null for the configured one
  /// @param repositories empty for all that are configured or have received backups of the system
  /// @param passwordFile for those of them that have no password configured; null to use
  ///   `passwordCommand`, or else the environment
  public record ScrubSpec(
      ScrubMode mode,
      @Nullable Long readLimit,
      List<RepositoryOptions> repositories,
      @Nullable Path passwordFile,
      @Nullable String passwordCommand) {}

  /// Scrubs a pool. Damage is a result, not a failure. A dry run only reports it.
  ///
  /// @param address its path may be empty if the system has only one thin pool
  /// @throws StorageException if the pool does not support the mode or is inaccessible
  public ScrubReport scrub(StorageAddress address, ScrubSpec spec) throws IOException {

    var handle = context.open(address.system());
    var host = handle.host();
    var pool =
        PoolService.find(
            handle.resolverFactory().apply(host.system().basicInventory()),
            address.path(),
            Pool::isThin);
    PoolScrubber.checkSupported(pool, spec.mode());
    new EffectAuthorizer(context).authorize(spec.mode());
    switch (spec.mode()) {
      case CHECK, REPAIR -> {}
      case REPAIR_COPIES ->
          context.confirm(
              "sectors that equal the damaged ones will be overwritten, even if a client wrote them");
      case ACCEPT ->
          context.confirm(
              "all damage in %s will count as valid data, and can no longer be repaired"
                  .formatted(pool.name()));
    }
    var configuration = context.findConfiguration(address.system());
    long readLimit =
        Objects.requireNonNullElse(
            spec.readLimit(),
            configuration.map(Configuration::scrub).orElseGet(ScrubSettings::defaults).readLimit());
    context.requester().stop().arm();
    try (var workspace = context.workspace(handle.configuration());
        var progress = context.progress(ProgressActivity.TRANSFER)) {
      var run =
          new ScrubRun(
              host,
              new SnapshotCopyRun(workspace.changes(), workspace.recorder(), context.author()),
              new BackupCatalog(context.stateDirectory(address.system()), context::warn),
              context.secrets(),
              context.time());
      var repositories =
          spec.repositories().isEmpty()
              ? withPassword(
                  run.repositories(
                      configuration.map(Configuration::allRepositories).orElse(List.of())),
                  spec)
              : resolve(spec.repositories(), address.system());
      context.requester().setAudited(true);
      var sources =
          new ScrubRun.Sources(
              repositories,
              !spec.repositories().isEmpty(),
              configuration.map(Configuration::hosts).orElse(List.of()),
              other -> open(configuration, other));
      var report =
          run.scrub(pool, sources, PoolScrubber.Scope.FULL, spec.mode(), readLimit, progress);
      if (spec.mode() == ScrubMode.ACCEPT && !context.dryRun()) {
        forgetAccepted(host.system(), context.stateDirectory(address.system()), report);
      }
      return report;
    } finally {
      context.refresh(host.name());
    }
  }

  private ManagedHost open(Optional<Configuration> configuration, HostSettings other)
      throws IOException {
    return configuration.isPresent() && configuration.get().hosts().contains(other)
        ? context.open(configuration.get(), other)
        : context.open(other.location().displayAddress()).host();
  }

  /// Otherwise the next backup from LVM would find the accepted data damaged again.
  private static void forgetAccepted(StorageSystem system, Path state, ScrubReport report)
      throws IOException {
    var inventory = system.basicInventory();
    for (var affected : report.affected()) {
      var volume = inventory.volume(affected.uuid());
      if (volume.isPresent()) {
        BlockChecksums.forget(state, system, volume.get(), affected.damaged());
      }
    }
  }

  private List<RepositorySettings> resolve(List<RepositoryOptions> chosen, String system)
      throws IOException {
    var repositories = new ArrayList<RepositorySettings>();
    for (var options : chosen) {
      try (var session = options.open(context, system)) {
        repositories.add(session.settings());
      }
    }
    return repositories;
  }

  private List<RepositorySettings> withPassword(
      List<RepositorySettings> repositories, ScrubSpec spec) throws StorageException {
    if (spec.passwordFile() == null && spec.passwordCommand() == null) {
      return repositories;
    }
    var password =
        RepositoryPassword.read(
            spec.passwordFile(), spec.passwordCommand(), context.secrets()::variable);
    return repositories.stream()
        .map(
            one -> one.password().isPresent() ? one : RepositoryOptions.withPassword(one, password))
        .toList();
  }
}
