package io.lumeo.cli.operations;

import io.lumeo.cli.CliSession;
import io.lumeo.service.snapshot.SnapshotService;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// `lumeo snapshot verify`: proves that a snapshot can be read.
@Command(
    name = "verify",
    footer = {
      "",
      "A thin snapshot is looked into through a throw-away clone, a classic one read-only; both in"
          + " a mount namespace that nobody else sees."
    })
final class SnapshotVerify extends SnapshotCommand {

  @Option(
      names = "--sentinel",
      paramLabel = "PATH",
      description = "A file that must be in it, from its root; may be repeated.")
  private @Nullable List<String> sentinels;

  @Option(
      names = "--manifest",
      paramLabel = "PATH",
      description = "A file in it with SHA-256 sums, as sha256sum writes it.")
  private @Nullable Path manifest;

  SnapshotVerify(CliSession session) {
    super(session);
  }

  @Override
  public Integer call() throws StorageFailure, IOException, InterruptedException {
    return print(
        new SnapshotService(context(false))
            .verify(
                address(),
                sentinels == null ? List.of() : sentinels,
                Optional.ofNullable(manifest)));
  }
}
