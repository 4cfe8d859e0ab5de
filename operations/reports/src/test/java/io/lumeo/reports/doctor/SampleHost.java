package io.lumeo.reports.doctor;

import io.lumeo.alerts.AlertRule;
import io.lumeo.alerts.BuiltInAlertRules;
import io.lumeo.lvm.LvmPoolTraits;
import io.lumeo.lvm.report.SampleReport;
import io.lumeo.problem.Problem;
import io.lumeo.problem.Remedy;
import io.lumeo.storage.FileSystemInfo;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthCheckResult;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.health.HostShell;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.storage.plan.Plan;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// A healthy LVM host, with methods that inject faults.
final class SampleHost {
  static final Instant NOW = Instant.parse("2026-11-27T02:00:00Z");
  static final long GIB = 1L << 30;
  static final long MIB = 1L << 20;

  private final List<Pool> pools = new ArrayList<>();
  private final Map<String, Volume> volumes = new HashMap<>();
  private final List<Inventory.Device> devices = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();

  /// The LVM-specific report.
  final SampleReport lvm = new SampleReport();

  SampleHost() {
    pools.add(group(new SpaceUsage(100 * GIB, 60 * GIB), HealthStatus.ok()));
    pools.add(
        pool(
            new SpaceUsage(40 * GIB, 10 * GIB),
            new SpaceUsage(128 * MIB, 8 * MIB),
            new Pool.AutoExtendRule(70, 20, true, null),
            HealthStatus.ok()));
    add(volume("root", Volume.Kind.THICK, "G", 10 * GIB), "/", new SpaceUsage(9 * GIB, 4 * GIB));
    add(
        volume("data", Volume.Kind.THIN, "P", 30 * GIB),
        "/srv/data",
        new SpaceUsage(28 * GIB, GIB));
    volumes.put("night", night());

    device("/dev/sda", "vg", 100 * GIB, 40 * GIB, 100 * GIB + 4 * MIB, true, false);
  }

  private static Volume night() {
    var night = volume("night", Volume.Kind.THIN_SNAPSHOT, "P", 30 * GIB);
    return new Volume(
        night.uuid(),
        night.name(),
        night.pool(),
        night.kind(),
        night.sizeBytes(),
        night.path(),
        new SpaceUsage(30 * GIB, GIB),
        "data",
        NOW.minus(Duration.ofDays(1)),
        new TreeSet<>(),
        false,
        false,
        false,
        null,
        HealthStatus.ok(),
        Set.of());
  }

  private static Pool group(SpaceUsage data, HealthStatus health) {
    return new Pool(
        "G",
        "vg",
        LvmPoolTraits.volumeGroup("vg"),
        null,
        data,
        new SpaceUsage(MIB, MIB / 10),
        4 * MIB,
        7,
        null,
        new TreeSet<>(),
        health,
        Set.of());
  }

  private static Pool pool(
      SpaceUsage data,
      @Nullable SpaceUsage metadata,
      Pool.@Nullable AutoExtendRule self,
      HealthStatus health) {
    return new Pool(
        "P",
        "pool",
        LvmPoolTraits.thinPool("vg"),
        "G",
        data,
        metadata,
        64 << 10,
        7,
        self,
        new TreeSet<>(),
        health,
        Set.of());
  }

  /// An active volume without anything on it, whose uuid is its name.
  static Volume volume(String name, Volume.Kind kind, String pool, long sizeBytes) {
    return new Volume(
        name,
        name,
        pool,
        kind,
        sizeBytes,
        "/dev/vg/" + name,
        null,
        null,
        NOW.minus(Duration.ofDays(100)),
        new TreeSet<>(),
        true,
        true,
        false,
        null,
        HealthStatus.ok(),
        Set.of());
  }

  private void add(Volume volume, String mountPoint, SpaceUsage usage) {
    volumes.put(volume.uuid(), with(volume, new FileSystemInfo("ext4", "fs", mountPoint, usage)));
    lvm.content(volume.uuid(), volume.sizeBytes(), false, false);
  }

