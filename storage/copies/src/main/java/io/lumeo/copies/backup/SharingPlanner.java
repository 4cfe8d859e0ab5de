package io.lumeo.copies.backup;

import io.lumeo.block.StorageException;
import io.lumeo.copies.restic.BlobReader;
import io.lumeo.storage.content.VolumeRange;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/// Chooses for each backup of a recovery the earlier one to start from, so that clones share their
/// blocks again. Not thread-safe.
///
/// It compares content, because the lineage is lost when the snapshot between two volumes is
/// deleted. To bound memory, it remembers only the smallest hashes of each image's slots: a
/// bottom-k sketch (Broder, 1997).
public final class SharingPlanner {
  private static final int SKETCH_SIZE = 256;

  private final BlobReader blobs;
  private final List<Sketch> earlier = new ArrayList<>();

  /// The way to restore one backup.
  ///
  /// @param base empty to start from an empty volume
  /// @param ownBytes the most data that it does not share with the base
  public record Sharing(Optional<VolumeBackup> base, long ownBytes) {}

  private record Sketch(VolumeBackup backup, String family, Set<Long> hashes) {
    long similarity(Sketch other) {
      return 2 * hashes.stream().filter(other.hashes::contains).count()
          + (family.equals(other.family) ? 1 : 0);
    }
  }

  public SharingPlanner(BlobReader blobs) {
    this.blobs = blobs;
  }

  /// Plans the next backup.
  ///
  /// @param family equal for volumes that are known to be related. They may share most blocks of a
  ///   pool without having one equal slot
  public Sharing add(VolumeBackup backup, String family) throws StorageException {
    try {
      var table = BackupImage.open(blobs, backup).table();
      var sketch = new Sketch(backup, family, hashes(table));
      var base =
          earlier.stream()
              .filter(other -> other.backup.sizeBytes() <= backup.sizeBytes())
              .max(Comparator.comparingLong(sketch::similarity))
              .filter(other -> sketch.similarity(other) > 0)
              .map(Sketch::backup);
      earlier.add(sketch);

      var own = table.dataSlots();
      if (base.isPresent()) {
        var shared = BackupImage.open(blobs, base.get()).table();
        shared.dataSlots().stream()
            .filter(slot -> own.get(slot) && shared.get(slot).equals(table.get(slot)))
            .forEach(own::clear);
      }
      return new Sharing(base, VolumeRange.totalBytes(table.layout().rangesOf(own)));
    } catch (StorageException.Damaged _) {
      return new Sharing(Optional.empty(), backup.dataBytes()); // its restore reports the damage
    }
  }

  private static Set<Long> hashes(SlotTable table) {
    var smallest = new TreeSet<Long>();
    table.dataSlots().stream()
        .forEach(slot -> {
          smallest.add(((long) table.get(slot).hashCode() << Integer.SIZE) | slot);
          if (smallest.size() > SKETCH_SIZE) {
            smallest.pollLast();
          }
        });
    return Set.copyOf(smallest);
  }
}
