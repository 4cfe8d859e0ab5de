package io.lumeo.ceph;

import io.lumeo.block.StorageException;
import io.lumeo.ceph.report.CephClusterStats;
import io.lumeo.ceph.report.CephJsonValue;
import io.lumeo.ceph.report.OsdMap;
import io.lumeo.common.ProgramRequirement;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.Pool;
import io.lumeo.storage.health.HealthCheckResult;
import io.lumeo.storage.health.ProblemCollector;
import io.lumeo.storage.health.RemedyAdvisor;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Reports a cluster's problems: Ceph's own health checks, and risks that Ceph does not report. Not
/// thread-safe.
record CephHealthChecker(
    CephClient client, CephInventory scan, RemedyAdvisor advisor, ProblemCollector problems) {
  /// The detail lines shown per check; `ceph health detail` has the rest.
  private static final int MAX_DETAILS = 3;

  /// The fraction of a pool at which one image's snapshots are reported.
  private static final double SNAPSHOT_SPACE_THRESHOLD = 0.1;

  private static final int SAFE_REPLICAS = 3;

  /// Flags that operators set for maintenance and may forget to clear.
  private static final Set<String> MAINTENANCE_FLAGS =
      Set.of(
          "noout",
          "noin",
          "noup",
          "nodown",
          "nobackfill",
          "norebalance",
          "norecover",
          "noscrub",
          "nodeep-scrub",
          "nosnaptrim",
          "pauserd",
          "pausewr");

  /// Checks already covered by the problems for flags, versions and nearly full OSDs.
  private static final Set<String> REDUNDANT_CHECKS =
      Set.of("POOL_NEARFULL", "POOL_BACKFILLFULL", "OSDMAP_FLAGS", "DAEMON_OLD_VERSION");

  /// @param versions the output of `ceph versions`
  /// @param unused the last access time of each unused image, by uuid
  HealthCheckResult diagnose(CephJsonValue versions, Map<String, Instant> unused)
      throws StorageException {
    scan.stats().checks().stream()
        .filter(check -> !REDUNDANT_CHECKS.contains(check.code()) && !concernsListedPools(check))
        .forEach(this::check);
    var seen = advisor.inventory();
    seen.warnings()
        .forEach(warning ->
            problems.add(ProblemCode.TOOL_WARNING, seen.system(), true, warning, List.of()));
    checkFlags();
    checkVersions(versions.at("overall"));
    for (var namespace : scan.pools()) {
      var pool = advisor.inventory().pool(namespace.uuid()).orElseThrow();
      if (!namespace.name().isEmpty()) {
        // A namespace shares its pool's statistics, which would raise one alert per tenant.
        problems.exempt(ProblemCode.POOL_DATA_FULL, pool.uuid());
        problems.exempt(ProblemCode.POOL_OUT_OF_SPACE, pool.uuid());
      } else if (namespace.pool().isReplicated()) {
        checkReplicas(namespace.pool(), pool);
      }
    }
    scan.listings().forEach(this::checkSnapshotSpace);
    reportUnused(unused);
    return problems.result();
  }

  /// Listed pools already report being full.
  private boolean concernsListedPools(CephClusterStats.HealthCheck check) {
    var shown = advisor.inventory().pools().stream().map(pool -> "'" + pool.name() + "'").toList();
    return check.code().equals("POOL_FULL")
        && check.details().stream().allMatch(detail -> shown.stream().anyMatch(detail::contains));
  }

  private void check(CephClusterStats.HealthCheck check) {
    switch (check.code()) {
      case "OSD_NEARFULL", "OSD_BACKFILLFULL", "OSD_FULL" ->
          add(
              ProblemCode.DISK_NEARLY_FULL,
              check,
              look("osd", "df"),
              adminRemedy(
                  "Add an OSD, or move data off the fullest OSD: {command}",
                  "osd",
                  "reweight-by-utilization"));
      case "OSD_DOWN", "OSD_HOST_DOWN" ->
          add(
              ProblemCode.NODE_DOWN,
              check,
              look("osd", "tree", "down"),
              adminRemedy(
                  "Restart the OSD. If it is permanently lost, rebuild its data elsewhere:"
                      + " {command}",
                  "osd",
                  "out",
                  "ID"));
      case "MON_DOWN", "MGR_DOWN" ->
          add(
              ProblemCode.NODE_DOWN,
              check,
              look("status"),
              Remedy.manual("Restart the daemon on its host."));
      case "PG_AVAILABILITY", "OBJECT_UNFOUND" ->
          add(
              ProblemCode.DATA_UNAVAILABLE,
              check,
              look("pg", "dump_stuck", "inactive"),
              Remedy.manual(
                  "Start the OSDs that are down; do not remove them or wipe their disks."));
      case "PG_DEGRADED" ->
          add(
              ProblemCode.TOOL_WARNING,
              check,
              look("pg", "dump_stuck", "degraded"),
              Remedy.manual(
                  "Ceph rebuilds the replicas once every OSD is either running or marked 'out'."));
      case "PG_BACKFILL_FULL", "PG_RECOVERY_FULL" ->
          add(
              ProblemCode.REPLICAS_MISSING,
              check,
              look("osd", "df"),
              Remedy.manual("Add an OSD to the cluster."));
      case "PG_DAMAGED", "OSD_SCRUB_ERRORS" ->
          add(
              ProblemCode.REPLICA_DAMAGED,
              check,
              look("health", "detail"),
              adminRemedy("Repair each damaged placement group: {command}", "pg", "repair", "ID"));
      case "SLOW_OPS" ->
          add(
              ProblemCode.CLUSTER_SLOW,
              check,
              look("osd", "perf"),
              Remedy.manual("Check the disk and network of the slowest OSD."));
      case "MON_CLOCK_SKEW" ->
          add(
              ProblemCode.CLOCK_SKEW,
              check,
              look("time-sync-status"),
              Remedy.manual("Synchronize all monitor hosts with the same time servers."));
      case "OSD_FLAGS" ->
          add(
              ProblemCode.FLAG_LEFT_SET,
              check,
              look("health", "detail"),
              adminRemedy(
                  "When maintenance is finished, run: {command}",
                  "osd",
                  "unset-group",
                  "FLAG",
                  "NAME"));
      default ->
          problems.add(
              ProblemCode.TOOL_WARNING,
              check.code(),
              describe(check),
              List.of(look("health", "detail")));
    }
  }

  private void add(
      ProblemCode code, CephClusterStats.HealthCheck check, Remedy query, Remedy remedy) {
    problems.add(code, check.code(), describe(check), List.of(query, remedy));
  }

  private static String describe(CephClusterStats.HealthCheck check) {
    return Stream.concat(Stream.of(check.summary()), check.details().stream().limit(MAX_DETAILS))
        .collect(Collectors.joining("; "));
  }

  private Remedy look(String... query) {
    return Remedy.inspect(client.displayCommand("ceph", query));
  }

  private Remedy adminRemedy(String instruction, String... command) {
    return RemedyAction.RUN_PROGRAM
        .of(client.displayAdminCommand("ceph", command))
        .withInstruction(instruction);
  }

  private void checkFlags() {
    scan.map().flags().stream()
        .filter(MAINTENANCE_FLAGS::contains)
        .map(flag -> flag.startsWith("pause") ? "pause" : flag)
        .distinct()
        .forEach(flag ->
            problems.add(
                ProblemCode.FLAG_LEFT_SET,
                flag,
                "the flag %s is set".formatted(flag),
                List.of(
                    adminRemedy(
                        "When maintenance is finished, run: {command}", "osd", "unset", flag))));
  }

  private void checkVersions(CephJsonValue daemons) throws StorageException {
    var counts = new TreeSet<String>();
    for (var version : daemons.fieldNames()) {
      counts.add(
          "%d × %s"
              .formatted(
                  daemons.at(version).asLong(),
                  HumanFormat.sanitize(
                      version.replaceAll("ceph version | \\([0-9a-f]{7,}\\)", ""))));
    }
    daemons.fieldNames().stream()
        .flatMap(version -> ProgramRequirement.CEPH.problem(version).stream())
        .findFirst()
        .ifPresent(problems::add);
    if (counts.size() > 1) {
      problems.add(
          ProblemCode.VERSIONS_MIXED,
          "ceph",
          "Ceph daemons are running different versions: %s".formatted(String.join(", ", counts)),
          List.of(
              look("versions"),
              Remedy.manual(
                  "Finish the upgrade and restart the daemons that still run the older version.")));
    }
  }

  private void checkReplicas(OsdMap.RadosPool own, Pool pool) {
    var advice = new ArrayList<Remedy>();
    if (own.replicas() < SAFE_REPLICAS) {
      advice.add(
          adminRemedy(
              "If the OSDs have enough free space, run: {command}",
              "osd",
              "pool",
              "set",
              own.name(),
              "size",
              "" + SAFE_REPLICAS));
    }
    if (own.minReplicas() < 2) {
      advice.add(
          adminRemedy(
              "Require two replicas for writes: {command}",
              "osd",
              "pool",
              "set",
              own.name(),
              "min_size",
              "2"));
    }
    if (!advice.isEmpty()) {
      problems.add(
          ProblemCode.TOO_FEW_REPLICAS,
          pool,
          "pool %s keeps %d replicas and accepts writes with %d available"
              .formatted(own.name(), own.replicas(), own.minReplicas()),
          advice);
    }
  }

  /// A snapshot holds at most the smaller of its own data and the data written before the next
  /// snapshot.
  private void checkSnapshotSpace(RbdNamespaceListing listing) {
    for (var image : listing.volumes()) {
      if (image.isSnapshot()) {
        continue;
      }
      long before = 0;
      long held = 0;
      for (long next : scan.writtenUpTo(image)) {
        held += Math.min(Math.min(before, image.sizeBytes()), next);
        before += next;
      }
      long poolBytes = scan.stats().usage(scan.dataPool(image).pool()).sizeBytes();
      if (held > 0 && held >= SNAPSHOT_SPACE_THRESHOLD * poolBytes) {
        var volume = advisor.inventory().volume(image.uuid()).orElseThrow();
        problems.add(
            ProblemCode.SNAPSHOTS_HOLD_SPACE,
            volume,
            "the snapshots of %s hold up to %s that the volume no longer needs"
                .formatted(advisor.inventory().nameOf(volume), HumanFormat.bytes(held)),
            Stream.concat(
                    advisor.deleteOldestSnapshot(volume).stream(),
                    Stream.of(
                        Remedy.inspect(
                            client.displayCommand(
                                "rbd", "du", listing.namespace().spec(image.path()))),
                        Remedy.manual(
                            "Delete the oldest snapshots, or reduce the policy's retention.")))
                .toList());
      }
    }
  }

  private void reportUnused(Map<String, Instant> unused) {
    for (var volume : advisor.inventory().volumes()) {
      var since = unused.get(volume.uuid());
      if (since != null) {
        var name = advisor.inventory().nameOf(volume);
        problems.add(
            ProblemCode.VOLUME_UNUSED,
            volume,
            "%s has no clients and was last read or written %d days ago"
                .formatted(name, Duration.between(since, scan.takenAt()).toDays()),
            List.of(
                Remedy.inspect(client.displayCommand("rbd", "info", name)),
                Remedy.manual(
                    "Check with the image's owner. The kernel client does not update"
                        + " timestamps, so the image may have been used more recently.")));
      }
    }
  }
}
