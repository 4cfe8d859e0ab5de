package io.lumeo.alerts.metrics;

import io.lumeo.alerts.BuiltInAlertRules;
import io.lumeo.alerts.DisplayedHealthStatus;
import io.lumeo.alerts.MetricExpression;
import io.lumeo.alerts.MetricUnit;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Severity;
import io.lumeo.storage.BackingFile;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.PoolSpace;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthCheckResult;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.naming.VolumeTags;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Converts the state of storage to observations. Pure functions.
public final class StorageMetrics {
  public static final String UNSEEN = "unseen";
  public static final String CHANGED = "changed";
  public static final String RULED_OUT = "ruled out";

  private static final List<String> POOL_STATES =
      List.of("rw", "ro", "out_of_data", "needs_check", "failed");

  private final Inventory inventory;

  private final List<MetricSample> samples = new ArrayList<>();

  /// The uuid of the pool or volume that is being read.
  private String subject = "";

  private StorageMetrics(Inventory inventory) {
    this.inventory = inventory;
  }

  /// The samples of a reachable host's inventory.
  ///
  /// @param fresher newer usage figures, which override the inventory's
  public static List<MetricSample> of(Inventory inventory, List<UsageSample> fresher, Instant now) {
    return Stream.concat(
            ofConditions(inventory, fresher, now).stream(),
            ofVolumeProperties(inventory, fresher).stream())
        .toList();
  }

  /// The part of [#of] that describes each volume and snapshot. No alert rule reads it.
  public static List<MetricSample> ofVolumeProperties(
      Inventory inventory, List<UsageSample> fresher) {
    var observations = new StorageMetrics(inventory.withUsage(fresher));
    observations.volumes(_ -> true, observations::properties);
    return List.copyOf(observations.samples);
  }

  /// The rest of [#of]: the host, its pools, and the volumes that can fill up.
  public static List<MetricSample> ofConditions(
      Inventory inventory, List<UsageSample> fresher, Instant now) {
    var current = inventory.withUsage(fresher);
    var observations = new StorageMetrics(current);
    var host = Map.of("host", inventory.system());
    observations.addSample(Metric.HOST_UP, host, 1);
    observations.addSample(Metric.INVENTORY_AGE_SECONDS, host, seconds(inventory.takenAt(), now));
    current.pools().stream().filter(pool -> !pool.sharesAllSpace()).forEach(observations::pool);
    observations.volumes(
        volume -> volume.kind() == Volume.Kind.CLASSIC_SNAPSHOT || volume.fileSystem() != null,
        observations::conditions);
    return List.copyOf(observations.samples);
  }

  /// The samples for the problems that health checks found.
  public static List<MetricSample> ofChecks(HealthCheckResult checks) {
    var inventory = checks.inventory();

    var merged = new LinkedHashMap<List<?>, MetricSample>();
    for (var problem : checks.problems()) {
      var one = observation(inventory, problem);
      merged.merge(List.of(one.metric(), one.labels(), one.subject()), one, StorageMetrics::both);
    }
    var exemptions =
        checks.exemptions().stream()
            .map(it ->
                MetricSample.of(
                        RULED_OUT,
                        Map.of("host", inventory.system(), "rule", it.code().ruleName()),
                        1)
                    .withSubject(it.subjectId()));
    return Stream.concat(merged.values().stream(), exemptions).toList();
  }

  /// A problem sets the flag that its rule looks at.
  private static MetricSample observation(Inventory inventory, Problem problem) {
    var rule = BuiltInAlertRules.of(problem.code());

    if (rule.quantity() != MetricUnit.FLAG
        || !(rule.measure() instanceof MetricExpression.Gauge flag)) {
      throw new IllegalArgumentException(
          "alert %s is based on a metric and cannot be raised by a health check"
              .formatted(rule.name()));
    }
    var labels = new TreeMap<>(flag.only());
    if (rule.isChecked()) {
      labels.putAll(Map.of("host", inventory.system(), "object", problem.subject()));
    } else if (problem.code() == ProblemCode.COMPONENT_FAILED) {
      labels.put("component", problem.subject() + " of " + inventory.system());
    } else {
      inventory.pool(problem.subjectId()).ifPresent(pool -> labels.putAll(labels(inventory, pool)));
      inventory
          .volume(problem.subjectId())
          .ifPresent(volume -> labels.putAll(labels(inventory, volume)));
    }
    var value =
        rule.isChecked()
                && (problem.severity() != Severity.INFO
                    || problem.code().severity() == Severity.INFO)
            ? 2
            : 1;
    return new MetricSample(
        flag.metric().id(),
        labels,
        value,
        problem.detail(),
        problem.subjectId(),
        problem.remedies());
  }

