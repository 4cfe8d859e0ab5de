package io.lumeo.cli.cluster;

import io.lumeo.cli.ResultPrinter;
import io.lumeo.cli.ResultPrinter.Column;
import io.lumeo.cluster.driver.ClusterView;
import io.lumeo.cluster.driver.ExtentView;
import io.lumeo.cluster.driver.NodeView;
import io.lumeo.cluster.driver.ScrubView;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.ProblemView;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Formats cluster status as text.
final class ClusterStatusFormatter {
  static final List<Column<NodeView>> NODES =
      List.of(
          Column.text("NODE", NodeView::name),
          Column.text("ROLE", node -> JsonRecordMapper.enumName(node.role())),
          Column.text("STATE", ClusterStatusFormatter::state),
          Column.text("ADDRESS", NodeView::address),
          Column.text("ZONE", NodeView::zone),
          Column.<NodeView>text("HOST", NodeView::host).ifWide(),
          Column.number("RAW SIZE", node -> size(node, ClusterStatus.SpaceUsage::validBytes)),
          Column.number("ALLOCATED", ClusterStatusFormatter::allocated),
          Column.<NodeView>number(
                  "ON DISK", node -> size(node, ClusterStatus.SpaceUsage::usedBytes))
              .ifWide(),
          Column.number("EXTENTS", NodeView::extents),
          Column.number("VOLUMES", NodeView::volumes),
          Column.<NodeView>text("VERSION", NodeView::version).ifWide(),
          Column.<NodeView>text("URI", NodeView::uri).ifWide());

  static final List<Column<ExtentView>> EXTENTS =
      List.of(
          Column.number("SLOT", ExtentView::slot),
          Column.number("EXTENT", ExtentView::pid),
          Column.number("ORIGIN", ExtentView::origin),
          Column.number("GENERATION", ExtentView::generation),
          Column.text("PROVISION", extent -> extent.thin() ? "thin" : "thick"),
          Column.text(
              "STATE",
              extent -> extent.open() ? "open" : extent.written() ? "closed" : "unwritten"),
          Column.number("REFERRERS", ExtentView::referrers),
          Column.number("COST", extent -> HumanFormat.bytes(extent.costBytes())),
          Column.text("REPLICAS", ClusterStatusFormatter::replicas));

  static final List<Column<ScrubView>> SCRUBS =
      List.of(
          Column.text("NODE", ScrubView::node),
          Column.text("SCRUB", scrub -> scrub.running() ? "running" : "idle"),
          Column.number("CHECKED", scrub -> HumanFormat.bytes(scrub.checkedBytes())),
          Column.number("DAMAGED BLOCKS", ScrubView::damagedBlocks));

  private ClusterStatusFormatter() {}

  static void status(ClusterView cluster, ResultPrinter printer) {
    printer.line("health:   " + health(cluster));
    printer.line(
        "masters:  "
            + (cluster.leader() == null
                ? "no leader"
                : "%s is the leader, term %d".formatted(cluster.leader(), cluster.term())));
    var pool = cluster.poolSpace();
    printer.line(
        "space:    %s used, %s reserved, %s free of %s (%s full), at replicas=%d"
            .formatted(
                HumanFormat.bytes(pool.usedBytes()),
                HumanFormat.bytes(pool.reservedBytes()),
                HumanFormat.bytes(pool.freeBytes()),
                HumanFormat.bytes(pool.capacityBytes()),
                HumanFormat.percent(pool.fullRatio()),
                cluster.usable().replicas()));
    printer.line("raw:      " + space(cluster.space()));
    TierReportFormatter.summary(cluster.nodes())
        .ifPresent(line -> printer.line("fast:     " + line));
    printer.line("extents:  " + repairSummary(cluster));
    versions(cluster).ifPresent(line -> printer.line("version:  " + line));
    for (var node : cluster.nodes()) {
      if (node.s3() != null) {
        printer.line("s3:       %s (%s)".formatted(node.s3(), node.name()));
      }
    }
    printer.line("");
    printer.table(cluster.nodes(), NODES);
    if (!cluster.problems().isEmpty()) {
      printer.line("");
      printer.steps(
          "Action required:", cluster.problems().stream().map(ProblemView::message).toList());
    }
    if (!cluster.notes().isEmpty()) {
      printer.line("");
      printer.steps("Notes:", cluster.notes().stream().map(ProblemView::message).toList());
    }
  }

