package io.lumeo.ceph;

import io.lumeo.problem.Remedy;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Usage;
import io.lumeo.storage.health.Health;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// How full and how well a cluster is: `ceph df`, `ceph pg dump pools` and `ceph health detail`.
///
/// @param spaces by the ids of the pools
/// @param checks those that nobody has muted
record Figures(Map<Long, Space> spaces, List<Check> checks) {
  /// The checks that say that data has fewer replicas than it should, or none: the worst first.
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

  /// Of an image, unless it was made otherwise.
  private static final long OBJECT_BYTES = 4 << 20;

  /// Of one of Ceph's sentences, which may name many daemons.
  private static final int LONGEST_WORDS = 300;

  /// @param storedBytes what clients have written, without replicas
  /// @param countedBytes the sizes of its objects with their holes, as a quota counts them
  /// @param availableBytes what they can write before the first OSD is full
  record Space(long storedBytes, long countedBytes, long availableBytes, long objects) {}

  /// One of Ceph's health checks, in its own words.
  record Check(String code, String summary, List<String> details) {}

  static Figures of(Answer df, Answer health) throws StorageFailure {
    var spaces = new HashMap<Long, Space>();
    for (var pool : df.at("pools").each()) {
      var stats = pool.at("stats");
      spaces.put(
          pool.at("id").whole(),
          new Space(
              stats.at("stored").whole(),
              stats.at("stored").whole(),
              stats.at("max_avail").whole(),
              stats.at("objects").whole()));
    }
    var checks = new ArrayList<Check>();
    for (var code : health.at("checks").names()) {
      var check = health.at("checks").at(code);
      var details = new ArrayList<String>();
      for (var detail : check.at("detail").each()) {
        details.add(words(detail));
      }
      if (!check.at("muted").isTrue()) {
        checks.add(new Check(code, words(check.at("summary")), details));
      }
    }
    return new Figures(spaces, checks);
  }

  private static String words(Answer sentence) throws StorageFailure {
    var text = sentence.at("message").text().replaceAll("[^\\x20-\\x7e]", "?");
    return text.length() <= LONGEST_WORDS ? text : text.substring(0, LONGEST_WORDS) + "…";
  }

  /// The same with the sums of `ceph pg dump pools`. `ceph df` divides by the replicas that are up,
  /// so by its figures a pool grows whenever an OSD is down.
  Figures with(Answer sums) throws StorageFailure {
    var steady = new HashMap<>(spaces);
    for (var pool : sums.at("pool_stats").each()) {
      var sum = pool.at("stat_sum");
      long copies = sum.at("num_object_copies").whole();
      double up =
          copies <= 0
              ? 1
              : Math.clamp(1 - sum.at("num_objects_degraded").fraction() / copies, 0, 1);
      long bytes = Math.max(0, sum.at("num_bytes").whole());
      steady.computeIfPresent(
          pool.at("poolid").whole(),
          (_, space) ->
              new Space(
                  Math.round(space.storedBytes() * up),
                  bytes,
                  Math.round(space.availableBytes() * up),
                  space.objects()));
    }
    return new Figures(steady, checks);
  }

  /// A pool is as large as its quota, or as what it holds and can still take if that ends first. A
  /// quota of objects limits what it can still take.
  Usage usage(OsdMap.RadosPool pool) {
    var space = spaces.getOrDefault(pool.id(), new Space(0, 0, 0, 0));
    long freeBytes = space.availableBytes();
    long freeObjects = Math.max(0, pool.quotaObjects() - space.objects());
    if (pool.quotaObjects() > 0 && freeObjects <= freeBytes / OBJECT_BYTES) {
      freeBytes = freeObjects * OBJECT_BYTES;
    }
    long quota = pool.quotaBytes();
    return quota > 0 && quota - space.countedBytes() <= freeBytes
        ? new Usage(quota, Math.min(quota, space.countedBytes()))
        : new Usage(space.storedBytes() + freeBytes, space.storedBytes());
  }

  Health health(OsdMap.RadosPool pool) {
    if (pool.isFull()) {
      return new Health(
          Health.State.OUT_OF_SPACE,
          pool.flags().contains("full_quota")
              ? "the pool has reached its quota, and writes wait"
              : "an OSD of the pool is full, and writes wait",
          Remedy.manual(
              pool.flags().contains("full_quota")
                  ? "raise it, or delete something"
                  : "add an OSD, or delete something"));
    }
    if (!spaces.containsKey(pool.id())) {
      return new Health(Health.State.UNKNOWN, "no manager says how full the pool is");
    }
    return DEGRADING.stream()
        .flatMap(code -> checks.stream().filter(check -> check.code().equals(code)))
        .findFirst()
        .map(check -> new Health(Health.State.DEGRADED, check.summary()))
        .or(() ->
            checks.stream()
                .filter(check -> WARNING.contains(check.code()))
                .findFirst()
                .map(check -> new Health(Health.State.WARNING, check.summary())))
        .orElse(Health.ok());
  }
}