  private static MetricSample both(MetricSample one, MetricSample other) {
    return new MetricSample(
        one.metric(),
        one.labels(),
        Math.max(one.value(), other.value()),
        one.because().equals(other.because())
            ? one.because()
            : one.because() + "; " + other.because(),
        one.subject(),
        Stream.concat(one.remedies().stream(), other.remedies().stream()).distinct().toList());
  }

  /// How much metadata a pool takes when its data are full.
  public static MetricSample metadataNeeded(Inventory inventory, Pool pool, long bytes) {
    return Metric.THIN_POOL_METADATA_NEEDED_BYTES
        .of(labels(inventory, pool), (double) bytes)
        .withSubject(pool.uuid());
  }

  /// Returns the samples that mark a host as not yet checked, so that the alerts of earlier checks
  /// stay.
  public static List<MetricSample> unchecked(String host) {
    return ProblemCode.alerts().stream()
        .filter(code -> BuiltInAlertRules.of(code).isChecked())
        .map(code -> MetricSample.of(UNSEEN, Map.of("host", host, "code", code.id()), 1))
        .toList();
  }

  /// The observations of a host that does not answer.
  ///
  /// @param lastSeen when it last did, or null if it never has
  public static List<MetricSample> unreachable(
      String host, @Nullable Instant lastSeen, Instant now) {
    var labels = Map.of("host", host);
    var up = Metric.HOST_UP.of(labels, 0);
    return lastSeen == null
        ? List.of(up)
        : List.of(up, Metric.INVENTORY_AGE_SECONDS.of(labels, seconds(lastSeen, now)));
  }

  /// Marks something as not observed since startup, such as a host not yet polled. It is not
  /// exported: Prometheus detects missing data by itself.
  ///
  /// @param label what alerts about it have its name in: `host`
  public static MetricSample unseen(String label, String name) {
    return MetricSample.of(UNSEEN, Map.of(label, name), 1);
  }

  /// Marks a host as just changed by a user. Alerts whose conditions no longer hold resolve
  /// immediately, since the delay only guards against flapping.
  public static MetricSample changed(String host) {
    return MetricSample.of(CHANGED, Map.of("host", host), 1);
  }

  /// The labels `host`, `vg` and `pool` of a pool.
  public static SortedMap<String, String> labels(Inventory inventory, Pool pool) {
    var group = Optional.ofNullable(pool.parent()).flatMap(inventory::pool).map(Pool::name);
    return with(Map.of("host", inventory.system()), "vg", group.orElse(""), "pool", pool.name());
  }

  /// The labels `host`, `vg`, `pool` and `lv` of a volume.
  public static SortedMap<String, String> labels(Inventory inventory, Volume volume) {
    var pool = inventory.pool(volume.pool());
    var place =
        pool.isPresent() && pool.get().isThin()
            ? labels(inventory, pool.get())
            : Map.of("host", inventory.system(), "vg", pool.map(Pool::name).orElse(""), "pool", "");
    return with(place, "lv", volume.storedName());
  }

  /// An instant as the value of a timestamp metric.
  public static double seconds(Instant at) {
    return at.toEpochMilli() / 1000.0;
  }

  private static double seconds(Instant from, Instant to) {
    return Math.max(0, Duration.between(from, to).toMillis() / 1000.0);
  }

  private void pool(Pool pool) {
    subject = pool.uuid();
    if (pool.isThin()) {
      thinPool(pool);
    } else {
      group(pool);
    }
  }

  private void group(Pool group) {
    var labels = Map.of("host", inventory.system(), "vg", group.name());
    addSample(Metric.VG_SIZE_BYTES, labels, group.data().sizeBytes());
    addSample(Metric.VG_FREE_BYTES, labels, group.data().freeBytes());
    // LVM does not always list the device that a partial group misses.
    addSample(
        Metric.VG_MISSING_PVS,
        labels,
        Math.max(
            missingDevices(group.uuid()),
            DisplayedHealthStatus.of(group.health()) == DisplayedHealthStatus.OK ? 0 : 1));
    inventory.pools().stream()
        .filter(pool -> group.uuid().equals(pool.parent()))
        .mapToLong(StorageMetrics::nextStepBytes)
        .filter(step -> step > 0)
        .max()
        .ifPresent(step -> addSample(Metric.VG_EXTENSION_STEP_BYTES, labels, step));
  }

