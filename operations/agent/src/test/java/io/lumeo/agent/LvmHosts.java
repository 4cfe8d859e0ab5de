package io.lumeo.agent;

import io.lumeo.changes.InstrumentedCommandRunner;
import io.lumeo.commands.CommandRunner;
import io.lumeo.common.process.TimeSource;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.lvm.LvmDriverConfig;
import io.lumeo.lvm.LvmStorageSystem;
import io.lumeo.lvm.VolumeDeviceReader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.random.RandomGenerator;

/// Hosts with the real LVM driver, wired as the command line wires them.
public final class LvmHosts {
  public static final Optional<BlockDeviceMapping> DEVICES =
      Optional.of(new BlockDeviceMapping(VolumeDeviceReader.COMMAND, VolumeDeviceReader::read));

  private LvmHosts() {}

  static ManagedHost setup(
      HostSettings settings,
      CommandRunner commands,
      Duration deadline,
      Path state,
      TimeSource time,
      RandomGenerator random) {
    var instrumented = new InstrumentedCommandRunner(commands, deadline, time);
    var rules = LvmDriverConfig.forStateDirectory(state);
    var system = new LvmStorageSystem(settings.name(), instrumented, state, rules, time, random);
    return new ManagedHost(settings, system, instrumented, false, DEVICES);
  }
}
