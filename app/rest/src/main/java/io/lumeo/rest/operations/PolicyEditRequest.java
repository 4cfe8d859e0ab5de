package io.lumeo.rest.operations;

import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.configuration.PolicyChange;
import io.lumeo.configuration.settings.RepositorySettings;
import io.lumeo.configuration.settings.SnapshotSettings;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A request to add or change a policy. A change leaves omitted fields unchanged.
///
/// @param id the ID of a new policy; derived from its first volume by default
/// @param system the system for addresses without one; optional if there is only one
/// @param volumes addresses, UUIDs, or patterns such as `vg0/db-*`
/// @param schedule a cron expression, or `@hourly`, `@daily`, `@weekly`
/// @param keep the number of latest snapshots to keep
/// @param retention the retention counts, instead of `keep`
/// @param backups named repositories to back up to, in addition to the present ones
/// @param stoppedBackups repositories to no longer back up to; their backups stay
/// @param backupRetention the counts to change for `backups`, or for all of the policy's
///   repositories if that is empty
/// @param together whether to snapshot and recover the volumes at one point in time; the default if
///   several are named
/// @param perOrigin the maximum number of classic snapshots per volume, 1 to 64
/// @param store the initial size of a classic snapshot, such as `512M`, or `10%` of its volume
/// @param onOriginGrowth what happens to classic snapshots that prevent their volume's
///   auto-extension
public record PolicyEditRequest(
    @Nullable String id,
    @Nullable String title,
    @Nullable String system,
    List<String> volumes,
    @Nullable String schedule,
    @Nullable String zone,
    @Nullable Integer keep,
    PolicyView.@Nullable RetentionView retention,
    @Nullable Boolean paused,
    List<String> backups,
    List<String> stoppedBackups,
    PolicyView.@Nullable RetentionView backupRetention,
    @Nullable Boolean together,
    @Nullable Integer perOrigin,
    @Nullable String store,
    SnapshotSettings.@Nullable OriginGrowth onOriginGrowth) {

  public PolicyEditRequest {
    if (keep != null && retention != null) {
      throw new IllegalArgumentException("specify 'keep' or 'retention', not both");
    }
    if (!backups.stream().allMatch(name -> name.matches(RepositorySettings.NAME_PATTERN))) {
      throw new IllegalArgumentException("'backups' must list the names of repositories");
    }
    if (keep != null && keep < 1) {
      throw new IllegalArgumentException("'keep' must be at least 1");
    }
    if (Stream.of(id, title, schedule, zone)
        .anyMatch(text -> text != null && text.chars().anyMatch(Character::isISOControl))) {
      throw new IllegalArgumentException("policy fields must not contain control characters");
    }
  }

  PolicyChange change() {
    var backupCounts = counts(backupRetention);
    backupCounts.remove("deletedVolumes", "never"); // a response has it, but backups do not
    return new PolicyChange(
        List.of(),
        schedule,
        zone,
        title,
        keep,
        counts(retention),
        paused,
        backups,
        stoppedBackups,
        backupCounts,
        together,
        PolicyChange.snapshotKeys(perOrigin, store, onOriginGrowth));
  }

  private static Map<String, Object> counts(PolicyView.@Nullable RetentionView retention) {
    var counts = new LinkedHashMap<String, Object>();
    if (retention != null) {
      JsonRecordMapper.fields(retention)
          .forEach((key, value) -> {
            if (value instanceof Integer count) {
              counts.put(key, count);
            }
          });
    }
    if (counts.remove("deletedVolumeDays") instanceof Integer days) {
      counts.put("deletedVolumes", days == 0 ? "never" : days + "d");
    }
    return counts;
  }
}
