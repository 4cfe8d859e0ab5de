package io.lumeo.cli.cluster;

import io.lumeo.cli.ResultPrinter;
import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.cluster.driver.NodeView;
import io.lumeo.cluster.driver.TierReport;
import io.lumeo.cluster.driver.TierReport.VolumeTierShare;
import io.lumeo.cluster.protocol.status.DatanodeStatus.DiskStatus;
import io.lumeo.cluster.protocol.status.DatanodeStatus.TierUsage;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.ProblemView;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.ToLongFunction;

/// Formats the content of a cluster's performance tiers as text.
final class TierReportFormatter {
  private record NodeDisk(String node, DiskStatus disk) {}

  private static final List<Column<NodeDisk>> DISKS =
      List.of(
          Column.text("NODE", NodeDisk::node),
          Column.text("DISK", row -> row.disk.name()),
          Column.text("TIER", row -> row.disk.performance() ? "performance" : "capacity"),
          Column.number("SIZE", row -> HumanFormat.bytes(row.disk.capacityBytes())),
          Column.number("USED", row -> HumanFormat.bytes(row.disk.usedBytes())),
          Column.text("STATE", row -> state(row.disk)));

  private static final List<Column<NodeView>> TIERS =
      List.of(
          Column.text("PERFORMANCE TIER", NodeView::name),
          size("VALID", TierUsage::validBytes),
          size("THIN", TierUsage::thinUsedBytes),
          size("PINNED", TierUsage::thickUsedBytes),
          size("RESERVED", TierUsage::thickReservedBytes),
          Column.text("THROTTLED", node -> node.throttled() ? "yes" : "no"));

  private static final List<Column<VolumeTierShare>> VOLUMES =
      List.of(
          Column.text("VOLUME", VolumeTierShare::name),
          Column.number("IN THE TIER", volume -> HumanFormat.bytes(volume.performanceBytes())),
          Column.number("ALL REPLICAS", volume -> HumanFormat.bytes(volume.totalBytes())),
          Column.number(
              "SHARE",
              volume ->
                  Math.round(100.0 * volume.performanceBytes() / Math.max(1, volume.totalBytes()))
                      + "%"),
          Column.text("PINNED", volume -> volume.pinned() ? "yes" : "no"));

  private TierReportFormatter() {}

  static void print(TierReport report, ResultPrinter printer) {
    printer.table(
        report.datanodes().stream()
            .flatMap(node -> node.disks().stream().map(disk -> new NodeDisk(node.name(), disk)))
            .toList(),
        DISKS);
    printer.line("");
    var tiered =
        report.datanodes().stream().filter(node -> node.performanceTier() != null).toList();
    if (tiered.isEmpty()) {
      printer.line(
          "No datanode has a performance tier. To create one, add a disk with 'performance: true'"
              + " to a datanode's configuration.");
      return;
    }
    printer.table(tiered, TIERS);
    printer.line(
        "VALID is the capacity of working fast disks, and THIN is data that is not pinned.");
    if (!report.volumes().isEmpty()) {
      printer.line("");
      printer.table(report.volumes(), VOLUMES);
    }
    if (!report.throttling().isEmpty()) {
      printer.line("");
      printer.steps("Throttling:", report.throttling().stream().map(ProblemView::message).toList());
    }
  }

  /// The totals of all performance tiers in one line; empty if there is none.
  static Optional<String> summary(List<NodeView> nodes) {
    var tiers = nodes.stream().map(NodeView::performanceTier).filter(Objects::nonNull).toList();
    return tiers.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "%s valid, %s thin, %s pinned of %s reserved"
                .formatted(
                    total(tiers, TierUsage::validBytes),
                    total(tiers, TierUsage::thinUsedBytes),
                    total(tiers, TierUsage::thickUsedBytes),
                    total(tiers, TierUsage::thickReservedBytes)));
  }

  private static String total(List<TierUsage> tiers, ToLongFunction<TierUsage> figure) {
    return HumanFormat.bytes(tiers.stream().mapToLong(figure).sum());
  }

  private static Column<NodeView> size(String title, ToLongFunction<TierUsage> figure) {
    return Column.number(
        title,
        node ->
            HumanFormat.bytes(figure.applyAsLong(Objects.requireNonNull(node.performanceTier()))));
  }

  private static String state(DiskStatus disk) {
    if (disk.failure() == null) {
      return "online";
    }
    return disk.isOutOfSpace() ? "file system full" : "failed";
  }
}