  private long missingDevices(String group) {
    return inventory.devices().stream()
        .filter(device -> device.missing() && device.pool().equals(group))
        .count();
  }

  private static long nextStepBytes(Pool pool) {
    var rule = pool.autoExtend();
    return rule == null ? 0 : pool.data().sizeBytes() / 100 * rule.stepPercent();
  }

  private void thinPool(Pool pool) {
    var labels = labels(inventory, pool);
    var space = PoolSpace.of(inventory, pool);
    var metadata = pool.metadata();
    addSample(
        Metric.THIN_POOL_INFO,
        with(labels, "uuid", pool.uuid(), "kind", pool.traits().label().replace('-', '_')),
        1);
    addSample(Metric.THIN_POOL_DATA_SIZE_BYTES, labels, pool.dataSizeBytes());
    addSample(Metric.THIN_POOL_DATA_USED_BYTES, labels, space.usedBytes());
    addSample(Metric.THIN_POOL_DATA_RESERVED_BYTES, labels, space.reservedBytes());
    samples.add(
        Metric.THIN_POOL_DATA_ALLOCATED_BYTES
            .of(labels, (double) space.allocatedBytes())
            .withSubject(subject)
            .because(pool.diskLimitedFile().map(BackingFile::describeDisk).orElse("")));
    capacity(pool, labels);
    if (metadata != null) {
      addSample(Metric.THIN_POOL_METADATA_SIZE_BYTES, labels, metadata.sizeBytes());
      addSample(Metric.THIN_POOL_METADATA_USED_BYTES, labels, metadata.usedBytes());
    }
    addSample(Metric.THIN_POOL_CHUNK_SIZE_BYTES, labels, pool.unitBytes());
    addSample(
        Metric.THIN_POOL_VIRTUAL_BYTES, with(labels, "scope", "all"), virtualBytes(pool, true));
    addSample(
        Metric.THIN_POOL_VIRTUAL_BYTES,
        with(labels, "scope", "no_snapshots"),
        virtualBytes(pool, false));
    var state = state(pool);
    for (var each : POOL_STATES) {
      var flag = Metric.THIN_POOL_STATE.of(with(labels, "state", each), each.equals(state));
      samples.add(
          flag.withSubject(subject).because(each.equals(state) ? pool.health().reason() : ""));
    }
    var rule = pool.autoExtend();
    addSample(
        Metric.THIN_POOL_AUTOEXTEND_MISCONFIGURED,
        labels,
        rule != null && !rule.monitored() ? 1 : 0);
  }

  private void capacity(Pool pool, Map<String, String> labels) {
    addSample(Metric.THIN_POOL_DATA_CAPACITY_BYTES, labels, pool.dataCapacity().sizeBytes());
    var metadata = pool.metadataCapacity();
    if (metadata != null) {
      addSample(Metric.THIN_POOL_METADATA_CAPACITY_BYTES, labels, metadata.sizeBytes());
    }
    var errors = pool.ioErrors();
    if (errors != null) {
      new TreeMap<>(
              Map.of("read", errors.reads(), "write", errors.writes(), "flush", errors.flushes()))
          .forEach((operation, count) -> {
            var all = new LinkedHashMap<>(labels);
            all.put("op", operation);
            addSample(Metric.THIN_POOL_IO_ERRORS_TOTAL, all, count);
          });
    }
    pool.fullestDisk()
        .map(disk ->
            Metric.THIN_POOL_DISK_USED_RATIO
                .of(labels, disk.ratio())
                .withSubject(subject)
                .because(disk.file().describeDisk()))
        .ifPresent(samples::add);
  }

  private double virtualBytes(Pool pool, boolean withSnapshots) {
    return inventory.volumes().stream()
        .filter(volume -> volume.dataPool().equals(pool.uuid()))
        .filter(volume -> withSnapshots || !volume.isSnapshot())
        .mapToLong(Volume::sizeBytes)
        .sum();
  }

  /// A thin pool is degraded by the needs-check flag, or by a missing device of its group, which
  /// has its own alert. One without metadata needs no check: its driver's problems name the code.
  private String state(Pool pool) {
    return switch (pool.health().state()) {
      case OK, UNKNOWN, WARNING -> "rw";
      case DEGRADED -> {
        var parent = pool.parent();
        yield pool.metadata() == null || (parent != null && missingDevices(parent) > 0)
            ? "rw"
            : "needs_check";
      }
      case OUT_OF_SPACE -> "out_of_data";
      case READ_ONLY -> "ro";
      case INVALID, FAILED -> "failed";
    };
  }

