package io.lumeo.cli.operations;

import io.lumeo.agent.ActionResult;
import io.lumeo.agent.HostSetup;
import io.lumeo.block.StorageException;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.HostSettings;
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
    RunLine line(ActionResult upshot) {
      return RunLine.of(host.name(), name, upshot);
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
    options.takeSystem();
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
    var settings = host(options, configuration);
    var host = session.setup(configuration, settings, options.sudo);
    var inventory = host.system().inventory();
    var snapshot = new NameResolver(inventory).snapshot(options.snapshot.path());
    return new Found(host, inventory, snapshot, inventory.nameOf(snapshot));
  }

  /// The one that was named; else the pool of the folder; else this host, or the only one there is.
  private HostSettings host(SnapshotOptions options, Configuration configuration)
      throws IOException {
    var pool = options.choice.pool(session.surroundings());
    if (options.host == null && pool.isPresent()) {
      return OperationsSession.poolHost(configuration, pool.get());
    }
    var hosts = OperationsSession.hosts(configuration, options.host);
    var here = hosts.stream().filter(host -> host.location().isDefault()).findFirst();
    if (hosts.size() == 1 || here.isPresent()) {
      return here.orElse(hosts.getFirst());
    }
    throw new StorageException.InvalidArgument(
        "the configuration has %d hosts; say with --host which of them has the snapshot"
            .formatted(hosts.size()));
  }
}
