package io.lumeo.cli.pools;

import io.lumeo.cli.CliSession;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo pool restore`: rebuilds the metadata from a dump.

@Command(
    name = "restore",
    description = {"The old file is kept with .replaced added to its name."})
final class PoolRestoreCommand implements Callable<Integer> {
  private final CliSession session;

  @Mixin private PoolRecoveryOptions options;

  @Parameters(
      paramLabel = "DUMP",
      description = "XML file written by 'lumeo pool dump' or thin_dump.")
  private Path dump = Path.of("");

  @Option(
      names = "--force",
      description = "Restore the dump although the pool has changed since it was written.")
  private boolean force;

  PoolRestoreCommand(CliSession session) {
    this.session = session;
    this.options = new PoolRecoveryOptions(session.environment().variables());
  }

  @Override
  public Integer call() throws IOException {

    return new PoolRecoveryRunner(session, options).restore(dump, force);
  }
}
