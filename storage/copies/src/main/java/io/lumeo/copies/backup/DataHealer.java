package io.lumeo.copies.backup;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.DataChecksums;
import io.lumeo.storage.content.DataRepair;
import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.content.VolumeDamage;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.VolumeTags;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Repairs the unreadable ranges of a pool that has checksums, from any backup or copy. It offers
/// the pool their data at the same offsets, and the pool takes only the pages that match its
/// checksums. So a source need not be of the damaged snapshot, or even intact. Not thread-safe.
final class DataHealer {
  /// In Base64, this fits into one request to a server.
  private static final int REQUEST_BYTES = 128 << 10;

  private static final int PAGE_BYTES = 4096;

  private final StorageSystem system;
  private final DamageTracker tracker;
  private final Consumer<String> errors;
  private final ProgressMonitor progress;

  /// What is left to repair. Volumes that share all their damage are one target.
  private List<Target> targets;

  /// @param lineage the UUIDs of the volumes and snapshots that may have had the same data
  private record Target(Volume volume, List<VolumeRange> ranges, Set<String> lineage) {}

  /// Reads a range of a source.
  @FunctionalInterface
  private interface Content {
    byte[] read(VolumeRange range) throws StorageException;
  }

  /// @param errors receives why a source could not be read
  DataHealer(
      StorageSystem system,
      DamageTracker tracker,
      Consumer<String> errors,
      ProgressMonitor progress)
      throws StorageException {
    this.system = system;
    this.tracker = tracker;
    this.errors = errors;
    this.progress = progress;
    targets = findTargets();
  }

  boolean isDone() {
    return targets.isEmpty();
  }

  /// Tries the pool's own snapshots, which copy-on-write has left with the same pages, and zeroes.
  void healFromPool() throws StorageException {
    offer(Long.MAX_VALUE, Set.of(), range -> new byte[(int) range.lengthBytes()]);
    healFromVolumes(system);
  }

  /// Tries the backups, newest first.
  void healFromBackups(List<PoolScrubber.Source> oldestFirst) throws StorageException {
    for (var source : oldestFirst.reversed()) {
      var backup = source.backup();
      var related =
          Set.copyOf(List.of(backup.volumeUuid(), backup.snapshotUuid(), backup.history()));
      if (targets.stream().anyMatch(target -> isRelated(target, related))) {
        attempt(() ->
            offer(backup.sizeBytes(), related, BackupImage.open(source.blobs(), backup)::read));
      }
    }
  }

  /// Tries the related snapshots of a system, newest first.
  void healFromVolumes(StorageSystem other) throws StorageException {
    attempt(() -> {
      for (var copy :
          other.basicInventory().volumes().stream()
              .filter(volume -> volume.isSnapshot() && !volume.isIncompleteCopy())
              .sorted(Comparator.comparing(SnapshotCopier::takenAt).reversed())
              .toList()) {
        attempt(
            () -> offer(copy.sizeBytes(), identitiesOf(copy), range -> read(other, copy, range)));
      }
    });
  }

  /// Reads a range of a volume.
  static byte[] read(StorageSystem from, Volume volume, VolumeRange range) throws StorageException {
    try (var channel = from.data().open(volume.uuid(), List.of(range), false)) {
      var bytes = new byte[(int) range.lengthBytes()];
      channel.read(0, bytes.length).get(bytes);
      return bytes;
    }
  }

  /// @param related empty for a source that suits every volume
  private void offer(long sizeBytes, Set<String> related, Content content) throws StorageException {
    var visited = new HashSet<String>();
    while (true) {
      var target =
          targets.stream()
              .filter(it -> related.isEmpty() || isRelated(it, related))
              .filter(it -> visited.add(it.volume().uuid()))
              .findFirst()
              .orElse(null);
      if (target == null) {
        return;
      }
      boolean healed = false;
      var ranges = VolumeRange.intersect(target.ranges(), List.of(new VolumeRange(0, sizeBytes)));
      for (var part : DataChecksums.units(ranges, REQUEST_BYTES)) {
        healed |= offer(target.volume(), part, content);
      }
      if (healed) {
        targets = findTargets();
      }
    }
  }

