package io.lumeo.cli.operations;

import io.lumeo.cli.ByteSize;
import io.lumeo.cli.CliSession;
import io.lumeo.cli.DestructiveChangeOptions;
import io.lumeo.cli.ExitCode;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.service.move.PoolMoveService;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo pool move`: moves a pool to another directory.
@Command(
    name = "move",
    description = {
      "Copies and verifies the allocated blocks, the configuration and the state, and then updates mounts, fstab, the pool's service and libvirt domains. The old files are kept.",
      "Unreadable blocks are repaired from backups; the exit code is 14 if damage remains. If it is interrupted, run it again."
    })
final class PoolMoveCommand implements Callable<Integer> {
  private final CliSession session;

  @Parameters(paramLabel = "DIRECTORY", description = "A new or empty directory.")
  private Path target = Path.of("");

  @Option(
      names = "--read-limit",
      paramLabel = "SIZE",
      description = "The most to copy per second (default: no limit).",
      converter = ByteSize.RateConverter.class)
  private @Nullable ByteSize readLimit;

  @Mixin private DestructiveChangeOptions options = new DestructiveChangeOptions();

  PoolMoveCommand(CliSession session) {
    this.session = session;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    var report =
        new PoolMoveService(session.context(options))
            .move(target, readLimit == null ? null : readLimit.bytes());
    if (report.repair() != null) {
      report.repair().errors().forEach(session.console()::warn);
    }
    var printer = session.printer(options);
    printer.document(
        report,
        () -> {
          printer.line(
              "%s the pool from %s to %s (%s)"
                  .formatted(
                      report.dryRun() ? "would move" : "moved",
                      report.source(),
                      report.target(),
                      HumanFormat.bytes(report.copiedBytes())));
          report
              .updated()
              .forEach(reference ->
                  printer.line((report.dryRun() ? "would update " : "updated ") + reference));
          if (report.repair() != null) {
            PoolScrubCommand.describe(report.repair()).forEach(printer::line);
          }
          if (!report.dryRun()) {
            printer.line(
                "use --dir %s from now on, also for other NBD clients; then %s can be deleted"
                    .formatted(
                        HumanFormat.shellQuote(report.target().toString()), report.source()));
          }
        });
    if (report.dryRun()) {
      return ExitCode.WOULD_CHANGE.code();
    }
    return (report.repair() != null && report.repair().hasDamage() ? ExitCode.DAMAGED : ExitCode.OK)
        .code();
  }
}
