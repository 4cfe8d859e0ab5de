package io.lumeo.alerts;

import io.lumeo.storage.Health;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.OwnTags;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Symptom;
import io.lumeo.storage.Trouble;
import io.lumeo.storage.Usage;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.Volume;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Converts the state of storage to observations. Pure functions.
public final class Observations {
  static final String UNSEEN = "unseen";
  static final String CHANGED = "changed";
  static final String RULED_OUT = "ruled out";
  static final String TROUBLE = "lumeo_trouble";

  private static final List<String> POOL_STATES =
      List.of("rw", "ro", "out_of_data", "needs_check", "failed");

  private final Inventory inventory;
  private final Map<String, UsageSample> fresher;
  private final Map<String, Pool> pools;
  private final List<Observation> seen = new ArrayList<>();

  /// The uuid of the pool or volume that is being read.
  private String subject = "";

  private Observations(Inventory inventory, List<UsageSample> fresher) {
    this.inventory = inventory;
    this.fresher =
        fresher.stream()
            .collect(Collectors.toMap(UsageSample::uuid, Function.identity(), (a, b) -> b));
    this.pools =
        inventory.pools().stream()
            .collect(Collectors.toMap(Pool::uuid, Function.identity(), (a, b) -> a));
  }

  /// All that an inventory says of a host that answers.
  ///
  /// @param fresher what was seen since the inventory; it wins
  public static List<Observation> of(Inventory inventory, List<UsageSample> fresher, Instant now) {
    var observations = new Observations(inventory, fresher);
    observations.host(now);
    inventory.pools().forEach(observations::pool);
    inventory.volumes().forEach(observations::volume);
    return List.copyOf(observations.seen);
  }

  /// What checks have found in an inventory.
  public static List<Observation> ofSymptoms(Inventory inventory, List<Symptom> symptoms) {
    var reader = new Observations(inventory, List.of());
    var merged = new LinkedHashMap<List<?>, Observation>();
    for (var symptom : symptoms) {
      var one = reader.observation(symptom);
      merged.merge(List.of(one.metric(), one.labels(), one.subject()), one, Observations::both);
    }
    return List.copyOf(merged.values());
  }

  /// A symptom sets the flag that its rule looks at.
  private Observation observation(Symptom symptom) {
    var rule = Rules.of(symptom.trouble());
    if (symptom.degree() == Symptom.Degree.RULED_OUT) {
      return Observation.of(RULED_OUT, Map.of("host", inventory.system(), "rule", rule.name()), 1)
          .about(symptom.subject());
    }
    if (rule.quantity() != Quantity.FLAG || !(rule.measure() instanceof Measure.Gauge flag)) {
      throw new IllegalArgumentException(
          "%s is measured; no check finds it".formatted(rule.name()));
    }
    var labels = new TreeMap<>(flag.only());
    if (rule.isChecked()) {
      labels.putAll(Map.of("host", inventory.system(), "object", symptom.object()));
    } else {
      inventory.pool(symptom.subject()).ifPresent(pool -> labels.putAll(labels(pool)));
      inventory.volume(symptom.subject()).ifPresent(volume -> labels.putAll(labels(volume)));
    }
    var value = rule.isChecked() && symptom.degree() == Symptom.Degree.FULL ? 2 : 1;
    return new Observation(
        flag.metric(), labels, value, symptom.detail(), symptom.subject(), symptom.advice());
  }

  private static Observation both(Observation one, Observation other) {
    return new Observation(
        one.metric(),
        one.labels(),
        Math.max(one.value(), other.value()),
        one.because().equals(other.because())
            ? one.because()
            : one.because() + "; " + other.because(),
        one.subject(),
        Stream.concat(one.advice().stream(), other.advice().stream()).distinct().toList());
  }

  /// How much metadata a pool takes when its data are full.
  public static Observation metadataNeeded(Inventory inventory, Pool pool, long bytes) {
    var labels = new Observations(inventory, List.of()).labels(pool);
    return Observation.of("lumeo_thin_pool_metadata_needed_bytes", labels, (double) bytes)
        .about(pool.uuid());
  }

  /// Says that a host was not checked yet, so that the alerts of earlier checks stay.
  public static List<Observation> unchecked(String host) {
    return Stream.of(Trouble.values())
        .filter(trouble -> Rules.of(trouble).isChecked())
        .map(trouble -> Observation.of(UNSEEN, Map.of("host", host, "code", trouble.code()), 1))
        .toList();
  }

  /// The observations of a host that does not answer.
  ///
  /// @param lastSeen when it last did, or null if it never has
  public static List<Observation> unreachable(
      String host, @Nullable Instant lastSeen, Instant now) {
    var labels = Map.of("host", host);
    var up = Observation.of("lumeo_host_up", labels, 0);
    return lastSeen == null
        ? List.of(up)
        : List.of(
            up, Observation.of("lumeo_inventory_age_seconds", labels, seconds(lastSeen, now)));
  }

