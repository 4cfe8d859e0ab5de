package io.lumeo.cli.cluster;

import io.lumeo.cli.ResultPrinter;
import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.status.MasterRestoreReport;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.cluster.ClusterRecoveryService;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// Formats the report of a metadata restore.
final class RestoreReportFormatter {
  private static final List<Column<MasterRestoreReport.ChangedVolume>> VOLUMES =
      List.of(
          Column.text("VOLUME", MasterRestoreReport.ChangedVolume::name),
          Column.number("NEWER EXTENTS", MasterRestoreReport.ChangedVolume::newerExtents),
          Column.number("MISSING EXTENTS", MasterRestoreReport.ChangedVolume::missingExtents));

  private static final List<Column<MasterRestoreReport.OrphanGroup>> ORPHANS =
      List.of(
          Column.text("ORPHAN", MasterRestoreReport.OrphanGroup::id),
          Column.number("SIZE", found -> HumanFormat.bytes(found.sizeBytes())),
          Column.number("DATA", found -> HumanFormat.bytes(found.mappedBytes())),
          Column.text("DESCRIPTION", ClusterRecoveryService::describeOrphan));

  private RestoreReportFormatter() {}

  /// Describes the remaining work; empty when the restore has finished.
  static Optional<String> remaining(MasterRestoreReport report) {
    if (report.finishedAt() != null) {
      return Optional.empty();
    }
    return Optional.of(
        report.waitReasons().isEmpty()
            ? "%d datanodes have reported their replicas"
                .formatted(report.reportedDatanodes().size())
            : "waiting: " + String.join("; ", report.waitReasons()));
  }

  static void print(
      MasterRestoreReport report, ResultPrinter printer, Function<Remedy, String> commands) {
    var finishedAt = report.finishedAt();
    if (finishedAt == null) {
      printer.line(remaining(report).orElseThrow());
      return;
    }
    printer.line("the masters were restored at " + finishedAt.truncatedTo(ChronoUnit.SECONDS));
    var volumes = report.volumes().stream().filter(it -> !FileSegment.isHidden(it.name())).toList();
    if (!volumes.isEmpty()) {
      printer.table(volumes, VOLUMES);
    }
    if (report.volumes().stream().anyMatch(volume -> volume.missingExtents() > 0)) {
      printer.line(
          "some volumes have missing extents: either they were deleted or rolled back"
              + " after the backup, or their datanodes are lost");
    }
    if (!report.heldSegments().isEmpty()) {
      printer.line(
          "segments kept because they may contain files newer than the backup: "
              + String.join(" ", report.heldSegments()));
    }
    report
        .missingFiles()
        .forEach(path -> printer.line("missing file: " + HumanFormat.sanitize(path)));
    var recover = commands.apply(RemedyAction.RECOVER_FILES.of());
    if (!report.lostSegments().isEmpty()) {
      printer.line(
          "'%s' relinks moved data, and lists every version that is lost".formatted(recover));
    }
    if (!report.orphans().isEmpty()) {
      printer.table(report.orphans(), ORPHANS);
      printer.line(
          "orphan extents are kept until '%s' or '%s'"
              .formatted(
                  commands.apply(RemedyAction.ADOPT_ORPHAN.of()),
                  commands.apply(RemedyAction.DISCARD_ORPHAN.of())));
    }
    if (!report.heldSegments().isEmpty() || !report.orphans().isEmpty()) {
      printer.line("'%s' recovers the files that were uploaded or moved".formatted(recover));
    }
    for (var node : report.staleDatanodes()) {
      printer.line(
          ("%s missed the restore and is excluded from the cluster; restore again while it"
                  + " is running, or wipe the datanode with '%s'")
              .formatted(node, commands.apply(RemedyAction.DISCARD_ORPHAN.of(node))));
    }
    if (Boolean.TRUE.equals(report.expiryPaused())) {
      printer.line(
          "expiry is paused; repeat later changes to retention, holds, rules and the trash, and then run '%s'"
              .formatted(commands.apply(RemedyAction.RESUME_EXPIRY.of())));
    }
    if (!report.suspendedKeys().isEmpty()) {
      printer.line(
          ("%d S3 access keys are suspended because they may have been revoked after the"
                  + " backup; see '%s', and confirm or revoke each")
              .formatted(
                  report.suspendedKeys().size(),
                  commands.apply(RemedyAction.LIST_ACCESS_KEYS.of())));
    }
  }
}
