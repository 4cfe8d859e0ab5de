package io.lumeo.service.policy;

import io.lumeo.agent.ProblemStore;
import io.lumeo.agent.runs.BackupStatus;
import io.lumeo.agent.runs.SnapshotCopyStatus;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.configuration.settings.CommandHook;
import io.lumeo.configuration.settings.PolicySettings;
import io.lumeo.configuration.settings.SnapshotVerificationSettings;
import io.lumeo.policies.MinFreeSpaceRule;
import io.lumeo.policies.SizeOrPercent;
import io.lumeo.problem.SystemLabels;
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
      case SizeOrPercent.Bytes(var bytes) -> HumanFormat.bytes(bytes);
      case SizeOrPercent.Percent(var percent) -> percent + " %";
    };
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
    return "%s %s, %s%s"
        .formatted(
            settings.timetable().schedule(),
            settings.timetable().zone(),
            HumanFormat.count(settings.sentinels().size(), "required file"),
            settings.manifest().map(file -> ", manifest " + file).orElse(""));
  }

  /// For each destination its settings, open problems and last maintenance runs, each as `offsite:
  /// TEXT`.
  static List<String> backups(
      PolicySettings policy, List<BackupStatus> statuses, SystemLabels labels) {
    var lines = new ArrayList<String>();
    for (var settings : policy.backups()) {
      var texts = new ArrayList<String>();
      texts.add(
          settings.repository().address()
              + ", "
              + settings.schedule().orElse("after each snapshot"));
      texts.add("keeps " + String.join(", ", settings.retention().describe()));
      texts.add(
          "verification %s%s"
              .formatted(
                  settings.verifySchedule(),
                  settings.drill().map(drill -> ", drill " + drill.schedule()).orElse("")));
      statuses.stream()
          .filter(status -> status.settings().equals(settings))
          .forEach(status -> texts.addAll(describe(status, labels)));
      texts.forEach(text -> lines.add(settings.name() + ": " + text));
    }
    return lines;
  }

  private static List<String> describe(BackupStatus status, SystemLabels labels) {
    var texts = new ArrayList<String>();
    for (var problem : status.problems()) {
      texts.add(
          "failing on %s since %s: %s"
              .formatted(
                  labels.of(problem.argument("host")),
                  ProblemStore.since(problem).truncatedTo(ChronoUnit.SECONDS),
                  problem.detail()));
    }
    for (var run : status.lastRuns()) {
      run.end()
          .ifPresent(end ->
              texts.add(
                  "last %s on %s at %s: %s"
                      .formatted(
                          JsonRecordMapper.enumName(run.task().kind()).replaceAll("[-_]", " "),
                          labels.of(run.host()),
                          end.at().truncatedTo(ChronoUnit.SECONDS),
                          end.detail())));
    }
    return texts;
  }

  /// `backup vg1/copies: alpha up to 2026-03-01T12:00:00Z`, one for each host that has copies.
  static List<String> copies(
      PolicySettings policy, List<SnapshotCopyStatus> statuses, SystemLabels labels) {
    return policy.copies().stream()
        .map(copies -> {
          var upTo =
              statuses.stream()
                  .filter(status -> status.copies().equals(copies))
                  .map(status ->
                      labels.of(status.from())
                          + (status.upTo() == null
                              ? " nothing yet"
                              : " up to " + status.upTo().truncatedTo(ChronoUnit.SECONDS)))
                  .collect(Collectors.joining(", "));
          var place = labels.of(copies.to()) + copies.pool().map(pool -> " " + pool).orElse("");
          return place + ": " + (upTo.isEmpty() ? "nothing yet" : upTo);
        })
        .toList();
  }
}
