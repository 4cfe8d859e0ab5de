package io.lumeo.cli.operations;

import io.lumeo.block.StorageException;
import io.lumeo.cli.ByteSize;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.PasswordOptions;
import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.cli.StorageSystemOptions;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.service.backup.SnapshotDiffService;
import io.lumeo.storage.content.ChangedExtent;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo snapshot diff`: the files or blocks that differ between snapshots, backups or volumes.
@Command(
    name = "diff",
    footer = {
      "",
      "Each line starts with + (added), M (changed), R (renamed) or - (deleted). Files are compared by their metadata, not their content. Requires root.",
      "",
      "--blocks compares the mappings of two thin snapshots on one system. 'written' ranges have new data; 'emptied' ranges read as zeroes.",
      "",
      "A volume is compared through a temporary snapshot, so it must be thin."
    })
final class SnapshotDiffCommand implements Callable<Integer> {
  private static final List<Column<ChangedExtent>> RANGES =
      List.of(
          Column.number("OFFSET", ChangedExtent::offset),
          Column.number("LENGTH", range -> ByteSize.format(range.lengthBytes())),
          Column.text("CHANGE", range -> JsonRecordMapper.enumName(range.kind())));

  private final CliSession session;

  @Parameters(
      index = "0",
      paramLabel = "FROM",
      description = "[SYSTEM:][POOL/]VOLUME@SNAPSHOT, or REPOSITORY:BACKUP.")
  private StorageAddress from = new StorageAddress("", "");

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "TO",
      description = "A snapshot, backup or volume (default: the snapshot's volume).")
  private @Nullable StorageAddress to;

  @Option(names = "--blocks", description = "List changed byte ranges instead of files.")
  private boolean blocks;

  @Option(
      names = "--full",
      description = "With --blocks: list all ranges of one snapshot that have data.")
  private boolean full;

  @Mixin private StorageSystemOptions options = new StorageSystemOptions();
  @Mixin private PasswordOptions password = new PasswordOptions();

  SnapshotDiffCommand(CliSession session) {
    this.session = session;
  }

  @Override
  public Integer call() throws IOException {
    if (full && (!blocks || to != null)) {
      throw new StorageException.InvalidArgument("--full requires --blocks and only one snapshot");
    }
    var diffs =
        new SnapshotDiffService(session.context(options), password.file(), password.command());
    var printer = session.printer(options);
    if (blocks) {
      printer.list(full ? diffs.blocksOf(from, null) : diffs.blocks(from, to), RANGES);
      return ExitCode.OK.code();
    }
    var changes = diffs.files(from, to);
    printer.document(changes, () -> changes.forEach(file -> printer.line(line(file))));
    return ExitCode.OK.code();
  }

  private static String line(SnapshotDiffService.FileChange file) {
    return "%s %s%s"
        .formatted(
            sign(file.change()),
            file.oldPath() == null ? "" : file.oldPath() + " -> ",
            file.path());
  }

  private static char sign(SnapshotDiffService.ChangeKind change) {
    return switch (change) {
      case ADDED -> '+';
      case CHANGED -> 'M';
      case DELETED -> '-';
      case RENAMED -> 'R';
    };
  }
}
