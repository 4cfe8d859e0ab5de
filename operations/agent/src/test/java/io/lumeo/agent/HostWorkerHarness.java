package io.lumeo.agent;

import io.lumeo.agent.process.ClockJumpDetector;
import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandRunner;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.policies.AutoExtendTargetKind;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;

/// Runs the agent's jobs for one host with the real LVM driver. Tests invoke the rounds directly
/// instead of starting threads.
final class HostWorkerHarness {
  final ManagedHost setup;
  final HostWorker work;

  /// @param commands the command runner of the managed host
  /// @param directory the directory for journals and locks
  HostWorkerHarness(AgentFixture fixture, CommandRunner commands, Path directory, Random random) {
    this(fixture, commands, directory, random, new InstallationId("0123456789abcdef"));
  }

  /// Creates one of several installations that manage the host.
  HostWorkerHarness(
      AgentFixture fixture,
      CommandRunner commands,
      Path directory,
      Random random,
      InstallationId installation) {
    setup =
        installation.scope(
            LvmHosts.setup(
                new HostSettings("host", new HostSettings.LocalLvm(Duration.ofMinutes(2))),
                commands,
                Duration.ofMinutes(2),
                directory,
                fixture.time,
                new Random(random.nextLong())));
    work =
        new HostWorker(
            setup,
            fixture.state(),
            new NoOpMonitoring(),
            new ClockJumpDetector(fixture.time),
            _ -> Optional.empty(),
            () -> false);
    fixture.changes().subscribe((plan, isInDoubt) -> work.changed(plan.change(), isInDoubt));
  }

  /// Runs one round of each agent loop in sequence. A failure does not stop the other loops.
  ///
  /// @return the failures
  List<Exception> round() throws IOException, InterruptedException {
    var failed = new ArrayList<Exception>();
    for (var loop :
        List.<HostJobLoop.Round>of(
            work::monitor, work::snapshot, work::maintain, work::cleanUpTransfers)) {
      try {
        loop.perform();
      } catch (StorageException | RuntimeException failure) {
        failed.add(failure);
      }
    }
    return failed;
  }

  /// Ignores all events and provides no forecasts.
  static final class NoOpMonitoring implements MonitoringListener {
    private final ForecastSource none = ForecastSource.none();

    @Override
    public void onPoll(PollResult look) {}

    @Override
    public List<PeriodicJob> jobs() {
      return List.of();
    }

    @Override
    public OptionalLong fillBytesPerHour(String system, String uuid, AutoExtendTargetKind target) {
      return none.fillBytesPerHour(system, uuid, target);
    }

    @Override
    public Optional<Duration> timeToFull(String system, String uuid, AutoExtendTargetKind target) {
      return none.timeToFull(system, uuid, target);
    }
  }
}
