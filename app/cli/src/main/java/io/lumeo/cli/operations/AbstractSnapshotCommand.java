package io.lumeo.cli.operations;

import io.lumeo.cli.CliSession;
import io.lumeo.cli.OperationResultRow;
import io.lumeo.cli.StorageSystemOptions;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.service.snapshot.SnapshotOperationResults;
import io.lumeo.storage.naming.StorageAddress;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The base of commands about one snapshot.
abstract class AbstractSnapshotCommand implements Callable<Integer> {
  final CliSession session;

  @Parameters(
      index = "0",
      paramLabel = "ADDRESS",
      description =
          "[SYSTEM:][POOL/]VOLUME@SNAPSHOT, or a unique snapshot name. 'latest',"
              + " a day or a time, such as tuesday or 2027-01-05T12:27, selects the newest snapshot up to that time.")
  private StorageAddress address = new StorageAddress("", "");

  @Mixin StorageSystemOptions options = new StorageSystemOptions();

  @Option(
      names = {"-n", "--dry-run"},
      description = "Show the changes without applying them.")
  boolean dryRun;

  AbstractSnapshotCommand(CliSession session) {
    this.session = session;
  }

  StorageAddress address() {
    return address;
  }

  LocalServiceContext context(boolean yes) {
    return session.context(options.selector(), options.output(), dryRun, yes);
  }

  /// Prints the results, and returns their exit code.
  int print(SnapshotOperationResults report) {
    return print(report, List.of());
  }

  /// @param notes additional lines, printed only in human-readable formats
  int print(SnapshotOperationResults found, List<String> notes) {
    var lines = found.results().stream().map(OperationResultRow::of).toList();
    var printer = session.printer(options);
    printer.document(
        lines,
        () -> {
          selection(found).ifPresent(printer::line);
          printer.table(lines, OperationResultRow.COLUMNS);
          notes.forEach(printer::line);
        });
    return OperationResultRow.exitCode(lines);
  }

  /// Describes the snapshot that was selected by time.
  private Optional<String> selection(SnapshotOperationResults found) {
    var path = address.path();
    var taken = found.snapshot().createdAt();
    return taken == null || !path.contains("@") || path.endsWith("@" + found.snapshot().name())
        ? Optional.empty()
        : Optional.of(
            "%s is %s, taken at %s."
                .formatted(address, found.name(), taken.truncatedTo(ChronoUnit.SECONDS)));
  }
}
