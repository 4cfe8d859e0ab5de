package io.lumeo.copies.backup;

import io.lumeo.block.StorageException;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.SnapshotDamage;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.DamageMark;
import io.lumeo.storage.content.DataChecksums;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.VolumeTags;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// Marks the backups and copies that were made from a snapshot while it had wrong data.
///
/// @param errors receives why one could not be checked or marked
record WrongSourceMarker(
    DamageTracker tracker, SnapshotCopier.ChangeApplier applier, Consumer<String> errors) {
  /// @param wrongBackups the ranges in which a comparison has found backups wrong
  void mark(
      List<PoolScrubber.Source> backups,
      Map<VolumeBackup, List<VolumeRange>> wrongBackups,
      ScrubSources sources)
      throws StorageException {
    for (var source : backups) {
      var ranges = wrongBackups.get(source.backup());
      if (ranges != null) {
        attempt(() -> BackupDamage.markWrongData(source.repository(), source.backup(), ranges));
      }
    }
    var damage = pastAndPresentDamage();
    if (!damage.isEmpty()) {
      for (var other : sources.systems(errors)) {
        attempt(() -> markCopies(other, damage));
      }
    }
  }

  /// The marks whose wrong content is known, by the UUID of their snapshot.
  private Map<String, List<DamageMark>> pastAndPresentDamage() throws StorageException {
    var damage = new HashMap<String, List<DamageMark>>();
    for (var volume : tracker.volumes()) {
      var marks =
          Stream.concat(tracker.marks(volume).stream(), DamageMark.healedIn(volume.tags()).stream())
              .filter(mark ->
                  !mark.good().equals(DamageMark.UNKNOWN)
                      && !mark.damaged().equals(DataChecksums.UNREADABLE))
              .toList();
      if (volume.isSnapshot() && !marks.isEmpty()) {
        damage.put(volume.uuid(), marks);
      }
    }
    return damage;
  }

  private void markCopies(StorageSystem other, Map<String, List<DamageMark>> damage)
      throws StorageException {
    for (var copy : other.basicInventory().volumes()) {
      var marks = VolumeTags.copySourceIn(copy.tags()).map(damage::get).orElse(List.of());
      if (!copy.isIncompleteCopy()) {
        var wrong = DamageMark.ranges(presentIn(other, copy, marks));
        if (!wrong.isEmpty()) {
          SnapshotDamage.mark(other, copy, wrong, applier);
        }
      }
    }
  }

  private static List<DamageMark> presentIn(
      StorageSystem other, Volume copy, List<DamageMark> marks) throws StorageException {
    var present = new ArrayList<DamageMark>();
    for (var mark : marks) {
      var sectors = DataChecksums.ofSectors(DataHealer.read(other, copy, mark.range()));
      if (DataChecksums.fingerprint(sectors).equals(mark.damaged())) {
        present.add(mark);
      }
    }
    return present;
  }

  @FunctionalInterface
  private interface Marking {
    void run() throws StorageException;
  }

  private void attempt(Marking marking) throws StorageException.Cancelled {
    try {
      marking.run();
    } catch (StorageException.Cancelled stopped) {
      throw stopped;
    } catch (StorageException failure) {
      errors.accept("cannot mark what was made from damaged data: " + failure.getMessage());
    }
  }
}