  /// On Ceph, snapshots of two volumes can have the same stored name. Series must be unique, so
  /// these are labeled `VOLUME@SNAPSHOT`.
  private void volumes(Predicate<Volume> filter, BiConsumer<Volume, Map<String, String>> sampler) {
    var volumes = inventory.volumes().stream().filter(filter).toList();
    var names = new VolumeNameResolver(inventory);
    var storedNames = volumes.stream().map(Volume::storedName).collect(Collectors.toSet());
    var counts =
        inventory.volumes().stream()
            .filter(volume -> storedNames.contains(volume.storedName()))
            .collect(
                Collectors.groupingBy(
                    volume -> List.of(volume.pool(), volume.storedName()), Collectors.counting()));
    for (var volume : volumes) {
      var labels = labels(inventory, volume);
      if (volume.ref().owner() != null
          && counts.getOrDefault(List.of(volume.pool(), volume.storedName()), 0L) > 1) {
        labels.put("lv", names.ownerName(volume).orElse(volume.origin()) + "@" + volume.name());
      }
      subject = volume.uuid();
      sampler.accept(volume, labels);
    }
  }

  private void properties(Volume volume, Map<String, String> labels) {
    var kind = volume.kind().name().toLowerCase(Locale.ROOT);
    var origin = Objects.requireNonNullElse(volume.origin(), "");
    addSample(
        Metric.LV_INFO, with(labels, "uuid", volume.uuid(), "kind", kind, "origin", origin), 1);
    addSample(Metric.LV_SIZE_BYTES, labels, volume.sizeBytes());
    if (!volume.isSnapshot()
        && !volume.isIncompleteCopy()
        && !VolumeTags.isInTrash(volume.tags())) {
      addSample(
          Metric.LV_BACKUP_TIMESTAMP_SECONDS,
          labels,
          seconds(VolumeTags.lastBackupIn(volume.tags()).orElse(Instant.EPOCH)));
    }
    var createdAt = volume.createdAt();
    if (volume.isSnapshot() && createdAt != null) {
      addSample(Metric.SNAPSHOT_CREATED_TIMESTAMP_SECONDS, labels, seconds(createdAt));
    }

    var data = volume.data();
    if (data != null && volume.kind() != Volume.Kind.CLASSIC_SNAPSHOT) {
      addSample(Metric.LV_MAPPED_BYTES, labels, data.usedBytes());
    }
  }

  private void conditions(Volume volume, Map<String, String> labels) {
    var isClassic = volume.kind() == Volume.Kind.CLASSIC_SNAPSHOT;
    if (isClassic && VolumeTags.isInTrash(volume.tags())) {
      return; // a trashed snapshot needs no alert when it fills or overflows
    }
    var data = volume.data();
    if (isClassic && data != null) {
      addSample(Metric.SNAPSHOT_COW_USED_RATIO, labels, data.ratio());
    }
    if (isClassic) {
      addSample(
          Metric.SNAPSHOT_INVALID,
          labels,
          volume.health().state() == HealthStatus.State.INVALID ? 1 : 0);
    }
    var fileSystem = volume.fileSystem();
    if (fileSystem != null && fileSystem.usage() != null && fileSystem.mountPoint() != null) {
      var mounted = with(labels, "mountpoint", fileSystem.mountPoint());
      addSample(Metric.FILESYSTEM_SIZE_BYTES, mounted, fileSystem.usage().sizeBytes());
      addSample(Metric.FILESYSTEM_AVAIL_BYTES, mounted, fileSystem.usage().freeBytes());
    }
  }

  /// Returns the labels plus additional ones, given as alternating names and values.
  public static SortedMap<String, String> with(Map<String, String> labels, String... more) {
    var all = new TreeMap<>(labels);
    for (var i = 0; i < more.length; i += 2) {
      all.put(more[i], more[i + 1]);
    }
    return all;
  }

  private void addSample(Metric metric, Map<String, String> labels, long value) {
    addSample(metric, labels, (double) value);
  }

  private void addSample(Metric metric, Map<String, String> labels, double value) {
    samples.add(metric.of(labels, value).withSubject(subject));
  }
}
