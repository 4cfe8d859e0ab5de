package io.lumeo.copies;

import io.lumeo.block.StorageException;
import io.lumeo.problem.Message;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/// The logical sector sizes on both ends of a copy. File systems and partition tables depend on the
/// size they were created for, so an exact copy can be unusable on a device with another one.
///
/// @param contentBytes the size that the content was written for
/// @param targetBytes the size of the target pool
public record SectorSizes(int contentBytes, int targetBytes) {

  /// The sizes for copying a volume or snapshot into the pool with this uuid.
  ///
  /// @throws StorageException if either system cannot be queried
  public static SectorSizes of(
      StorageSystem source, Volume volume, StorageSystem target, String pool)
      throws StorageException {
    return new SectorSizes(ofContent(source, volume), target.data().sectorBytes(pool));
  }

  /// The sector size that a volume's content was written for, in bytes.
  public static int ofContent(StorageSystem system, Volume volume) throws StorageException {
    var recorded = VolumeTags.sectorSizeIn(volume.tags());
    return recorded.isPresent() ? recorded.get() : system.data().sectorBytes(volume.pool());
  }

  /// Returns `tags`, plus a sector size tag if the two sizes differ.
  public SortedSet<String> addTo(Collection<String> tags) {
    var all = new TreeSet<>(tags);
    if (contentBytes != targetBytes) {
      all.add(VolumeTags.sectorSize(contentBytes));
    }
    return all;
  }

  /// A warning if the sizes differ.
  public List<Message> warnings() {
    return contentBytes == targetBytes
        ? List.of()
        : List.of(
            Message.of(
                "the source has %1$d-byte sectors and the target has %2$d-byte sectors, so a"
                    + " file system or partition table may not work on the target; attach the copy"
                    + " with 'losetup --sector-size %1$d' (Lumeo does this automatically when it"
                    + " verifies a copy or restores files)",
                contentBytes, targetBytes));
  }
}
