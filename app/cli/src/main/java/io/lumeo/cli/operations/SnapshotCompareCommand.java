package io.lumeo.cli.operations;

import io.lumeo.cli.CliSession;
import io.lumeo.service.backup.CopyTargetService;
import io.lumeo.storage.StorageSystemException;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/// `lumeo snapshot compare`: a full comparison of copies with their source snapshots.
@Command(
    name = "compare",
    footer = {
      "",
      "ADDRESS is a volume or one of its snapshots. Copies share blocks, so all copies of"
          + " that volume are compared, as long as their source snapshots exist. A copy that"
          + " differs is listed as 'diverged' and is no longer used as a base for incremental"
          + " copies; the exit code is then 14."
    })
final class SnapshotCompareCommand extends AbstractSnapshotCommand {
  @Parameters(
      index = "1",
      paramLabel = "TARGET",
      description = "The pool with the copies, as given to 'lumeo snapshot copy'.")
  private String target = "";

  SnapshotCompareCommand(CliSession session) {
    super(session);
  }

  @Override
  public Integer call() throws StorageSystemException, IOException {
    return print(new CopyTargetService(context(false)).compare(address(), target));
  }
}
