package io.lumeo.copies;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.problem.Message;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.content.VolumeDamage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// Compares replicated snapshots with their sources in full, which also detects disk corruption. A
/// copy that differs is tagged as diverged; one that matches loses that tag. One with known damage
/// never counts as equal.
///
/// Thread-safe for different volumes.
public record SnapshotCopyComparer(
    StorageSystem source, StorageSystem target, SnapshotCopier.ChangeApplier applier) {

  /// The result for one copy.
  public record Result(SnapshotCopyPair pair, boolean equal) {}

  /// Compares all copies of a volume's snapshots in a pool, oldest first. Copies share blocks, and
  /// therefore damage, so they are always compared together; shared blocks are read once.
  ///
  /// @param origin the uuid of the volume
  /// @param pool the uuid of the target pool
  /// @return no result for a copy whose source snapshot has been deleted
  /// @throws StorageException.Damaged if a source snapshot has known damage
  /// @throws StorageException.Cancelled if `progress` asks to stop
  public List<Result> compare(String origin, String pool, ProgressMonitor progress)
      throws StorageException {
    var verifier = new SnapshotCopyVerifier(source, target, VerificationDepth.DISKS, progress);
    var pairs =
        SnapshotCopyPair.allOf(origin, pool, source.basicInventory(), target.basicInventory())
            .sorted(Comparator.comparing(pair -> SnapshotCopier.takenAt(pair.snapshot())))
            .toList();
    var results = new ArrayList<Result>();
    var lastEqual = Optional.<SnapshotCopyPair>empty();
    for (var pair : pairs) {
      if (!VolumeDamage.rangesOf(pair.copy()).isEmpty()) {
        results.add(new Result(pair, false));
        continue;
      }
      // Its copy may be the only good one, and one that equals it is not good.
      VolumeDamage.checkIntact(Message.of("compare"), pair.snapshot().name(), pair.snapshot());
      boolean equal =
          verifier.matches(pair, lastEqual.filter(base -> base.canBeBaseOf(pair.snapshot())));
      if (equal == pair.isDiverged()) {
        applier.applyOrThrow(target, pair.markDiverged(!equal));
      }
      if (equal && pair.isReadOnly()) {
        lastEqual = Optional.of(pair);
      }
      results.add(new Result(pair, equal));
    }
    return results;
  }
}
