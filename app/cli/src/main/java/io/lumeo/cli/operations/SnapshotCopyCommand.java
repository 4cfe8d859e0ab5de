package io.lumeo.cli.operations;

import io.lumeo.cli.CliSession;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.service.backup.CopyTargetService;
import io.lumeo.service.backup.SnapshotCopyReport;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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
              + " or HOST:[GROUP/POOL] for a thin pool over SSH.")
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

  SnapshotCopyCommand(CliSession session) {
    super(session);
  }

  @Override
  public Integer call() throws IOException {
    var report = new CopyTargetService(context(false)).copy(address(), target, name, salvage);

    return print(report.source(), report.copy() == null ? List.of() : restoreHints(report.copy()));
  }

  private List<String> restoreHints(SnapshotCopyReport.CopyLocation copy) {
    var address = copy.address().toString();
    var back = command("as a snapshot on the source", "copy", address, copy.sourcePool());

    return List.of(
        "To restore:",
        command("a file", "restore", address, "--file", "PATH"),
        command("as a volume on the target", "restore", address, "--to", "NAME"),
        back);
  }

  private String command(String comment, String... arguments) {
    return Stream.concat(Stream.of(arguments), options.selector().hostArguments("").stream())
        .map(HumanFormat::shellQuote)
        .collect(Collectors.joining(" ", "  lumeo snapshot ", " # " + comment));
  }
}
