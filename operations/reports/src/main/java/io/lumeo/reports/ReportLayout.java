package io.lumeo.reports;

import static io.lumeo.reports.ReportRenderer.Text.name;
import static io.lumeo.reports.ReportRenderer.Text.plain;

import io.lumeo.alerts.DisplayedHealthStatus;
import io.lumeo.alerts.UsageThresholds;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.Severity;
import io.lumeo.reports.ReportRenderer.Chart;
import io.lumeo.reports.ReportRenderer.Figure;
import io.lumeo.reports.ReportRenderer.Style;
import io.lumeo.reports.ReportRenderer.Text;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.health.HealthStatus;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The sections of a report and their wording, the same for every format.
final class ReportLayout {
  private static final DateTimeFormatter MINUTE = DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm");
  private static final String NONE = "–";

  private final ReportData data;
  private final ReportRenderer page;

  ReportLayout(ReportData data, ReportRenderer page) {
    this.data = data;
    this.page = page;
  }

  void write() {
    page.heading(1, data.title());
    remark(
        "From %s to %s, generated %s (%s)."
            .formatted(time(data.from()), time(data.until()), time(data.createdAt()), data.zone()));
    summary();
    problems();
    forecasts();
    capacityPlans();
    page.heading(2, "Systems");
    data.hostsWorstFirst().forEach(this::host);
    measurements();
    actions();
  }

  private void summary() {
    var up = data.hosts().stream().filter(HostReport::isReachable).count();
    page.summary(
        List.of(
            new Figure("%d of %d".formatted(up, data.hosts().size()), "systems reachable"),
            new Figure(count(Severity.CRITICAL), "critical"),
            new Figure(count(Severity.WARNING), "warnings"),
            firstToBeFull()));
  }

  /// Describes the most urgent pool. A pool that is too new for a forecast may still be full.
  private Figure firstToBeFull() {
    return data.pools()
        .filter(PoolReport::isFull)
        .findFirst()
        .map(pool -> new Figure("now", pool.name() + " is out of space"))
        .or(() -> withoutDate(DisplayedHealthStatus.CRITICAL))
        .or(() ->
            data.firstToBeFull().stream()
                .findFirst()
                .map(first ->
                    new Figure(date(first.full().early()), first.pool().name() + " may be full")))
        .or(() -> withoutDate(DisplayedHealthStatus.WARNING))
        .orElseGet(() ->
            new Figure(
                data.hasAllForecasts() ? "none" : "not known yet", "pools forecast to fill up"));
  }

  /// The fullest pool that is at this level and has no date.
  private Optional<Figure> withoutDate(DisplayedHealthStatus level) {
    return data.pools()
        .filter(pool -> pool.usageLevel() == level)
        .filter(pool -> pool.growth() == null || pool.growth().full() == null)
        .max(Comparator.comparingDouble(PoolReport::fullness))
        .map(pool ->
            new Figure(
                HumanFormat.percent(pool.fullness()), pool.name() + " is past its threshold"));
  }

  private String count(Severity severity) {
    return Long.toString(
        data.problems().stream().filter(concern -> concern.severity() == severity).count());
  }

  private void problems() {
    page.heading(2, data.problems().isEmpty() ? "Health" : "Action required");
    if (data.problems().isEmpty()) {
      page.paragraph(withoutAlerts());
    }
    for (var problem : data.problemsWorstFirst()) {
      page.problem(
          problem,
          problem.severity().label().toUpperCase(Locale.ROOT) + ": " + problem.title(),
          "Since " + time(problem.since()) + ".");
    }
  }

  /// An alert fires only after its condition has persisted, so a pool may be full without one.
  private Text withoutAlerts() {
    return data.pools()
        .filter(PoolReport::isFull)
        .findFirst()
        .map(pool ->
            new Text(
                "No alert is raised, but %s is out of space.".formatted(pool.name()), Style.BAD))
        .or(() ->
            data.hosts().stream()
                .filter(host -> !host.isHealthy())
                .findFirst()
                .map(host ->
                    new Text(
                        "No alert is raised, but %s is not healthy.".formatted(host.name()),
                        Style.BAD)))
        .orElseGet(() -> new Text("No action required.", Style.GOOD));
  }

  private void forecasts() {
    var filling = data.firstToBeFull();
    if (filling.isEmpty()) {
      return;
    }
    page.heading(2, "Capacity forecast");
    remark("Each pool has an 80 % probability of filling up between the two dates.");
    table(
        List.of("System", "Pool", "Full", "Growth", "Confidence"),
        filling,
        one ->
            List.of(
                name(one.host().name()),
                name(one.pool().name()),
                plain(full(one.full())),
                perDay(one.growth()),
                plain(one.growth().confidence())));
  }

