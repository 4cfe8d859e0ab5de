package io.lumeo.service.monitoring;

import io.lumeo.block.StorageException;
import io.lumeo.configuration.Configuration;
import io.lumeo.forecasts.TuningResultStore;
import io.lumeo.service.ConfirmationDeclinedException;
import io.lumeo.service.ProgressActivity;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateDatabaseLocation;
import io.lumeo.state.StateDatabaseLocation.SqliteFile;
import io.lumeo.tuning.BenchmarkLimits;
import io.lumeo.tuning.BenchmarkScratchLocation;
import io.lumeo.tuning.StorageTuner;
import io.lumeo.tuning.TuningReport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Benchmarks configuration choices on scratch volumes, after confirmation, and stores the results.
public record TuningService(
    LocalServiceContext context, BenchmarkScratchLocation place, BenchmarkLimits effort) {
  /// Compares thin pools with these chunk sizes in bytes.
  ///
  /// @throws IOException if an agent is running or the results cannot be stored
  public TuningReport chunkSize(List<Long> candidates) throws IOException {
    return benchmark(tuner -> tuner.chunkSize(place, candidates, effort));
  }

  /// Measures the overhead of snapshots.
  ///
  /// @throws IOException if an agent is running or the results cannot be stored
  public TuningReport snapshotCost() throws IOException {
    return benchmark(tuner -> tuner.snapshotCost(place, effort));
  }

  /// Compares volume layouts.
  ///
  /// @throws IOException if an agent is running or the results cannot be stored
  public TuningReport layout() throws IOException {
    return benchmark(tuner -> tuner.layout(place, effort));
  }

  private interface TunerTask {
    TuningReport run(StorageTuner tuner) throws StorageException;
  }

  private TuningReport benchmark(TunerTask work) throws IOException {
    context.requireNoDryRun("tuning");
    var locator = context.locator();
    var located = context.selector().selectsSystem() ? locator.locate("") : locator.thisHost();
    var system = located.configured();
    context.requester().stop().arm();
    try (var database = StateDatabase.open(baseline(located.state(), system.configuration()));
        var progress = context.progress(ProgressActivity.STEPS)) {
      return work.run(
          new StorageTuner(
              system.setup().commands(),
              TuningResultStore.open(database),
              context.time(),
              this::confirm,
              progress));
    } catch (UncheckedIOException promptFailure) {
      throw promptFailure.getCause();
    }
  }

  private boolean confirm(String prompt) {
    try {
      context.confirm(prompt);
      return true;
    } catch (ConfirmationDeclinedException _) {
      return false; // the tuner reports it
    } catch (IOException promptFailure) {
      throw new UncheckedIOException(promptFailure);
    }
  }

  /// Locates the state database. No agent may be running, since it would distort the results.
  private StateDatabaseLocation baseline(Path directory, Optional<Configuration> configuration)
      throws IOException {
    var place =
        configuration
            .filter(read -> read.state().equals(directory))
            .map(context.environment()::stateLocation)
            .orElseGet(() -> new SqliteFile(directory.resolve("state.db")));
    var agent = StateDatabase.ownerPid(place);
    if (agent.isPresent()) {
      throw new StorageException.Busy(
          "the agent (process %d) is running and would distort the results; stop it first"
              .formatted(agent.getAsLong()));
    }
    Files.createDirectories(directory);
    return place;
  }
}
