package io.lumeo.cli.operations;

import io.lumeo.block.StorageException;
import io.lumeo.cli.CliSession;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.snapshot.SnapshotRestoreService;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// `lumeo snapshot restore`: single files, or a new volume.
@Command(
    name = "restore",
    footer = {
      "",
      "PATH starts at the root of the volume, or is a path under its current mount point.",
      "Restoring files requires root, and never overwrites a file.",
      "To replace the content of the volume, use 'lumeo snapshot rollback'."
    })
final class SnapshotRestoreCommand extends AbstractSnapshotCommand {

  @Option(
      names = "--file",
      paramLabel = "PATH",
      description = "File or directory to restore; 2:/PATH selects partition 2. Repeatable.")
  private List<String> files = new ArrayList<>();

  @Option(
      names = "--to",
      paramLabel = "DIR|NAME",
      description =
          "Name of the new volume. With --file: the target directory on the snapshot's"
              + " host (default: restored-SNAPSHOT).")
  private @Nullable String to;

  @Option(
      names = "--keep-privileges",
      description = "With --file: keep setuid and setgid bits, file capabilities and device nodes.")
  private boolean keepPrivileges;

  /// Nothing here needs confirmation, but released scripts may pass it.
  @Option(
      names = {"-y", "--yes"},
      hidden = true,
      description = "Do not ask for confirmation.")
  private boolean yes;

  SnapshotRestoreCommand(CliSession session) {
    super(session);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    check();
    var restores = new SnapshotRestoreService(context(yes));
    if (!files.isEmpty()) {
      return print(restores.files(address(), files, to, keepPrivileges));
    }
    if (to == null) {
      throw new StorageException.InvalidArgument(
          "specify --file PATH or --to NAME (a new volume)",
          RemedyAction.ROLL_BACK
              .of(address())
              .withInstruction("to replace the volume's content, use '{command}'"));
    }
    return print(restores.toNewVolume(address(), to));
  }

  private void check() throws StorageException {
    if (keepPrivileges && files.isEmpty()) {
      throw new StorageException.InvalidArgument("--keep-privileges requires --file");
    }

    if (files.isEmpty() && to != null && to.contains("/")) {
      throw new StorageException.InvalidArgument(
          "%s is not a volume name; to restore files into a directory, add --file PATH"
              .formatted(to));
    }
  }
}
