package io.lumeo.cli.pools;

import io.lumeo.cli.CliConfigurationOptions;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.PoolLocationOptions;
import io.lumeo.cli.ProgressBar;
import io.lumeo.service.pool.OfflinePoolService;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/// `lumeo pool dump`: prints the metadata of a pool that is not open.

@Command(name = "dump")
final class PoolDumpCommand implements Callable<Integer> {
  private final CliSession session;

  @Mixin PoolLocationOptions where;

  @Parameters(
      paramLabel = "FILE",
      arity = "0..1",
      description = PoolCheckCommand.METADATA_FILE_HELP)
  private @Nullable Path file;

  PoolDumpCommand(CliSession session) {
    this.session = session;
    this.where = new PoolLocationOptions(session.environment().variables());
  }

  @Override
  public Integer call() throws IOException {
    where.setMetadata(file);
    var files =
        new OfflinePoolService(session.context(new CliConfigurationOptions()), where.pool());
    var console = session.console();
    try (var bar = new ProgressBar(console.err(), TerminalDetector.isOnlyStderrATerminal())) {
      files.dump(console.bytes(), bar);
    }
    return ExitCode.OK.code();
  }
}
