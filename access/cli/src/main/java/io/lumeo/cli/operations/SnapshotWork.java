package io.lumeo.cli.operations;

import io.lumeo.agent.ActionResult;
import io.lumeo.agent.HostSetup;
import io.lumeo.configuration.Configuration;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.NameResolver;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Volume;
import java.io.IOException;
import java.util.List;

/// Finds a snapshot, and does something with it in the agent's way and record.
record SnapshotWork(OperationsSession session) {

  /// A snapshot with all that is around it.
  ///
  /// @param name as people call it: `vg0/home-monday`
  record Found(HostSetup host, Inventory inventory, Volume snapshot, String name) {
    RunLine line(ActionResult result) {
      return RunLine.of(host.name(), name, result);
    }

    RunLine done(String what) {
      return RunLine.done(host.name(), name, what);
    }

    /// What a dry run says of something that is no plan.
    RunLine would(String what) {
      return RunLine.would(host.name(), name, what);
    }
  }

  /// What is to be done.
  @FunctionalInterface
  interface Act {
    RunLine with(LocalOperations place, Found found)
        throws StorageFailure, IOException, InterruptedException;
  }

  /// What has to be asked first.
  @FunctionalInterface
  interface Question {
    void ask(Found found) throws IOException;
  }

  int run(SnapshotOptions options, Act act)
      throws StorageFailure, IOException, InterruptedException {
    return run(options, _ -> {}, act);
  }

  int run(SnapshotOptions options, Question question, Act act)
      throws StorageFailure, IOException, InterruptedException {
    options.choice = options.choice.forSystem(options.snapshot.system(), session.surroundings());
    var configuration = session.configuration(options);
    var found = find(options, configuration);
    if (!options.dryRun) {
      question.ask(found);
    }
    try (var place = LocalOperations.open(session.surroundings(), configuration, options.dryRun)) {
      var line = act.with(place, found);
      session.printer(options).list(List.of(line), RunLine.COLUMNS);
      return line.exitCode();
    }
  }

  private Found find(SnapshotOptions options, Configuration configuration)
      throws StorageFailure, IOException {
    var system = options.snapshot.system();
    var settings =
        options.choice.host(
            system.isEmpty() && options.host != null ? options.host : system,
            configuration,
            session.surroundings());
    var host = session.setup(configuration, settings, options.sudo);
    var inventory = host.system().inventory();
    var snapshot = new NameResolver(inventory).snapshot(options.snapshot.path());
    return new Found(host, inventory, snapshot, inventory.nameOf(snapshot));
  }
}
