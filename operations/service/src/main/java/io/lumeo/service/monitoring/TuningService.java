package io.lumeo.service.monitoring;

import io.lumeo.block.StorageException;
import io.lumeo.configuration.Configuration;
import io.lumeo.forecasts.TuningResults;
import io.lumeo.service.Activity;
import io.lumeo.service.Declined;
import io.lumeo.service.local.LocalContext;
import io.lumeo.state.Database;
import io.lumeo.state.StateLocation;
import io.lumeo.state.StateLocation.SqliteFile;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.tuning.Effort;
import io.lumeo.tuning.Place;
import io.lumeo.tuning.Study;
import io.lumeo.tuning.Tuner;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Benchmarks configuration choices on scratch volumes, after confirmation, and stores the results.
public record TuningService(LocalContext context, Place place, Effort effort) {
  /// Compares thin pools with these chunk sizes in bytes.
  ///
  /// @throws StorageSystemException if the benchmark fails
  /// @throws IOException if an agent is running or the results cannot be stored
  public Study chunkSize(List<Long> candidates) throws StorageSystemException, IOException {
    return study(tuner -> tuner.chunkSize(place, candidates, effort));
  }

  /// Measures the overhead of snapshots.
  ///
  /// @throws StorageSystemException if the benchmark fails
  /// @throws IOException if an agent is running or the results cannot be stored
  public Study snapshotCost() throws StorageSystemException, IOException {
    return study(tuner -> tuner.snapshotCost(place, effort));
  }

  /// Compares volume layouts.
  ///
  /// @throws StorageSystemException if the benchmark fails
  /// @throws IOException if an agent is running or the results cannot be stored
  public Study layout() throws StorageSystemException, IOException {
    return study(tuner -> tuner.layout(place, effort));
  }

  private interface Work {
    Study with(Tuner tuner) throws StorageSystemException;
  }

  private Study study(Work work) throws StorageSystemException, IOException {
    context.requireNoDryRun("tuning");
    var located = context.locator().locate(context.selector().choosesSystem() ? "" : "local");
    var system = located.configured();
    context.requester().stop().arm();
    try (var database = Database.open(baseline(located.state(), system.configuration()));
        var progress = context.progress(Activity.STEPS)) {
      return work.with(
          new Tuner(
              system.setup().commands(),
              TuningResults.open(database),
              context.time(),
              this::consents,
              progress));
    } catch (UncheckedIOException nobodyToAsk) {
      throw nobodyToAsk.getCause();
    }
  }

  private boolean consents(String question) {
    try {
      context.confirm(question);
      return true;
    } catch (Declined _) {
      return false; // the tuner reports it
    } catch (IOException nobodyToAsk) {
      throw new UncheckedIOException(nobodyToAsk);
    }
  }

  /// Locates the state database. No agent may be running, since it would distort the results.
  private StateLocation baseline(Path directory, Optional<Configuration> configuration)
      throws IOException {
    var place =
        configuration
            .filter(read -> read.state().equals(directory))
            .map(context.environment()::statePlace)
            .orElseGet(() -> new SqliteFile(directory.resolve("state.db")));
    var agent = Database.writerOf(place);
    if (agent.isPresent()) {
      throw new StorageException.Busy(
          "the agent (process %d) is running and would distort the results; stop it first"
              .formatted(agent.getAsLong()));
    }
    Files.createDirectories(directory);
    return place;
  }
}
