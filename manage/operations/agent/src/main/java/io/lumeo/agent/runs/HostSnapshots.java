package io.lumeo.agent.runs;

import io.lumeo.policies.RunKey;
import io.lumeo.policies.SnapshotFacts;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/// An index of a host's snapshots by origin volume, without the trash. Each is read once.
final class HostSnapshots {
  private final Map<String, List<Taken>> byVolume = new HashMap<>();

  private record Taken(Volume volume, SnapshotFacts facts) {}

  /// Classic snapshots per volume, including the trash: those still slow every write.
  private final Map<String, Integer> classic = new HashMap<>();

  private HostSnapshots(Inventory inventory, Function<Volume, SnapshotFacts> reader) {
    for (var volume : inventory.volumes()) {
      var origin = volume.origin();
      if (volume.kind() == Volume.Kind.CLASSIC_SNAPSHOT && origin != null) {
        classic.merge(origin, 1, Integer::sum);
      }
    }
    VolumeSelection.snapshotVolumes(inventory)
        .map(snapshot -> new Taken(snapshot, reader.apply(snapshot)))
        .forEach(taken ->
            byVolume.computeIfAbsent(taken.facts().volume(), _ -> new ArrayList<>()).add(taken));
  }

  static HostSnapshots of(Inventory inventory) {
    return of(inventory, snapshot -> VolumeSelection.facts(snapshot, false));
  }

  /// @param reader reads the facts of a snapshot
  static HostSnapshots of(Inventory inventory, Function<Volume, SnapshotFacts> reader) {
    return new HostSnapshots(inventory, reader);
  }

  private List<Taken> taken(String volume) {
    return byVolume.getOrDefault(volume, List.of());
  }

  /// The facts of a volume's snapshots.
  List<SnapshotFacts> of(String volume) {
    return taken(volume).stream().map(Taken::facts).toList();
  }

  int classicOf(String volume) {
    return classic.getOrDefault(volume, 0);
  }

  /// The snapshot of a volume that a run has made.
  Optional<Volume> of(String volume, RunKey run) {
    return taken(volume).stream()
        .map(Taken::volume)
        .filter(snapshot -> run.equals(SnapshotTags.run(snapshot.tags())))
        .findFirst();
  }
}