  private void capacityPlans() {
    if (data.plans().isEmpty()) {
      return;
    }
    page.heading(2, "Capacity planning");
    remark(
        "Recommended size of each pool. At this size, there is a 90 % probability that 20"
            + " % of the pool stays free.");
    var titles = new ArrayList<>(List.of("System", "Pool", "Capacity"));
    for (var need : data.plans().getFirst().needs()) {
      titles.add("In %d months".formatted(need.months()));
    }
    table(titles, data.plans(), ReportLayout::capacityRow);
  }

  private static List<Text> capacityRow(CapacityPlan plan) {
    var row = new ArrayList<Text>();
    row.add(plan.host().isEmpty() ? plain("all") : name(plan.host()));
    row.add(plan.group().isEmpty() ? plain("all") : name(plan.group()));
    var unknown = " (%d of its parts too new to forecast)".formatted(plan.unknown());
    row.add(plain(HumanFormat.bytes(plan.haveBytes()) + (plan.unknown() == 0 ? "" : unknown)));
    for (var need : plan.needs()) {
      var missing = ": buy " + HumanFormat.requiredBytes(Math.round(need.missingBytes()));
      row.add(plain(HumanFormat.bytes(need.bytes()) + (need.missingBytes() == 0 ? "" : missing)));
    }
    return row;
  }

  private void host(HostReport host) {
    page.heading(3, host.name());
    if (!host.isReachable()) {
      var message =
          host.seenAt() == null
              ? "The system has never responded."
              : "The system is unreachable. The data below is from %s."
                  .formatted(time(host.seenAt()));
      page.paragraph(new Text(message, Style.BAD));
    }
    host.warnings().forEach(warning -> page.paragraph(new Text(warning, Style.WARN)));
    pools(host.pools());
    if (!host.policies().isEmpty()) {
      policies(host.policies());
    }
    if (!host.notes().isEmpty()) {
      page.heading(4, "Notes");
      host.notes().forEach(note -> page.paragraph(plain(note)));
    }
    if (!host.volumes().isEmpty()) {
      page.heading(4, "Volumes and snapshots");
      table(
          List.of("Volume", "Kind", "Size", "Used", "Reserved", "File system", "Health"),
          host.volumes(),
          ReportLayout::volume);
    }
  }

  private void pools(List<PoolReport> pools) {
    table(
        List.of(
            "Pool",
            "Kind",
            "Capacity",
            "Used",
            "Reserved",
            "Free",
            "Full",
            "Metadata",
            "Growth",
            "Health"),
        pools,
        pool ->
            List.of(
                name(pool.name()),
                plain(pool.kind()),
                size(pool.data().capacityBytes()),
                size(pool.data().usedBytes()),
                size(pool.data().reservedBytes()),
                size(pool.data().freeBytes()),
                fullness(pool.data().fullRatio(), pool.dataThresholds()),
                bar("", pool.metadata(), pool.metadataThresholds()),
                perDay(pool.growth()),
                health(pool.health(), pool.status())));
    var charts = new ArrayList<Chart>();
    for (var pool : pools) {
      var growth = pool.growth();
      if (growth != null) {
        charts.add(
            new Chart(
                pool.name(),
                growth,
                outlook(growth),
                "Confidence: %s. %s".formatted(growth.confidence(), growth.basis())));
      }
    }
    page.charts(charts);
  }

  private String outlook(PoolUsageTrend growth) {
    if (growth.full() != null) {
      return full(growth.full());
    }
    return growth.forecast().isEmpty() ? "no forecast yet" : "not forecast to fill up";
  }

  private void policies(List<PolicyReport> policies) {
    page.heading(4, "Policies");
    table(
        List.of("Policy", "Last success", "Last verified", "Copied up to", "Snapshots"),
        policies,
        policy ->
            List.of(
                name(policy.name()),
                policy.isOverdue()
                    ? new Text(time(policy.lastSuccess()) + " (overdue)", Style.BAD)
                    : new Text(time(policy.lastSuccess()), Style.GOOD),
                plain(time(policy.lastVerified())),
                plain(copies(policy.copies())),
                plain(Integer.toString(policy.snapshots()))));
    for (var policy : policies) {
      if (!policy.verdicts().isEmpty()) {
        page.heading(4, policy.title());
        table(
            List.of("Snapshot", "Retention", "Reason"),
            policy.verdicts(),
            one -> List.of(name(one.snapshot()), plain(one.label()), plain(one.reason())));
      }
    }
  }

