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

/// The settings of an automatic growth rule.
///
/// @param step by how much; a share is of its present size
/// @param reserve what is left free in the group whatever happens; a share is of the group
/// @param metadata how a pool's metadata grows; empty for as much as its data's, from 70 % on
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
      Scalars.AMOUNT.where(step -> step.of(100) > 0, "is nothing; it must be more than 0");

  private static final Section<Metadata> METADATA =
      Section.of(
              Metadata.class,
              "metadataGrowth",
              "How the metadata of a pool grows, and its spare with it")
          .defaulting("threshold", Scalars.share(1, 99), "70%", "how full it is when it grows")
          .defaulting("step", STEP, "25%", "by how much")
          .optional("maximum", Scalars.SIZE, "where it stops; LVM itself stops at 15.81GiB")
          .checked(GrowthSettings::checkMaximum);

  public static final Section<GrowthSettings> SECTION =
      Section.of(GrowthSettings.class, "growth", "How something grows before it is full")
          .required(
              "name", Scalars.naming(Reading.Names.GROWTH, Scalars.NAME), "what messages call it")
          .defaulting("host", Scalars.HOSTS, "'*'", "which hosts, by name")
          .optional(
              "pool",
              Scalars.PATH_GLOB,
              "which pools grow: vg0/thin, thin in whatever group, or a Lumeo pool's name")
          .optional(
              "volume",
              Scalars.PATH_GLOB,
              "which volumes grow: vg0/home, or home in whatever group")
          .optional(
              "store", Scalars.PATH_GLOB, "which classic snapshots' stores grow: vg0/home-snap*")
          .defaulting(
              "fileSystem",
              Scalars.oneOf(FileSystem.class),
              "grow",
              "whether what lies on a volume grows with it")
          .optional(
              "mountPoint",
              Scalars.PATH,
              "where the file system must be mounted for the rule to hold")
          .defaulting(
              "mode",
              Scalars.oneOf(Mode.class),
              "managed",
              "who does it: Lumeo, or LVM, which is told the threshold and the step")
          .optional(
              "threshold",
              Scalars.share(1, 99),
              "how full it is when it grows (default: 80%, of snapshots' stores 70%)")
          .defaulting("step", STEP, "20%", "by how much, of its size or as a size")
          .optional("maximum", Scalars.SIZE, "where it stops")
          .defaulting(
              "coolDown",
              Scalars.DURATION,
              "10m",
              "how long after growth none follows, unless it would be full")
          .defaulting(
              "reserve",
              Scalars.AMOUNT,
              "5%",
              "what stays free in the volume group whatever happens")
          .defaulting(
              "leadTime",
              Scalars.DURATION,
              "1h",
              "how far ahead of the foreseen end it grows, threshold or not")
          .list(
              "spareDevices",
              Scalars.PATH.map(Path::toString),
              "devices that the volume group may be given when it is out of space")
          .optional("metadata", METADATA, "how the metadata of a pool grows, and its spare with it")
          .exactlyOneOf("pool", "volume", "store")
          .computed("target", GrowthSettings::targetOf)
          .computed("thresholdPercent", GrowthSettings::thresholdOf)
          .checked(GrowthClaim::check)
          .checked(GrowthSettings::checkTarget)
          .checked(GrowthSettings::checkDelegated)
          .checked(GrowthSettings::checkMaximum);

  /// What grows.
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
          "LVM extends pools and snapshots by itself, never volumes; only 'managed' is possible");
    }
    if (values.find("step", Amount.class).orElse(null) instanceof Amount.Bytes) {
      values.mistake(
          "step",
          "LVM extends by a share of the size when it does so by itself; write a percentage");
    }
    if (thresholdOf(values) < 50) {
      values.mistake(
          "threshold", "LVM extends from 50 % on, and not earlier, when it does so by itself");
    }
    values.forbid(
        List.of("coolDown", "reserve", "leadTime", "spareDevices"),
        "LVM knows nothing like it when it extends by itself; remove it or make the mode managed");
  }

  /// A rule whose maximum leaves no room for one step would never act.
  private static void checkMaximum(Values values) {
    if (values.find("step", Amount.class).orElse(null) instanceof Amount.Bytes(var bytes)
        && values.find("maximum", Long.class).filter(most -> most <= bytes).isPresent()) {
      values.mistake("maximum", "is not above one step; it would never grow by one");
    }
  }
}
