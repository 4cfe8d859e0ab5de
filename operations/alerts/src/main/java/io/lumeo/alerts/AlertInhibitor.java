package io.lumeo.alerts;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BinaryOperator;

/// Suppresses redundant alerts: if several rules detect one cause, such as a filling pool, the most
/// severe alert hides the others. As in Alertmanager, a silenced alert still inhibits.
///
/// @param rules the active rules, by name
record AlertInhibitor(Map<String, AlertRule> rules) {
  /// The rules of each cause. Of two alerts with the same severity the earlier one leads.
  private static final List<List<String>> RULES_BY_CAUSE =
      List.of(
          List.of(
              "PoolOutOfSpace",
              "PoolDiskFull",
              "PoolFillingFast",
              "PoolDataFull",
              "PoolFullSoon",
              "DiskNearlyFull",
              "PoolNotExtended",
              "SnapshotsRefused"),
          List.of("PoolMetadataFull", "PoolFullSoon metadata", "PoolMetadataFillsFirst"),
          List.of("FileSystemFillingFast", "FileSystemFull", "FileSystemFullSoon"),
          List.of(
              "SnapshotInvalid",
              "SnapshotStoreFillingFast",
              "SnapshotFull",
              "SnapshotStoreFullSoon",
              "SnapshotNotExtended"),
          List.of("GroupCannotExtend", "GroupFull"));

  /// One alert for each cause. Alerts of rules that are not in force are left out.
  List<Alert> leading(List<Alert> alerts) {
    var mostSevere =
        BinaryOperator.minBy(
            Comparator.comparingInt(this::stage)
                .thenComparing(
                    alert -> rule(alert).severity(alert.labels(), alert.level()),
                    Comparator.reverseOrder())
                .thenComparingInt(alert -> relatedRules(alert).indexOf(ruleKey(alert))));
    var leading = new LinkedHashMap<List<?>, Alert>();
    for (var alert : alerts) {
      if (rules.containsKey(alert.rule())) {
        leading.merge(cause(alert), alert, mostSevere);
      }
    }
    return List.copyOf(leading.values());
  }

  /// An alert that is about to resolve must not inhibit one whose condition still holds.
  private int stage(Alert alert) {
    return switch (alert.phase()) {
      case FIRING -> rule(alert).reached(alert.labels(), alert.value(), alert.level()) < 0 ? 1 : 0;
      case PENDING -> 2;
      case RESOLVED -> 3;
    };
  }

  private AlertRule rule(Alert alert) {
    return Objects.requireNonNull(rules.get(alert.rule()));
  }

  private static List<?> cause(Alert alert) {
    var relatedRules = relatedRules(alert);
    return relatedRules.isEmpty() || alert.subject().isEmpty()
        ? List.of(alert.rule(), alert.labels())
        : List.of(relatedRules, alert.system(), alert.subject());
  }

  private static List<String> relatedRules(Alert alert) {
    var ruleKey = ruleKey(alert);
    return RULES_BY_CAUSE.stream()
        .filter(relatedRules -> relatedRules.contains(ruleKey))
        .findFirst()
        .orElse(List.of());
  }

  private static String ruleKey(Alert alert) {
    return alert.rule() + ("metadata".equals(alert.labels().get("resource")) ? " metadata" : "");
  }
}