  /// A source may be damaged too, so a part that it cannot read is tried page by page.
  private boolean offer(Volume volume, VolumeRange part, Content content) throws StorageException {
    if (progress.isCancelled()) {
      throw new StorageException.Cancelled("the repair was stopped");
    }
    progress.report("repair " + volume.name(), part.end(), volume.sizeBytes());
    byte[] data;
    try {
      data = content.read(part);
    } catch (StorageException.CommandFailed unreadable) {
      return offerPages(volume, part, content, unreadable);
    }
    try {
      return system.scrub().repair(volume.uuid(), DataRepair.candidate(part.offset(), data));
    } catch (StorageException.NotFound | StorageException.OutOfRange _) {
      return true; // it was deleted or shrunk, so the damage must be listed again
    }
  }

  private boolean offerPages(
      Volume volume, VolumeRange part, Content content, StorageException failure)
      throws StorageException {
    if (part.lengthBytes() <= PAGE_BYTES) {
      errors.accept(failure.getMessage());
      return false;
    }
    boolean healed = false;
    for (var page : DataChecksums.units(List.of(part), PAGE_BYTES)) {
      healed |= offer(volume, page, content);
    }
    return healed;
  }

  private List<Target> findTargets() throws StorageException {
    var volumes = tracker.volumes();
    var byUuid = volumes.stream().collect(Collectors.toMap(Volume::uuid, volume -> volume));
    var found = new LinkedHashMap<List<VolumeRange>, Target>();
    for (var volume : volumes) {
      var ranges = VolumeDamage.unreadableIn(volume);
      if (!ranges.isEmpty()) {
        var lineage = new HashSet<String>();
        var visited = new HashSet<String>();
        for (var next = volume;
            next != null && visited.add(next.uuid());
            next = byUuid.get(SnapshotCopier.originOf(next))) {
          lineage.addAll(identitiesOf(next));
        }
        var target = new Target(volume, wholePages(ranges, volume), new HashSet<>());
        found.computeIfAbsent(onDisk(target), _ -> target).lineage().addAll(lineage);
      }
    }
    return List.copyOf(found.values());
  }

  /// Returns the positions of a target's ranges in the pool's data.
  private List<VolumeRange> onDisk(Target target) throws StorageException {
    var positions = new ArrayList<VolumeRange>();
    try {
      for (var range : target.ranges()) {
        system
            .scrub()
            .mappings(
                target.volume().uuid(),
                range,
                mapped -> {
                  long begin = Math.max(range.offset(), mapped.offset());
                  positions.add(
                      new VolumeRange(
                          mapped.dataOffset() + begin - mapped.offset(),
                          Math.min(range.end(), mapped.end()) - begin));
                });
      }
    } catch (StorageException.NotFound _) {
      // It was deleted, or its external origin is missing. Its repair fails in the same way.
    }
    return positions;
  }

  private static List<VolumeRange> wholePages(List<VolumeRange> ranges, Volume volume) {
    return new SnapshotDelta(ranges, List.of()).alignedTo(PAGE_BYTES, volume.sizeBytes()).written();
  }

  /// The UUIDs under which other systems and repositories may know a volume's data.
  private static Set<String> identitiesOf(Volume volume) {
    return Stream.of(
            Stream.of(
                volume.uuid(), SnapshotCopier.originOf(volume), VolumeBackup.historyOf(volume)),
            VolumeTags.copySourceIn(volume.tags()).stream(),
            VolumeTags.originIn(volume.tags()).stream())
        .flatMap(uuids -> uuids)
        .collect(Collectors.toSet());
  }

  private static boolean isRelated(Target target, Set<String> uuids) {
    return uuids.stream().anyMatch(target.lineage()::contains);
  }

  @FunctionalInterface
  private interface SourceAccess {
    void run() throws StorageException;
  }

  private void attempt(SourceAccess access) throws StorageException.Cancelled {
    try {
      if (!isDone()) {
        access.run();
      }
    } catch (StorageException.Cancelled stopped) {
      throw stopped;
    } catch (StorageException failure) {
      errors.accept(failure.getMessage());
    }
  }
}
