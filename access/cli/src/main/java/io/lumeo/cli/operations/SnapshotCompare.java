package io.lumeo.cli.operations;

import io.lumeo.agent.runs.CopyRun;
import io.lumeo.agent.runs.CopyTarget;
import io.lumeo.buckets.BucketUrl;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Words;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/// `lumeo snapshot compare`: a full comparison of copies with their source snapshots.
@Command(
    name = "compare",
    footer = {
      "",
      "ADDRESS is a volume or one of its snapshots. Copies share blocks, so all copies of that volume"
          + " are compared, as long as their source snapshots exist. A copy that differs is listed as"
          + " 'diverged' and is no longer used as a base; the exit code is then 14."
    })
final class SnapshotCompare extends SnapshotCommand {
  @Parameters(
      index = "1",
      paramLabel = "TARGET",
      description = "The pool with the copies, as given to 'lumeo snapshot copy'.")
  private String target = "";

  SnapshotCompare(OperationsSession session) {
    super(session);
  }

  @Override
  public Integer call() throws StorageFailure, IOException {
    if (BucketUrl.isMeant(target)) {
      throw new StorageFailure.Unsupported(
          "backups in a bucket are checked against their checksums; run: lumeo bucket verify "
              + Words.quoted(target));
    }
    var found = findOrVolume();
    var locator = new SystemLocator(session.environment(), options);
    var there =
        CopyDestination.parse(
                target, "lumeo snapshot compare " + Words.quoted(found.name()), locator)
            .open(locator);
    if (dryRun) {
      return print(found, found.would("compare it with its copies on " + there.host().name()));
    }
    return print(found, found.done(compare(found, there)));
  }

  private String compare(Found found, CopyTarget there) throws StorageFailure, IOException {
    try (var place = open(found);
        var progress = session.transferLine(options.output())) {
      return new CopyRun(place.changes(), place.recorder(), session.environment().byHand())
          .compare(found.host(), found.snapshot(), found.name(), there, progress);
    }
  }
}
