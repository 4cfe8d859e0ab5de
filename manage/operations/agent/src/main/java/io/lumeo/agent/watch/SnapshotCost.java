package io.lumeo.agent.watch;

import io.lumeo.alerts.Quantity;
import io.lumeo.forecasts.TuningResult;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Estimates the write penalty of classic snapshots, from `lumeo tune snapshot-cost` results of the
/// same machine. Pure.
///
/// @param results the newest of each, of one machine
record SnapshotCost(List<TuningResult> results) {
  /// More were not measured, and cost more.
  private static final int MOST_MEASURED = 2;

  /// A sentence for each volume that has any.
  List<String> notes(Inventory inventory) {
    var notes = new ArrayList<String>();
    for (var volume : inventory.volumes()) {
      var classic =
          (int)
              inventory.snapshotsOf(volume.uuid()).stream()
                  .filter(snapshot -> snapshot.kind() == Volume.Kind.CLASSIC_SNAPSHOT)
                  .count();
      if (classic > 0) {
        kept(Math.min(classic, MOST_MEASURED))
            .map(share ->
                "%s has %d classic %s: its random writes to new places run at %s of their rate without, as measured on this machine; delete what is no longer needed."
                    .formatted(
                        Names.of(inventory, volume),
                        classic,
                        classic == 1 ? "snapshot" : "snapshots",
                        Quantity.RATIO.text(share)))
            .ifPresent(notes::add);
      }
    }
    return notes;
  }

  /// The share of its write rate that a volume keeps with so many snapshots.
  private Optional<Double> kept(int snapshots) {
    var without = iops(0);
    var with = iops(snapshots);
    return without > 0 && with > 0 ? Optional.of(with / without) : Optional.empty();
  }

  private double iops(int snapshots) {
    return results.stream()
        .filter(result -> "classic".equals(result.parameters().get("snapshot")))
        .filter(result -> "write-after-snapshot".equals(result.parameters().get("workload")))
        .filter(result -> Integer.toString(snapshots).equals(result.parameters().get("snapshots")))
        .mapToDouble(result -> result.figures().getOrDefault("write_iops", 0.0))
        .findFirst()
        .orElse(0);
  }
}
