package io.lumeo.copies.restic;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.restic.BlobIndex.PackState;
import io.lumeo.copies.restic.BlobIndex.PackStatus;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.StorageSystemException.Damaged;
import io.lumeo.storage.StorageSystemException.Denied;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Verifies snapshots, and finds the snapshots that each damaged object affects. A damaged pack
/// gets a marker, so that later backups upload its blobs again instead of referring to it.
public final class RepositoryChecker {
  private final ResticRepository repository;
  private final ProgressMonitor progress;
  private final @Nullable RepositoryLock lock;
  private final Map<String, String> reasons = new TreeMap<>();
  private final Map<ResticId, Set<ResticId>> damagedBlobs = new HashMap<>();
  private long readBytes;

  /// One of `parts` disjoint samples of the packs, which together cover them all.
  ///
  /// @param part from 1 to `parts`
  public record DataSample(int part, int parts) {
    /// All packs.
    public static final DataSample ALL = new DataSample(1, 1);

    /// Checks the range.
    ///
    /// @throws IllegalArgumentException if `part` is out of range
    public DataSample {
      if (part < 1 || part > parts) {
        throw new IllegalArgumentException("the part must be from 1 to the number of parts");
      }
    }

    boolean contains(ResticId pack) {
      return Math.floorMod(pack.first(), parts) == part - 1;
    }
  }

  /// A missing or damaged object.
  ///
  /// @param object its key in the repository
  /// @param affected the IDs of the snapshots that need it; empty if none does
  public record ObjectDamage(String object, String message, List<ResticId> affected) {}

  /// The outcome of a check.
  ///
  /// @param snapshots all readable snapshots of the repository
  public record CheckResult(
      List<ResticSnapshot> snapshots, long readBytes, List<ObjectDamage> damage) {}

  private RepositoryChecker(
      ResticRepository repository, @Nullable RepositoryLock lock, ProgressMonitor progress) {
    this.repository = repository;
    this.lock = lock;
    this.progress = progress;
  }

  /// Checks that all blobs of the selected snapshots are indexed and stored, and reads a sample of
  /// their packs. With read-only credentials it takes no lock and writes no markers.
  ///
  /// @throws StorageSystemException if the store is inaccessible or locked exclusively
  public static CheckResult check(
      ResticRepository repository,
      Predicate<ResticSnapshot> selection,
      DataSample sample,
      ProgressMonitor progress)
      throws StorageSystemException {
    try (var lock = lockIfWritable(repository)) {
      return new RepositoryChecker(repository, lock, progress).check(selection, sample);
    }
  }

  private static @Nullable RepositoryLock lockIfWritable(ResticRepository repository)
      throws StorageSystemException {
    try {
      return RepositoryLock.shared(repository);
    } catch (Denied _) {
      return null;
    }
  }

  private CheckResult check(Predicate<ResticSnapshot> selection, DataSample sample)
      throws StorageSystemException {
    var listing = repository.snapshots();
    var affected = new HashMap<String, Set<ResticId>>();
    listing
        .unreadable()
        .forEach((id, message) -> {
          reasons.put(FileKind.SNAPSHOT.key(id), message);
          affected.put(FileKind.SNAPSHOT.key(id), Set.of(id));
        });
    readPacks(listing.snapshots().stream().filter(selection).toList(), sample);
    if (!reasons.isEmpty()) {
      // With the new markers, the index prefers intact copies of damaged blobs.
      var index = new IndexLoader(repository, progress).load();
      for (var snapshot : listing.snapshots()) {
        scan(
            snapshot,
            index,
            new BitSet(),
            object ->
                affected.computeIfAbsent(object, _ -> new LinkedHashSet<>()).add(snapshot.id()));
      }
    }
    var damage = new ArrayList<ObjectDamage>();
    reasons.forEach((object, message) ->
        damage.add(
            new ObjectDamage(
                object, message, List.copyOf(affected.getOrDefault(object, Set.of())))));
    return new CheckResult(listing.snapshots(), readBytes, damage);
  }