  /// Marks something as not observed since startup, such as a host not yet polled. It is not
  /// exported: Prometheus detects missing data by itself.
  ///
  /// @param label what alerts about it have its name in: `host`
  public static Observation unseen(String label, String name) {
    return Observation.of(UNSEEN, Map.of(label, name), 1);
  }

  /// Says that a person has just changed a host. Its alerts that no longer hold end at once: the
  /// wait is only for flapping values.
  public static Observation changed(String host) {
    return Observation.of(CHANGED, Map.of("host", host), 1);
  }

  /// How a policy is doing on a host.
  ///
  /// @param begunAt when it was first in force there
  /// @param lastSuccess null if there was none yet
  /// @param overdueAt when there should have been another success, by its schedule
  /// @param lastVerified null if there was none yet; `verified` says whether there should be
  public static List<Observation> policy(
      String host,
      String policy,
      Instant begunAt,
      @Nullable Instant lastSuccess,
      Instant overdueAt,
      boolean verified,
      @Nullable Instant lastVerified,
      Instant now) {
    var labels = Map.of("host", host, "policy", policy);
    var seen = new ArrayList<Observation>();
    seen.add(Observation.of("lumeo_policy_overdue", labels, now.isAfter(overdueAt) ? 1 : 0));
    if (lastSuccess != null) {
      seen.add(
          Observation.of(
              "lumeo_policy_last_success_timestamp_seconds", labels, seconds(lastSuccess)));
    }
    if (verified) {
      seen.add(
          Observation.of(
              "lumeo_verify_last_success_timestamp_seconds",
              labels,
              seconds(lastVerified == null ? begunAt : lastVerified)));
    }
    return List.copyOf(seen);
  }

  /// The time up to which a policy's snapshots are all copied to another host, or when copying
  /// began.
  ///
  /// @param labels `host`, `policy` and `target`, the other host
  public static Observation copied(Map<String, String> labels, Instant upTo) {
    return Observation.of("lumeo_copied_up_to_timestamp_seconds", labels, seconds(upTo));
  }

  private static double seconds(Instant at) {
    return at.toEpochMilli() / 1000.0;
  }

  private static double seconds(Instant from, Instant to) {
    return Math.max(0, Duration.between(from, to).toMillis() / 1000.0);
  }

  private void host(Instant now) {
    var labels = Map.of("host", inventory.system());
    see("host_up", labels, 1);
    see("inventory_age_seconds", labels, seconds(inventory.takenAt(), now));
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
    see("vg_size_bytes", labels, group.data().sizeBytes());
    see("vg_free_bytes", labels, group.data().freeBytes());
    // LVM does not always list the device that a partial group misses.
    see(
        "vg_missing_pvs",
        labels,
        Math.max(missingDevices(group.uuid()), Status.of(group.health()) == Status.OK ? 0 : 1));
    inventory.pools().stream()
        .filter(pool -> group.uuid().equals(pool.parent()))
        .mapToLong(Observations::nextStepBytes)
        .max()
        .ifPresent(step -> {
          if (step > 0) {
            see("vg_extension_step_bytes", labels, step);
          }
        });
  }

  private long missingDevices(String group) {
    return inventory.devices().stream()
        .filter(device -> device.missing() && device.pool().equals(group))
        .count();
  }

  private static long nextStepBytes(Pool pool) {
    var rule = pool.selfExtension();
    return rule == null ? 0 : pool.data().sizeBytes() / 100 * rule.stepPercent();
  }

  private void thinPool(Pool pool) {
    var labels = labels(pool);
    var fresh = fresher.get(pool.uuid());
    var data = fresh == null || fresh.data() == null ? pool.data() : fresh.data();
    var metadata = fresh == null || fresh.metadata() == null ? pool.metadata() : fresh.metadata();
    var health = fresh == null ? pool.health() : fresh.health();
    see(
        "thin_pool_info",
        with(labels, "uuid", pool.uuid(), "kind", pool.traits().label().replace('-', '_')),
        1);
    see("thin_pool_data_size_bytes", labels, data.sizeBytes());
    see("thin_pool_data_used_bytes", labels, data.usedBytes());
    if (metadata != null) {
      see("thin_pool_metadata_size_bytes", labels, metadata.sizeBytes());
      see("thin_pool_metadata_used_bytes", labels, metadata.usedBytes());
    }
    see("thin_pool_chunk_size_bytes", labels, pool.unitBytes());
    see("thin_pool_virtual_bytes", with(labels, "scope", "all"), virtualBytes(pool, true));
    see(
        "thin_pool_virtual_bytes",
        with(labels, "scope", "no_snapshots"),
        virtualBytes(pool, false));
    var state = state(pool, health);
    for (var each : POOL_STATES) {
      var flag =
          Observation.of(
              "lumeo_thin_pool_state", with(labels, "state", each), each.equals(state) ? 1 : 0);
      seen.add(flag.about(subject).because(each.equals(state) ? health.problem() : ""));
    }
    var rule = pool.selfExtension();
    see("thin_pool_autoextend_misconfigured", labels, rule != null && !rule.watched() ? 1 : 0);
  }

