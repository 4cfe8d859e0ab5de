package io.lumeo.cluster.driver;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.ReplicaCounts;
import io.lumeo.storage.VolumeOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Declares and parses the options of cluster volumes.
final class ClusterVolumeOptions {
  static final int DEFAULT_REPLICAS = ReplicaCounts.DEFAULT.replicas();

  private static final List<String> COUNTS = List.of("1", "2", "3");

  private static final VolumeOption REPLICAS =
      new VolumeOption(
          VolumeOption.REPLICAS, "Number of replicas", COUNTS, Integer.toString(DEFAULT_REPLICAS));
  private static final VolumeOption MIN_REPLICAS =
      new VolumeOption(
          "min-replicas",
          "Replicas that a write needs (by default 2 of 3, otherwise 1)",
          COUNTS,
          "");
  private static final VolumeOption THICK =
      VolumeOption.flag("thick", "Reserve all space at creation");
  private static final VolumeOption PINNED =
      VolumeOption.flag("pinned", "Keep all data in the performance tier");
  private static final VolumeOption PREFER_LOCAL =
      new VolumeOption(
          "prefer-local", "Host or datanode that should hold one replica", List.of(), "");

  static final List<VolumeOption> ALL =
      List.of(REPLICAS, MIN_REPLICAS, THICK, PINNED, PREFER_LOCAL);

  private ClusterVolumeOptions() {}

  /// Parses the options of a new volume.
  static ClusterVolumeChange.Options parse(Map<String, String> given) throws StorageException {
    VolumeOption.check(ALL, given);
    var local = PREFER_LOCAL.valueIn(given);
    var counts = counts(ReplicaCounts.DEFAULT, given);
    return new ClusterVolumeChange.Options(
        counts.replicas(),
        counts.minReplicas(),
        Boolean.parseBoolean(THICK.valueIn(given)),
        local.isEmpty() ? null : local,
        Boolean.parseBoolean(PINNED.valueIn(given)));
  }

  /// Parses a change to the options of an existing volume.
  static ReplicaCounts parseChange(ReplicaCounts old, Map<String, String> given)
      throws StorageException {
    VolumeOption.check(ALL, given);
    for (var fixed : List.of(THICK, PINNED, PREFER_LOCAL)) {
      if (given.containsKey(fixed.name())) {
        throw new StorageException.Unsupported(
            "the option %s is fixed at creation; only replicas and min-replicas can be changed"
                .formatted(fixed.name()));
      }
    }
    return counts(old, given);
  }

  private static ReplicaCounts counts(ReplicaCounts old, Map<String, String> given) {
    return old.with(count(REPLICAS, given), count(MIN_REPLICAS, given));
  }

  private static @Nullable Integer count(VolumeOption option, Map<String, String> given) {
    return given.containsKey(option.name()) ? Integer.valueOf(option.valueIn(given)) : null;
  }

  /// Applies a clone's options to those of its source.
  ///
  /// @throws StorageException if one is invalid, or differs although it is inherited
  static ClusterVolumeChange.Options parseClone(
      ClusterVolumeChange.Options source, Map<String, String> given) throws StorageException {
    var wanted = parse(given);
    boolean thick = given.containsKey(THICK.name()) ? wanted.thick() : source.thick();
    boolean pinned = source.pinned() && (thick || !given.containsKey(THICK.name()));
    if ((given.containsKey(PINNED.name()) && wanted.pinned() != pinned)
        || (given.containsKey(PREFER_LOCAL.name())
            && !Objects.equals(wanted.preferLocal(), source.preferLocal()))) {
      throw new StorageException.InvalidArgument(
          "a clone inherits pinned and prefer-local, and its source has %s; omit them, or copy the volume"
              .formatted(format(source)));
    }
    var counts = counts(source.counts(), given);
    return new ClusterVolumeChange.Options(
        counts.replicas(), counts.minReplicas(), thick, source.preferLocal(), pinned);
  }

  /// Formats options in command-line syntax: `replicas=2,thick`.
  static String format(ClusterVolumeChange.Options options) {
    var parts = new ArrayList<>(List.of(REPLICAS.name() + "=" + options.replicas()));
    if (options.minReplicas() != options.counts().defaultMinReplicas()) {
      parts.add(MIN_REPLICAS.name() + "=" + options.minReplicas());
    }
    if (options.thick()) {
      parts.add(THICK.name());
    }
    if (options.pinned()) {
      parts.add(PINNED.name());
    }
    if (options.preferLocal() != null) {
      parts.add(PREFER_LOCAL.name() + "=" + options.preferLocal());
    }
    return String.join(",", parts);
  }

  static String format(ReplicaCounts counts) {
    return "%s=%d,%s=%d"
        .formatted(REPLICAS.name(), counts.replicas(), MIN_REPLICAS.name(), counts.minReplicas());
  }
}
