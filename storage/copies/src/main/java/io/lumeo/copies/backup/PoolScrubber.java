package io.lumeo.copies.backup;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.objects.RateLimiter;
import io.lumeo.copies.restic.BlobReader;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.content.ChecksumStatus;
import io.lumeo.storage.content.VerifiedStep;
import io.lumeo.storage.content.VolumeDamage;
import io.lumeo.storage.content.VolumeRange;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Scrubs one pool, and repairs it. For one use.
///
/// A pool with checksums verifies its data itself. Backups are needed only for a repair, and as the
/// reference for data whose checksums are missing or were computed after it was written.
public final class PoolScrubber {
  private static final VerifiedStep NOTHING_READ = new VerifiedStep(null, 0, 0, 0, 0);

  private final StorageSystem system;
  private final Pool pool;
  private final ScrubMode mode;
  private final SnapshotCopier.ChangeApplier applier;
  private final RateLimiter limiter;
  private final ProgressMonitor progress;
  private final SnapshotScrubber scrubber;
  private final DamageTracker tracker;

  /// Why sources could not be used. That matters only if they were needed.
  private final LinkedHashSet<String> sourceErrors = new LinkedHashSet<>();

  /// The damage that the last attempt has left.
  private List<List<VolumeRange>> unhealed = List.of();

  /// Null until they are needed.
  private @Nullable List<Source> backups;

  /// What a run reads.
  public enum Scope {
    /// All data.
    FULL,
    /// The same, but nobody is there to check the older data that a refill may bring back.
    SCHEDULED,
    /// Like [#SCHEDULED], from where the checksums are missing.
    MISSING_CHECKSUMS,
    /// Nothing: it only repairs what the pool has recorded as unreadable.
    KNOWN_DAMAGE
  }

  record Source(VolumeBackup backup, ResticRepository repository, BlobReader blobs) {}

  /// @param limiter limits the reads from the pool
  /// @throws StorageException.Unsupported if the pool does not support the mode
  public PoolScrubber(
      StorageSystem system,
      Pool pool,
      ScrubMode mode,
      SnapshotCopier.ChangeApplier applier,
      RateLimiter limiter,
      ProgressMonitor progress)
      throws StorageException.Unsupported {
    checkSupported(pool, mode);
    this.system = system;
    this.pool = pool;
    this.mode = mode;
    this.applier = applier;
    this.limiter = limiter;
    this.progress = progress;
    scrubber =
        new SnapshotScrubber(system, pool.uuid(), applier, mode.repairs(), limiter, progress);
    tracker = scrubber.tracker;
  }

  /// Checks that a pool can be scrubbed in a mode.
  ///
  /// @throws StorageException.Unsupported if not
  public static void checkSupported(Pool pool, ScrubMode mode) throws StorageException.Unsupported {
    if (!pool.supports(StorageCapability.SCRUB)) {
      throw new StorageException.Unsupported(
          "cannot scrub %s: only Lumeo pools and LVM thin pools can be scrubbed; LumeoFS and Ceph scrub their data themselves"
              .formatted(pool.name()));
    }
    if (mode.repairs() && !pool.supports(StorageCapability.REPAIR_DATA)) {
      throw new StorageException.Unsupported(
          "cannot repair %s: only Lumeo pools can rewrite a shared block; scrub it without repairing, and restore the damaged volumes from a backup"
              .formatted(pool.name()));
    }
  }

  /// Runs the scrub. A source that is needed but cannot be read is reported and skipped.
  ///
  /// @throws StorageException if the pool is inaccessible, or the scrub is stopped
  public ScrubReport run(Scope scope, ScrubSources sources) throws StorageException {
    tracker.addRecorded();
    healNewDamage(sources);
    var sweep = sweep(scope, sources);
    tracker.recheck();
    var comparison = new BackupComparison(system, pool, scrubber, progress);
    if (scope != Scope.KNOWN_DAMAGE && needsComparison(sources)) {
      compare(scope, sources, comparison);
    }
    tracker.addRecorded();
    var affected = tracker.affected();
    if (mode.repairs() && affected.stream().anyMatch(volume -> !volume.damaged().isEmpty())) {
      scrubber.errors.addAll(sourceErrors);
    }
    if (mode == ScrubMode.ACCEPT) {
      tracker.accept(scrubber.differing);
    }
    long usedBytes = scope == Scope.KNOWN_DAMAGE ? 0 : pool.data().usedBytes();
    long checkedBytes = sweep.verifiedBytes() + sweep.damagedBytes();
    // The two may overlap, so only the larger is certain.
    long coveredBytes = Math.max(checkedBytes, comparison.coveredBytes());
    boolean isAllChecked =
        hasChecksums() && scope != Scope.MISSING_CHECKSUMS && sweep.uncheckedBytes() == 0;
    return new ScrubReport(
        system.name(),
        system.basicInventory().nameOf(pool),
        mode,
        pool.supports(StorageCapability.REPAIR_DATA),
        comparison.snapshots(),
        coveredBytes,
        isAllChecked ? 0 : Math.max(0, usedBytes - coveredBytes),
        sweep.unlistedBytes(),
        affected,
        List.copyOf(scrubber.damagedBackups),
        List.copyOf(scrubber.modified),
        List.copyOf(scrubber.errors));
  }

