package io.lumeo.cli.pools;

import io.lumeo.block.StorageException;
import io.lumeo.cli.ExitCode;
import io.lumeo.cli.PoolLocation;
import io.lumeo.cli.Printer;
import io.lumeo.cli.Printer.Column;
import io.lumeo.thin.Progress;
import io.lumeo.thin.Recovery;
import io.lumeo.thin.RecoveryReport;
import io.lumeo.thin.RecoveryReport.Candidate;
import io.lumeo.thin.RecoveryReport.Loss;
import io.lumeo.thin.Volumes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// The steps of `pool repair` and `pool restore`: build new metadata, show what it lacks, ask,
/// install.
final class RecoveryDialogue {
  private static final List<Column<Candidate>> CANDIDATES =
      List.of(
          Column.number("ROOT", Candidate::block),
          Column.text("IN SUPERBLOCK", candidate -> candidate.inSuperblock() ? "yes" : "no"),
          Column.text("NOTED AT CLOSE", candidate -> candidate.noted() ? "yes" : "no"),
          Column.number("CONFLICTS", Candidate::conflicts),
          Column.number("TIME", Candidate::time),
          Column.number("MAPPINGS", Candidate::mappedBlocks),
          Column.number("DEVICES", Candidate::deviceCount),
          Column.number("DAMAGED NODES", Candidate::damagedNodes));

  private static final List<Column<Loss>> LOSSES =
      List.of(
          Column.text("VOLUME", Loss::volume),
          Column.number("OFFSET", Loss::offsetBytes),
          Column.number(
              "LENGTH", loss -> loss.lengthBytes() == null ? "to the end" : loss.lengthBytes()),
          Column.text("LOST", loss -> words(loss.kind())));

  private final PoolSession session;
  private final RecoveryOptions options;
  private final Printer printer;

  RecoveryDialogue(PoolSession session, RecoveryOptions options) {
    this.session = session;
    this.options = options;
    this.printer = session.printer(options);
  }

  /// What programs are told.
  public record Result(boolean dryRun, RecoveryReport report) {}

  private interface Build {
    RecoveryReport with(Recovery recovery, Progress progress) throws IOException;
  }

  /// Returns the exit code.
  int repair(long root, long dataBlockBytes) throws IOException {
    var check = watched("checking", progress -> Volumes.check(options.files(), progress));
    if (check.isSound() && options.into == null) {
      if (root != 0 || options.metadataSize != null) {
        throw new StorageException.InvalidArgument(
            "the metadata is sound, so --root and --meta-size need --into; to redo a repair, if nothing was written since, first move %1$s.damaged to %1$s and %1$s.damaged.catalogue to %2$s"
                .formatted(options.files().metadata(), options.files().catalogue()));
      }
      printer.done("nothing to do: the metadata is sound", check);
      return ExitCode.OK.code();
    }
    return run(
        "repair",
        "this replaces the metadata with what could be read of it",
        (recovery, progress) -> recovery.repair(root, dataBlockBytes, progress));
  }

  /// Returns the exit code.
  int restore(Path dump) throws IOException {
    return run(
        "restore",
        "this replaces the metadata with the dump: what was mapped since is lost, and blocks that were freed since may hold another volume's data",
        (recovery, progress) -> recovery.restore(dump, progress));
  }

  private int run(String verb, String warning, Build build) throws IOException {
    try (var recovery = options.recovery()) {
      var report = watched("rebuilding", progress -> build.with(recovery, progress));
      if (options.output.isForPeople()) {
        show(report);
      }
      var result = new Result(options.dryRun, report);
      var content =
          "%d devices, %d data blocks in use, %s"
              .formatted(report.deviceCount(), report.dataBlocksUsed(), losses(report));
      if (options.dryRun) {
        printer.done("would %s the metadata: %s".formatted(verb, content), result);
        return ExitCode.WOULD_CHANGE.code();
      }
      if (options.into == null) {
        session.console().requireConsent(options.yes, "%s (%s)".formatted(warning, losses(report)));
      } else if (Files.exists(options.into)) {
        // So begin btrfs, members of a RAID, and damaged metadata that an earlier repair has kept.
        session
            .console()
            .requireConsent(
                options.yes,
                "this overwrites %s, of which only the first 4 KiB are known to be blank"
                    .formatted(options.into));
      }
      install(recovery, "pool." + verb, report);
      var kept = report.kept() == null ? "" : "; the old metadata is kept as " + report.kept();
      printer.done("%s is sound: %s%s".formatted(report.metadata(), content, kept), result);
      return ExitCode.OK.code();
    }
  }

  /// A change of the pool goes into its audit record, with what was lost.
  private void install(Recovery recovery, String verb, RecoveryReport report) throws IOException {
    PoolLocation.Work<RecoveryReport> work =
        () ->
            session.watched(
                options,
                "installing",
                bar -> {
                  recovery.install(bar);
                  return report;
                });
    if (options.into == null) {
      session.audit().run(options, verb, work);
    } else {
      work.run();
    }
  }

  private <T> T watched(String label, PoolSession.Watched<T> work) throws IOException {
    return options.exclusively(() -> session.watched(options, label, work));
  }

  private void show(RecoveryReport report) {
    if (!report.candidates().isEmpty()) {
      printer.line(
          report.candidates().getFirst().noted()
              ? "the root is known: the catalogue noted it when the pool was last closed; the first is taken, --root takes another:"
              : "the root was searched for, and may be of an earlier commit; the first is taken, --root takes another:");
      printer.table(report.candidates(), CANDIDATES);
    }
    if (report.candidateCount() > report.candidates().size()) {
      printer.line(
          "only %d of %d candidates are shown"
              .formatted(report.candidates().size(), report.candidateCount()));
    }
    if (isRootUncertain(report)) {
      printer.line(
          "after a discard the last root may be one with fewer mappings; check every volume before you write to any");
    }
    if (!report.losses().isEmpty()) {
      printer.table(report.losses(), LOSSES);
    }
  }

  private static String losses(RecoveryReport report) {
    long volumes = report.losses().stream().map(Loss::thinId).distinct().count();
    var known = "losses in %d volume%s".formatted(volumes, volumes == 1 ? "" : "s");
    if (isRootUncertain(report)) {
      return (volumes == 0 ? "" : known + ", and ") + "flushed writes may be lost in any volume";
    }
    return volumes == 0 ? "no known loss" : known;
  }

  /// Only the superblock or the closing note shows that a root is the last, even if no other was
  /// found.
  private static boolean isRootUncertain(RecoveryReport report) {
    return report.candidates().stream()
        .limit(1)
        .anyMatch(taken -> !taken.inSuperblock() && !taken.noted());
  }

  private static String words(Loss.Kind kind) {
    return switch (kind) {
      case UNMAPPED -> "these bytes: they read as never written";
      case UNCERTAIN -> "some changes, at unknown places";
      case GONE -> "the whole volume";
    };
  }
}
