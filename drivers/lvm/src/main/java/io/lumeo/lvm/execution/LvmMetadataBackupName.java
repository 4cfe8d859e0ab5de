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
public record LvmMetadataBackupName(String group, long sequence, String reason, PlanId plan) {
  private static final String SUFFIX = ".vg";
  private static final Pattern PATTERN =
      Pattern.compile("(.+)\\.([0-9]{8,})\\.([a-z-]+)\\.([0-9A-Z]{26})\\.vg");

  static Optional<LvmMetadataBackupName> parse(String fileName) {
    var found = PATTERN.matcher(fileName);
    if (!found.matches() || !PlanId.isValid(found.group(4)) || found.group(2).length() > 18) {
      return Optional.empty();
    }
    return Optional.of(
        new LvmMetadataBackupName(
            found.group(1),
            Long.parseLong(found.group(2)),
            found.group(3),
            new PlanId(found.group(4))));
  }

  public String fileName() {
    return "%s.%08d.%s.%s%s".formatted(group, sequence, reason, plan, SUFFIX);
  }

  /// File name of the accompanying pool metadata dump, which is never removed automatically.
  public String dumpFileName() {
    return "%s.%08d.%s.%s.xml".formatted(group, sequence, reason, plan);
  }

  /// The backups of `group` that are neither among the newest `kept` nor younger than `days`. Files
  /// with other names are ignored.
  static List<String> expired(
      List<String> fileNames, String group, int kept, int days, Instant now) {
    var backups = new ArrayList<LvmMetadataBackupName>();
    for (var name : fileNames) {
      parse(name).filter(backup -> backup.group().equals(group)).ifPresent(backups::add);
    }
    backups.sort(
        Comparator.comparing((LvmMetadataBackupName backup) -> backup.plan().text()).reversed());
    var cutoff = now.minus(Duration.ofDays(days));
    return backups.stream()
        .skip(kept)
        .filter(backup -> backup.plan().timestamp().isBefore(cutoff))
        .map(LvmMetadataBackupName::fileName)
        .toList();
  }
}
