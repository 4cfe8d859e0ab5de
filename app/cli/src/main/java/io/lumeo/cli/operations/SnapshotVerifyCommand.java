package io.lumeo.cli.operations;

import io.lumeo.block.StorageException;
import io.lumeo.cli.CliSession;
import io.lumeo.service.backup.CopyTargetService;
import io.lumeo.service.snapshot.SnapshotService;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo snapshot verify`: checks that a snapshot is readable, or that its copies match it.
@Command(
    name = "verify",
    footer = {
      "",
      "The snapshot is mounted in a private mount namespace. A thin snapshot is mounted"
          + " through a temporary clone; a classic snapshot is mounted read-only.",
      "",
      "With --copies, ADDRESS is a volume or one of its snapshots. Copies share blocks, so all copies of that volume are compared, as long as their source snapshots exist. A copy that differs is listed as 'diverged' and is no longer used as a base for incremental copies; the exit code is then 14."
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

  @Option(
      names = "--copies",
      description = "Compare the copies in TARGET with their source snapshots, reading all data.")
  private boolean copies;

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "TARGET",
      description = "With --copies: the pool, as given to 'lumeo snapshot copy'.")
  private @Nullable String target;

  SnapshotVerifyCommand(CliSession session) {
    super(session);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (copies != (target != null)) {
      throw new StorageException.InvalidArgument(
          "to verify copies, specify both --copies and the pool that has them");
    }
    if (target != null) {
      if (sentinels != null || manifest != null) {
        throw new StorageException.InvalidArgument(
            "--copies compares all data; omit --sentinel and --manifest");
      }
      return print(new CopyTargetService(context(false)).compare(address(), target));
    }
    return print(
        new SnapshotService(context(false))
            .verify(
                address(),
                sentinels == null ? List.of() : sentinels,
                Optional.ofNullable(manifest)));
  }
}
