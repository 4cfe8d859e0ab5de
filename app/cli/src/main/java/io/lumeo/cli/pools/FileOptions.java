package io.lumeo.cli.pools;

import io.lumeo.cli.CliSession;
import io.lumeo.cli.Output;
import io.lumeo.cli.PoolLocation;
import io.lumeo.service.local.Variables;
import io.lumeo.service.pool.PoolFileService;
import java.io.IOException;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// The options of the verbs that work on the files of a Lumeo pool.

class FileOptions extends PoolLocation {
  @Mixin Output output = new Output();

  FileOptions(Variables variables) {
    super(variables);
  }

  PoolFileService service(CliSession session, boolean isDryRun, boolean isConfirmed)
      throws IOException {
    return new PoolFileService(
        session.context(selector(null), output, isDryRun, isConfirmed), pool());
  }

  /// Those of a verb that changes something.
  static class Changing extends FileOptions {
    @Option(
        names = {"-n", "--dry-run"},
        description = "Say what would be done, and do nothing.")
    boolean dryRun;

    Changing(Variables variables) {
      super(variables);
    }
  }

  /// Those of a verb that asks first.
  static class Asking extends Changing {
    @Option(
        names = {"-y", "--yes"},
        description = "Do it without asking.")
    boolean yes;

    Asking(Variables variables) {
      super(variables);
    }
  }
}
