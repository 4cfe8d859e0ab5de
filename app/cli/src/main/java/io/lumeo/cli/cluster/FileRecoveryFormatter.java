package io.lumeo.cli.cluster;

import io.lumeo.cli.ResultPrinter;
import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.cluster.files.ClusterFileRecovery;
import io.lumeo.cluster.files.RecoveredFile;
import io.lumeo.common.text.HumanFormat;
import java.time.temporal.ChronoUnit;
import java.util.List;

/// Formats the result of a file recovery.
final class FileRecoveryFormatter {
  private FileRecoveryFormatter() {}

  static void print(ClusterFileRecovery.Result result, boolean dryRun, ResultPrinter printer) {
    if (result.files().isEmpty() && result.problems().isEmpty()) {
      printer.line("found no files that were uploaded or moved since the backup");
    } else if (!result.files().isEmpty()) {
      printer.table(
          result.files(),
          List.of(
              Column.text("FILE", file -> ResultPrinter.oneLine(file.path())),
              Column.text("ID", file -> file.version() == 0 ? "-" : String.valueOf(file.version())),
              Column.number("SIZE", file -> HumanFormat.bytes(file.sizeBytes())),
              Column.text("UPLOADED", it -> it.uploadedAt().truncatedTo(ChronoUnit.SECONDS)),
              Column.text("RESULT", file -> ResultPrinter.oneLine(meaning(file, dryRun)))));
    }
    printer.line(
        "empty files and server-side copies created since the backup cannot be recovered;"
            + " create them again");
    result.problems().forEach(problem -> printer.line(ResultPrinter.oneLine(problem)));
  }

  private static String meaning(RecoveredFile file, boolean dryRun) {
    var as = file.storedAs().equals(file.path()) ? "" : " as " + file.storedAs();
    var toBe = dryRun ? "to be " : "";
    return switch (file.state()) {
      case PRESENT -> "already present" + as;
      case RECOVERED -> toBe + "recovered" + as;
      case RELINKED -> toBe + "relinked";
      case CONTESTED ->
          toBe + "recovered; if this upload was refused, the right content is in " + file.problem();
      case JOINED -> toBe + "joined from parts" + as + "; its end may be missing";
      case LOST -> "lost: " + file.problem();
    };
  }
}
