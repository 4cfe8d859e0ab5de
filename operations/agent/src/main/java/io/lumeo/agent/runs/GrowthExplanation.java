package io.lumeo.agent.runs;

import io.lumeo.policies.GrowthDecision;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

/// The growth decision for one object, in words.
///
/// @param object as people name it
/// @param decision `nothing`, `grow`, `add-devices`, `blocked` or `delegated`
/// @param hints what would help, or is in the way
public record GrowthExplanation(
    String host, String object, String decision, String reason, List<String> hints) {

  /// Decides as [GrowthRun] does.
  public static GrowthExplanation of(String host, GrowthItem item, Instant now) {
    var decision = item.decide(now);
    return new GrowthExplanation(
        host, item.name(), kind(decision), decision.reason(), hints(decision));
  }

  private static List<String> hints(GrowthDecision decision) {
    return switch (decision) {
      case GrowthDecision.Blocked blocked -> blocked.help();
      case GrowthDecision.Delegated delegated ->
          Stream.concat(delegated.warnings().stream(), delegated.beyond().stream()).toList();
      case GrowthDecision.AddDevices add -> add.devices();
      case GrowthDecision.Nothing _, GrowthDecision.Grow _ -> List.of();
    };
  }

  private static String kind(GrowthDecision decision) {
    return switch (decision) {
      case GrowthDecision.Nothing _ -> "nothing";
      case GrowthDecision.Grow _ -> "grow";
      case GrowthDecision.AddDevices _ -> "add-devices";
      case GrowthDecision.Blocked _ -> "blocked";
      case GrowthDecision.Delegated _ -> "delegated";
    };
  }
}
