package io.lumeo.agent;

import io.lumeo.commands.Commands;
import io.lumeo.commands.helper.HelperCommands;
import io.lumeo.configuration.HostSettings;
import io.lumeo.lvm.DriverRules;
import io.lumeo.lvm.LvmSystem;
import io.lumeo.storage.Advisor;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageSystem;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.random.RandomGenerator;

/// Storage that is looked after, and the means to do so.
///
/// @param commands runs programs on the host that has the storage: hooks, and what only a driver
///   would know otherwise
/// @param throughHelper whether root's helper stands between: it hands out nothing that volumes
///   hold
public record HostSetup(
    HostSettings settings, StorageSystem system, Commands commands, boolean throughHelper) {

  /// Storage that is reached without the helper.
  public HostSetup(HostSettings settings, StorageSystem system, Commands commands) {
    this(settings, system, commands, false);
  }

  /// The LVM of a host. Nothing is asked of it yet.
  ///
  /// A host keeps the backups of its groups' metadata itself: this one in `state`, another one
  /// where it has its state if nobody says otherwise.
  ///
  /// @param commands as they are run on it
  /// @param deadline how long a command may take that asks for nothing else
  /// @param state the folder, here, of journals and locks
  /// @param random for the names of plans
  public static HostSetup lvm(
      HostSettings settings,
      Commands commands,
      Duration deadline,
      Path state,
      TimeSource time,
      RandomGenerator random) {
    var rules = rules(settings, commands, state);
    var heard =
        Prefetch.through(new CommandRecorder(new DefaultDeadline(commands, deadline), time));
    return new HostSetup(
        settings,
        new LvmSystem(settings.name(), heard, state, rules, time, random),
        heard,
        commands instanceof HelperCommands);
  }

  private static DriverRules rules(HostSettings settings, Commands commands, Path state) {
    if (commands instanceof HelperCommands) {
      return DriverRules.throughHelper();
    }
    return settings.location() instanceof HostSettings.LocalLvm
        ? DriverRules.keepingStateIn(state)
        : DriverRules.defaults();
  }

  /// What the configuration calls it.
  public String name() {
    return settings.name();
  }

  /// Recommends changes by the system's last inventory.
  ///
  /// @param options by which a command finds this host; a pool of Lumeo's own is found by its
  ///   folder
  public Advisor advisor(Inventory inventory, List<String> options) {
    return new Advisor(
        inventory,
        system::preview,
        settings.location() instanceof HostSettings.LumeoPool pool
            ? List.of("--dir", pool.folder().toString())
            : options);
  }
}
