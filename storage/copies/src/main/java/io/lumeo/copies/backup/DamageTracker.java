package io.lumeo.copies.backup;

import static io.lumeo.common.text.UnitFormat.SECTOR_BYTES;
import static io.lumeo.storage.content.MappedRange.UNIT_BYTES;

import io.lumeo.block.StorageException;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.DamageMark;
import io.lumeo.storage.content.DataChecksums;
import io.lumeo.storage.content.VolumeDamage;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.plan.Change;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/// Finds the volumes and snapshots that damaged blocks affect, and keeps their [DamageMark] tags up
/// to date. Not thread-safe.
final class DamageTracker {
  /// The most marks of each kind on one volume. LVM's metadata area is small.
  static final int MAX_MARKS = 32;

  private final StorageSystem system;
  private final String pool;
  private final SnapshotCopier.ChangeApplier applier;
  private final Consumer<String> errors;

  /// The present damage by volume UUID, including what does not fit in tags.
  private final Map<String, Set<DamageMark>> damage = new HashMap<>();

  /// The marks that this run has read or made. A concurrent backup may add others.
  private final Set<Map.Entry<String, DamageMark>> known = new HashSet<>();

  /// The damage that this run has seen, by volume UUID.
  private final Map<String, List<VolumeRange>> seen = new HashMap<>();

  DamageTracker(
      StorageSystem system,
      String pool,
      SnapshotCopier.ChangeApplier applier,
      Consumer<String> errors) {
    this.system = system;
    this.pool = pool;
    this.applier = applier;
    this.errors = errors;
  }

  /// The pool's present volumes and snapshots.
  List<Volume> volumes() throws StorageException {
    return system.basicInventory().volumes().stream()
        .filter(volume -> volume.pool().equals(pool) && !volume.isIncompleteCopy())
        .toList();
  }

  Set<DamageMark> marks(Volume volume) {
    var marks = damage.computeIfAbsent(volume.uuid(), _ -> new LinkedHashSet<>());
    for (var mark : DamageMark.in(volume.tags())) {
      if (known.add(Map.entry(volume.uuid(), mark))) {
        marks.add(mark);
      }
    }
    return marks;
  }

  /// Marks every volume that has the damage of a snapshot's blocks.
  ///
  /// @param blocks in ascending order
  void locate(Volume snapshot, List<DamagedBlock> blocks) throws StorageException {
    var ranges = blocks.stream().map(DamagedBlock::range).toList();
    var positions = positions(snapshot, ranges);
    var present = sectors(snapshot, ranges);
    var visited = new HashSet<String>();
    // The second pass finds the snapshots that were taken before their volume was marked.
    for (int pass = 0; pass < 2; pass++) {
      for (var volume : volumes()) {
        if (visited.add(volume.uuid())) {
          try {
            add(volume, find(volume, snapshot, blocks, positions, present), blocks);
          } catch (StorageException.NotFound | StorageException.Unsupported _) {
            // It was deleted, or has an external origin and thus no relative with a backup.
          }
        }
      }
    }
  }

  /// Reads the marked ranges again, and removes the marks of damage that is gone.
  void recheck() throws StorageException {
    for (var volume : volumes()) {
      var marks = marks(volume);
      marks.removeIf(mark -> mark.range().offset() >= volume.sizeBytes());
      var healed = new ArrayList<DamageMark>();
      try {
        for (var batch : marks.stream().gather(Gatherers.windowFixed(MAX_MARKS)).toList()) {
          var sectors = sectors(volume, batch.stream().map(DamageMark::range).toList());
          for (var mark : batch) {
            var current = fingerprint(sectors, mark.range());
            if (mark.isResolvedBy(current)) {
              marks.remove(mark);
            }
            if (volume.isSnapshot() && current.equals(mark.good())) {
              healed.add(mark);
            }
          }
        }
      } catch (StorageException.NotFound _) {
        continue; // deleted meanwhile
      }
      remember(volume);
      store(
          volume,
          healed.stream()
              .limit(Math.max(0, MAX_MARKS - DamageMark.healedIn(volume.tags()).size()))
              .map(DamageMark::healedTag)
              .toList());
    }
  }

