package io.lumeo.reports;

import io.lumeo.alerts.HealthOverview;
import io.lumeo.problem.Severity;
import io.lumeo.reports.PoolUsageTrend.Band;
import io.lumeo.reports.PoolUsageTrend.FullDateRange;
import io.lumeo.reports.PoolUsageTrend.Point;
import io.lumeo.storage.FileSystemInfo;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.PoolTraits;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.testing.SamplePoolTraits;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/// A weekly report of two hosts: one with problems and one unreachable.
final class SampleReport {
  static final long GIB = 1L << 30;
  static final Instant NOW = Instant.parse("2026-03-09T06:00:00Z");

  private SampleReport() {}

  static ReportData week() {
    return named("data", "nightly");
  }

  /// Returns the report with these names, which may be hostile.
  static ReportData named(String volume, String policy) {
    return new ReportData(
        "Storage of the week",
        NOW.minus(Duration.ofDays(7)),
        NOW,
        NOW,
        ZoneId.of("Europe/Berlin"),
        List.of(quiet(), busy(volume, policy), away()),
        List.of(
            new ReportedProblem(
                Severity.WARNING,
                "db1",
                "Policy "
                    + policy
                    + " on db1 has not succeeded for more than one and a half of its periods",
                "The newest snapshot is older than was promised.",
                List.of("lvs -o+lv_time,lv_tags"),
                NOW.minus(Duration.ofHours(20))),
            new ReportedProblem(
                Severity.CRITICAL,
                "db1",
                "Data of pool vg0/pool0 on db1 is 91 % full",
                "When it is full, writes to every volume of the pool wait and then fail.",
                List.of("lvextend -L +10G vg0/pool0", "fstrim -av", "Stop the writer."),
                NOW.minus(Duration.ofHours(3)))),
        List.of(
            new ReportActivityEntry(
                NOW.minus(Duration.ofDays(2)),
                "db1",
                "policy " + policy,
                "snapshot create",
                "vg0/" + volume,
                "done",
                "vg0/" + volume + "-1"),
            new ReportActivityEntry(
                NOW.minus(Duration.ofDays(1)),
                "db1",
                "ann",
                "extend",
                "vg0/pool0",
                "refused",
                "the group has 3 GiB and 10 GiB are wanted")),
        List.of(
            new CapacityPlan(
                "db1",
                "vg0",
                200.0 * GIB,
                List.of(
                    new CapacityPlan.Need(3, 180.0 * GIB, 0),
                    new CapacityPlan.Need(12, 310.0 * GIB, 110.0 * GIB)),
                1)),
        List.of(
            new ReportedBenchmark(
                "snapshot-cost", "db1", "snapshot classic", "write iops 812", NOW)));
  }

  static ReportData empty() {
    return new ReportData(
        "Storage",
        NOW,
        NOW,
        NOW,
        ZoneId.of("UTC"),
        List.of(),
        List.of(),
        List.of(),
        List.of(),
        List.of());
  }

  private static HostReport quiet() {
    return new HostReport("web1", true, NOW, List.of(), List.of(), List.of(), List.of(), List.of());
  }

  private static HostReport away() {
    return new HostReport(
        "web2", false, null, List.of(), List.of(), List.of(), List.of(), List.of());
  }

  private static HostReport busy(String volume, String policy) {
    return HostReport.of(
            inventory(volume),
            true,
            Map.of("pool-uuid", growth(), "vg-uuid", slow()),
            List.of(
                new PolicyReport(
                    "hourly",
                    NOW.minus(Duration.ofMinutes(40)),
                    false,
                    NOW,
                    24,
                    List.of(
                        new PolicyReport.ReplicationProgress(
                            "backup", NOW.minus(Duration.ofHours(1))),
                        new PolicyReport.ReplicationProgress("far", null)),
                    List.of()),
                new PolicyReport(
                    policy,
                    NOW.minus(Duration.ofHours(44)),
                    true,
                    null,
                    40,
                    List.of(),
                    verdicts(policy))),
            new HealthOverview(List.of(), List.of()))
        .withNotes(List.of("vg0/pool0 needs 20 GiB more until September."));
  }

