package io.lumeo.reports;

import io.lumeo.alerts.Quantity;
import io.lumeo.alerts.Status;
import io.lumeo.storage.Health;
import io.lumeo.storage.Usage;
import io.lumeo.storage.Volume;
import io.lumeo.storage.Words;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The wording shared by HTML and Markdown reports.
final class Phrases {
  private static final DateTimeFormatter MINUTE = DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm");
  private static final DateTimeFormatter DATE = DateTimeFormatter.ofPattern("yyyy-MM-dd");
  static final String NONE = "–";

  private final ZoneId zone;

  Phrases(ZoneId zone) {
    this.zone = zone;
  }

  String time(@Nullable Instant at) {
    return at == null ? NONE : MINUTE.format(at.atZone(zone));
  }

  /// `2026-03-01 12:00 on backup`.
  String copies(List<PolicyReport.Copies> copies) {
    return copies.isEmpty()
        ? NONE
        : copies.stream()
            .map(copy ->
                copy.upTo() == null
                    ? "nothing yet on " + copy.host()
                    : "%s on %s".formatted(time(copy.upTo()), copy.host()))
            .collect(Collectors.joining(", "));
  }

  String date(@Nullable Instant at) {
    return at == null ? NONE : DATE.format(at.atZone(zone));
  }

  static String use(@Nullable Usage usage) {
    return usage == null
        ? NONE
        : "%s of %s (%s)"
            .formatted(
                Words.roughBytes(usage.usedBytes()),
                Words.roughBytes(usage.sizeBytes()),
                Quantity.RATIO.text(usage.ratio()));
  }

  static String perDay(double bytes) {
    return (bytes < 0 ? "−" : "+") + Words.roughBytes(Math.abs(bytes)) + " a day";
  }

  /// When something is full, from the earliest to the latest it may be.
  String full(Growth.Full full) {
    var late = full.late() == null ? "later than can be foreseen" : date(full.late());
    var middle = full.middle() == null ? "" : ", most likely around " + date(full.middle());
    return "%s between %s and %s%s".formatted(full.what(), date(full.early()), late, middle);
  }

  static final String PLANS =
      "How large each pool must be to suffice in nine of ten cases, with a fifth of all that fills"
          + " in it free.";

  static final String MEASURED = "What lumeo tune found, on scratch volumes of the same disks.";

  /// The titles of the table of plans.
  static List<String> planTitles(List<CapacityPlan> plans) {
    var titles = new ArrayList<>(List.of("Host", "Pool", "Has"));
    plans.getFirst().needs().forEach(need -> titles.add("In %d months".formatted(need.months())));
    return titles;
  }

  /// A row of it.
  static List<String> plan(CapacityPlan plan) {
    var row = new ArrayList<String>();
    row.add(plan.host().isEmpty() ? "all" : plan.host());
    row.add(plan.group().isEmpty() ? "all" : plan.group());
    row.add(
        Words.roughBytes(plan.haveBytes())
            + (plan.unknown() == 0
                ? ""
                : " (%d of its parts too new to foresee)".formatted(plan.unknown())));
    plan.needs()
        .forEach(need ->
            row.add(
                need.missingBytes() == 0
                    ? Words.roughBytes(need.bytes())
                    : "%s: buy %s"
                        .formatted(
                            Words.roughBytes(need.bytes()),
                            Words.roughBytes(need.missingBytes()))));
    return row;
  }

  static final List<String> MEASURED_TITLES = List.of("Study", "Machine", "With", "Found", "When");

  List<String> measured(Measured one) {
    return List.of(one.study(), one.machine(), one.with(), one.figures(), date(one.at()));
  }

  static String kind(Volume.Kind kind) {
    return switch (kind) {
      case THICK -> "thick";
      case THIN -> "thin";
      case CLASSIC_SNAPSHOT -> "classic snapshot";
      case THIN_SNAPSHOT -> "thin snapshot";
      case OTHER -> "other";
    };
  }

  /// What a reader sees of a health: its reason if it is not well, else the status by its alerts.
  static String health(Health health, Status status) {
    var word =
        (health.isOk() ? status.name() : health.state().name())
            .toLowerCase(Locale.ROOT)
            .replace('_', ' ');
    return health.reason().isEmpty() ? word : word + ": " + health.reason();
  }

  String unreachable(HostReport host) {
    return host.seenAt() == null
        ? "It has never answered."
        : "It does not answer. What follows was seen %s.".formatted(time(host.seenAt()));
  }

  String period(ReportData data) {
    return "From %s to %s, made %s (%s)."
        .formatted(time(data.from()), time(data.until()), time(data.madeAt()), zone);
  }
}
