package io.lumeo.copies;

import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.ReplicaTags;
import io.lumeo.storage.naming.Timeline;
import io.lumeo.storage.naming.VolumeTags;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// The usable copies that a system has of another system's volume.
///
/// @param original the UUID of that volume
/// @param copies at least one, oldest first
/// @param promoted the volume that stands in for the original here
public record VolumeReplica(String original, List<Volume> copies, Optional<Volume> promoted) {
  /// Returns the replicas in a complete inventory, by name.
  public static List<VolumeReplica> allIn(Inventory inventory) {
    return of(inventory, copy -> !copy.tags().contains(VolumeTags.DIVERGED));
  }

  /// Like [#allIn], but also with the copies that differ from their source.
  public static List<VolumeReplica> includingDivergedIn(Inventory inventory) {
    return of(inventory, _ -> true);
  }

  private static List<VolumeReplica> of(Inventory inventory, Predicate<Volume> selected) {
    return inventory.volumes().stream()
        .filter(VolumeReplica::isCompleteCopy)
        .filter(selected)
        .collect(Collectors.groupingBy(SnapshotCopier::originOf))
        .entrySet()
        .stream()
        .filter(copies -> inventory.volume(copies.getKey()).isEmpty())
        .map(copies ->
            new VolumeReplica(
                copies.getKey(),
                Timeline.ofSnapshots(copies.getValue()).oldestFirst(),
                ReplicaTags.promotedFor(copies.getKey(), inventory)))
        .sorted(Comparator.comparing(VolumeReplica::name).thenComparing(VolumeReplica::original))
        .toList();
  }

  private static boolean isCompleteCopy(Volume volume) {
    var tags = volume.tags();
    return VolumeTags.copiedFromIn(tags).isPresent()
        && VolumeTags.copySourceIn(tags).isPresent()
        && volume.isSnapshot()
        && !volume.isIncompleteCopy()
        && !VolumeTags.isInTrash(tags);
  }

  public Volume newest() {
    return copies.getLast();
  }

  /// When the source of the newest copy was taken.
  public Instant upTo() {
    return SnapshotCopier.takenAt(newest());
  }

  /// The name that the volume had when it was last copied.
  public String name() {
    return VolumeTags.copiedVolumeIn(newest().tags()).orElseThrow();
  }

  /// The sender that has added the newest copy with a restricted key.
  public Optional<String> sender() {
    return ReplicaTags.senderIn(newest().tags());
  }
}
