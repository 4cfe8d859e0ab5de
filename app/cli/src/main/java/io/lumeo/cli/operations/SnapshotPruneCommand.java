package io.lumeo.cli.operations;

import io.lumeo.cli.CliSession;
import io.lumeo.service.policy.MaintenanceService;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo snapshot prune`: applies retention immediately.
@Command(
    name = "prune",
    footer = {
      "",
      "The agent prunes snapshots every hour; see 'lumeo policy explain'. The snapshots"
          + " of a removed policy are deleted only if you name that policy."
    })
final class SnapshotPruneCommand implements Callable<Integer> {
  private final CliSession session;

  @Mixin private ManualJobOptions options = new ManualJobOptions();

  @Parameters(
      arity = "0..1",
      paramLabel = "[SYSTEM:][POLICY]",
      description = "Limit pruning to this system or policy.")
  private StorageAddress address = new StorageAddress("", "");

  @Option(
      names = {"-y", "--yes"},
      description = "Do not ask for confirmation.")
  private boolean yes;

  SnapshotPruneCommand(CliSession session) {
    this.session = session;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    return session.print(
        options, new MaintenanceService(session.context(options, yes)).prune(address));
  }
}