  private double virtualBytes(Pool pool, boolean withSnapshots) {
    return inventory.volumes().stream()
        .filter(volume -> volume.pool().equals(pool.uuid()))
        .filter(volume -> withSnapshots || !volume.isSnapshot())
        .mapToLong(Volume::sizeBytes)
        .sum();
  }

  /// A thin pool is degraded by the needs-check flag, or by a missing device of its group, which
  /// has its own alert.
  private String state(Pool pool, Health health) {
    return switch (health.state()) {
      case OK, UNKNOWN -> "rw";
      case DEGRADED -> {
        var parent = pool.parent();
        yield parent != null && missingDevices(parent) > 0 ? "rw" : "needs_check";
      }
      case OUT_OF_SPACE -> "out_of_data";
      case READ_ONLY -> "ro";
      case INVALID, FAILED -> "failed";
    };
  }

  private void volume(Volume volume) {
    subject = volume.uuid();
    var labels = labels(volume);
    see(
        "lv_info",
        with(
            labels,
            "uuid",
            volume.uuid(),
            "kind",
            word(volume.kind()),
            "origin",
            Objects.requireNonNullElse(volume.origin(), "")),
        1);
    see("lv_size_bytes", labels, volume.sizeBytes());
    var createdAt = volume.createdAt();
    if (volume.isSnapshot() && createdAt != null) {
      see("snapshot_created_timestamp_seconds", labels, seconds(createdAt));
    }
    var fresh = fresher.get(volume.uuid());
    var isClassic = volume.kind() == Volume.Kind.CLASSIC_SNAPSHOT;
    if (isClassic && OwnTags.trashedNameIn(volume.tags()).isPresent()) {
      return; // that it fills or is lost needs nobody: it was thrown away
    }
    use(volume, labels, fresh == null || fresh.data() == null ? volume.data() : fresh.data());
    if (isClassic) {
      var health = fresh == null ? volume.health() : fresh.health();
      see("snapshot_invalid", labels, health.state() == Health.State.INVALID ? 1 : 0);
    }
    var fileSystem = volume.fileSystem();
    if (fileSystem != null && fileSystem.usage() != null && fileSystem.mountPoint() != null) {
      var mounted = with(labels, "mountpoint", fileSystem.mountPoint());
      see("filesystem_size_bytes", mounted, fileSystem.usage().sizeBytes());
      see("filesystem_avail_bytes", mounted, fileSystem.usage().freeBytes());
    }
  }

  private void use(Volume volume, Map<String, String> labels, @Nullable Usage data) {
    if (data == null) {
      return;
    }
    switch (volume.kind()) {
      case CLASSIC_SNAPSHOT -> see("snapshot_cow_used_ratio", labels, data.ratio());
      case THIN, THIN_SNAPSHOT -> see("lv_mapped_bytes", labels, data.usedBytes());
      case THICK, OTHER -> {}
    }
  }

  /// The names of a pool: its group's, if it has one, and its own.
  private Map<String, String> labels(Pool pool) {
    var parent = pool.parent() == null ? null : pools.get(pool.parent());
    return Map.of(
        "host", inventory.system(), "vg", parent == null ? "" : parent.name(), "pool", pool.name());
  }

  private Map<String, String> labels(Volume volume) {
    var pool = pools.get(volume.pool());
    if (pool == null) {
      return with(Map.of("host", inventory.system(), "vg", "", "pool", ""), "lv", volume.name());
    }
    return !pool.isThin()
        ? with(
            Map.of("host", inventory.system(), "vg", pool.name(), "pool", ""), "lv", volume.name())
        : with(labels(pool), "lv", volume.name());
  }

  private static SortedMap<String, String> with(Map<String, String> labels, String... more) {
    var all = new TreeMap<>(labels);
    for (var i = 0; i < more.length; i += 2) {
      all.put(more[i], more[i + 1]);
    }
    return all;
  }

  private static String word(Enum<?> kind) {
    return kind.name().toLowerCase(Locale.ROOT);
  }

  private void see(String metric, Map<String, String> labels, long value) {
    see(metric, labels, (double) value);
  }

  private void see(String metric, Map<String, String> labels, double value) {
    seen.add(Observation.of("lumeo_" + metric, labels, value).about(subject));
  }
}