  private static List<PolicyReport.Verdict> verdicts(String policy) {
    return IntStream.range(0, 40)
        .mapToObj(age ->
            new PolicyReport.Verdict(
                policy + "-" + age,
                age < 7,
                age < 7 ? "newest of day %d".formatted(age) : "past the 7 daily that are kept"))
        .toList();
  }

  static PoolUsageTrend growth() {
    var history = new ArrayList<Point>();
    for (var day = 60; day >= 0; day--) {
      history.add(
          new Point(
              NOW.minus(Duration.ofDays(day)), (90.5 - day * 0.6 + Math.sin(day) * 1.5) * GIB));
    }
    var forecast = new ArrayList<Band>();
    for (var day = 1; day <= 30; day++) {
      forecast.add(
          new Band(
              NOW.plus(Duration.ofDays(day)),
              (90.5 + day * 0.4) * GIB,
              (90.5 + day * 0.6) * GIB,
              (90.5 + day * 0.9) * GIB));
    }
    return new PoolUsageTrend(
        100 * GIB,
        history,
        forecast,
        0.6 * GIB,
        new FullDateRange(
            NOW.plus(Duration.ofDays(10)),
            NOW.plus(Duration.ofDays(16)),
            NOW.plus(Duration.ofDays(24)),
            "data"),
        "high",
        "Theil-Sen line over 60 days, mean error 0.9 GiB at 7 days.");
  }

  private static PoolUsageTrend slow() {
    return new PoolUsageTrend(
        200 * GIB,
        List.of(new Point(NOW.minus(Duration.ofDays(9)), 150.0 * GIB), new Point(NOW, 149.0 * GIB)),
        List.of(),
        -0.1 * GIB,
        null,
        "insufficient data",
        "Two values in nine days.");
  }

  private static Inventory inventory(String volume) {
    var group =
        pool(
            "vg-uuid",
            "vg0",
            SamplePoolTraits.VOLUME_GROUP,
            null,
            new SpaceUsage(200 * GIB, 149 * GIB),
            null);
    var thin =
        pool(
            "pool-uuid",
            "pool0",
            SamplePoolTraits.THIN_POOL,
            "vg-uuid",
            new SpaceUsage(100 * GIB, 91 * GIB),
            new SpaceUsage(GIB, GIB / 3));
    return new Inventory(
        "db1",
        NOW,
        List.of(group, thin),
        List.of(
            volume("root", "vg-uuid", Volume.Kind.THICK, null, "/"),
            volume(
                volume,
                "pool-uuid",
                Volume.Kind.THIN,
                new SpaceUsage(60 * GIB, 50 * GIB),
                "/srv/" + volume),
            volume("snap", "vg-uuid", Volume.Kind.CLASSIC_SNAPSHOT, new SpaceUsage(GIB, GIB), null),
            volume("lost", "gone", Volume.Kind.OTHER, null, null),
            volume(
                "ts", "pool-uuid", Volume.Kind.THIN_SNAPSHOT, new SpaceUsage(60 * GIB, GIB), null)),
        List.of(),
        List.of(
            "WARNING: Device /dev/sdc has size of 10 sectors which is smaller than 20 sectors."));
  }

  private static Pool pool(
      String uuid,
      String name,
      PoolTraits traits,
      String parent,
      SpaceUsage data,
      SpaceUsage metadata) {
    return new Pool(
        uuid,
        name,
        traits,
        parent,
        data,
        metadata,
        4 << 20,
        1,
        null,
        Collections.emptySortedSet(),
        HealthStatus.ok(),
        Set.of());
  }

  private static Volume volume(
      String name, String pool, Volume.Kind kind, SpaceUsage data, String mountPoint) {
    return new Volume(
        name + "-uuid",
        name,
        pool,
        kind,
        60 * GIB,
        null,
        data,
        null,
        NOW,
        Collections.emptySortedSet(),
        true,
        true,
        false,
        mountPoint == null
            ? null
            : new FileSystemInfo("xfs", null, mountPoint, new SpaceUsage(60 * GIB, 57 * GIB)),
        kind == Volume.Kind.CLASSIC_SNAPSHOT
            ? new HealthStatus(
                HealthStatus.State.INVALID, "its store overflowed and its content is lost")
            : HealthStatus.ok(),
        Set.of());
  }
}