  private void readPacks(List<ResticSnapshot> snapshots, DataSample sample)
      throws StorageSystemException {
    var loader = new IndexLoader(repository, progress);
    var index = loader.load();
    loader.unreadableFiles().forEach((id, message) -> reasons.put(FileKind.INDEX.key(id), message));
    var used = new BitSet();
    for (var snapshot : snapshots) {
      scan(snapshot, index, used, _ -> {});
    }
    var all = new BitSet();
    all.set(0, index.size());
    var packs = index.groupByPack(all);
    packs
        .entrySet()
        .removeIf(pack ->
            !mustRead(pack.getKey(), Arrays.stream(pack.getValue()).anyMatch(used::get), sample));
    long totalBytes = packs.keySet().stream().mapToLong(PackStatus::sizeBytes).sum();
    var reader = new BlobReader(repository, index);
    try (var downloads = new TaskPipeline(4, progress)) {
      for (var pack : packs.entrySet()) {
        keepAlive();
        downloads.submit(() -> {
          var status = pack.getKey();
          var file =
              repository
                  .store()
                  .getRange(
                      FileKind.PACK.key(status.id()), 0, Math.toIntExact(status.sizeBytes() + 1))
                  .orElse(new byte[0]);
          var damaged =
              Arrays.stream(pack.getValue())
                  .mapToObj(index::location)
                  .filter(blob -> !reader.isIntact(blob, blob.entry().slice(file)))
                  .map(blob -> blob.entry().id())
                  .collect(Collectors.toSet());
          boolean intact = damaged.isEmpty() && ResticId.of(file).equals(status.id());
          int length = file.length;
          return () -> {
            readBytes += length;
            progress.report("verify", readBytes, totalBytes);
            record(status, intact, length, damaged);
          };
        });
      }
      downloads.awaitAll();
    }
  }

  /// Known damage is read whatever the sample, to find the blobs that it affects.
  private boolean mustRead(PackStatus pack, boolean isUsed, DataSample sample) {
    return switch (pack.state()) {
      case MISSING -> false;
      case DAMAGED -> true;
      case INDEXED, UNINDEXED ->
          isUsed
              && (sample.contains(pack.id()) || reasons.containsKey(FileKind.PACK.key(pack.id())));
    };
  }

  private void record(PackStatus pack, boolean intact, int lengthBytes, Set<ResticId> blobs)
      throws StorageSystemException {

    if (!intact) {
      report(
          FileKind.PACK.key(pack.id()),
          lengthBytes < pack.sizeBytes() ? "is truncated" : "does not match its checksum");
      damagedBlobs.put(pack.id(), blobs);
    }
    if (lock != null && !intact) {
      repository.markDamaged(pack.id());
    } else if (lock != null && pack.state() == PackState.DAMAGED) {
      repository
          .store()
          .delete(FileKind.DAMAGE_MARKER.key(pack.id())); // the pack was restored from a copy
    }
  }

  /// Adds a snapshot's blobs to `seen`, and reports each object that it needs and that is known to
  /// be damaged.
  private void scan(
      ResticSnapshot snapshot, BlobIndex index, BitSet seen, Consumer<String> onDamage)
      throws StorageSystemException {
    new BlobReader(repository, index)
        .walk(
            snapshot.tree(),
            new BlobReader.BlobVisitor() {
              @Override
              public boolean visit(BlobType type, ResticId id) throws StorageSystemException {
                if (type == BlobType.TREE) {
                  keepAlive();
                }
                int blob = index.find(type, id);
                if (blob < 0) {
                  onDamage.accept(report("data", "lacks blobs that are in no index either"));
                  return false;
                }
                if (seen.get(blob)) {
                  return false;
                }
                seen.set(blob);
                var pack = index.location(blob).pack();
                if (pack.state() == PackState.MISSING) {
                  onDamage.accept(report(FileKind.PACK.key(pack.id()), "is missing"));
                } else if (damagedBlobs.getOrDefault(pack.id(), Set.of()).contains(id)) {
                  onDamage.accept(FileKind.PACK.key(pack.id()));
                } else if (pack.state() == PackState.UNINDEXED) {
                  onDamage.accept(
                      report(
                          "index",
                          "lacks packs that are in use, so only Lumeo can read them until the next prune"));
                }
                return true;
              }

              @Override
              public void onUnreadableTree(ResticId id, Damaged error) {
                var name =
                    FileKind.PACK.key(index.locate(BlobType.TREE, id).orElseThrow().pack().id());
                reasons.putIfAbsent(name, error.getMessage());
                onDamage.accept(name);
              }
            });
  }

  private String report(String object, String problem) {
    reasons.computeIfAbsent(object, _ -> repository.damaged(object, problem).getMessage());
    return object;
  }

  private void keepAlive() throws StorageSystemException {
    TaskPipeline.checkNotCancelled(progress);
    if (lock != null) {
      lock.renewIfDue();
    }
  }
}