  // --- faults

  SampleHost group(UnaryOperator<Pool> change) {
    pools.set(0, change.apply(pools.get(0)));
    return this;
  }

  SampleHost pool(UnaryOperator<Pool> change) {
    pools.set(1, change.apply(pools.get(1)));
    return this;
  }

  SampleHost groupNamed(String name) {
    return group(g ->
        new Pool(
            g.uuid(),
            name,
            LvmPoolTraits.volumeGroup(name),
            null,
            g.data(),
            g.metadata(),
            g.unitBytes(),
            g.sequence(),
            null,
            g.tags(),
            g.health(),
            g.capabilities()));
  }

  SampleHost groupFree(long bytes) {
    return group(_ -> group(new SpaceUsage(100 * GIB, 100 * GIB - bytes), HealthStatus.ok()));
  }

  SampleHost poolHealth(HealthStatus.State state, String reason) {
    return pool(p -> pool(p.data(), p.metadata(), p.autoExtend(), new HealthStatus(state, reason)));
  }

  SampleHost poolData(double ratio) {
    return pool(p ->
        pool(
            new SpaceUsage(40 * GIB, (long) Math.ceil(40 * GIB * ratio)),
            p.metadata(),
            p.autoExtend(),
            p.health()));
  }

  SampleHost poolMetadata(double ratio) {
    return pool(p ->
        pool(
            p.data(),
            new SpaceUsage(128 * MIB, (long) Math.ceil(128 * MIB * ratio)),
            p.autoExtend(),
            p.health()));
  }

  SampleHost poolExtendsItself(Pool.@Nullable AutoExtendRule rule) {
    return pool(p -> pool(p.data(), p.metadata(), rule, p.health()));
  }

  SampleHost transactions(long reported, long kernel) {
    lvm.set("P", "transaction_id", reported).poolStatus(kernel + " 1/2 3/4 - rw");
    return this;
  }

  SampleHost needsCheck() {
    lvm.poolStatus("4 1/2 3/4 - rw needs_check");
    return this;
  }

  SampleHost discards(String discards, boolean held) {
    lvm.set("P", "discards", discards).poolStatus("4 1/2 3/4 %s rw".formatted(held ? "77" : "-"));
    return this;
  }

  SampleHost volume(Volume volume) {
    volumes.put(volume.uuid(), volume);

    return this;
  }

  SampleHost change(String name, UnaryOperator<Volume> change) {
    volumes.computeIfPresent(name, (_, volume) -> change.apply(volume));
    return this;
  }

  /// A classic snapshot of `root` that is a day old.
  SampleHost classic(String name, double fill) {
    return volume(classicOf("root", name, fill, 1));
  }

  static Volume classicOf(String origin, String name, double fill, int days) {
    var v = volume(name, Volume.Kind.CLASSIC_SNAPSHOT, "G", 10 * GIB);
    return new Volume(
        name,
        name,
        "G",
        v.kind(),
        v.sizeBytes(),
        v.path(),
        new SpaceUsage(GIB, (long) Math.ceil(GIB * fill)),
        origin,
        NOW.minus(Duration.ofDays(days)),
        new TreeSet<>(),
        true,
        false,
        false,
        null,
        HealthStatus.ok(),
        Set.of());
  }

  SampleHost watching(boolean monitoring, boolean daemonRuns, int snapshotThreshold) {
    lvm.watching(monitoring, daemonRuns, snapshotThreshold);
    return this;
  }

  SampleHost groupFacts(long spareBytes, String... moves) {
    lvm.set("spare", "lv_size", spareBytes);
    List.of(moves).forEach(move -> lvm.set(move, "lv_attr", "pwC---m---"));
    return this;
  }

  SampleHost warning(String line) {
    warnings.add(line);
    return this;
  }

