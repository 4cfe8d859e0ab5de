package io.lumeo.cli.operations;

import io.lumeo.block.StorageException;
import io.lumeo.cli.CliSession;
import io.lumeo.service.snapshot.SnapshotRestoreService;
import io.lumeo.storage.StorageSystemException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// `lumeo snapshot restore`: single files, a new volume, or the volume in place.
@Command(
    name = "restore",
    footer = {
      "",
      "Restoring files requires root, and never overwrites a file.",
      "--in-place first saves the volume's current content in a safety snapshot. A volume"
          + " that is in use is refused, or on LVM rolled back at its next activation."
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

  @Option(names = "--in-place", description = "Roll the volume back to the snapshot.")
  private boolean inPlace;

  @Option(
      names = "--keep",
      description = "With --in-place, keep the snapshot after the rollback (thin only).")
  private boolean keep;

  @Option(
      names = {"-y", "--yes"},
      description = "Do not ask for confirmation.")
  private boolean yes;

  SnapshotRestoreCommand(CliSession session) {
    super(session);
  }

  @Override
  public Integer call() throws StorageSystemException, IOException, InterruptedException {
    check();
    var restores = new SnapshotRestoreService(context(yes));
    if (!files.isEmpty()) {
      return print(restores.files(address(), files, to, keepPrivileges));
    }
    return print(
        to == null ? restores.inPlace(address(), keep) : restores.toNewVolume(address(), to));
  }

  private void check() throws StorageException {
    if (keepPrivileges && files.isEmpty()) {
      throw new StorageException.InvalidArgument("--keep-privileges requires --file");
    }
    if (inPlace == (to != null || !files.isEmpty())) {
      throw new StorageException.InvalidArgument(
          "specify one of --file PATH, --to NAME (a new volume) or --in-place");
    }
    if (files.isEmpty() && to != null && to.contains("/")) {
      throw new StorageException.InvalidArgument(
          "%s is not a volume name; to restore files into a directory, add --file PATH"
              .formatted(to));
    }
  }
}
