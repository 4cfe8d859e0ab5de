package io.lumeo.service.policy;

import io.lumeo.agent.runs.ResolvedPolicy;
import io.lumeo.agent.runs.SnapshotCopyStatus;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.configuration.settings.BackupSettings;
import io.lumeo.configuration.settings.CommandHook;
import io.lumeo.configuration.settings.PolicySettings;
import io.lumeo.configuration.settings.SnapshotVerificationSettings;
import io.lumeo.policies.MinFreeSpaceRule;
import io.lumeo.policies.SizeOrPercent;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/// Formats the parts of a policy as text.
final class PolicyFormatter {
  private PolicyFormatter() {}

  /// `10 %, else delete-oldest`.
  static String minimumFree(MinFreeSpaceRule rule) {
    return "%s, else %s".formatted(amount(rule.free()), JsonRecordMapper.enumName(rule.action()));
  }

  private static String amount(SizeOrPercent amount) {
    return switch (amount) {
      case SizeOrPercent.Bytes(var bytes) -> HumanFormat.flooredBytes(bytes);
      case SizeOrPercent.Percent(var percent) -> percent + " %";
    };
  }

  /// `7 daily`, `the last 3`, `never fewer than 2`.
  static List<String> retentionRules(ResolvedPolicy resolved) {
    var retentionRules = new ArrayList<String>();
    resolved
        .retention()
        .buckets()
        .forEach((bucket, count) -> retentionRules.add(count + " " + bucket));
    if (resolved.retention().last() > 0) {
      retentionRules.add("the last " + resolved.retention().last());
    }
    if (resolved.retention().within() != null) {
      retentionRules.add("all younger than " + resolved.retention().within());
    }
    retentionRules.add("never fewer than " + resolved.retention().minimum());
    return retentionRules;
  }

  /// `before: /usr/bin/x`, without arguments, which may hold a secret.
  static List<String> hooks(PolicySettings settings) {
    var lines = new ArrayList<String>();
    settings.before().forEach(hook -> lines.add("before: " + program(hook)));
    settings.domain().ifPresent(domain -> lines.add("freeze: domain " + domain.name()));
    settings.after().forEach(hook -> lines.add("after: " + program(hook)));
    return lines;
  }

  private static String program(CommandHook hook) {
    return hook.command().getFirst();
  }

  /// `30 4 * * 0 UTC, 1 sentinels`.
  static String verification(SnapshotVerificationSettings settings) {
    return "%s %s, %d required files%s"
        .formatted(
            settings.timetable().schedule(),
            settings.timetable().zone(),
            settings.sentinels().size(),
            settings.manifest().map(file -> ", manifest " + file).orElse(""));
  }

  /// `offsite: s3://backups/host1, after each snapshot`.
  static String backups(BackupSettings settings) {
    return "%s: %s, %s"
        .formatted(
            settings.name(),
            settings.repository(),
            settings.schedule().orElse("after each snapshot"));
  }

  /// `backup vg1/copies: alpha up to 2026-03-01T12:00:00Z`, one for each host that has copies.
  static List<String> copies(PolicySettings policy, List<SnapshotCopyStatus> statuses) {
    return policy.copies().stream()
        .map(copies -> {
          var upTo =
              statuses.stream()
                  .filter(status -> status.copies().equals(copies))
                  .map(status ->
                      status.from()
                          + (status.upTo() == null
                              ? " nothing yet"
                              : " up to " + status.upTo().truncatedTo(ChronoUnit.SECONDS)))
                  .collect(Collectors.joining(", "));
          var place = copies.to() + copies.pool().map(pool -> " " + pool).orElse("");
          return place + ": " + (upTo.isEmpty() ? "nothing yet" : upTo);
        })
        .toList();
  }
}