  SampleHost device(
      String path,
      String groupName,
      long size,
      long free,
      long device,
      boolean allocatable,
      boolean missing) {
    if (!groupName.isEmpty()) {
      lvm.device(path, size, free, device, allocatable);
    }
    devices.add(
        new Inventory.Device(
            path,
            path,
            groupName.isEmpty() ? "" : "G",
            new SpaceUsage(size, size - free),
            missing));
    return this;
  }

  // --- parts

  static Volume with(Volume v, FileSystemInfo fileSystem) {
    return new Volume(
        v.uuid(),
        v.name(),
        v.pool(),
        v.kind(),
        v.sizeBytes(),
        v.path(),
        v.data(),
        v.origin(),
        v.createdAt(),
        v.tags(),
        v.active(),
        v.open(),
        v.readOnly(),
        fileSystem,
        v.health(),
        v.capabilities());
  }

  static Volume with(Volume v, HealthStatus health) {
    return new Volume(
        v.uuid(),
        v.name(),
        v.pool(),
        v.kind(),
        v.sizeBytes(),
        v.path(),
        v.data(),
        v.origin(),
        v.createdAt(),
        v.tags(),
        v.active(),
        v.open(),
        v.readOnly(),
        v.fileSystem(),
        health,
        v.capabilities());
  }

  static Volume with(Volume v, String... tags) {
    return new Volume(
        v.uuid(),
        v.name(),
        v.pool(),
        v.kind(),
        v.sizeBytes(),
        v.path(),
        v.data(),
        v.origin(),
        v.createdAt(),
        new TreeSet<>(List.of(tags)),
        v.active(),
        v.open(),
        v.readOnly(),
        v.fileSystem(),
        v.health(),
        v.capabilities());
  }

  static Volume made(Volume v, Instant at) {
    return new Volume(
        v.uuid(),
        v.name(),
        v.pool(),
        v.kind(),
        v.sizeBytes(),
        v.path(),
        v.data(),
        v.origin(),
        at,
        v.tags(),
        v.active(),
        v.open(),
        v.readOnly(),
        v.fileSystem(),
        v.health(),
        v.capabilities());
  }

  static FileSystemInfo fileSystem(String type, @Nullable String mountPoint, double fill) {
    return new FileSystemInfo(
        type,
        "fs",
        mountPoint,
        mountPoint == null ? null : new SpaceUsage(9 * GIB, (long) Math.ceil(9 * GIB * fill)));
  }

  Inventory inventory() {
    return new Inventory(
        "here", NOW, pools, List.copyOf(volumes.values()), devices, List.copyOf(warnings));
  }

  HealthCheckReport examine() {
    return examine(BuiltInAlertRules.defaults());
  }

  HealthCheckReport examine(List<AlertRule> rules) {
    return examine(rules, HostShell.LOCAL);
  }

  HealthCheckReport examine(List<AlertRule> rules, HostShell shell) {
    var advisor = accepting(inventory()).withShell(shell);
    return HealthChecker.check(lvm.diagnose(advisor), advisor, rules);
  }

  static HealthCheckReport examine(Inventory inventory) {
    return HealthChecker.check(
        new HealthCheckResult(inventory, List.of()),
        accepting(inventory),
        BuiltInAlertRules.defaults());
  }

  /// Shows which change is asked for. What a real planner makes of it is in `DoctorOnLvmIT`.
  static RemedyAdvisor accepting(Inventory inventory) {
    var steps = List.of(new Plan.Step("do it", List.of(), List.of()));
    return new RemedyAdvisor(
        inventory,
        change -> new Plan("", "", change, "", 0, List.of(), steps, List.of(), List.of()),
        List.of());
  }

  /// Returns the modifying commands of a problem's remedies.
  static List<String> changes(Problem finding) {
    return finding.remedies().stream()
        .filter(advice -> advice.kind() == Remedy.Kind.CHANGE)
        .map(Remedy::text)
        .toList();
  }
}
