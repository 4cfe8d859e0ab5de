package io.lumeo.cli.cluster;

import io.lumeo.cli.ByteSize;
import io.lumeo.cli.ResultPrinter;
import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.cluster.files.DamagedFileRange;
import io.lumeo.cluster.protocol.files.ClusterFileStats;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.cluster.ClusterFileService.FileStoreStatus;
import io.lumeo.service.cluster.ClusterFileService.FileVerificationResult;
import io.lumeo.service.cluster.FileInfoFormatter;
import io.lumeo.service.cluster.FileListRequest.FileListRow;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.function.Function;

/// Formats the output of `lumeo client`.
final class FileCommandOutputFormatter {

  static final List<Column<FileListRow>> ROWS =
      List.of(
          Column.number("ID", FileListRow::id),
          Column.text("KIND", row -> JsonRecordMapper.enumName(row.kind())),
          Column.number(
              "SIZE", row -> row.sizeBytes() == null ? null : ByteSize.format(row.sizeBytes())),
          Column.text(
              "MODIFIED",
              row ->
                  row.modifiedAt() == null
                      ? null
                      : row.modifiedAt().truncatedTo(ChronoUnit.SECONDS)),
          Column.text("PATH", FileListRow::path),
          Column.text("ETAG", FileListRow::etag).ifWide(),
          Column.<FileListRow>text(
                  "METADATA", row -> row.metadata().isEmpty() ? null : row.metadata())
              .ifWide());

  static final List<Column<DirectoryStorageRule>> RULES =
      List.of(
          Column.text("DIRECTORY", rule -> "/" + rule.prefix()),
          Column.text("VERSIONS", rule -> FileInfoFormatter.time(rule.keepVersions())),
          Column.text("TRASH", rule -> FileInfoFormatter.time(rule.keepDeleted())),
          Column.text("REDUNDANCY", rule -> FileInfoFormatter.of(rule.redundancy())));

  private static final List<Column<DamagedFileRange>> ERROR_COLUMNS =
      List.of(
          Column.number("FROM", DamagedFileRange::position),
          Column.number("BYTES", DamagedFileRange::lengthBytes),
          Column.number("SEGMENT", DamagedFileRange::segment),
          Column.text("DATANODE", DamagedFileRange::node),
          Column.text(
              "PROBLEM", defect -> (defect.damaged() ? "damaged: " : "") + defect.problem()));

  private FileCommandOutputFormatter() {}

  static void status(
      FileStoreStatus status, ResultPrinter printer, Function<Remedy, String> commands) {
    var reason = status.healthReason().isEmpty() ? "" : ": " + status.healthReason();
    printer.line("health:    " + JsonRecordMapper.enumName(status.health()) + reason);
    var files = status.files();
    if (files != null) {
      printer.line(
          "files:     %d (%s); %s, %s"
              .formatted(
                  files.files(),
                  ByteSize.format(files.fileBytes()),
                  FileInfoFormatter.count(files.oldVersions(), "old version"),
                  FileInfoFormatter.count(files.uploads(), "unfinished upload")));
      printer.line("space:     " + segments(files));
      if (files.minRetainedBytes() + files.garbageBytes() > 0) {
        printer.line(
            "retained:  at least %s in the trash, old versions and uploads; to free trash and garbage: %s"
                .formatted(
                    ByteSize.format(files.minRetainedBytes()),
                    commands.apply(RemedyAction.FREE_FILE_SPACE.of())));
      }
      printer.line("memory:    about " + ByteSize.format(files.memoryBytes()) + " in each master");
    }
  }

  static String segments(ClusterFileStats files) {
    return "%s in use and %s of garbage, in %s"
        .formatted(
            ByteSize.format(files.liveBytes()),
            ByteSize.format(files.garbageBytes()),
            FileInfoFormatter.count(files.segments(), "segment"));
  }

  static void verified(
      FileVerificationResult verified, ResultPrinter printer, Function<Remedy, String> commands) {
    if (verified.flaws().isEmpty()) {
      printer.line(FileInfoFormatter.of(verified.file()) + " passed verification");
    } else {
      printer.table(verified.flaws(), ERROR_COLUMNS);
      if (!verified.rewritten().isEmpty()) {
        printer.line(
            "The data was corrupt despite a valid checksum on its datanode, and was"
                + " repaired. Faulty RAM can cause this; test the memory of the machines.");
      }
      for (var left : verified.unrepaired()) {
        printer.line(
            "Segment %d was not repaired: %s. Fix the cause and verify the file again."
                .formatted(left.segment(), left.reason()));
      }
      if (verified.flaws().stream().anyMatch(defect -> !defect.silent())) {
        printer.line(
            "The cluster repairs the data from the remaining replicas or fragments; '%s' shows the progress."
                .formatted(commands.apply(RemedyAction.SHOW_CLUSTER.of())));
      }
      if (verified.unrepaired().isEmpty()
          && verified.rewritten().size()
              < verified.flaws().stream().filter(DamagedFileRange::silent).count()) {
        printer.line("Part of the file is still corrupt; upload the file again.");
      }
    }
  }
}
