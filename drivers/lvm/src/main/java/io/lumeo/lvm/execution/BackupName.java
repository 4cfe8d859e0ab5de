package io.lumeo.lvm.execution;

import io.lumeo.storage.plan.PlanId;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/// File name of a volume group's metadata backup: group, sequence number, reason and plan id. The
/// backup directory thus needs no index.
public record BackupName(String group, long sequence, String reason, PlanId plan) {
  private static final String ENDING = ".vg";
  private static final Pattern FORM =
      Pattern.compile("(.+)\\.([0-9]{8,})\\.([a-z-]+)\\.([0-9A-Z]{26})\\.vg");

  static Optional<BackupName> parse(String fileName) {
    var found = FORM.matcher(fileName);
    if (!found.matches() || !PlanId.isValid(found.group(4)) || found.group(2).length() > 18) {
      return Optional.empty();
    }
    return Optional.of(
        new BackupName(
            found.group(1),
            Long.parseLong(found.group(2)),
            found.group(3),
            new PlanId(found.group(4))));
  }

  public String fileName() {
    return "%s.%08d.%s.%s%s".formatted(group, sequence, reason, plan, ENDING);
  }

  /// File name of the accompanying pool metadata dump, which is never removed automatically.
  public String dumpFileName() {
    return "%s.%08d.%s.%s.xml".formatted(group, sequence, reason, plan);
  }

  /// The backups of `group` that are neither among the newest `kept` nor younger than `days`. Files
  /// with other names are ignored.
  static List<String> expired(
      List<String> fileNames, String group, int kept, int days, Instant now) {
    var ours = new ArrayList<BackupName>();
    for (var name : fileNames) {
      parse(name).filter(backup -> backup.group().equals(group)).ifPresent(ours::add);
    }
    ours.sort(Comparator.comparing((BackupName backup) -> backup.plan().text()).reversed());
    var horizon = now.minus(Duration.ofDays(days));
    return ours.stream()
        .skip(kept)
        .filter(backup -> backup.plan().timestamp().isBefore(horizon))
        .map(BackupName::fileName)
        .toList();
  }
}
