package io.lumeo.cli.operations;

import io.lumeo.cli.CliSession;
import io.lumeo.cli.replica.ReplicaCommands;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.backup.CopyTargetService;
import io.lumeo.service.backup.SnapshotCopyReport;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo snapshot copy`: an incremental copy to another system.
@Command(
    name = "copy",
    footer = {
      "",
      "If ADDRESS is a volume, a snapshot is taken first, and kept.",
      "Only the changes since the last copied snapshot are transferred. That snapshot is"
          + " held (protected from deletion) until the next copy, or until 'lumeo snapshot"
          + " release'. Repeat the command to resume an interrupted copy.",
      "To move a volume that is in use, see 'lumeo migration'."
    })
final class SnapshotCopyCommand extends AbstractSnapshotCommand {

  @Parameters(
      index = "1",
      paramLabel = "TARGET",
      description =
          "Destination: a directory (a pool is created if needed), a configured system,"
              + " or over SSH, HOST:/DIRECTORY for a pool and HOST:[GROUP/POOL] for LVM.")
  private String target = "";

  @Option(
      names = "--as",
      paramLabel = "NAME",
      description = "Name of the copy (default: the snapshot's name).")
  private @Nullable String name;

  @Option(
      names = "--salvage",
      description = "Replace unreadable data by zeroes instead of failing, and list it.")
  private boolean salvage;

  @Option(names = "--bandwidth", paramLabel = "LIMIT", description = ReplicaCommands.BANDWIDTH)
  private @Nullable String bandwidth;

  SnapshotCopyCommand(CliSession session) {
    super(session);
  }

  @Override
  public Integer call() throws IOException {
    var copies = new CopyTargetService(context(false));
    if (bandwidth != null) {
      copies.limitBandwidth(address(), target, bandwidth);
    }
    var report = copies.copy(address(), target, name, salvage);

    return print(report.source(), report.copy() == null ? List.of() : restoreHints(report.copy()));
  }

  private List<String> restoreHints(SnapshotCopyReport.CopyLocation copy) {
    var address = copy.address();
    return List.of(
        "To restore:",
        hint(RemedyAction.RESTORE_FILES.of(address), "a file"),
        hint(RemedyAction.RESTORE_AS_VOLUME.of(address), "as a volume on the target"),
        hint(
            RemedyAction.COPY_SNAPSHOT.of(address, copy.sourcePool()),
            "as a snapshot on the source"));
  }

  /// The addresses name their directories.
  private String hint(Remedy remedy, String comment) {
    return "  %s # %s"
        .formatted(remedy.withOptions(options.selector().hostArguments("")).command(), comment);
  }
}
