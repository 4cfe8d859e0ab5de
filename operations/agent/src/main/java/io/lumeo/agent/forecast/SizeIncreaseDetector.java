package io.lumeo.agent.forecast;

import io.lumeo.alerts.AlertNotification;
import io.lumeo.alerts.AlertText;
import io.lumeo.alerts.metrics.StorageMetrics;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.Volume;
import io.lumeo.storage.VolumeDifference;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/// Detects objects that grew between two inventories of a host, whether a growth rule, LVM or a
/// user extended them. Pure.
public final class SizeIncreaseDetector {
  private final Inventory now;
  private final List<AlertNotification> found = new ArrayList<>();

  private SizeIncreaseDetector(Inventory now) {
    this.now = now;
  }

  /// One notice for each thin pool's data or metadata, volume and snapshot store that is larger.
  public static List<AlertNotification> between(Inventory before, Inventory now) {
    if (before.equals(now)) {
      return List.of();
    }
    var extensions = new SizeIncreaseDetector(now);
    for (var pool : now.pools()) {
      if (pool.isThin()) {
        before.pool(pool.uuid()).ifPresent(was -> extensions.compare(was, pool));
      }
    }
    for (var difference : VolumeDifference.between(before, now)) {
      if (difference.before() != null && difference.after() != null) {
        extensions.compare(sizeBytes(difference.before()), difference.after());
      }
    }
    return extensions.found;
  }

  private void compare(Pool was, Pool pool) {
    compare(pool, "data", sizeBytes(was.data()), sizeBytes(pool.data()));
    compare(pool, "metadata", sizeBytes(was.metadata()), sizeBytes(pool.metadata()));
  }

  private void compare(Pool pool, String resource, long fromBytes, long toBytes) {
    if (hasGrown(fromBytes, toBytes)) {
      var subject =
          "The %s of %s"
              .formatted(
                  resource,
                  now.nameOf(pool).equals("pool")
                      ? "the " + pool.traits().term()
                      : pool.traits().term() + " " + now.nameOf(pool));
      add(
          subject,
          StorageMetrics.with(StorageMetrics.labels(now, pool), "resource", resource),
          fromBytes,
          toBytes);
    }
  }

  private void compare(long fromBytes, Volume volume) {
    if (hasGrown(fromBytes, sizeBytes(volume))) {
      var kind =
          volume.kind() == Volume.Kind.CLASSIC_SNAPSHOT ? "The store of snapshot " : "Volume ";
      add(
          kind + now.nameOf(volume),
          StorageMetrics.labels(now, volume),
          fromBytes,
          sizeBytes(volume));
    }
  }

  /// A size of 0 is one that was not known.
  private static boolean hasGrown(long fromBytes, long toBytes) {
    return fromBytes > 0 && toBytes > fromBytes;
  }

  private static long sizeBytes(Volume volume) {
    return volume.kind() == Volume.Kind.CLASSIC_SNAPSHOT
        ? sizeBytes(volume.data())
        : volume.sizeBytes();
  }

  private static long sizeBytes(@Nullable SpaceUsage usage) {
    return usage == null ? 0 : usage.sizeBytes();
  }

  private void add(String subject, SortedMap<String, String> labels, long fromBytes, long toBytes) {
    var title =
        "%s on %s was extended from %s to %s"
            .formatted(
                subject, now.system(), HumanFormat.bytes(fromBytes), HumanFormat.bytes(toBytes));
    var text =
        new AlertText(
            title, "No action is required unless it grows faster than expected.", List.of());
    found.add(AlertNotification.info("Extended", labels, text, now.takenAt()));
  }
}
