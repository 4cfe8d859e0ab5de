package io.lumeo.cli.operations;

import io.lumeo.agent.ActionResult;
import io.lumeo.agent.AdmissionCheck;
import io.lumeo.agent.HostSetup;
import io.lumeo.cli.SystemOptions;
import io.lumeo.configuration.Configuration;
import io.lumeo.service.local.LocalOperations;
import io.lumeo.storage.Address;
import io.lumeo.storage.IncompleteCopies;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.NameResolver;
import io.lumeo.storage.OwnTags;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Volume;
import java.io.IOException;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The base of commands about one snapshot: finds it, opens the record, prints the result.
abstract class SnapshotCommand implements Callable<Integer> {
  final OperationsSession session;

  @Parameters(
      index = "0",
      paramLabel = "ADDRESS",
      description =
          "[SYSTEM:][POOL/]VOLUME@SNAPSHOT, or the snapshot's name alone. SNAPSHOT may be 'latest',"
              + " 'yesterday' or a day such as 2026-12-24: the newest one up to then.")
  private Address address = new Address("", "");

  @Mixin SystemOptions options = new SystemOptions();

  @Option(
      names = {"-n", "--dry-run"},
      description = "Decide as for real, say what would be done, and do nothing.")
  boolean dryRun;

  SnapshotCommand(OperationsSession session) {
    this.session = session;
  }

  /// A snapshot, or a volume to take one of, and its system.
  ///
  /// @param configuration empty if none covers the system
  record Found(
      HostSetup host,
      Optional<Configuration> configuration,
      AdmissionCheck guards,
      NameResolver names,
      Volume snapshot) {
    /// As the user would name it.
    String system() {
      return names.systemName();
    }

    Inventory inventory() {
      return names.inventory();
    }

    /// Its address.
    String name() {
      return names.address(snapshot).toString();
    }

    RunLine line(ActionResult result) {
      return RunLine.of(system(), name(), result);
    }

    RunLine done(String what) {
      return RunLine.done(system(), name(), what);
    }

    /// The dry-run text of work that has no plan.
    RunLine would(String what) {
      return RunLine.would(system(), name(), what);
    }
  }

  Address address() {
    return address;
  }

  /// The snapshot of the address.
  Found find() throws StorageFailure, IOException {
    return find(false);
  }

  /// The snapshot or the volume of the address.
  Found findOrVolume() throws StorageFailure, IOException {
    return find(true);
  }

  private Found find(boolean orVolume) throws StorageFailure, IOException {
    var located = session.locate(options, address.system());
    var configured = located.open();
    var host = configured.setup();
    var names = located.names(host.system().inventory());
    var path = address.path();
    var found = orVolume ? names.volumeOrSnapshot(path) : names.snapshot(path);
    IncompleteCopies.check(found);
    if (found.tags().contains(OwnTags.DIVERGED)) {
      session
          .console()
          .warn(
              "%s is a copy that differs from its source snapshot".formatted(names.address(found)));
    }
    return new Found(host, configured.configuration(), located.guards(configured), names, found);
  }

  LocalOperations open(Found found) throws IOException {
    return LocalOperations.open(session.environment(), found.configuration(), dryRun);
  }

  /// Prints a result, and returns its exit code.
  int print(Found found, RunLine line) {
    return print(found, List.of(line), List.of());
  }

  /// The same for several.
  ///
  /// @param notes further lines, for people only
  int print(Found found, List<RunLine> lines, List<String> notes) {
    var printer = session.printer(options);
    printer.document(
        lines,
        () -> {
          selection(found).ifPresent(printer::line);
          printer.table(lines, RunLine.COLUMNS);
          notes.forEach(printer::line);
        });
    return RunLine.exitCode(lines);
  }

  /// Which snapshot a time has selected.
  private Optional<String> selection(Found found) {
    var path = address.path();
    var taken = found.snapshot().createdAt();
    return taken == null || !path.contains("@") || path.endsWith("@" + found.snapshot().name())
        ? Optional.empty()
        : Optional.of(
            "%s is %s, taken at %s."
                .formatted(address, found.name(), taken.truncatedTo(ChronoUnit.SECONDS)));
  }
}
