package io.lumeo.cli.pools;

import io.lumeo.cli.ExitCode;
import io.lumeo.cli.PoolLocation;
import io.lumeo.cli.ProgressBar;
import io.lumeo.thin.MetadataTools;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/// `lumeo pool dump`: prints the metadata of a pool that is not open.

@Command(name = "dump")
final class PoolDump implements Callable<Integer> {
  private final PoolSession session;

  @Mixin PoolLocation where;

  @Parameters(paramLabel = "FILE", arity = "0..1", description = PoolCheck.BARE)
  private @Nullable Path file;

  PoolDump(PoolSession session) {
    this.session = session;
    this.where = new PoolLocation(session.variables());
  }

  @Override
  public Integer call() throws IOException {
    where.takeMetadata(file);
    PoolSession.refuseServed(where, "dump");
    var console = session.console();
    try (var bar = new ProgressBar(console.err(), StandardStreams.onlyErrorsAreSeen())) {
      where.exclusively(() -> {
        MetadataTools.dump(where.filesOrMetadata(), console.bytes(), bar.labelled("dumping"));
        return where;
      });
    }
    return ExitCode.OK.code();
  }
}
