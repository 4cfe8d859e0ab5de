package io.lumeo.service.replica;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.BandwidthSchedule;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.backup.SnapshotCopyDestination;
import io.lumeo.service.config.PoolConfigFiles;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.service.policy.PolicyService;
import io.lumeo.storage.naming.RemoteDirectory;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Edits the destinations to which policies replicate. A destination receives the content of
/// volumes, so only a caller who may write the configuration files can.
public record ReplicationSetupService(LocalServiceContext context) {
  /// The requested replication.
  ///
  /// @param target as for `lumeo snapshot copy`
  /// @param name for the system of a target that is not configured yet; null to derive one
  /// @param bandwidth see [BandwidthSchedule]; null for none
  /// @param retention counts by their keys under `retention:`; empty for the defaults
  public record ReplicationSpec(
      String target,
      @Nullable String name,
      @Nullable String bandwidth,
      Map<String, Object> retention) {}

  /// Makes a policy replicate to a target, which becomes a configured system. A directory without a
  /// pool gets one.
  ///
  /// @throws StorageException if the policy does not exist or the target cannot be reached
  public PolicyService.PolicyEditResult add(String policy, ReplicationSpec spec)
      throws IOException {
    var store = context.configurationStore("");
    var configuration = store.read();
    var destination = destination(spec.target(), configuration);
    var host = host(destination.system(), spec, configuration);
    PolicyService.PolicyEdit edit =
        editor ->
            new PolicyService.EditedSources(
                "change",
                policy,
                editor.addCopies(policy, host, destination.pool(), spec.retention()));
    var _ = store.parse(edit.of(store.editor()).sources()); // before a pool is created
    if (configuration.hosts().contains(host)) {
      var _ = context.open(configuration, host).system().basicInventory();
    } else if (!destination.needsPool(context)) {
      var _ = destination.open(context);
    } else if (!context.dryRun()) {
      context.warn(spec.target() + ": " + destination.createPool(context).message());
    }
    return new PolicyService(context).edit(store, "", edit);
  }

  /// Stops a policy's replication to a target. The copies stay.
  ///
  /// @throws StorageException if it does not replicate there
  public PolicyService.PolicyEditResult remove(String policy, String target) throws IOException {
    var store = context.configurationStore("");
    var configuration = store.read();
    var system = destination(target, configuration).system();
    var host = listed(system, configuration).map(HostSettings::name).orElse(target);
    return new PolicyService(context)
        .edit(
            store,
            "",
            editor ->
                new PolicyService.EditedSources(
                    "change", policy, editor.removeCopies(policy, host)));
  }

  private SnapshotCopyDestination destination(String target, Configuration configuration)
      throws IOException {
    return configuration.hosts().stream().anyMatch(host -> host.name().equals(target))
        ? new SnapshotCopyDestination(target, Optional.empty())
        : SnapshotCopyDestination.parse(target, RemedyAction.COPY_SNAPSHOT.of(), context.locator());
  }

  private Optional<HostSettings> listed(String system, Configuration configuration)
      throws IOException {
    var directory = StorageAddress.directoryOf(system);
    if (directory.isPresent()) {
      return PoolConfigFiles.hostOf(configuration, directory.get());
    }
    return configuration.hosts().stream()
        .filter(
            host -> host.name().equals(system) || host.location().displayAddress().equals(system))
        .findFirst();
  }

  private HostSettings host(String system, ReplicationSpec spec, Configuration configuration)
      throws IOException {
    var listed = listed(system, configuration);
    if (listed.isPresent()) {
      if (spec.name() != null || spec.bandwidth() != null) {
        throw new StorageException.InvalidArgument(
            "%s is the configured system '%s'; change its name and bandwidth under 'hosts'"
                .formatted(HumanFormat.sanitize(spec.target()), listed.get().name()));
      }
      return listed.get();
    }
    var directory = StorageAddress.directoryOf(system).map(it -> it.toAbsolutePath().normalize());
    var location =
        directory.isPresent()
            ? HostSettings.ofDirectory(system, directory.get()).location()
            : context.locator().locate(system).configured().setup().settings().location();
    var name =
        Optional.ofNullable(spec.name())
            .or(() -> directory.map(it -> String.valueOf(it.getFileName())))
            .or(() -> RemoteDirectory.parse(system).map(RemoteDirectory::host))
            .orElse(system.substring(system.lastIndexOf('@') + 1));
    if (configuration.hosts().stream().anyMatch(host -> host.name().equals(name))) {
      throw new StorageException.AlreadyExists(
          "another system is named '%s'; choose a name with --name".formatted(name));
    }
    return new HostSettings(name, location).withBandwidth(spec.bandwidth());
  }
}
