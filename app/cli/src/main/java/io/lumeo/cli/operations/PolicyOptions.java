package io.lumeo.cli.operations;

import io.lumeo.block.StorageException;
import io.lumeo.configuration.PolicyChange;
import io.lumeo.configuration.settings.BackupSettings;
import io.lumeo.configuration.settings.RetentionConfigSection;
import io.lumeo.configuration.settings.SnapshotSettings;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options of `policy add` and `policy set`.
final class PolicyOptions extends ConfigEditOptions {
  @Option(names = "--hourly", description = "Take a snapshot each hour.")
  private boolean hourly;

  @Option(names = "--daily", description = "Take a snapshot each day.")
  private boolean daily;

  @Option(names = "--weekly", description = "Take a snapshot each week.")
  private boolean weekly;

  @Option(
      names = "--schedule",
      paramLabel = "WHEN",
      description = "Such as daily, 02:30, or the cron expression '*/15 8-18 * * 1-5'.")
  private @Nullable String schedule;

  @Option(
      names = "--zone",
      paramLabel = "ZONE",
      description =
          "The time zone of the schedule, such as Europe/Berlin (initially the machine's).")
  private @Nullable String zone;

  @Option(
      names = "--keep",
      paramLabel = "N",
      description =
          "Number of snapshots to keep per volume; older ones go to the trash (default: 24"
              + " hourly, 7 daily or 4 weekly).")
  private @Nullable Integer keep;

  @Option(
      names = "--per-origin",
      paramLabel = "N",
      description =
          "Maximum number of classic LVM snapshots per volume; each slows writes (initially 7).")
  private @Nullable Integer perOrigin;

  @Option(
      names = "--store",
      paramLabel = "SIZE",
      description =
          "Initial size of each classic LVM snapshot, or a percentage of its volume (initially 20%%).")
  private @Nullable String store;

  @Option(
      names = "--on-origin-growth",
      paramLabel = "ACTION",
      description =
          "Required with auto-extension of a classic LVM volume: 'delete' all its snapshots to extend it, or 'keep' them and let it fill up.")
  private SnapshotSettings.@Nullable OriginGrowth onOriginGrowth;

  @Option(
      names = "--expire-deleted",
      paramLabel = "AGE",
      description =
          "Expire the snapshots of deleted volumes at this age, such as 30d (initially never).")
  private @Nullable String expireDeleted;

  @Option(
      names = "--backup",
      paramLabel = "NAME",
      description =
          "Back up each snapshot to a repository from 'lumeo backup init'. The --keep-* options then apply only to it.")
  private List<String> backups = new ArrayList<>();

  @Option(
      names = "--keep-last",
      paramLabel = "N",
      description = "Number of latest backups to keep.")
  private @Nullable Integer keepLast;

  @Option(
      names = "--keep-hourly",
      paramLabel = "N",
      description = "Number of hourly backups to keep.")
  private @Nullable Integer keepHourly;

  @Option(
      names = "--keep-daily",
      paramLabel = "N",
      description =
          "Number of daily backups to keep (without any --keep-* option: 7 daily, 4 weekly, 12 monthly).")
  private @Nullable Integer keepDaily;

  @Option(
      names = "--keep-weekly",
      paramLabel = "N",
      description = "Number of weekly backups to keep.")
  private @Nullable Integer keepWeekly;

  @Option(
      names = "--keep-monthly",
      paramLabel = "N",
      description = "Number of monthly backups to keep.")
  private @Nullable Integer keepMonthly;

  @Option(
      names = "--keep-yearly",
      paramLabel = "N",
      description = "Number of yearly backups to keep.")
  private @Nullable Integer keepYearly;

  @Option(
      names = "--stop-backup",
      paramLabel = "NAME",
      description = "Stop backing up to a repository; its backups stay.")
  private List<String> stoppedBackups = new ArrayList<>();

  @Option(
      names = "--together",
      negatable = true,
      description =
          "Snapshot and recover the volumes at one point in time (default: if several are named).")
  private @Nullable Boolean together;

  @Option(
      names = {"-y", "--yes"},
      description = "Do not ask before existing backups get another retention.")
  boolean yes;

  /// The settings of a new policy, whose backups have only the given rules.
  PolicyChange newPolicy() throws StorageException {
    var change = change();
    return change.backupRetention().isEmpty()
        ? change
        : change.withBackupRetention(RetentionConfigSection.only(change.backupRetention()));
  }

  PolicyChange change() throws StorageException {
    var schedules =
        Stream.of(
                hourly ? "@hourly" : null,
                daily ? "@daily" : null,
                weekly ? "@weekly" : null,
                schedule)
            .filter(Objects::nonNull)
            .toList();
    if (schedules.size() > 1) {
      throw new StorageException.InvalidArgument(
          "a policy has one schedule; add a second policy for the other schedule");
    }
    if (keep != null && keep < 1) {
      throw new StorageException.InvalidArgument("--keep must be at least 1");
    }
    return new PolicyChange(
        List.of(),
        schedules.isEmpty() ? null : schedules.getFirst(),
        zone,
        null,
        keep,
        expireDeleted == null ? Map.of() : Map.of("deletedVolumes", expireDeleted),
        null,
        backups,
        stoppedBackups,
        backupRetention(),
        together,
        PolicyChange.snapshotKeys(perOrigin, store, onOriginGrowth));
  }

  /// Returns the command that turns off the rules that these options leave in effect, if there are
  /// any. A user who has turned one off knows how.
  ///
  /// @param all the backups of the policy
  Optional<Remedy> otherRulesRemedy(String policy, List<BackupSettings> all) {
    var given = backupRetention();
    var others = new LinkedHashSet<String>();
    for (var one : all) {
      if (backups.isEmpty() || backups.contains(one.name())) {
        if (one.retention().last() > 0) {
          others.add("last");
        }
        new TreeSet<>(one.retention().buckets().keySet())
            .forEach(period -> others.add(period.configKey()));
      }
    }
    others.removeAll(given.keySet());
    others.remove("quarterly"); // it has no option
    if (others.isEmpty() || given.containsValue(0)) {
      return Optional.empty();
    }
    var options = new ArrayList<String>();
    backups.forEach(name -> options.addAll(List.of("--backup", name)));
    others.forEach(rule -> options.addAll(List.of("--keep-" + rule, "0")));
    options.addAll(commandOptions());
    return Optional.of(
        RemedyAction.EDIT_POLICY
            .of(policy)
            .withOptions(options)
            .withInstruction("turn off the other rules with '{command}'"));
  }

  private Map<String, Object> backupRetention() {
    var counts = new LinkedHashMap<String, Object>();
    Optional.ofNullable(keepLast).ifPresent(count -> counts.put("last", count));
    Optional.ofNullable(keepHourly).ifPresent(count -> counts.put("hourly", count));
    Optional.ofNullable(keepDaily).ifPresent(count -> counts.put("daily", count));
    Optional.ofNullable(keepWeekly).ifPresent(count -> counts.put("weekly", count));
    Optional.ofNullable(keepMonthly).ifPresent(count -> counts.put("monthly", count));
    Optional.ofNullable(keepYearly).ifPresent(count -> counts.put("yearly", count));
    return counts;
  }
}