  private VerifiedStep sweep(Scope scope, ScrubSources sources) throws StorageException {
    if (!hasChecksums() || scope == Scope.KNOWN_DAMAGE) {
      return NOTHING_READ;
    }
    long offset = scope == Scope.MISSING_CHECKSUMS ? checksumsOf(pool).resumeOffset() : 0;
    var totals =
        new ChecksumSweep(system, pool, limiter, progress)
            .run(offset, () -> healNewDamage(sources));
    tracker.addRecorded();
    return totals;
  }

  /// Costs little in a healthy pool, and tries nothing twice.
  private void healNewDamage(ScrubSources sources) throws StorageException {
    if (mode.repairs() && hasChecksums() && !isHealthy() && !unreadable().equals(unhealed)) {
      tracker.addRecorded();
      heal(sources);
      unhealed = unreadable();
    }
  }

  private boolean isHealthy() throws StorageException {
    return system.inventory(InventoryScope.POOLS).pools().stream()
        .allMatch(one -> one.health().isOk());
  }

  private List<List<VolumeRange>> unreadable() throws StorageException {
    return tracker.volumes().stream()
        .map(VolumeDamage::unreadableIn)
        .filter(ranges -> !ranges.isEmpty())
        .distinct()
        .toList();
  }

  /// Takes the cheapest sources first, and opens none that it does not need.
  private void heal(ScrubSources sources) throws StorageException {
    // The pool's own damaged snapshots are among the sources, so their errors say nothing new.
    new DataHealer(system, tracker, _ -> {}, progress).healFromPool();
    var healer = new DataHealer(system, tracker, sourceErrors::add, progress);
    if (!healer.isDone()) {
      healer.healFromBackups(backups(sources));
    }
    if (!healer.isDone()) {
      for (var other : sources.systems(sourceErrors::add)) {
        healer.healFromVolumes(other);
      }
    }
  }

  private boolean needsComparison(ScrubSources sources) throws StorageException {
    return sources.asksForComparison()
        || currentChecksums().state() != ChecksumStatus.State.COMPLETE
        || tracker.volumes().stream().anyMatch(VolumeDamage::returnsWrongData);
  }

  private void compare(Scope scope, ScrubSources sources, BackupComparison comparison)
      throws StorageException {
    var all = backups(sources);
    scrubber.errors.addAll(sourceErrors);
    if (mode.repairs() && scope == Scope.FULL) {
      new LostRangeRefiller(
              system, pool.unitBytes(), scrubber, all, scrubber.errors.isEmpty(), progress)
          .run();
    }
    comparison.compare(all);
    if (mode == ScrubMode.REPAIR_COPIES) {
      comparison.repairCopies(all);
    }
    if (!hasChecksums()) {
      comparison.readUncovered();
    }
    if (sources.areWritable()) {
      new WrongSourceMarker(tracker, applier, scrubber.errors::add)
          .mark(all, scrubber.wrongBackups, sources);
      if (hasChecksums() && scrubber.errors.isEmpty() && !sources.asksForComparison()) {
        system.scrub().confirmChecksums(pool.uuid());
      }
    }
  }

  /// Returns the backups of all repositories, oldest first.
  private List<Source> backups(ScrubSources sources) throws StorageException {
    if (backups != null) {
      return backups;
    }
    var found = new ArrayList<Source>();
    for (var repository : sources.repositories(sourceErrors::add)) {
      try {
        var listing = BackupListing.read(repository);
        sourceErrors.addAll(listing.unreadable().values());
        var blobs = BlobReader.open(repository, progress);
        listing.backups().forEach(backup -> found.add(new Source(backup, repository, blobs)));
      } catch (StorageException.Cancelled stopped) {
        throw stopped;
      } catch (StorageException failure) {
        sourceErrors.add(failure.getMessage());
      }
    }
    found.sort(Comparator.comparingLong(source -> source.backup().version().depth()));
    backups = found;
    return found;
  }

  private boolean hasChecksums() {
    return checksumsOf(pool).state() != ChecksumStatus.State.UNAVAILABLE;
  }

  private ChecksumStatus currentChecksums() throws StorageException {
    return checksumsOf(system.basicInventory().pool(pool.uuid()).orElse(pool));
  }

  private static ChecksumStatus checksumsOf(Pool pool) {
    return Objects.requireNonNullElse(pool.checksums(), ChecksumStatus.UNAVAILABLE);
  }
}
