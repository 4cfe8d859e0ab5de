package io.lumeo.cli.operations;

import io.lumeo.agent.AdmissionCheck;
import io.lumeo.agent.ForecastSource;
import io.lumeo.agent.HostSetup;
import io.lumeo.agent.PollResult;
import io.lumeo.agent.watch.OnDemandMonitoring;
import io.lumeo.agent.watch.OverProvisioningGuard;
import io.lumeo.configuration.Configuration;
import io.lumeo.state.Database;
import io.lumeo.state.StateException;
import io.lumeo.storage.Change;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageSystem;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// The agent's measurements, for commands that decide as it would. Without measurements there is no
/// forecast.
record Measurements(Configuration configuration, Optional<Database> state)
    implements AutoCloseable {

  /// Those of a configuration's state file, which stays open until this is closed.
  static Measurements open(ProcessEnvironment environment, Configuration configuration)
      throws StateException {
    return new Measurements(configuration, environment.stateOf(configuration, "samples"));
  }

  /// What comes of them on a host.
  ///
  /// @param inventory of the host, taken at `now`
  ForecastSource foresee(HostSetup host, Inventory inventory, Instant now) {
    return state
        .map(database -> {
          var look = new PollResult.Seen(host, now, inventory, List.of(), Duration.ZERO);
          return new OnDemandMonitoring(configuration, database, List.of(look)).foresight(now);
        })
        .orElseGet(ForecastSource::none);
  }

  /// Checks a change against the owner's limits for new volumes.
  static AdmissionCheck.Verdict judge(
      ProcessEnvironment environment,
      Configuration configuration,
      StorageSystem system,
      Change change)
      throws StorageFailure {
    if (!OverProvisioningGuard.concern(change)) {
      return new AdmissionCheck.Open();
    }
    try (var measured = open(environment, configuration)) {
      return new OverProvisioningGuard(configuration, measured.state())
          .judge(system.inventory(), change, environment.time().instant());
    } catch (StateException e) {
      throw new StorageFailure.Refused(
          "what the agent has measured cannot be read: %s".formatted(e.getMessage()));
    }
  }

  @Override
  public void close() {
    state.ifPresent(Database::close);
  }
}