  private static String health(ClusterView cluster) {
    return JsonRecordMapper.enumName(cluster.health())
        + (cluster.healthReason().isEmpty() ? "" : ": " + cluster.healthReason());
  }

  /// The replicas of a datanode that is down count until it returns and deletes them, or is
  /// removed.
  private static @Nullable String allocated(NodeView node) {
    var size = size(node, ClusterStatus.SpaceUsage::allocatedBytes);
    var space = node.space();
    boolean leftOver =
        node.state() == NodeView.State.DOWN
            && Objects.equals(node.extents(), 0)
            && space != null
            && space.allocatedBytes() > 0;
    return leftOver ? size + " of old replicas" : size;
  }

  /// The common version, or each version with its nodes.
  private static Optional<String> versions(ClusterView cluster) {
    var nodes = new TreeMap<String, List<String>>();
    for (var node : cluster.nodes()) {
      if (node.version() != null) {
        nodes.computeIfAbsent(node.version(), _ -> new ArrayList<>()).add(node.name());
      }
    }
    if (nodes.size() < 2) {
      return nodes.keySet().stream().findFirst();
    }
    return Optional.of(
        nodes.entrySet().stream()
            .map(each -> each.getKey() + " on " + String.join(", ", each.getValue()))
            .collect(Collectors.joining("; ", "mixed: ", "")));
  }

  static String space(ClusterStatus.SpaceUsage space) {
    return "%s of %s allocated"
            .formatted(
                HumanFormat.bytes(space.allocatedBytes()), HumanFormat.bytes(space.validBytes()))
        + unlessZero(space.promisedBytes(), ", %s promised to thick volumes")
        + ", %s on disk, %s of headroom for repair"
            .formatted(
                HumanFormat.bytes(space.usedBytes()), HumanFormat.bytes(space.reserveBytes()))
        + unlessZero(space.failedBytes(), ", %s failed");
  }

  private static String unlessZero(long bytes, String clause) {
    return bytes == 0 ? "" : clause.replace("%s", HumanFormat.bytes(bytes));
  }

  static String repairSummary(ClusterView cluster) {
    var healing = cluster.healing();
    return "%d total, %d degraded, %d unavailable, %d damaged"
            .formatted(
                healing.extents(), healing.degraded(), healing.unavailable(), healing.damaged())
        + (healing.repairedReplicas() == 0
            ? ""
            : "; %s repaired".formatted(HumanFormat.count(healing.repairedReplicas(), "replica")))
        + (cluster.rebalancing() ? "; rebalancing" : "")
        + ClusterProgressPoller.activity(cluster)
        + unlessZero(cluster.repairBytesPerSecond(), "; repair is limited to %s a second");
  }

  private static String state(NodeView node) {
    var mode = node.mode();
    return JsonRecordMapper.enumName(node.state())
        + (node.leader() ? ", leader" : "")
        + (mode == null || mode == NodeMode.IN_SERVICE
            ? ""
            : ", " + JsonRecordMapper.enumName(mode))
        + (node.asyncWal() ? ", async WAL" : "")
        + (node.throttled() ? ", throttled" : "")
        + (node.disks().stream().anyMatch(disk -> disk.failure() != null && !disk.isOutOfSpace())
            ? ", disk failed"
            : "")
        + (node.disks().stream().anyMatch(disk -> disk.isOutOfSpace()) ? ", file system full" : "");
  }

  private static @Nullable String size(
      NodeView node, ToLongFunction<ClusterStatus.SpaceUsage> figure) {
    var space = node.space();
    return space == null ? null : HumanFormat.bytes(figure.applyAsLong(space));
  }

  private static String replicas(ExtentView extent) {
    return String.join(
        " ", extent.located().stream().map(node -> node + remark(extent, node)).toList());
  }

  private static String remark(ExtentView extent, String node) {
    if (extent.generation() == 0 || extent.alive().contains(node)) {
      return "";
    }
    return extent.current().contains(node) ? "(down)" : "(behind)";
  }
}
