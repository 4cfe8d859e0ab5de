package io.lumeo.agent.runs;

import io.lumeo.policies.PolicyRunKey;
import io.lumeo.policies.RetentionCandidate;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// An inventory indexed for a run over many volumes: each snapshot's tags are read once.
final class SnapshotIndex {
  private final Inventory inventory;
  private final Map<String, Volume> byUuid = new HashMap<>();

  /// By origin volume, without the trash.
  private final Map<String, List<RetentionCandidate>> byVolume;

  private SnapshotIndex(Inventory inventory, Function<Volume, RetentionCandidate> reader) {
    this.inventory = inventory;
    inventory.volumes().forEach(volume -> byUuid.put(volume.uuid(), volume));
    byVolume =
        VolumeSelection.snapshotVolumes(inventory)
            .map(reader)
            .collect(Collectors.groupingBy(RetentionCandidate::volume));
  }

  static SnapshotIndex of(Inventory inventory) {
    return of(inventory, VolumeSelection::facts);
  }

  /// @param reader reads the facts of a snapshot
  static SnapshotIndex of(Inventory inventory, Function<Volume, RetentionCandidate> reader) {
    return new SnapshotIndex(inventory, reader);
  }

  Inventory inventory() {
    return inventory;
  }

  @Nullable Volume volume(String uuid) {
    return byUuid.get(uuid);
  }

  /// The facts of a volume's snapshots.
  List<RetentionCandidate> of(String volume) {
    return byVolume.getOrDefault(volume, List.of());
  }

  /// Whether a run has made its snapshot of a volume.
  boolean has(String volume, PolicyRunKey run) {
    return of(volume).stream()
        .map(snapshot -> Objects.requireNonNull(byUuid.get(snapshot.uuid())))
        .anyMatch(snapshot -> run.equals(SnapshotTags.run(snapshot.tags())));
  }
}
