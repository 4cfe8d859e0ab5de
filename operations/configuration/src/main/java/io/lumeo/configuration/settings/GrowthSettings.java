package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.ConfigParseContext;
import io.lumeo.configuration.syntax.ConfigScalarType;
import io.lumeo.configuration.syntax.ConfigScalarTypes;
import io.lumeo.configuration.syntax.ConfigSection;
import io.lumeo.configuration.syntax.ConfigValues;
import io.lumeo.policies.GrowthRule.Mode;
import io.lumeo.policies.SizeOrPercent;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// The settings of an auto-extend rule.
///
/// @param step the increment; a percentage refers to the current size
/// @param reserve the space always left free; a percentage refers to the volume group
/// @param metadata the rule for pool metadata; empty to use the data step with a threshold of 70 %
public record GrowthSettings(
    String name,
    Glob host,
    Target target,
    Mode mode,
    int thresholdPercent,
    SizeOrPercent step,
    Optional<Long> maximumBytes,
    Duration coolDown,
    SizeOrPercent reserve,
    Duration leadTime,
    List<String> spareDevices,
    Optional<MetadataGrowth> metadata) {
  private static final ConfigScalarType<SizeOrPercent> STEP =
      ConfigScalarTypes.AMOUNT.where(step -> step.toBytes(100) > 0, "must be greater than 0");

  private static final ConfigSection<MetadataGrowth> METADATA =
      ConfigSection.of(
              MetadataGrowth.class,
              "metadataGrowth",
              "Auto-extend settings for pool metadata and its spare volume")
          .withDefault(
              "threshold",
              ConfigScalarTypes.percentage(1, 99),
              "70%",
              "the usage that triggers an extension")
          .withDefault("step", STEP, "25%", "the amount added by each extension")
          .optional(
              "maximum", ConfigScalarTypes.SIZE, "the maximum size; LVM's own limit is 15.81GiB")
          .withCheck(GrowthSettings::checkMaximum);

  public static final ConfigSection<GrowthSettings> SECTION =
      ConfigSection.of(GrowthSettings.class, "growth", "An auto-extend rule")
          .required(
              "name",
              ConfigScalarTypes.declaration(
                  ConfigParseContext.Namespace.GROWTH, ConfigScalarTypes.NAME),
              "the rule name, used in messages")
          .withDefault("host", ConfigScalarTypes.HOSTS, "'*'", "system name or pattern")
          .optional(
              "pool",
              ConfigScalarTypes.PATH_GLOB,
              "the pools to extend: vg0/thin, thin (in any volume group), or a Lumeo pool's name")
          .optional(
              "volume",
              ConfigScalarTypes.PATH_GLOB,
              "the volumes to extend: vg0/home, or home (in any volume group)")
          .optional(
              "store",
              ConfigScalarTypes.PATH_GLOB,
              "the classic snapshots to extend: vg0/home-snap*")
          .withDefault(
              "fileSystem",
              ConfigScalarTypes.oneOf(FileSystemAction.class),
              "grow",
              "whether to grow the file system with the volume")
          .optional(
              "mountPoint",
              ConfigScalarTypes.PATH,
              "apply the rule only if the file system is mounted here")
          .withDefault(
              "mode",
              ConfigScalarTypes.oneOf(Mode.class),
              "managed",
              "whether Lumeo ('managed') or LVM ('delegate') performs the extension; both"
                  + " use the rule's threshold and step")
          .optional(
              "threshold",
              ConfigScalarTypes.percentage(1, 99),
              "the usage that triggers an extension (default: 80%; 70% for classic snapshots)")
          .withDefault(
              "step", STEP, "20%", "the increment, as a size or a percentage of the current size")
          .optional("maximum", ConfigScalarTypes.SIZE, "the maximum size")
          .optional(
              "coolDown",
              ConfigScalarTypes.DURATION,
              "the minimum time between extensions, unless space would run out first"
                  + " (default: 10m; 0s for classic snapshots)")
          .withDefault(
              "reserve",
              ConfigScalarTypes.AMOUNT,
              "5%",
              "the space to always leave free in the volume group")
          .optional(
              "leadTime",
              ConfigScalarTypes.DURATION,
              "extend from 25% usage, before the threshold, if space is forecast to run out"
                  + " within this time (default: 1h; 1m for classic snapshots)")
          .list(
              "spareDevices",
              ConfigScalarTypes.PATH.map(Path::toString),
              "devices that may be added to the volume group when it is out of space")
          .optional(
              "metadata", METADATA, "auto-extend settings for pool metadata and its spare volume")
          .exactlyOneOf("pool", "volume", "store")
          .computed("target", GrowthSettings::targetOf)
          .computed("thresholdPercent", GrowthSettings::thresholdOf)
          .computed("coolDown", GrowthSettings::coolDownOf)
          .computed("leadTime", GrowthSettings::leadTimeOf)
          .withCheck(AutoExtendRuleScope::check)
          .withCheck(GrowthSettings::checkTarget)
          .withCheck(GrowthSettings::checkDelegated)
          .withCheck(GrowthSettings::checkMaximum);

  /// The rule for the classic snapshots that Lumeo created and that no configured rule matches. A
  /// configured `store:` rule has the same defaults. It has no cool-down, because a full store
  /// loses its snapshot. Its lead time is short, because stores never shrink and almost any burst
  /// of writes would fill them within an hour.
  public static final GrowthSettings DEFAULT_STORE_RULE =
      new GrowthSettings(
          "default-store",
          Glob.ANY,
          new SnapshotStoreTarget(Glob.ANY),
          Mode.MANAGED,
          70,
          new SizeOrPercent.Percent(20),
          Optional.empty(),
          Duration.ZERO,
          new SizeOrPercent.Percent(5),
          Duration.ofMinutes(1),
          List.of(),
          Optional.empty());

  /// The objects that a rule extends.
  public sealed interface Target {
    Glob glob();
  }

  /// Pools: `group/pool` of LVM, or the name of a pool of Lumeo's.
  public record PoolTarget(Glob glob) implements Target {}

  /// Volumes.
  ///
  /// @param mountPoint where the file system must be mounted for the rule to hold; empty for
  ///   anywhere
  public record VolumeTarget(Glob glob, FileSystemAction fileSystem, Optional<Path> mountPoint)
      implements Target {}

  /// The stores of classic snapshots, named by the snapshot.
  public record SnapshotStoreTarget(Glob glob) implements Target {}

  /// How the file system on a volume is treated.
  public enum FileSystemAction {
    GROW,
    LEAVE
  }

  /// How the metadata of a pool grows.
  public record MetadataGrowth(
      int thresholdPercent, SizeOrPercent step, Optional<Long> maximumBytes) {}

  private static Target targetOf(ConfigValues values) {
    if (values.has("volume")) {
      return new VolumeTarget(
          values.get("volume", Glob.class),
          values.get("fileSystem", FileSystemAction.class),
          values.find("mountPoint", Path.class));
    }
    return values.has("pool")
        ? new PoolTarget(values.get("pool", Glob.class))
        : new SnapshotStoreTarget(values.get("store", Glob.class));
  }

  private static int thresholdOf(ConfigValues values) {
    return values
        .find("threshold", Integer.class)
        .orElse(values.has("store") ? DEFAULT_STORE_RULE.thresholdPercent() : 80);
  }

  private static Duration coolDownOf(ConfigValues values) {
    return values
        .find("coolDown", Duration.class)
        .orElse(values.has("store") ? DEFAULT_STORE_RULE.coolDown() : Duration.ofMinutes(10));
  }

  private static Duration leadTimeOf(ConfigValues values) {
    return values
        .find("leadTime", Duration.class)
        .orElse(values.has("store") ? DEFAULT_STORE_RULE.leadTime() : Duration.ofHours(1));
  }

  private static void checkTarget(ConfigValues values) {
    if (!values.has("volume")) {
      values.forbid(
          List.of("fileSystem", "mountPoint"),
          "only volumes have a file system; use this key together with 'volume'");
    }
    if (!values.has("pool") && values.has("metadata")) {
      values.addError("metadata", "only pools have metadata; use this key together with 'pool'");
    }
  }

  private static void checkDelegated(ConfigValues values) {
    if (!values.is("mode", Mode.DELEGATE)) {
      return;
    }
    if (values.has("volume")) {
      values.addError(
          "mode", "LVM auto-extends only pools and snapshots; use mode 'managed' for volumes");
    }
    if (values.find("step", SizeOrPercent.class).orElse(null) instanceof SizeOrPercent.Bytes) {
      values.addError("step", "must be a percentage in mode 'delegate'");
    }
    if (thresholdOf(values) < 50) {
      values.addError("threshold", "must be at least 50% in mode 'delegate'");
    }
    values.forbid(
        List.of("coolDown", "reserve", "leadTime", "spareDevices"),
        "is not supported by LVM auto-extend; remove it or use mode 'managed'");
  }

  /// A rule whose maximum does not allow one step would never act.
  private static void checkMaximum(ConfigValues values) {
    if (values.find("step", SizeOrPercent.class).orElse(null)
            instanceof SizeOrPercent.Bytes(var bytes)
        && values.find("maximum", Long.class).filter(maximum -> maximum <= bytes).isPresent()) {
      values.addError("maximum", "must be larger than the step");
    }
  }
}
