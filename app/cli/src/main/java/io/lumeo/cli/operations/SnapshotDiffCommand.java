package io.lumeo.cli.operations;

import io.lumeo.cli.CliSession;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.StorageSystemOptions;
import io.lumeo.service.backup.SnapshotDiffService;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/// `lumeo snapshot diff`: the files that differ between two snapshots or backups.
@Command(
    name = "diff",
    footer = {
      "",
      "Each line starts with + (added), M (changed) or - (deleted). Files are compared by their metadata, not their content. Requires root."
    })
final class SnapshotDiffCommand implements Callable<Integer> {
  private static final String ADDRESS = "[SYSTEM:][POOL/]VOLUME@SNAPSHOT, or REPOSITORY:BACKUP.";

  private final CliSession session;

  @Parameters(index = "0", paramLabel = "FROM", description = ADDRESS)
  private StorageAddress from = new StorageAddress("", "");

  @Parameters(index = "1", paramLabel = "TO", description = ADDRESS)
  private StorageAddress to = new StorageAddress("", "");

  @Mixin private StorageSystemOptions options = new StorageSystemOptions();
  @Mixin private PasswordOptions password = new PasswordOptions();

  SnapshotDiffCommand(CliSession session) {
    this.session = session;
  }

  @Override
  public Integer call() throws StorageSystemException, IOException {
    var changes =
        new SnapshotDiffService(
                session.context(options), password.passwordFile, password.passwordCommand)
            .diff(from, to);
    var printer = session.printer(options);
    printer.document(
        changes,
        () -> changes.forEach(file -> printer.line(sign(file.change()) + " " + file.path())));
    return ExitCode.OK.code();
  }

  private static char sign(SnapshotDiffService.ChangeKind change) {
    return switch (change) {
      case ADDED -> '+';
      case CHANGED -> 'M';
      case DELETED -> '-';
    };
  }
}
