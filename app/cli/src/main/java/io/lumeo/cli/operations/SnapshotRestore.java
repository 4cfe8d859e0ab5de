package io.lumeo.cli.operations;

import io.lumeo.block.StorageException;
import io.lumeo.cli.CliSession;
import io.lumeo.service.snapshot.RestoreService;
import io.lumeo.storage.StorageFailure;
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
      "Files are never overwritten. Getting them takes root.",
      "In place, what the volume holds now is kept in a snapshot first, and a volume that is in use"
          + " changes only when it is activated anew, which is said."
    })
final class SnapshotRestore extends SnapshotCommand {

  @Option(
      names = "--file",
      paramLabel = "PATH",
      description =
          "Copy this out, a file or directory from its root; 2:/PATH names a partition. May be repeated.")
  private List<String> files = new ArrayList<>();

  @Option(
      names = "--to",
      paramLabel = "DIR|NAME",
      description =
          "With --file, the directory to copy to, on the machine that has the snapshot (default:"
              + " restored-SNAPSHOT). Without, the name of a new volume.")
  private @Nullable String to;

  @Option(names = "--in-place", description = "Make the volume what the snapshot is.")
  private boolean inPlace;

  @Option(
      names = "--keep",
      description = "With --in-place, keep the snapshot, which a merge uses up; thin ones only.")
  private boolean keep;

  @Option(
      names = {"-y", "--yes"},
      description = "Do it without asking.")
  private boolean yes;

  SnapshotRestore(CliSession session) {
    super(session);
  }

  @Override
  public Integer call() throws StorageFailure, IOException, InterruptedException {
    check();
    var restores = new RestoreService(context(yes));
    if (!files.isEmpty()) {
      return print(restores.files(address(), files, to));
    }
    return print(
        to == null ? restores.inPlace(address(), keep) : restores.toNewVolume(address(), to));
  }

  private void check() throws StorageException {
    if (inPlace == (to != null || !files.isEmpty())) {
      throw new StorageException.InvalidArgument(
          "say one of --file PATH for a file, --to NAME for a new volume, --in-place");
    }
    if (files.isEmpty() && to != null && to.contains("/")) {
      throw new StorageException.InvalidArgument(
          "%s is not the name of a volume; to copy into a directory, say what with --file PATH"
              .formatted(to));
    }
  }
}
