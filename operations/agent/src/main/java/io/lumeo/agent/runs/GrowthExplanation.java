package io.lumeo.agent.runs;

import io.lumeo.policies.GrowthDecision;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

/// A readable explanation of the growth decision for one object.
///
/// @param object the display name
/// @param decision `nothing`, `grow`, `add-devices`, `blocked` or `delegated`
/// @param hints suggestions or obstacles
public record GrowthExplanation(
    String host, String object, String decision, String reason, List<String> hints) {

  /// Decides as [AutoExtendRun] does.
  public static GrowthExplanation of(String host, AutoExtendCandidate item, Instant now) {
    var decision = item.decide(now);
    return new GrowthExplanation(
        host, item.name(), kind(decision), decision.reason(), hints(decision));
  }

  private static List<String> hints(GrowthDecision decision) {
    return switch (decision) {
      case GrowthDecision.Blocked blocked -> blocked.suggestions();
      case GrowthDecision.Delegated delegated ->
          Stream.concat(delegated.warnings().stream(), delegated.exceededLimits().stream())
              .toList();
      case GrowthDecision.AddDevices add -> add.devices();
      case GrowthDecision.NoAction _, GrowthDecision.Grow _ -> List.of();
    };
  }

  private static String kind(GrowthDecision decision) {
    return switch (decision) {
      case GrowthDecision.NoAction _ -> "nothing";
      case GrowthDecision.Grow _ -> "grow";
      case GrowthDecision.AddDevices _ -> "add-devices";
      case GrowthDecision.Blocked _ -> "blocked";
      case GrowthDecision.Delegated _ -> "delegated";
    };
  }
}
