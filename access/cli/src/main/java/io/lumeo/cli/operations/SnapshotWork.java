package io.lumeo.cli.operations;

import io.lumeo.agent.ActionResult;
import io.lumeo.agent.HostSetup;
import io.lumeo.block.StorageException;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.HostSettings;
import io.lumeo.configuration.HostSettings.LocalLvm;
import io.lumeo.configuration.HostSettings.LumeoPool;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Volume;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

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
    var name = options.snapshot.replaceFirst("^/dev/", "");
    var snapshot =
        inventory
            .volume(name)
            .or(() -> inOwnPool(settings, inventory, name))
            .orElseThrow(() ->
                new StorageFailure.NotFound(
                    "there is no snapshot %s on %s; see 'lumeo host show --host %s'"
                        .formatted(options.snapshot, host.name(), host.name())));
    if (!snapshot.isSnapshot()) {
      throw new StorageFailure.NotFound(
          "%s on %s is a volume, not a snapshot; take one of it, or name one that 'lumeo host show --host %s' lists"
              .formatted(options.snapshot, host.name(), host.name()));
    }
    return new Found(
        host, inventory, snapshot, io.lumeo.agent.runs.Holdings.name(inventory, snapshot));
  }

  /// In a pool of Lumeo's own a name alone says which, as 'lumeo snapshot list' has it.
  private static Optional<Volume> inOwnPool(HostSettings host, Inventory inventory, String name) {
    return host.location() instanceof LumeoPool
        ? inventory.volumes().stream().filter(volume -> volume.name().equals(name)).findFirst()
        : Optional.empty();
  }

  /// The one that was named; else this host, or the only one there is.
  private static HostSettings host(SnapshotOptions options, Configuration configuration)
      throws StorageException {
    var hosts = OperationsSession.hosts(configuration, options.host);
    var here = hosts.stream().filter(host -> host.location() instanceof LocalLvm).findFirst();
    if (hosts.size() == 1 || here.isPresent()) {
      return here.orElse(hosts.getFirst());
    }
    throw new StorageException.InvalidArgument(
        "the configuration has %d hosts; say with --host which of them has the snapshot"
            .formatted(hosts.size()));
  }
}