  /// Removes all marks.
  ///
  /// @param differing the UUIDs of the snapshots that differ from their backups
  void accept(Set<String> differing) throws StorageException {
    for (var volume : volumes()) {
      marks(volume).clear();
      store(
          volume,
          differing.contains(volume.uuid())
                  || (volume.isSnapshot() && !VolumeDamage.of(volume).isEmpty())
              ? List.of(DamageMark.ACCEPTED)
              : List.of());
      resolve(volume, VolumeDamage.ranges(VolumeDamage.of(volume)), true);
    }
  }

  /// Removes ranges from the damage that the pool has recorded.
  void resolve(Volume volume, List<VolumeRange> ranges, boolean includesUnreadable)
      throws StorageException {
    if (!ranges.isEmpty()) {
      applier.applyOrThrow(
          system, new Change.ResolveDamage(volume.uuid(), ranges, includesUnreadable));
      seen.merge(volume.uuid(), ranges, VolumeRange::union);
    }
  }

  /// Adds the damage that the pool has recorded to the [#affected] volumes.
  void addRecorded() throws StorageException {
    volumes().stream()
        .filter(volume -> !VolumeDamage.of(volume).isEmpty())
        .forEach(volume ->
            seen.merge(
                volume.uuid(), VolumeDamage.ranges(VolumeDamage.of(volume)), VolumeRange::union));
  }

  List<ScrubReport.AffectedVolume> affected() throws StorageException {
    if (seen.isEmpty()) {
      return List.of();
    }
    var inventory = system.basicInventory();
    var names = new VolumeNameResolver(inventory);
    return inventory.volumes().stream()
        .filter(volume -> seen.containsKey(volume.uuid()))
        .map(volume -> {
          var damaged =
              VolumeRange.union(
                  DamageMark.ranges(marks(volume)), VolumeDamage.ranges(VolumeDamage.of(volume)));
          return new ScrubReport.AffectedVolume(
              volume.uuid(),
              names.address(volume).path(),
              volume.isSnapshot(),
              damaged,
              VolumeRange.subtract(seen.getOrDefault(volume.uuid(), List.of()), damaged));
        })
        .sorted(Comparator.comparing(ScrubReport.AffectedVolume::name))
        .toList();
  }

  /// Reads the units in which the ranges begin, and returns their sectors' checksums by the unit's
  /// offset.
  Map<Long, List<String>> sectors(Volume volume, List<VolumeRange> ranges) throws StorageException {
    var units =
        ranges.stream()
            .mapToLong(DamageTracker::unitOf)
            .filter(offset -> offset < volume.sizeBytes())
            .distinct()
            .sorted()
            .mapToObj(offset ->
                new VolumeRange(offset, Math.min(UNIT_BYTES, volume.sizeBytes() - offset)))
            .toList();
    var all =
        units.isEmpty()
            ? List.<String>of()
            : system.scrub().checksums(volume.uuid(), units, SECTOR_BYTES);
    var sectors = new HashMap<Long, List<String>>();
    int first = 0;
    for (var unit : units) {
      int end = first + (int) (unit.lengthBytes() / SECTOR_BYTES);
      sectors.put(unit.offset(), all.subList(first, end));
      first = end;
    }
    return sectors;
  }

  private List<DamageMark> find(
      Volume volume,
      Volume snapshot,
      List<DamagedBlock> blocks,
      Map<Long, Long> positions,
      Map<Long, List<String>> present)
      throws StorageException {
    var own = positions(volume, blocks.stream().map(DamagedBlock::range).toList());
    var found = new ArrayList<DamageMark>();
    var unshared = new ArrayList<DamagedBlock>();
    for (var block : blocks) {
      long offset = block.range().offset();
      var position = own.get(offset);
      if (position != null && position.equals(positions.get(offset))) {
        found.addAll(block.inShared(Objects.requireNonNull(present.get(offset))));
      } else if (position != null && !precedes(volume, snapshot)) {
        unshared.add(block);
      }
    }
    var sectors = sectors(volume, unshared.stream().map(DamagedBlock::range).toList());
    boolean isDescendant =
        Stream.of(volume.uuid(), SnapshotCopier.originOf(volume))
            .anyMatch(List.of(snapshot.uuid(), SnapshotCopier.originOf(snapshot))::contains);
    for (var block : unshared) {
      found.addAll(
          block.inCopy(sectors.getOrDefault(block.range().offset(), List.of()), isDescendant));
    }
    return found;
  }

  /// An older snapshot rightly has the content that a lost write leaves in a newer one.
  private static boolean precedes(Volume volume, Volume snapshot) {
    var first = volume.attributes().sequence();
    var second = snapshot.attributes().sequence();
    return volume.isSnapshot()
        && Objects.equals(volume.origin(), snapshot.origin())
        && first != null
        && second != null
        && first < second;
  }

