package io.lumeo.cli.operations;

import io.lumeo.block.StorageException;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.files.FileRestoreOptions;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.files.FileRestoreService;
import io.lumeo.service.snapshot.SnapshotRestoreService;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/// `lumeo snapshot restore`: single files, or a new volume.
@Command(
    name = "restore",
    footer = {
      "",
      "PATH starts at the root of the volume, or is a path under its current mount point.",
      "Restoring files requires root, and never overwrites a file. They go to the snapshot's host.",
      "To replace the content of the volume, use 'lumeo snapshot rollback'."
    })
final class SnapshotRestoreCommand extends AbstractSnapshotCommand {

  @Mixin private FileRestoreOptions restore = new FileRestoreOptions();

  SnapshotRestoreCommand(CliSession session) {
    super(session);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    var files = restore.spec();
    if (files.isPresent()) {
      return print(new FileRestoreService(context(false), files.get()).fromSnapshot(address()));
    }
    var to = restore.to();
    if (to == null) {
      throw new StorageException.InvalidArgument(
          "specify --file PATH or --to NAME (a new volume)",
          RemedyAction.ROLL_BACK
              .of(address())
              .withInstruction("to replace the volume's content, use '{command}'"));
    }
    return print(new SnapshotRestoreService(context(false)).toNewVolume(address(), to));
  }
}
