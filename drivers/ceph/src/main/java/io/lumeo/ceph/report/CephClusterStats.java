package io.lumeo.ceph.report;

import io.lumeo.block.StorageException;
import io.lumeo.problem.Remedy;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.health.HealthStatus;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// A cluster's usage and health, from `ceph df`, `ceph pg dump pools` and `ceph health detail`.
///
/// @param spaces keyed by pool id
/// @param checks the unmuted health checks
public record CephClusterStats(Map<Long, PoolSpace> spaces, List<HealthCheck> checks) {
  /// The checks that indicate missing replicas, most severe first.
  private static final List<String> DEGRADING =
      List.of("PG_AVAILABILITY", "OBJECT_UNFOUND", "PG_DAMAGED", "OSD_DOWN", "PG_DEGRADED");

  /// The checks that concern every pool, although no replica is missing.
  private static final Set<String> WARNING =
      Set.of(
          "MON_DOWN",
          "MON_CLOCK_SKEW",
          "MGR_DOWN",
          "OSD_NEARFULL",
          "OSD_BACKFILLFULL",
          "OSD_SCRUB_ERRORS");

  /// The default object size of an image.
  private static final long OBJECT_BYTES = 4 << 20;

  /// Limits a health message, which may name many daemons.
  private static final int MAX_MESSAGE_LENGTH = 300;

  /// The usage of one RADOS pool.
  ///
  /// @param storedBytes client data, excluding replicas
  /// @param countedBytes object sizes including holes, as a quota counts them
  /// @param availableBytes the space left until the first OSD is full
  public record PoolSpace(long storedBytes, long countedBytes, long availableBytes, long objects) {}

  /// A health check as Ceph reports it.
  public record HealthCheck(String code, String summary, List<String> details) {}

  public static CephClusterStats parse(CephJsonValue df, CephJsonValue health)
      throws StorageException {
    var spaces = new HashMap<Long, PoolSpace>();
    for (var pool : df.at("pools").elements()) {
      var poolStats = pool.at("stats");
      spaces.put(
          pool.at("id").asLong(),
          new PoolSpace(
              poolStats.at("stored").asLong(),
              poolStats.at("stored").asLong(),
              poolStats.at("max_avail").asLong(),
              poolStats.at("objects").asLong()));
    }
    var checks = new ArrayList<HealthCheck>();
    for (var code : health.at("checks").fieldNames()) {
      var check = health.at("checks").at(code);
      var details = new ArrayList<String>();
      for (var detail : check.at("detail").elements()) {
        details.add(message(detail));
      }
      if (!check.at("muted").isTrue()) {
        checks.add(new HealthCheck(code, message(check.at("summary")), details));
      }
    }
    return new CephClusterStats(spaces, checks);
  }

  private static String message(CephJsonValue entry) throws StorageException {
    var text = entry.at("message").text().replaceAll("[^\\x20-\\x7e]", "?");
    return text.length() <= MAX_MESSAGE_LENGTH ? text : text.substring(0, MAX_MESSAGE_LENGTH) + "…";
  }

  /// Returns a copy corrected by the totals of `ceph pg dump pools`. `ceph df` divides by the
  /// replicas that are up, so a pool would appear to grow whenever an OSD is down.
  public CephClusterStats withPoolTotals(CephJsonValue totals) throws StorageException {
    var steady = new HashMap<>(spaces);
    for (var pool : totals.at("pool_stats").elements()) {
      var total = pool.at("stat_sum");
      long copies = total.at("num_object_copies").asLong();
      double up =
          copies <= 0
              ? 1
              : Math.clamp(1 - total.at("num_objects_degraded").asDouble() / copies, 0, 1);
      long bytes = Math.max(0, total.at("num_bytes").asLong());
      steady.computeIfPresent(
          pool.at("poolid").asLong(),
          (_, space) ->
              new PoolSpace(
                  Math.round(space.storedBytes() * up),
                  bytes,
                  Math.round(space.availableBytes() * up),
                  space.objects()));
    }
    return new CephClusterStats(steady, checks);
  }

  /// A pool's size is its quota, or its used plus available space if that runs out first. An object
  /// quota also limits the available space.
  public SpaceUsage usage(OsdMap.RadosPool pool) {
    var space = spaces.getOrDefault(pool.id(), new PoolSpace(0, 0, 0, 0));
    long freeBytes = space.availableBytes();
    long freeObjects = Math.max(0, pool.quotaObjects() - space.objects());
    if (pool.quotaObjects() > 0 && freeObjects <= freeBytes / OBJECT_BYTES) {
      freeBytes = freeObjects * OBJECT_BYTES;
    }
    long quota = pool.quotaBytes();
    return quota > 0 && quota - space.countedBytes() <= freeBytes
        ? new SpaceUsage(quota, Math.min(quota, space.countedBytes()))
        : new SpaceUsage(space.storedBytes() + freeBytes, space.storedBytes());
  }

  public HealthStatus health(OsdMap.RadosPool pool) {
    if (pool.isFull()) {
      return new HealthStatus(
          HealthStatus.State.OUT_OF_SPACE,
          pool.flags().contains("full_quota")
              ? "the pool has reached its quota, and writes are blocked"
              : "an OSD of the pool is full, and writes are blocked",
          Remedy.manual(
              pool.flags().contains("full_quota")
                  ? "raise the quota or delete data"
                  : "add an OSD or delete data"));
    }
    if (!spaces.containsKey(pool.id())) {
      return new HealthStatus(
          HealthStatus.State.UNKNOWN, "no Ceph manager is reporting the pool's usage");
    }
    return DEGRADING.stream()
        .flatMap(code -> checks.stream().filter(check -> check.code().equals(code)))
        .findFirst()
        .map(check -> new HealthStatus(HealthStatus.State.DEGRADED, check.summary()))
        .or(() ->
            checks.stream()
                .filter(check -> WARNING.contains(check.code()))
                .findFirst()
                .map(check -> new HealthStatus(HealthStatus.State.WARNING, check.summary())))
        .orElse(HealthStatus.ok());
  }
}
