package io.lumeo.configuration;

import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.configuration.settings.SnapshotSettings;
import io.lumeo.configuration.settings.VolumeSelector;
import io.lumeo.policies.CronSchedule;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// A partial update of a policy from the command line or the REST API; null or empty fields are
/// left unchanged. Hooks and copies are excluded on purpose: they run programs and move data, so
/// they require write access to the files.
///
/// @param schedule a cron expression, a word such as `daily`, or a time such as `02:30`
/// @param keep the number of latest snapshots to keep; replaces the per-period counts
/// @param retention values by their keys under `retention:`, such as `daily`
/// @param backups the names of repositories to back up to, in addition to the present ones
/// @param stoppedBackups the names of repositories to no longer back up to
/// @param backupRetention counts by their keys under `retention:`, for the repositories in
///   `backups`, or for all of the policy's if that is empty
/// @param together whether its snapshots and backups form groups; by default, a new policy's do if
///   it names several volumes
/// @param snapshot values by their keys under `snapshot:`, such as `perOrigin`
@RecordBuilder
public record PolicyChange(
    List<VolumeSelector> volumes,
    @Nullable String schedule,
    @Nullable String zone,
    @Nullable String title,
    @Nullable Integer keep,
    Map<String, Object> retention,
    @Nullable Boolean paused,
    List<String> backups,
    List<String> stoppedBackups,
    Map<String, Object> backupRetention,
    @Nullable Boolean together,
    Map<String, Object> snapshot)
    implements PolicyChangeRecordBuilder.With {
  public PolicyChange {
    schedule = schedule == null ? null : CronSchedule.toCron(schedule);
  }

  /// A change that leaves the backups as they are.
  public PolicyChange(
      List<VolumeSelector> volumes,
      @Nullable String schedule,
      @Nullable String zone,
      @Nullable String title,
      @Nullable Integer keep,
      Map<String, Object> retention,
      @Nullable Boolean paused) {
    this(
        volumes, schedule, zone, title, keep, retention, paused, List.of(), List.of(), Map.of(),
        null, Map.of());
  }

  public static PolicyChange pause(boolean paused) {
    return new PolicyChange(List.of(), null, null, null, null, Map.of(), paused);
  }

  /// Returns the values of [#snapshot] for those of these settings that are not null.
  public static Map<String, Object> snapshotKeys(
      @Nullable Integer perOrigin,
      @Nullable String store,
      SnapshotSettings.@Nullable OriginGrowth onOriginGrowth) {
    var keys = new LinkedHashMap<String, Object>();
    if (perOrigin != null) {
      keys.put("perOrigin", perOrigin);
    }
    if (store != null) {
      keys.put("store", store);
    }
    if (onOriginGrowth != null) {
      keys.put("onOriginGrowth", JsonRecordMapper.enumName(onOriginGrowth));
    }
    return keys;
  }

  /// A new policy records the machine's time zone, so that it keeps its times if that changes. A
  /// policy without one is in UTC.
  public PolicyChange orInZone(ZoneId machine) {
    return zone != null || machine.normalized().equals(ZoneOffset.UTC)
        ? this
        : withZone(machine.getId());
  }

  /// Whether it changes where backups go or how long they stay.
  public boolean changesBackups() {
    return !(backups.isEmpty() && stoppedBackups.isEmpty() && backupRetention.isEmpty());
  }
}
