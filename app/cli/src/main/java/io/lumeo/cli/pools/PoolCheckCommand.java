package io.lumeo.cli.pools;

import io.lumeo.cli.CliSession;
import io.lumeo.cli.ExitCode;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.RemedyAction;
import io.lumeo.thin.repair.PoolMetadataCheckReport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo pool check`: checks the metadata of a pool that is not open.

@Command(
    name = "check",
    description = {"The exit code is 14 if the metadata is damaged or marked needs-check."})
final class PoolCheckCommand implements Callable<Integer> {
  private final CliSession session;

  static final String METADATA_FILE_HELP = "Metadata file or device, instead of a pool directory.";

  @Mixin PoolCommandOptions options;

  @Option(
      names = "--clear-needs-check",
      description = "If the metadata is clean, clear the needs-check flag and rebuild stale hints.")
  private boolean clearNeedsCheck;

  @Parameters(paramLabel = "FILE", arity = "0..1", description = METADATA_FILE_HELP)
  private @Nullable Path file;

  PoolCheckCommand(CliSession session) {
    this.session = session;
    this.options = new PoolCommandOptions(session.environment().variables());
  }

  @Override
  public Integer call() throws IOException {
    options.setMetadata(file);
    var report = options.service(session, false, false).check(clearNeedsCheck);
    options.output.to(session.console()).done(verdict(report), report);
    return (report.isClean() ? ExitCode.OK : ExitCode.DAMAGED).code();
  }

  private String verdict(PoolMetadataCheckReport report) {
    if (!report.problems().isEmpty()) {

      return String.join("\n", report.problems())
          + "\ndamaged: run '%s' to preview a repair"
              .formatted(options.command(RemedyAction.PREVIEW_POOL_REPAIR.of()));
    }
    if (report.needsCheck()) {
      return "marked needs-check: no damage was found, but the pool rejects writes until it"
          + " is checked with --clear-needs-check";
    }
    return "clean: %s, %s and %s metadata blocks in use"
        .formatted(
            HumanFormat.count(report.deviceCount(), "device"),
            HumanFormat.count(report.dataBlocksUsed(), "data block"),
            report.metadataBlocksUsed());
  }
}
