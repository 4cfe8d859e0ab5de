package io.lumeo.cli.pools;

import io.lumeo.cli.CliSession;
import io.lumeo.cli.ExitCode;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/// `lumeo pool status`: prints the kernel's status line.

@Command(name = "status")
final class PoolStatusCommand implements Callable<Integer> {
  private final CliSession session;

  @Mixin private PoolCommandOptions options;

  PoolStatusCommand(CliSession session) {
    this.session = session;
    this.options = new PoolCommandOptions(session.environment().variables());
  }

  @Override
  public Integer call() throws IOException {
    var status = options.service(session, false, false).status();
    options.output.to(session.console()).done(status.statusLine(), status);
    return ExitCode.OK.code();
  }
}
