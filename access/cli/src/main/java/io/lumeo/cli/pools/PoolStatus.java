package io.lumeo.cli.pools;

import io.lumeo.cli.ExitCode;
import io.lumeo.cli.ServedElsewhere;
import io.lumeo.pools.LocalVolumes;
import io.lumeo.rest.DirectoryPool;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/// `lumeo pool status`: prints the kernel's status line.

@Command(name = "status")
final class PoolStatus implements Callable<Integer> {
  private final PoolSession session;

  @Mixin private FileOptions options = new FileOptions();

  PoolStatus(PoolSession session) {
    this.session = session;
  }

  @Override
  public Integer call() throws IOException {
    try (var pool =
        options.isDirectory()
            ? new DirectoryPool(options.directory()).connect()
            : ServedElsewhere.orSaid(options, () -> LocalVolumes.open(options.files()))) {
      var status = pool.status();
      session.printer(options).done(status.statusLine(), status);
    }
    return ExitCode.OK.code();
  }
}
