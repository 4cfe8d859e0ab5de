package io.lumeo.cli.operations;

import io.lumeo.cli.CliSession;
import io.lumeo.service.snapshot.SnapshotService;
import io.lumeo.storage.StorageSystemException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// `lumeo snapshot verify`: checks that a snapshot is readable.
@Command(
    name = "verify",
    footer = {
      "",
      "The snapshot is mounted in a private mount namespace. A thin snapshot is mounted"
          + " through a temporary clone; a classic snapshot is mounted read-only."
    })
final class SnapshotVerifyCommand extends AbstractSnapshotCommand {

  @Option(
      names = "--sentinel",
      paramLabel = "PATH",
      description = "File that must exist in the snapshot; repeatable.")
  private @Nullable List<String> sentinels;

  @Option(
      names = "--manifest",
      paramLabel = "PATH",
      description = "File in the snapshot with checksums to verify, in sha256sum format.")
  private @Nullable Path manifest;

  SnapshotVerifyCommand(CliSession session) {
    super(session);
  }

  @Override
  public Integer call() throws StorageSystemException, IOException, InterruptedException {
    return print(
        new SnapshotService(context(false))
            .verify(
                address(),
                sentinels == null ? List.of() : sentinels,
                Optional.ofNullable(manifest)));
  }
}