  /// The position in the pool's data of each unit that the volume maps, by the unit's offset.
  private Map<Long, Long> positions(Volume volume, List<VolumeRange> units)
      throws StorageException {
    var offsets =
        units.stream().map(VolumeRange::offset).collect(Collectors.toCollection(TreeSet::new));
    var positions = new HashMap<Long, Long>();
    system
        .scrub()
        .mappings(
            volume.uuid(),
            new VolumeRange(offsets.first(), units.getLast().end() - offsets.first()),
            mapped ->
                offsets
                    .subSet(mapped.offset(), mapped.end())
                    .forEach(offset ->
                        positions.put(offset, mapped.dataOffset() + offset - mapped.offset())));
    return positions;
  }

  /// The new marks replace earlier ones of the same damage.
  private void add(Volume volume, List<DamageMark> found, List<DamagedBlock> blocks)
      throws StorageException {
    var examined =
        DamageMark.ranges(
            blocks.stream()
                .filter(block -> !block.expected().isEmpty())
                .flatMap(block -> block.inShared(block.actual()).stream())
                .toList());
    marks(volume)
        .removeIf(mark ->
            VolumeRange.subtract(List.of(mark.range()), examined).isEmpty()
                && blocks.stream().anyMatch(block -> block.expects(mark)));
    marks(volume).addAll(found);
    found.forEach(mark -> known.add(Map.entry(volume.uuid(), mark)));
    remember(volume);
    store(volume, List.of());
  }

  /// Removes the approximate marks in ranges whose damage has now been located exactly.
  void dropApproximate(List<VolumeRange> ranges) throws StorageException {
    for (var volume : volumes()) {
      if (marks(volume)
          .removeIf(mark ->
              mark.good().equals(DamageMark.UNKNOWN)
                  && VolumeRange.subtract(List.of(mark.range()), ranges).isEmpty())) {
        seen.computeIfPresent(volume.uuid(), (_, all) -> VolumeRange.subtract(all, ranges));
        seen.remove(volume.uuid(), List.of());
      }
    }
  }

  private void remember(Volume volume) {
    if (!marks(volume).isEmpty()) {
      seen.merge(volume.uuid(), DamageMark.ranges(marks(volume)), VolumeRange::union);
    }
  }

  /// A pool that cannot store tags, such as a read-only one, is still scrubbed.
  private void store(Volume volume, List<String> otherTags) throws StorageException {
    var add =
        marks(volume).stream()
            .limit(MAX_MARKS)
            .map(DamageMark::tag)
            .collect(Collectors.toCollection(TreeSet::new));
    if (marks(volume).size() > MAX_MARKS) {
      // It stands for the rest. No write resolves an approximate mark; only a new comparison does.
      var rest =
          new DamageMark(
              new VolumeRange(
                  unitOf(List.copyOf(marks(volume)).getLast().range()), 2L * SECTOR_BYTES),
              DamageMark.UNKNOWN,
              DamageMark.UNKNOWN);
      known.add(Map.entry(volume.uuid(), rest));
      add.add(rest.tag());
    }
    var remove =
        DamageMark.in(volume.tags()).stream()
            .map(DamageMark::tag)
            .filter(tag -> !add.contains(tag))
            .collect(Collectors.toCollection(TreeSet::new));
    add.addAll(otherTags);
    add.removeAll(volume.tags());
    if (!add.isEmpty() || !remove.isEmpty()) {
      try {
        applier.applyOrThrow(system, new Change.SetTags(volume.uuid(), add, remove));
      } catch (StorageException.Refused
          | StorageException.OutOfSpace
          | StorageException.CommandFailed failure) {
        errors.accept(
            "cannot record the state of %s: %s".formatted(volume.name(), failure.getMessage()));
      }
    }
  }

  private static String fingerprint(Map<Long, List<String>> sectors, VolumeRange range) {
    return DataChecksums.fingerprint(
        sectors.getOrDefault(unitOf(range), List.of()).stream()
            .skip(range.offset() % UNIT_BYTES / SECTOR_BYTES)
            .limit(range.lengthBytes() / SECTOR_BYTES)
            .toList());
  }

  private static long unitOf(VolumeRange range) {
    return range.offset() - range.offset() % UNIT_BYTES;
  }
}