  private static List<Text> volume(VolumeReport volume) {
    return List.of(
        name(volume.name()),
        plain(volume.kind().name().toLowerCase(Locale.ROOT).replace('_', ' ')),
        size(volume.sizeBytes()),
        volume.store() == null
            ? size(volume.space().usedBytes())
            : bar("", volume.store(), volume.thresholds()),
        size(volume.space().reservedBytes()),
        bar(
            volume.mountPoint() == null ? "" : volume.mountPoint() + ": ",
            volume.fileSystem(),
            volume.thresholds()),
        health(volume.health(), volume.status()));
  }

  private void measurements() {
    if (data.benchmarks().isEmpty()) {
      return;
    }
    page.heading(2, "Benchmark results");
    remark("Measured on scratch volumes on the same disks.");
    table(
        List.of("Benchmark", "Machine", "Parameters", "Results", "Date"),
        data.benchmarks(),
        one ->
            List.of(
                name(one.benchmark()),
                name(one.machine()),
                name(one.parameters()),
                name(one.figures()),
                plain(date(one.at()))));
  }

  private void actions() {
    page.heading(2, "Activity");
    if (data.actions().isEmpty()) {
      remark("No activity in this period.");
    }
    table(
        List.of("Time", "System", "Actor", "Action", "Target", "Result", "Details"),
        data.actionsNewestFirst(),
        action ->
            List.of(
                plain(time(action.at())),
                name(action.host()),
                name(action.actor()),
                name(action.verb()),
                name(action.target()),
                plain(action.result()),
                plain(action.detail())));
  }

  private void remark(String text) {
    page.paragraph(new Text(text, Style.SOFT));
  }

  private <T> void table(List<String> titles, List<T> items, Function<T, List<Text>> row) {
    if (!items.isEmpty()) {
      page.table(titles, items.stream().map(row).toList());
    }
  }

  // --- cells

  private String time(@Nullable Instant at) {
    return at == null ? NONE : MINUTE.format(at.atZone(data.zone()));
  }

  private String date(Instant at) {
    return at.atZone(data.zone()).toLocalDate().toString();
  }

  /// `2026-03-01 12:00 on backup`.
  private String copies(List<PolicyReport.ReplicationProgress> copies) {
    return copies.isEmpty()
        ? NONE
        : copies.stream()
            .map(copy ->
                copy.upTo() == null
                    ? "nothing yet on " + copy.host()
                    : "%s on %s".formatted(time(copy.upTo()), copy.host()))
            .collect(Collectors.joining(", "));
  }

  /// Formats the range of dates on which a resource may be full.
  private String full(PoolUsageTrend.FullDateRange full) {
    var late = full.late() == null ? "beyond the forecast horizon" : date(full.late());
    var middle = full.middle() == null ? "" : ", most likely around " + date(full.middle());
    return "%s between %s and %s%s".formatted(full.resource(), date(full.early()), late, middle);
  }

  private static Text perDay(@Nullable PoolUsageTrend growth) {
    if (growth == null) {
      return plain(NONE);
    }
    var bytes = growth.bytesPerDay();
    return plain((bytes < 0 ? "−" : "+") + HumanFormat.bytes(Math.abs(bytes)) + " a day");
  }

  private static Text size(@Nullable Long bytes) {
    return plain(bytes == null ? NONE : HumanFormat.bytes(bytes));
  }

  private static Text fullness(double ratio, UsageThresholds thresholds) {
    return new Text(HumanFormat.percent(ratio), Style.of(thresholds.status(ratio)), ratio);
  }

  private static Text bar(String label, @Nullable SpaceUsage usage, UsageThresholds thresholds) {
    return usage == null
        ? plain(label + NONE)
        : new Text(label + use(usage), Style.of(thresholds.status(usage.ratio())), usage.ratio());
  }

  private static String use(SpaceUsage usage) {
    return "%s of %s (%s)"
        .formatted(
            HumanFormat.bytes(usage.usedBytes()),
            HumanFormat.bytes(usage.sizeBytes()),
            HumanFormat.percent(usage.ratio()));
  }

  /// The reason if the health is bad, else the status by the alerts.
  private static Text health(HealthStatus health, DisplayedHealthStatus status) {
    var word =
        (health.isOk() ? status.name() : health.state().name())
            .toLowerCase(Locale.ROOT)
            .replace('_', ' ');
    return new Text(
        health.message().isEmpty() ? word : word + ": " + health.reason(),
        status == DisplayedHealthStatus.OK && !health.isOk() ? Style.WARN : Style.of(status));
  }
}
