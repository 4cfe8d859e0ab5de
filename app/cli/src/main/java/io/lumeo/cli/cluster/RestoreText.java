package io.lumeo.cli.cluster;

import io.lumeo.cli.Printer;
import io.lumeo.cli.Printer.Column;
import io.lumeo.cluster.protocol.files.Segment;
import io.lumeo.cluster.protocol.status.RestoreReport;
import io.lumeo.common.text.Words;
import io.lumeo.service.cluster.ClusterRecoveryService;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;

/// A restore of the masters in words.
final class RestoreText {
  private static final List<Column<RestoreReport.Changed>> VOLUMES =
      List.of(
          Column.text("VOLUME", RestoreReport.Changed::name),
          Column.number("NEWER EXTENTS", RestoreReport.Changed::newerExtents),
          Column.number("MISSING EXTENTS", RestoreReport.Changed::missingExtents));

  private static final List<Column<RestoreReport.Found>> FOUND =
      List.of(
          Column.text("FOUND", RestoreReport.Found::id),
          Column.number("SIZE", found -> Words.bytes(found.sizeBytes())),
          Column.number("HOLDS", found -> Words.roughBytes(found.mappedBytes())),
          Column.text("IS", ClusterRecoveryService::meaning));

  private RestoreText() {}

  /// What is left, or empty once it has ended.
  static Optional<String> left(RestoreReport report) {
    if (report.finishedAt() != null) {
      return Optional.empty();
    }
    return Optional.of(
        report.waitsFor().isEmpty()
            ? "%d datanodes have told what they hold".formatted(report.heard().size())
            : "waiting: " + String.join("; ", report.waitsFor()));
  }

  static void print(RestoreReport report, Printer printer) {
    var finishedAt = report.finishedAt();
    if (finishedAt == null) {
      printer.line(left(report).orElseThrow());
      return;
    }
    printer.line("the masters were restored at " + finishedAt.truncatedTo(ChronoUnit.SECONDS));
    var volumes = report.volumes().stream().filter(it -> !Segment.isHidden(it.name())).toList();
    if (!volumes.isEmpty()) {
      printer.table(volumes, VOLUMES);
    }
    if (report.volumes().stream().anyMatch(volume -> volume.missingExtents() > 0)) {
      printer.line(
          "what misses extents was deleted or rolled back since the backup, or has lost its datanodes");
    }
    if (!report.heldSegments().isEmpty()) {
      printer.line(
          "segments that may have got files since the backup, and are kept as they are: "
              + String.join(" ", report.heldSegments()));
    }
    report.missingFiles().forEach(path -> printer.line("missing file: " + Words.printable(path)));
    if (!report.found().isEmpty()) {
      printer.table(report.found(), FOUND);
      printer.line("what was found is kept until 'lumeo cluster adopt' or 'lumeo cluster discard'");
    }
    if (!report.heldSegments().isEmpty() || !report.found().isEmpty()) {
      printer.line("'lumeo cluster recover-files' gets back the files that were uploaded or moved");
    }
    for (var node : report.latecomers()) {
      printer.line(
          "%s has missed the restore and is kept out; restore again, or 'lumeo cluster discard' it"
              .formatted(node));
    }
    if (!report.suspendedKeys().isEmpty()) {
      printer.line(
          "S3 access keys that are suspended, since any may have been revoked after the backup: %d; see 'lumeo access-key list', and confirm or revoke each"
              .formatted(report.suspendedKeys().size()));
    }
  }
}
