package io.lumeo.cli.operations;

import io.lumeo.cli.CliSession;
import io.lumeo.service.snapshot.SnapshotService;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// `lumeo snapshot hold` and `lumeo snapshot release`: protect a snapshot from deletion.
@Command(name = "hold")
final class SnapshotHoldCommand extends AbstractSnapshotCommand {
  private final boolean hold;

  @Option(
      names = "--by",
      paramLabel = "NAME",
      description = "Name of the hold: letters, digits and _+.- (default: your user name).")
  private @Nullable String name;

  /// @param hold false to release
  SnapshotHoldCommand(CliSession session, boolean hold) {
    super(session);
    this.hold = hold;
  }

  @Override
  public Integer call() throws IOException {
    var snapshots = new SnapshotService(context(false));
    var holder = name == null ? session.environment().author() : name;
    return print(
        hold
            ? snapshots.hold(address(), holder)
            : snapshots.release(address(), holder, name == null));
  }
}
