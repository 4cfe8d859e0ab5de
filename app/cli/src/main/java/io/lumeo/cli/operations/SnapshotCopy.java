package io.lumeo.cli.operations;

import io.lumeo.cli.CliSession;
import io.lumeo.common.text.Words;
import io.lumeo.service.backup.BackupService;
import io.lumeo.service.backup.CopyReport;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo snapshot copy` and `lumeo volume copy`: an incremental copy to another system or a
/// bucket.
@Command(
    name = "copy",
    footer = {
      "",
      "If ADDRESS is a volume, a snapshot of it is taken first, and stays.",
      "Only what differs from the last snapshot that was copied there is carried. That one is held"
          + " until the next is there; 'lumeo snapshot release' ends it. A copy that is cut short"
          + " goes on when the same snapshot is copied again.",
      "A bucket gets only the chunks that it lacks, and nothing is held for it; see 'lumeo bucket'."
          + " The ADDRESS of a copy there is s3://BUCKET/PREFIX:VOLUME@SNAPSHOT."
    })
final class SnapshotCopy extends SnapshotCommand {

  @Parameters(
      index = "1",
      paramLabel = "TARGET",
      description =
          "A directory such as ./backup or /mnt/disk/backup, where a pool is made if there is none; a"
              + " configured name; s3://BUCKET/PREFIX; or HOST:GROUP/POOL, a thin pool that ssh reaches (HOST: if it has"
              + " only one).")
  private String target = "";

  @Option(
      names = "--as",
      paramLabel = "NAME",
      description = "What the copy is to be called (default: as the snapshot).")
  private @Nullable String name;

  SnapshotCopy(CliSession session) {
    super(session);
  }

  @Override
  public Integer call() throws StorageFailure, IOException {
    var report = new BackupService(context(false)).copy(address(), target, name);
    if (report.source() == null) {
      return session.print(options, report.results());
    }
    return print(report.source(), report.copy() == null ? List.of() : wayBack(report.copy()));
  }

  private List<String> wayBack(CopyReport.Copy copy) {
    var address = copy.address().toString();
    var back = command("as a snapshot where it came from", "copy", address, copy.home());
    if (copy.inBucket()) {
      return List.of("To get it back:", back);
    }
    return List.of(
        "To get it back:",
        command("a file", "restore", address, "--file", "PATH"),
        command("as a volume there", "restore", address, "--to", "NAME"),
        back);
  }

  private String command(String comment, String... words) {
    return Stream.concat(Stream.of(words), options.selector().hostWords("").stream())
        .map(Words::quoted)
        .collect(Collectors.joining(" ", "  lumeo snapshot ", " # " + comment));
  }
}
