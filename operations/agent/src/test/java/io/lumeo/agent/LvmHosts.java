package io.lumeo.agent;

import io.lumeo.agent.process.TimeSource;
import io.lumeo.commands.CommandRunner;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.lvm.DriverRules;
import io.lumeo.lvm.LvmSystem;
import io.lumeo.lvm.VolumeDevices;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.random.RandomGenerator;

/// Hosts with the real LVM driver, wired as the command line wires them.
public final class LvmHosts {
  public static final Optional<BlockDevices> DEVICES =
      Optional.of(new BlockDevices(VolumeDevices.COMMAND, VolumeDevices::read));

  private LvmHosts() {}

  static HostSetup setup(
      HostSettings settings,
      CommandRunner commands,
      Duration deadline,
      Path state,
      TimeSource time,
      RandomGenerator random) {
    var instrumented = new InstrumentedCommands(commands, deadline, time);
    var rules = DriverRules.keepingStateIn(state);
    var system = new LvmSystem(settings.name(), instrumented, state, rules, time, random);
    return new HostSetup(settings, system, instrumented, false, DEVICES);
  }
}
