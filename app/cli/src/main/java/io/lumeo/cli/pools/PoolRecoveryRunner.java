package io.lumeo.cli.pools;

import io.lumeo.cli.CliSession;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.ResultPrinter;
import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.service.pool.OfflinePoolService;
import io.lumeo.thin.repair.PoolMetadataRecoveryReport;
import io.lumeo.thin.repair.PoolMetadataRecoveryReport.DataLoss;
import io.lumeo.thin.repair.PoolMetadataRecoveryReport.RootCandidate;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// Runs `pool repair` and `pool restore`, and prints their reports.
final class PoolRecoveryRunner {
  private static final List<Column<RootCandidate>> CANDIDATES =
      List.of(
          Column.number("ROOT", RootCandidate::block),
          Column.text("IN SUPERBLOCK", candidate -> candidate.inSuperblock() ? "yes" : "no"),
          Column.text("SAVED AT CLOSE", candidate -> candidate.noted() ? "yes" : "no"),
          Column.number("CONFLICTS", RootCandidate::conflicts),
          Column.number("TIME", RootCandidate::time),
          Column.number("MAPPINGS", RootCandidate::mappedBlocks),
          Column.number("DEVICES", RootCandidate::deviceCount),
          Column.number("DAMAGED NODES", RootCandidate::damagedNodes));

  private static final List<Column<DataLoss>> LOSSES =
      List.of(
          Column.text("VOLUME", DataLoss::volume),
          Column.number("OFFSET", DataLoss::offsetBytes),
          Column.number(
              "LENGTH", loss -> loss.lengthBytes() == null ? "to the end" : loss.lengthBytes()),
          Column.text("LOST", loss -> describe(loss.kind())));

  private final CliSession session;
  private final PoolRecoveryOptions options;
  private final ResultPrinter printer;

  PoolRecoveryRunner(CliSession session, PoolRecoveryOptions options) {
    this.session = session;
    this.options = options;
    this.printer = options.output.to(session.console());
  }

  /// The structured output.
  public record Result(boolean dryRun, PoolMetadataRecoveryReport report) {}

  /// Returns the exit code.
  int repair(long root, long dataBlockBytes) throws IOException {
    var repaired = service().repair(root, dataBlockBytes, target());
    if (repaired.recovery() == null) {
      printer.done("nothing to do: the metadata is clean", repaired.check());
      return ExitCode.OK.code();
    }
    return print("repair", repaired.recovery());
  }

  /// Returns the exit code.
  int restore(Path dump, boolean force) throws IOException {
    return print("restore", service().restore(dump, force, target()));
  }

  private OfflinePoolService service() throws IOException {
    return options.service(session, options.dryRun, options.yes);
  }

  private OfflinePoolService.RebuildTarget target() {
    return new OfflinePoolService.RebuildTarget(
        options.into,
        options.metadataSize == null ? 0 : options.metadataSize.bytes(),
        options.output.isHumanReadable() ? this::show : _ -> {});
  }

  private int print(String verb, PoolMetadataRecoveryReport report) {
    var result = new Result(options.dryRun, report);
    var content =
        "%s, %s in use, %s"
            .formatted(
                HumanFormat.count(report.deviceCount(), "device"),
                HumanFormat.count(report.dataBlocksUsed(), "data block"),
                OfflinePoolService.losses(report));
    if (options.dryRun) {
      printer.done("would %s the metadata: %s".formatted(verb, content), result);
      return ExitCode.WOULD_CHANGE.code();
    }
    var kept = report.kept() == null ? "" : "; the old metadata is kept as " + report.kept();
    printer.done("%s is clean: %s%s".formatted(report.metadata(), content, kept), result);
    return ExitCode.OK.code();
  }

  private void show(PoolMetadataRecoveryReport report) {
    if (!report.candidates().isEmpty()) {
      printer.line(
          report.candidates().getFirst().noted()
              ? "using the first root, which the catalog saved when the pool was last"
                  + " closed; --root selects another:"
              : "using the first root found by a scan of the metadata, which may belong"
                  + " to an earlier commit; --root selects another:");
      printer.table(report.candidates(), CANDIDATES);
    }
    if (report.candidateCount() > report.candidates().size()) {
      printer.line(
          "only %d of %d candidates are shown"
              .formatted(report.candidates().size(), report.candidateCount()));
    }
    if (OfflinePoolService.isRootUncertain(report)) {
      printer.line(
          "after a discard, the newest metadata root may map fewer blocks than older"
              + " roots; check every volume before you write to the pool");
    }
    if (!report.losses().isEmpty()) {
      printer.table(report.losses(), LOSSES);
    }
  }

  private static String describe(DataLoss.Kind kind) {
    return switch (kind) {
      case UNMAPPED -> "this range, which now reads as unwritten";
      case UNCERTAIN -> "some changes, at unknown places";
      case GONE -> "the whole volume";
    };
  }
}
