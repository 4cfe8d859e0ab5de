package io.lumeo.cli.pools;

import io.lumeo.cli.CliSession;
import io.lumeo.cli.OutputOption;
import io.lumeo.cli.PoolLocationOptions;
import io.lumeo.service.environment.EnvironmentVariables;
import io.lumeo.service.pool.OfflinePoolService;
import java.io.IOException;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// The options of commands that work on a pool's files.

class PoolCommandOptions extends PoolLocationOptions {
  @Mixin OutputOption output = new OutputOption();

  PoolCommandOptions(EnvironmentVariables variables) {
    super(variables);
  }

  OfflinePoolService service(CliSession session, boolean isDryRun, boolean isConfirmed)
      throws IOException {
    return new OfflinePoolService(
        session.context(selector(null), output, isDryRun, isConfirmed), pool());
  }

  /// Adds `--dry-run`.
  static class WithDryRun extends PoolCommandOptions {
    @Option(
        names = {"-n", "--dry-run"},
        description = "Show the changes without applying them.")
    boolean dryRun;

    WithDryRun(EnvironmentVariables variables) {
      super(variables);
    }
  }

  /// Adds `--yes`.
  static class WithConfirmation extends WithDryRun {
    @Option(
        names = {"-y", "--yes"},
        description = "Do not ask for confirmation.")
    boolean yes;

    WithConfirmation(EnvironmentVariables variables) {
      super(variables);
    }
  }
}
