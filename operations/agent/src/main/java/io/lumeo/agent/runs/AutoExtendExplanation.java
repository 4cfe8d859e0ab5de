package io.lumeo.agent.runs;

import io.lumeo.common.text.HumanFormat;
import io.lumeo.policies.AutoExtendDecision;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// A readable explanation of the growth decision for one object.
///
/// @param object the display name
/// @param decision `nothing`, `grow`, `add-devices`, `blocked` or `delegated`
/// @param hints suggestions or obstacles
public record AutoExtendExplanation(
    String host, String object, String decision, String reason, List<String> hints) {

  /// Decides as [AutoExtendRun] does.
  public static AutoExtendExplanation of(String host, AutoExtendCandidate item, Instant now) {
    var decision = item.decide(now);
    return new AutoExtendExplanation(
        host, item.name(), kind(decision), decision.reason(), hints(decision));
  }

  /// Explains a pool's own auto-extend setting; empty if it has none that is active.
  public static Optional<AutoExtendExplanation> ofOwnRule(Inventory inventory, Pool pool) {
    var rule = pool.autoExtend();
    if (rule == null || !rule.monitored()) {
      return Optional.empty();
    }
    var maximum = rule.maximumBytes();
    var reason =
        "the pool extends itself by about %d %% when it is %d %% full%s"
            .formatted(
                rule.stepPercent(),
                rule.thresholdPercent(),
                maximum == null ? "" : ", up to " + HumanFormat.bytes(maximum));
    return Optional.of(
        new AutoExtendExplanation(
            inventory.system(), inventory.nameOf(pool), "delegated", reason, List.of()));
  }

  private static List<String> hints(AutoExtendDecision decision) {
    return switch (decision) {
      case AutoExtendDecision.Blocked blocked -> blocked.suggestions();
      case AutoExtendDecision.Delegated delegated ->
          Stream.concat(delegated.warnings().stream(), delegated.exceededLimits().stream())
              .toList();
      case AutoExtendDecision.AddDevices add -> add.devices();
      case AutoExtendDecision.NoAction _, AutoExtendDecision.Grow _ -> List.of();
    };
  }

  private static String kind(AutoExtendDecision decision) {
    return switch (decision) {
      case AutoExtendDecision.NoAction _ -> "nothing";
      case AutoExtendDecision.Grow _ -> "grow";
      case AutoExtendDecision.AddDevices _ -> "add-devices";
      case AutoExtendDecision.Blocked _ -> "blocked";
      case AutoExtendDecision.Delegated _ -> "delegated";
    };
  }
}
