package io.lumeo.agent;

import io.lumeo.commands.CommandRunner;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.storage.health.RemedyCommandTarget;
import java.util.List;
import java.util.Optional;

/// A managed storage system and the means to access its host.
///
/// @param commands runs programs on the host that has the storage: hooks, and what only a driver
///   would know otherwise
/// @param throughHelper whether access goes through the root helper, which hides volume contents
/// @param blockDevices empty if its volumes are not block devices of the kernel
public record ManagedHost(
    HostSettings settings,
    StorageSystem system,
    CommandRunner commands,
    boolean throughHelper,
    Optional<BlockDeviceMapping> blockDevices) {

  /// Storage that is reached without the helper and has no block devices.
  public ManagedHost(HostSettings settings, StorageSystem system, CommandRunner commands) {
    this(settings, system, commands, false, Optional.empty());
  }

  /// Returns a copy that uses a wrapper of the storage system.
  public ManagedHost with(StorageSystem wrapper) {
    return new ManagedHost(settings, wrapper, commands, throughHelper, blockDevices);
  }

  /// The host's configured name.
  public String name() {
    return settings.name();
  }

  /// Recommends commands that find this host of a configuration from any shell.
  public RemedyAdvisor advisor(Inventory inventory, Configuration configuration) {
    return advisor(inventory, settings.namedTarget(configuration.commandOptions()));
  }

  /// Recommends changes by the system's last inventory.
  ///
  /// @param options by which a command finds this host; one that has a directory is found by that
  public RemedyAdvisor advisor(Inventory inventory, List<String> options) {
    return advisor(inventory, settings.commandTarget(options));
  }

  private RemedyAdvisor advisor(Inventory inventory, RemedyCommandTarget target) {
    return new RemedyAdvisor(inventory, system::preview, target.options())
        .withShell(target.shell());
  }
}
