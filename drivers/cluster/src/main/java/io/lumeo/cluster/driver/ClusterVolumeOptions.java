package io.lumeo.cluster.driver;

import static io.lumeo.storage.property.PropertyTable.MIN_REPLICAS;
import static io.lumeo.storage.property.PropertyTable.PINNED;
import static io.lumeo.storage.property.PropertyTable.PREFER_LOCAL;
import static io.lumeo.storage.property.PropertyTable.REPLICAS;
import static io.lumeo.storage.property.PropertyTable.THICK;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.ReplicaCounts;
import io.lumeo.problem.Message;
import io.lumeo.storage.property.Property;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.storage.property.PropertyValues;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/// Converts between properties and the options that the masters store for a volume.
final class ClusterVolumeOptions {
  static final int DEFAULT_REPLICAS = ReplicaCounts.DEFAULT.replicas();
  static final List<Property<?>> SUPPORTED = PropertyTable.supportedBy(Property.SystemKind.CLUSTER);

  private ClusterVolumeOptions() {}

  /// The values that differ from their defaults.
  static PropertyValues toProperties(ClusterVolumeChange.Options options) {
    boolean isDefaultMinimum = options.minReplicas() == options.counts().defaultMinReplicas();
    return PropertyValues.of(REPLICAS, (long) options.replicas())
        .with(MIN_REPLICAS, isDefaultMinimum ? 0L : options.minReplicas())
        .with(THICK, options.thick())
        .with(PINNED, options.pinned())
        .with(PREFER_LOCAL, options.preferLocal())
        .withoutDefaults();
  }

  /// The options of a new volume.
  static ClusterVolumeChange.Options of(PropertyValues given) {
    var counts = counts(ReplicaCounts.DEFAULT, given);
    return new ClusterVolumeChange.Options(
        counts.replicas(),
        counts.minReplicas(),
        given.get(THICK),
        given.isDefault(PREFER_LOCAL) ? null : given.get(PREFER_LOCAL),
        given.get(PINNED));
  }

  /// Returns the counts after a change.
  static ReplicaCounts counts(ReplicaCounts old, PropertyValues given) {
    var counts = old.with(given.find(REPLICAS).map(Long::intValue).orElse(null), null);
    return counts.with(
        null,
        given
            .find(MIN_REPLICAS)
            .map(wanted -> wanted == 0 ? counts.defaultMinReplicas() : wanted.intValue())
            .orElse(null));
  }

  /// Applies a clone's properties to the options of its source.
  ///
  /// @throws StorageException.InvalidArgument if one differs although the masters copy it
  static ClusterVolumeChange.Options ofClone(
      ClusterVolumeChange.Options source, PropertyValues given)
      throws StorageException.InvalidArgument {
    boolean thick = given.find(THICK).orElse(source.thick());
    boolean pinned = source.pinned() && (thick || !given.has(THICK));
    if (given.find(PINNED).orElse(pinned) != pinned
        || (given.has(PREFER_LOCAL)
            && !Objects.equals(of(given).preferLocal(), source.preferLocal()))) {
      throw new StorageException.InvalidArgument(
          Message.of(
              "a clone inherits pinned and prefer-local, and its source has %s; omit them, or copy the volume",
              format(source)));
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
