package io.lumeo.ceph;

import io.lumeo.storage.Advice;
import io.lumeo.storage.Advisor;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Symptom;
import io.lumeo.storage.Symptoms;
import io.lumeo.storage.Trouble;
import io.lumeo.storage.Words;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// What would bite in a cluster: Ceph's health checks in its own words, and what Ceph does not
/// mind. For one thread.
record Diagnosis(CephClient client, Look look, Advisor advisor, Symptoms symptoms) {
  /// Of a check's details; `ceph health detail` has the rest.
  private static final int DETAILS_SHOWN = 3;

  /// From this share of a pool on, the snapshots of one image are worth a note.
  private static final double HELD_SHARE = 0.1;

  private static final int SAFE_REPLICAS = 3;

  /// Those that people set for a repair, and forget.
  private static final Set<String> PASSING_FLAGS =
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

  /// What the findings of flags, versions and nearly full OSDs say already.
  private static final Set<String> SAID_ELSEWHERE =
      Set.of("POOL_NEARFULL", "POOL_BACKFILLFULL", "OSDMAP_FLAGS", "DAEMON_OLD_VERSION");

  /// @param versions `ceph versions`
  /// @param unused when the images that nobody uses were last read or written, by their uuids
  List<Symptom> of(Answer versions, Map<String, Instant> unused) throws StorageFailure {
    look.figures().checks().stream()
        .filter(check -> !SAID_ELSEWHERE.contains(check.code()) && !isOfShownPools(check))
        .forEach(this::check);
    var seen = advisor.inventory();
    seen.warnings()
        .forEach(
            warning -> symptoms.add(Trouble.TOOL_WARNING, seen.system(), true, warning, List.of()));
    flags();
    versions(versions.at("overall"));
    for (var namespace : look.pools()) {
      var pool = advisor.inventory().pool(namespace.uuid()).orElseThrow();
      if (!namespace.name().isEmpty()) {
        // It has the figures of its pool, which would alert once for every tenant.
        symptoms.ruleOut(Trouble.POOL_DATA_FULL, pool.uuid());
        symptoms.ruleOut(Trouble.POOL_OUT_OF_SPACE, pool.uuid());
      } else if (namespace.pool().isReplicated()) {
        replicas(namespace.pool(), pool);
      }
    }
    look.listings().forEach(this::heldSpace);
    unused(unused);
    return symptoms.all();
  }

  /// Those say themselves that they are full.
  private boolean isOfShownPools(Figures.Check check) {
    var shown = advisor.inventory().pools().stream().map(pool -> "'" + pool.name() + "'").toList();
    return check.code().equals("POOL_FULL")
        && check.details().stream().allMatch(detail -> shown.stream().anyMatch(detail::contains));
  }

  private void check(Figures.Check check) {
    switch (check.code()) {
      case "OSD_NEARFULL", "OSD_BACKFILLFULL", "OSD_FULL" ->
          add(
              Trouble.DISK_NEARLY_FULL,
              check,
              look("osd", "df"),
              run(
                  "Add an OSD, or move data off the fullest: %s",
                  "osd", "reweight-by-utilization"));
      case "OSD_DOWN", "OSD_HOST_DOWN" ->
          add(
              Trouble.NODE_DOWN,
              check,
              look("osd", "tree", "down"),
              run(
                  "Start it again; if it is gone for good, have its data made again: %s",
                  "osd", "out", "ID"));
      case "MON_DOWN", "MGR_DOWN" ->
          add(
              Trouble.NODE_DOWN,
              check,
              look("status"),
              Advice.manual("Start it again on its host."));
      case "PG_AVAILABILITY", "OBJECT_UNFOUND" ->
          add(
              Trouble.DATA_UNAVAILABLE,
              check,
              look("pg", "dump_stuck", "inactive"),
              Advice.manual(
                  "Start the OSDs that are down; do not remove them or wipe their disks."));
      case "PG_DEGRADED" ->
          add(
              Trouble.TOOL_WARNING,
              check,
              look("pg", "dump_stuck", "degraded"),
              Advice.manual("Ceph makes the replicas again once every OSD is up or out."));
      case "PG_BACKFILL_FULL", "PG_RECOVERY_FULL" ->
          add(
              Trouble.REPLICAS_MISSING,
              check,
              look("osd", "df"),
              Advice.manual("Add an OSD to the cluster."));
      case "PG_DAMAGED", "OSD_SCRUB_ERRORS" ->
          add(
              Trouble.REPLICA_DAMAGED,
              check,
              look("health", "detail"),
              run("Have each damaged placement group mended: %s", "pg", "repair", "ID"));
      case "SLOW_OPS" ->
          add(
              Trouble.CLUSTER_SLOW,
              check,
              look("osd", "perf"),
              Advice.manual("Look at the disk and the network of the slowest OSD."));
      case "MON_CLOCK_SKEW" ->
          add(
              Trouble.CLOCKS_DIFFER,
              check,
              look("time-sync-status"),
              Advice.manual(
                  "Have the hosts of all monitors take their time from the same servers."));
      case "OSD_FLAGS" ->
          add(
              Trouble.FLAG_LEFT_SET,
              check,
              look("health", "detail"),
              run("When the work is over: %s", "osd", "unset-group", "FLAG", "NAME"));
      default ->
          symptoms.add(
              Trouble.TOOL_WARNING, check.code(), words(check), List.of(look("health", "detail")));
    }
  }

