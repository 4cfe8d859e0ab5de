package io.lumeo.agent.validation;

import io.lumeo.agent.ForecastSource;
import io.lumeo.agent.runs.AutoExtendCandidate;
import io.lumeo.agent.runs.VolumeSelection;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.GrowthSettings;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.configuration.settings.TrimSettings;
import io.lumeo.policies.GrowthRule;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthCheckResult;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.property.DiscardPolicy;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.storage.property.PropertyValues;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// A growth rule or trim schedule that acts on nothing, or a policy that cannot keep its promise.
/// Pure.
///
/// @param object the uuid of the pool or volume concerned, the name of the system, or empty
/// @param excess by how many snapshots or bytes a limit is exceeded; 0 for other kinds
/// @param reason why, and what to do
public record IneffectiveSetting(
    Setting setting, Kind kind, String object, long excess, String reason) {
  private static final Set<String> GROWABLE = Set.of("ext3", "ext4", "xfs", "btrfs");

  /// A named entry of the configuration.
  public record Setting(Section section, String name) {
    /// Formats it for display: `growth rule 'home'`.
    String format() {
      return "%s '%s'".formatted(section.label, name);
    }
  }

  /// The kinds of settings that are checked.
  public enum Section {
    POLICY("policy"),
    GROWTH("growth rule"),
    TRIM("trim schedule");

    private final String label;

    Section(String label) {
      this.label = label;
    }
  }

  /// The kinds of obstacles.
  public enum Kind {
    /// The setting takes effect once a volume is created or mounted, or an earlier rule changes.
    NOT_NOW,
    /// A growth rule would conflict with classic snapshots if their origin were mounted.
    POSSIBLE_GROWTH_CONFLICT,
    GROWTH_CONFLICT,
    RETENTION_LIMIT,
    SNAPSHOT_KIND,
    CLASSIC_TRANSFER,
    SNAPSHOT_COUNT,
    /// Several policies together keep too many snapshots of a volume.
    TOTAL_SNAPSHOT_COUNT,
    /// The stores of all policies do not fit into a volume group.
    TOTAL_STORE_SPACE,
    NOT_EXTENDABLE,
    NOT_DELEGABLE,
    FILE_SYSTEM_TYPE,
    SPARE_DEVICES,
    NO_STORES,
    DISCARDS_IGNORED,
    NOT_THIN
  }

  /// Returns false if it is only a warning, since it depends on what is created or mounted.
  public boolean isPermanent() {
    return kind != Kind.NOT_NOW && kind != Kind.POSSIBLE_GROWTH_CONFLICT;
  }

  /// Returns whether `other` is the same obstacle, and at least as large. A total belongs to all
  /// policies, whichever one is named.
  public boolean isCoveredBy(IneffectiveSetting other) {
    var isTotal = kind == Kind.TOTAL_SNAPSHOT_COUNT || kind == Kind.TOTAL_STORE_SPACE;
    return kind == other.kind
        && object.equals(other.object)
        && (isTotal || setting.equals(other.setting))
        && excess <= other.excess;
  }

  /// Checks the policies on `inventories`, and the other settings whose hosts are all among them.
  public static List<IneffectiveSetting> in(
      Configuration configuration, List<Inventory> inventories) {
    var unseen =
        configuration.hosts().stream()
            .map(HostSettings::name)
            .filter(host -> inventories.stream().noneMatch(it -> it.system().equals(host)))
            .toList();
    var found = new ArrayList<>(PolicyFeasibilityCheck.run(configuration, inventories));
    for (var rule : configuration.growth()) {
      if (unseen.stream().noneMatch(rule.host()::matches)) {
        of(rule, configuration.growth(), inventories).ifPresent(found::add);
      }
    }
    for (var trim : configuration.trim()) {
      if (trim.volumes().stream().noneMatch(it -> unseen.stream().anyMatch(it.host()::matches))) {
        of(trim, inventories).ifPresent(found::add);
      }
    }
    return found;
  }

  /// Checks one of `all` growth rules. It is effective if it can extend any object.
  public static Optional<IneffectiveSetting> of(
      GrowthSettings rule, List<GrowthSettings> all, List<Inventory> inventories) {
    var check = new Check(new Setting(Section.GROWTH, rule.name()));
    for (var inventory : inventories) {
      if (!rule.host().matches(inventory.system())) {
        continue;
      }
      var owners = new HashMap<String, String>();
      AutoExtendCandidate.of(inventory.system(), inventory, all, ForecastSource.none())
          .forEach(item -> owners.put(item.uuid(), item.settings().name()));
      switch (rule.target()) {
        case GrowthSettings.PoolTarget(var glob) ->
            inventory.pools().stream()
                .filter(pool -> glob.matchesPath(inventory.nameOf(pool)))
                .forEach(pool -> check.pool(rule, inventory, pool, owners.get(pool.uuid())));
        case GrowthSettings.VolumeTarget target ->
            inventory.volumes().stream()
                .filter(volume ->
                    !VolumeTags.isInTrash(volume.tags())
                        && target.glob().matchesPath(inventory.nameOf(volume)))
                .forEach(
                    volume -> check.volume(rule, inventory, volume, owners.get(volume.uuid())));
        case GrowthSettings.SnapshotStoreTarget _ ->
            inventory.pools().forEach(pool -> check.stores(inventory, pool));
      }
    }
    return check.result();
  }

  private static Optional<IneffectiveSetting> of(TrimSettings trim, List<Inventory> inventories) {
    var check = new Check(new Setting(Section.TRIM, trim.name()));
    for (var inventory : inventories) {
      VolumeSelection.selected(inventory.system(), inventory, trim.volumes(), List.of())
          .forEach(volume -> check.trim(inventory, volume));
    }
    return check.result();
  }

  public String message() {
    var verdict =
        switch (kind) {
          case NOT_NOW -> "has no effect now";
          case POSSIBLE_GROWTH_CONFLICT -> "may conflict with a growth rule";
          default -> "cannot take effect";
        };
    return "%s %s: %s".formatted(setting.format(), verdict, reason);
  }

  /// Adds settings to the result of a health check.
  public static HealthCheckResult addTo(
      HealthCheckResult result, List<IneffectiveSetting> settings) {
    var problems = new ArrayList<>(result.problems());
    settings.forEach(it ->
        problems.add(
            Problem.of(ProblemCode.SETTING_INEFFECTIVE, it.setting().format(), it.message())
                .withRemedies(
                    List.of(Remedy.manual("Remove the cause, or correct the configuration.")))));
    return new HealthCheckResult(result.inventory(), problems, result.exemptions());
  }

  /// Collects the verdicts on the objects that one setting selects.
  private static final class Check {
    private final Setting setting;
    private final List<IneffectiveSetting> obstacles = new ArrayList<>();
    private boolean isEffective;

    Check(Setting setting) {
      this.setting = setting;
    }

    void pool(GrowthSettings rule, Inventory inventory, Pool pool, @Nullable String owner) {
      var name = inventory.nameOf(pool);
      if (owner == null
          || (!pool.supports(StorageCapability.EXTEND_DATA) && pool.health().isOk())) {
        never(
            Kind.NOT_EXTENDABLE,
            pool.uuid(),
            "'%s' cannot be extended by a rule; add storage to it instead".formatted(name));
      } else if (rule.mode() == GrowthRule.Mode.DELEGATE
          && pool.health().isOk()
          && !pool.supports(StorageCapability.AUTO_EXTEND)) {
        never(
            Kind.NOT_DELEGABLE,
            pool.uuid(),
            "'%s' cannot extend itself; use mode 'managed'".formatted(name));
      } else {
        candidate(rule, name, inventory.rootPool(pool), owner);
      }
    }

    void volume(GrowthSettings rule, Inventory inventory, Volume volume, @Nullable String owner) {
      var name = inventory.nameOf(volume);
      var fileSystem = volume.fileSystem();
      var target = (GrowthSettings.VolumeTarget) rule.target();
      if (fileSystem == null || owner == null) {
        notNow(
            "'%s' is not mounted writable %s, so its usage is unknown; mount it there"
                .formatted(
                    name,
                    target
                        .mountPoint()
                        .map(path -> "at " + path)
                        .orElse("on the host that manages it")));
      } else if (target.fileSystem() == GrowthSettings.FileSystemAction.GROW
          && !GROWABLE.contains(fileSystem.type())) {
        never(
            Kind.FILE_SYSTEM_TYPE,
            volume.uuid(),
            "the %s on '%s' cannot grow while it is mounted; use ext4 or XFS"
                .formatted(fileSystem.type(), name));
      } else {
        candidate(
            rule, name, inventory.rootPool(inventory.pool(volume.pool()).orElseThrow()), owner);
      }
    }

    private void candidate(GrowthSettings rule, String name, Pool root, String owner) {
      if (!rule.spareDevices().isEmpty() && root.isThin()) {
        never(
            Kind.SPARE_DEVICES,
            root.uuid(),
            "'%s' is not in a volume group; remove 'spareDevices'".formatted(name));
      } else if (!owner.equals(rule.name())) {
        notNow(
            "the earlier rule '%s' applies to '%s'; change that rule, or put this one before it"
                .formatted(owner, name));
      } else {
        isEffective = true;
      }
    }

    /// Classic snapshots come and go, so a pool that can hold them is enough.
    void stores(Inventory inventory, Pool pool) {
      if (pool.isThin()) {
        never(
            Kind.NO_STORES,
            inventory.system(),
            "%s has no classic snapshots; use 'pool' or 'volume' instead of 'store'"
                .formatted(inventory.system()));
      } else {
        isEffective = true;
      }
    }

    void trim(Inventory inventory, Volume volume) {
      var name = inventory.nameOf(volume);
      var properties =
          inventory.pool(volume.pool()).map(Pool::properties).orElse(PropertyValues.NONE);
      if (properties.get(PropertyTable.DISCARD) == DiscardPolicy.IGNORE) {
        never(
            Kind.DISCARDS_IGNORED,
            volume.uuid(),
            "the pool of '%s' ignores discards; change its discard mode".formatted(name));
      } else if (volume.supports(StorageCapability.TRIM)) {
        isEffective = true;
      } else if (volume.kind() == Volume.Kind.THICK) {
        never(
            Kind.NOT_THIN,
            volume.uuid(),
            "'%s' is not thin, so a trim frees nothing; select thin volumes".formatted(name));
      } else {
        notNow("'%s' is not mounted, or does not pass on discards; mount it".formatted(name));
      }
    }

    private void never(Kind kind, String object, String reason) {
      obstacles.add(new IneffectiveSetting(setting, kind, object, 0, reason));
    }

    private void notNow(String reason) {
      obstacles.add(new IneffectiveSetting(setting, Kind.NOT_NOW, "", 0, reason));
    }

    Optional<IneffectiveSetting> result() {
      if (obstacles.isEmpty()) {
        notNow("it matches nothing; check its names");
      }
      return obstacles.stream()
          .min(Comparator.comparing(IneffectiveSetting::isPermanent))
          .filter(_ -> !isEffective);
    }
  }
}
