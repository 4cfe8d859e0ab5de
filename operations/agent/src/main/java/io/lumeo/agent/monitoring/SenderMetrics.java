package io.lumeo.agent.monitoring;

import io.lumeo.alerts.metrics.Metric;
import io.lumeo.alerts.metrics.MetricSample;
import io.lumeo.alerts.metrics.StorageMetrics;
import io.lumeo.configuration.Configuration;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.VolumeReplica;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.naming.VolumeTags;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;

/// The age of one volume's copies from a sender. The receiver watches that itself, because a sender
/// that is down raises no alert.
record SenderMetrics(SortedMap<String, String> labels, Instant upTo, Duration maximumAge) {
  /// Returns one for each volume of a configured sender, unless it is promoted. A volume that was
  /// recreated under its name takes the place of the old one. A sender can mark its copies as
  /// diverged, which makes them count as very old, not as absent.
  static Collection<SenderMetrics> of(Configuration configuration, Collection<Inventory> systems) {
    var all = new ArrayList<SenderMetrics>();
    for (var inventory : configuration.senders().isEmpty() ? List.<Inventory>of() : systems) {
      for (var replica : VolumeReplica.includingDivergedIn(inventory)) {
        var sender = replica.sender().flatMap(configuration::sender).orElse(null);
        if (sender != null && replica.promoted().isEmpty()) {
          var labels =
              Map.of(
                  "host", inventory.system(), "sender", sender.name(), "replica", replica.name());
          all.add(new SenderMetrics(new TreeMap<>(labels), upTo(replica), sender.maximumAge()));
        }
      }
    }
    return all.stream()
        .collect(
            Collectors.toMap(
                SenderMetrics::labels,
                one -> one,
                BinaryOperator.maxBy(Comparator.comparing(SenderMetrics::upTo))))
        .values();
  }

  private static Instant upTo(VolumeReplica replica) {
    return replica.copies().stream()
        .filter(copy -> !copy.tags().contains(VolumeTags.DIVERGED))
        .map(SnapshotCopier::takenAt)
        .max(Comparator.naturalOrder())
        .orElse(Instant.EPOCH);
  }

  MetricSample sample() {
    return Metric.RECEIVED_UP_TO_TIMESTAMP_SECONDS.of(labels, StorageMetrics.seconds(upTo));
  }
}
