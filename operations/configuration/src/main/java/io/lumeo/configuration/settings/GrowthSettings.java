package io.lumeo.configuration.settings;

import io.lumeo.configuration.syntax.Reading;
import io.lumeo.configuration.syntax.Scalar;
import io.lumeo.configuration.syntax.Scalars;
import io.lumeo.configuration.syntax.Section;
import io.lumeo.configuration.syntax.Values;
import io.lumeo.policies.Amount;
import io.lumeo.policies.GrowthRule.Mode;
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
    Amount step,
    Optional<Long> maximumBytes,
    Duration coolDown,
    Amount reserve,
    Duration leadTime,
    List<String> spareDevices,
    Optional<Metadata> metadata) {
  private static final Scalar<Amount> STEP =
      Scalars.AMOUNT.where(step -> step.of(100) > 0, "must be greater than 0");

  private static final Section<Metadata> METADATA =
      Section.of(
              Metadata.class,
              "metadataGrowth",
              "Auto-extend settings for pool metadata and its spare")
          .defaulting("threshold", Scalars.share(1, 99), "70%", "the usage that triggers an extension")
          .defaulting("step", STEP, "25%", "the increment")
          .optional("maximum", Scalars.SIZE, "the maximum size; LVM's own limit is 15.81GiB")
          .checked(GrowthSettings::checkMaximum);

  public static final Section<GrowthSettings> SECTION =
      Section.of(GrowthSettings.class, "growth", "An auto-extend rule")
          .required(
              "name", Scalars.naming(Reading.Names.GROWTH, Scalars.NAME), "the rule name, used in messages")
          .defaulting("host", Scalars.HOSTS, "'*'", "host name or pattern")
          .optional(
              "pool",
              Scalars.PATH_GLOB,
              "the pools to extend: vg0/thin, thin (in any volume group), or a Lumeo pool's name")
          .optional(
              "volume",
              Scalars.PATH_GLOB,
              "the volumes to extend: vg0/home, or home (in any volume group)")
          .optional(
              "store", Scalars.PATH_GLOB, "the classic snapshots whose stores to extend: vg0/home-snap*")
          .defaulting(
              "fileSystem",
              Scalars.oneOf(FileSystem.class),
              "grow",
              "whether to grow the file system with the volume")
          .optional(
              "mountPoint",
              Scalars.PATH,
              "apply the rule only if the file system is mounted here")
          .defaulting(
              "mode",
              Scalars.oneOf(Mode.class),
              "managed",
              "managed: Lumeo extends; delegate: LVM extends, using this threshold and step")
          .optional(
              "threshold",
              Scalars.share(1, 99),
              "the usage that triggers an extension (default: 80%; 70% for snapshot stores)")
          .defaulting("step", STEP, "20%", "the increment, as a size or a percentage of the current size")
          .optional("maximum", Scalars.SIZE, "the maximum size")
          .defaulting(
              "coolDown",
              Scalars.DURATION,
              "10m",
              "the minimum time between extensions, unless space would run out first")
          .defaulting(
              "reserve",
              Scalars.AMOUNT,
              "5%",
              "the space to always leave free in the volume group")
          .defaulting(
              "leadTime",
              Scalars.DURATION,
              "1h",
              "extend below the threshold if space is forecast to run out within this time")
          .list(
              "spareDevices",
              Scalars.PATH.map(Path::toString),
              "devices that may be added to the volume group when it is out of space")
          .optional("metadata", METADATA, "auto-extend settings for pool metadata and its spare")
          .exactlyOneOf("pool", "volume", "store")
          .computed("target", GrowthSettings::targetOf)
          .computed("thresholdPercent", GrowthSettings::thresholdOf)
          .checked(GrowthClaim::check)
          .checked(GrowthSettings::checkTarget)
          .checked(GrowthSettings::checkDelegated)
          .checked(GrowthSettings::checkMaximum);

  /// The objects that a rule extends.
  public sealed interface Target {
    Glob glob();
  }

  /// Pools: `group/pool` of LVM, or the name of a pool of Lumeo's.
  public record Pools(Glob glob) implements Target {}

  /// Volumes.
  ///
  /// @param mountPoint where the file system must be mounted for the rule to hold; empty for
  ///   anywhere
  public record Volumes(Glob glob, FileSystem fileSystem, Optional<Path> mountPoint)
      implements Target {}

  /// The stores of classic snapshots, named by the snapshot.
  public record Stores(Glob glob) implements Target {}

  /// How the file system on a volume is treated.
  public enum FileSystem {
    GROW,
    LEAVE
  }

  /// How the metadata of a pool grows.
  public record Metadata(int thresholdPercent, Amount step, Optional<Long> maximumBytes) {}

  private static Target targetOf(Values values) {
    if (values.has("volume")) {
      return new Volumes(
          values.get("volume", Glob.class),
          values.get("fileSystem", FileSystem.class),
          values.find("mountPoint", Path.class));
    }
    return values.has("pool")
        ? new Pools(values.get("pool", Glob.class))
        : new Stores(values.get("store", Glob.class));
  }

  private static int thresholdOf(Values values) {
    return values.find("threshold", Integer.class).orElse(values.has("store") ? 70 : 80);
  }

  private static void checkTarget(Values values) {
    if (!values.has("volume")) {
      values.forbid(
          List.of("fileSystem", "mountPoint"),
          "only volumes have a file system; use it together with 'volume'");
    }
    if (!values.has("pool") && values.has("metadata")) {
      values.mistake("metadata", "only pools have metadata; use it together with 'pool'");
    }
  }

  private static void checkDelegated(Values values) {
    if (!values.is("mode", Mode.DELEGATE)) {
      return;
    }
    if (values.has("volume")) {
      values.mistake(
          "mode",
          "LVM auto-extends only pools and snapshots; use mode 'managed' for volumes");
    }
    if (values.find("step", Amount.class).orElse(null) instanceof Amount.Bytes) {
      values.mistake(
          "step",
          "must be a percentage in mode 'delegate'");
    }
    if (thresholdOf(values) < 50) {
      values.mistake(
          "threshold", "must be at least 50% in mode 'delegate'");
    }
    values.forbid(
        List.of("coolDown", "reserve", "leadTime", "spareDevices"),
        "is not supported by LVM auto-extend; remove it or use mode 'managed'");
  }

  /// A rule whose maximum does not allow one step would never act.
  private static void checkMaximum(Values values) {
    if (values.find("step", Amount.class).orElse(null) instanceof Amount.Bytes(var bytes)
        && values.find("maximum", Long.class).filter(most -> most <= bytes).isPresent()) {
      values.mistake("maximum", "must be larger than the step");
    }
  }
}
