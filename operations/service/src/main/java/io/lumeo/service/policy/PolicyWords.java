package io.lumeo.service.policy;

import io.lumeo.agent.runs.CopyStatus;
import io.lumeo.agent.runs.ResolvedPolicy;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.configuration.settings.Hook;
import io.lumeo.configuration.settings.PolicySettings;
import io.lumeo.configuration.settings.VerificationSettings;
import io.lumeo.policies.Amount;
import io.lumeo.policies.MinimumFree;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/// Formats the parts of a policy as text.
final class PolicyWords {
  private PolicyWords() {}

  /// `10 %, else delete-oldest`.
  static String minimumFree(MinimumFree rule) {
    return "%s, else %s".formatted(amount(rule.free()), JsonRecordMapper.enumName(rule.action()));
  }

  private static String amount(Amount amount) {
    return switch (amount) {
      case Amount.Bytes(var bytes) -> HumanFormat.flooredBytes(bytes);
      case Amount.Percent(var percent) -> percent + " %";
    };
  }

  /// `7 daily`, `the last 3`, `never fewer than 2`.
  static List<String> keeps(ResolvedPolicy terms) {
    var keeps = new ArrayList<String>();
    terms.retention().buckets().forEach((bucket, count) -> keeps.add(count + " " + bucket));
    if (terms.retention().last() > 0) {
      keeps.add("the last " + terms.retention().last());
    }
    if (terms.retention().within() != null) {
      keeps.add("all younger than " + terms.retention().within());
    }
    keeps.add("never fewer than " + terms.retention().minimum());
    return keeps;
  }

  /// `before: /usr/bin/x`, without arguments, which may hold a secret.
  static List<String> hooks(PolicySettings settings) {
    var words = new ArrayList<String>();
    settings.before().forEach(hook -> words.add("before: " + program(hook)));
    settings.after().forEach(hook -> words.add("after: " + program(hook)));
    return words;
  }

  private static String program(Hook hook) {
    return hook.command().getFirst();
  }

  /// `30 4 * * 0 UTC, 1 sentinels`.
  static String verification(VerificationSettings settings) {
    return "%s %s, %d sentinels%s"
        .formatted(
            settings.timetable().schedule(),
            settings.timetable().zone(),
            settings.sentinels().size(),
            settings.manifest().map(file -> ", manifest " + file).orElse(""));
  }

  /// `backup vg1/copies: alpha up to 2026-03-01T12:00:00Z`, one for each host that has copies.
  static List<String> copies(PolicySettings policy, List<CopyStatus> standings) {
    return policy.copies().stream()
        .map(copies -> {
          var upTo =
              standings.stream()
                  .filter(standing -> standing.copies().equals(copies))
                  .map(standing ->
                      standing.from()
                          + (standing.upTo() == null
                              ? " nothing yet"
                              : " up to " + standing.upTo().truncatedTo(ChronoUnit.SECONDS)))
                  .collect(Collectors.joining(", "));
          var place = copies.to() + copies.pool().map(pool -> " " + pool).orElse("");
          return place + ": " + (upTo.isEmpty() ? "nothing yet" : upTo);
        })
        .toList();
  }
}