  private void add(Trouble trouble, Figures.Check check, Advice query, Advice remedy) {
    symptoms.add(trouble, check.code(), words(check), List.of(query, remedy));
  }

  private static String words(Figures.Check check) {
    return Stream.concat(Stream.of(check.summary()), check.details().stream().limit(DETAILS_SHOWN))
        .collect(Collectors.joining("; "));
  }

  private Advice look(String... query) {
    return Advice.look(client.typed("ceph", query));
  }

  @SuppressWarnings("AnnotateFormatMethod")
  private Advice run(String sentence, String... command) {
    return Advice.manual(sentence.formatted(client.typedByAdministrator("ceph", command)));
  }

  private void flags() {
    look.map().flags().stream()
        .filter(PASSING_FLAGS::contains)
        .map(flag -> flag.startsWith("pause") ? "pause" : flag)
        .distinct()
        .forEach(flag ->
            symptoms.add(
                Trouble.FLAG_LEFT_SET,
                flag,
                "the flag %s is set".formatted(flag),
                List.of(run("When the work is over: %s", "osd", "unset", flag))));
  }

  private void versions(Answer daemons) throws StorageFailure {
    var counts = new TreeSet<String>();
    for (var version : daemons.names()) {
      counts.add(
          "%d × %s"
              .formatted(
                  daemons.at(version).whole(),
                  Words.printable(version.replaceAll("ceph version | \\([0-9a-f]{7,}\\)", ""))));
    }
    if (counts.size() > 1) {
      symptoms.add(
          Trouble.VERSIONS_MIXED,
          "ceph",
          "its daemons are of several versions: %s".formatted(String.join(", ", counts)),
          List.of(
              look("versions"),
              Advice.manual(
                  "Finish the upgrade, and restart the daemons that still run the older one.")));
    }
  }

  private void replicas(OsdMap.RadosPool own, Pool pool) {
    var advice = new ArrayList<Advice>();
    if (own.replicas() < SAFE_REPLICAS) {
      advice.add(
          run(
              "If the OSDs have the room: %s",
              "osd", "pool", "set", own.name(), "size", "" + SAFE_REPLICAS));
    }
    if (own.fewestReplicas() < 2) {
      advice.add(
          run(
              "Have it wait for a second replica: %s",
              "osd", "pool", "set", own.name(), "min_size", "2"));
    }
    if (!advice.isEmpty()) {
      symptoms.add(
          Trouble.TOO_FEW_REPLICAS,
          pool,
          "%s keeps %d replicas, and takes writes with %d"
              .formatted(own.name(), own.replicas(), own.fewestReplicas()),
          advice);
    }
  }

  /// A snapshot holds no more than it had, and than was written after it before the next.
  private void heldSpace(Listing listing) {
    for (var image : listing.volumes()) {
      if (image.isSnapshot()) {
        continue;
      }
      long before = 0;
      long held = 0;
      for (long next : look.writtenUpTo(image)) {
        held += Math.min(Math.min(before, image.sizeBytes()), next);
        before += next;
      }
      long poolBytes = look.figures().usage(look.dataPool(image).pool()).sizeBytes();
      if (held > 0 && held >= HELD_SHARE * poolBytes) {
        var volume = advisor.inventory().volume(image.uuid()).orElseThrow();
        symptoms.add(
            Trouble.SNAPSHOTS_HOLD_SPACE,
            volume,
            "the snapshots of %s hold up to %s that it no longer needs"
                .formatted(advisor.inventory().nameOf(volume), Words.bytes(held)),
            Stream.concat(
                    advisor.deleteOldestSnapshot(volume).stream(),
                    Stream.of(
                        Advice.look(
                            client.typed("rbd", "du", listing.namespace().spec(image.path()))),
                        Advice.manual("Delete the oldest, or let a policy keep fewer.")))
                .toList());
      }
    }
  }

  private void unused(Map<String, Instant> unused) {
    for (var volume : advisor.inventory().volumes()) {
      var since = unused.get(volume.uuid());
      if (since != null) {
        var name = advisor.inventory().nameOf(volume);
        symptoms.add(
            Trouble.VOLUME_UNUSED,
            volume,
            "nobody has %s open, and it was last read or written %d days ago"
                .formatted(name, Duration.between(since, look.takenAt()).toDays()),
            List.of(
                Advice.look(client.typed("rbd", "info", name)),
                Advice.manual(
                    "Ask its owner; the kernel's client leaves no times, so it may have been used since.")));
      }
    }
  }
}
