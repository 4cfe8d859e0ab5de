package io.lumeo.copies.restic;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.CommandFailed;
import io.lumeo.block.StorageException.Damaged;
import io.lumeo.block.StorageException.Denied;
import io.lumeo.block.StorageException.OutOfSpace;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.restic.BlobIndex.BlobLocation;
import io.lumeo.copies.restic.BlobIndex.PackState;
import io.lumeo.copies.restic.BlobIndex.PackStatus;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Verifies snapshots, and finds the snapshots that each damaged object affects. A damaged pack
/// gets a marker, so that later backups upload its blobs again instead of referring to it.
public final class RepositoryChecker {
  private final ResticRepository repository;
  private final ProgressMonitor progress;
  private final @Nullable RepositoryLock lock;
  private final Map<String, String> reasons = new TreeMap<>();
  private final Map<String, Set<ResticId>> affected = new HashMap<>();
  private final BlobSet damagedBlobs = new BlobSet();
  private final Set<ResticId> readPacks = new HashSet<>();
  private final BlobIndex index;
  private final BlobReader reader;
  private long readBytes;

  /// Checks what a restore requires of a snapshot besides intact blobs.
  @FunctionalInterface
  public interface SnapshotValidator {
    /// Validates a snapshot. Those of one source are passed in succession.
    ///
    /// @throws Damaged if a restore would refuse it
    void validate(ResticSnapshot snapshot, BlobReader blobs) throws StorageException;
  }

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
      ResticRepository repository,
      @Nullable RepositoryLock lock,
      BlobIndex index,
      ProgressMonitor progress) {
    this.index = index;
    this.reader = new BlobReader(repository, index);
    this.repository = repository;
    this.lock = lock;
    this.progress = progress;
  }

  /// Checks that all blobs of the selected snapshots are indexed and stored, and reads a sample of
  /// their packs. With read-only credentials it takes no lock and writes no markers.
  ///
  /// @throws StorageException if the store is inaccessible or locked exclusively
  public static CheckResult check(
      ResticRepository repository,
      Predicate<ResticSnapshot> selection,
      DataSample sample,
      SnapshotValidator validator,
      ProgressMonitor progress)
      throws StorageException {
    try (var lock = lockIfWritable(repository)) {
      var listing = repository.snapshots(); // before the index, which then covers them
      try (var index = new BlobIndex(repository, BlobIndex.Mode.UNCACHED, progress)) {
        return new RepositoryChecker(repository, lock, index, progress)
            .run(listing, selection, sample, validator);
      }
    }
  }

  private static @Nullable RepositoryLock lockIfWritable(ResticRepository repository)
      throws StorageException {
    try {
      return RepositoryLock.sharedEvenIfFull(repository);
    } catch (Denied _) {
      return null;
    }
  }

  private CheckResult run(
      ResticRepository.SnapshotListing listing,
      Predicate<ResticSnapshot> selection,
      DataSample sample,
      SnapshotValidator validator)
      throws StorageException {
    listing.unreadable().forEach(this::reportSnapshot);
    checkKeys();
    for (var file : index.unreadableFiles().entrySet()) {
      mark(FileKind.INDEX, file.getKey(), file.getValue());
    }
    var selected = SnapshotWalker.bySource(listing.snapshots().stream().filter(selection).toList());
    var invalid = new HashMap<ResticId, String>();
    for (var snapshot : selected) {
      keepAlive();
      try {
        validator.validate(snapshot, reader);
      } catch (Damaged e) {
        invalid.put(snapshot.id(), e.getMessage());
      }
    }
    // Damage makes snapshots depend on other copies of their blobs, which must be read too.
    int known;
    do {
      known = reasons.size();
      readUsedPacks(selected, sample);
    } while (reasons.size() > known);
    if (!reasons.isEmpty()) {
      for (var snapshot : listing.snapshots()) {
        scan(
            new SnapshotWalker(reader),
            snapshot,
            new BlobSet(),
            object -> {
              affected.computeIfAbsent(object, _ -> new LinkedHashSet<>()).add(snapshot.id());
              invalid.remove(snapshot.id());
            });
      }
    }
    invalid.forEach(this::reportSnapshot);
    var damage = new ArrayList<ObjectDamage>();
    reasons.forEach((object, message) ->
        damage.add(
            new ObjectDamage(
                object, message, List.copyOf(affected.getOrDefault(object, Set.of())))));
    return new CheckResult(listing.snapshots(), readBytes, damage);
  }

  private void checkKeys() throws StorageException {
    for (var key : repository.list(FileKind.KEY).keySet()) {
      try {
        var _ = repository.readVerified(FileKind.KEY, key);
      } catch (Damaged e) {
        reasons.put(FileKind.KEY.key(key), e.getMessage());
      }
    }
  }

  private void readUsedPacks(List<ResticSnapshot> snapshots, DataSample sample)
      throws StorageException {
    var used = new BlobSet();
    var walker = new SnapshotWalker(reader);
    for (var snapshot : snapshots) {
      scan(walker, snapshot, used, _ -> {});
    }
    var packs =
        index.packs().stream()
            .filter(pack ->
                !readPacks.contains(pack.id()) && mustRead(pack, used.bytesIn(pack) > 0, sample))
            .toList();
    long totalBytes = readBytes + packs.stream().mapToLong(PackStatus::sizeBytes).sum();
    try (var downloads = TaskPipeline.forTransfer(4, progress)) {
      for (var pack : packs) {
        keepAlive();
        readPacks.add(pack.id());
        downloads.submit(() -> readPack(pack, totalBytes));
      }
      downloads.awaitAll();
    }
  }

  /// Known damage is read whatever the sample, to find the blobs that it affects.
  private static boolean mustRead(PackStatus pack, boolean isUsed, DataSample sample) {
    return switch (pack.state()) {
      case MISSING -> false;
      case DAMAGED -> true;
      case INDEXED, UNINDEXED -> isUsed && sample.contains(pack.id());
    };
  }

  private TaskPipeline.Completion readPack(PackStatus pack, long totalBytes)
      throws StorageException {
    var first = download(pack);
    var file =
        first.error() == null ? first : download(pack); // it may have been altered in transit
    var damaged = new ArrayList<BlobLocation>();
    for (var blob : index.blobsOf(pack)) {
      if (reader.intactBytes(blob, file.content()).isEmpty()) {
        damaged.add(blob);
      }
    }
    int length = file.content().length;
    var error =
        file.error() == null && !damaged.isEmpty()
            ? describe(pack, "has a damaged blob")
            : file.error();
    return () -> {
      readBytes += length;
      progress.report("verify", readBytes, totalBytes);
      damaged.forEach(damagedBlobs::add);
      if (error != null) {
        index.markDamaged(pack);
        mark(FileKind.PACK, pack.id(), error);
      } else if (lock != null && pack.state() == PackState.DAMAGED) {
        // The pack was restored from a copy.
        repository.store().delete(FileKind.DAMAGE_MARKER.key(pack.id()));
      }
    };
  }

  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record PackDownload(byte[] content, @Nullable String error) {}

  private PackDownload download(PackStatus pack) throws StorageException {
    try {
      var file = repository.readPack(pack.id(), 0, pack.sizeBytes() + 1).orElse(new byte[0]);
      var problem = file.length < pack.sizeBytes() ? "is truncated" : "does not match its checksum";
      return new PackDownload(
          file, ResticId.of(file).equals(pack.id()) ? null : describe(pack, problem));
    } catch (Damaged e) {
      return new PackDownload(new byte[0], e.getMessage());
    }
  }

  private String describe(PackStatus pack, String problem) {
    return repository.damaged(FileKind.PACK.key(pack.id()), problem).getMessage();
  }

  private void mark(FileKind kind, ResticId file, String message) throws StorageException {
    try {
      repository.markDamaged(file);
      reasons.put(kind.key(file), message);
    } catch (Denied | OutOfSpace | CommandFailed e) {
      reasons.put(
          kind.key(file),
          "%s; later backups may rely on it until a verification can mark it (%s)"
              .formatted(message, e.getMessage()));
    }
  }

  /// Adds a snapshot's blobs to `seen`, and reports each object that it needs and that is known to
  /// be damaged.
  private void scan(
      SnapshotWalker walker, ResticSnapshot snapshot, BlobSet seen, Consumer<String> onDamage)
      throws StorageException {
    walker.walk(
        snapshot,
        new SnapshotWalker.BlobVisitor() {
          @Override
          public boolean visit(BlobType type, ResticId id) throws StorageException {
            if (type == BlobType.TREE) {
              keepAlive();
            }
            var copies = index.locate(type, id);
            if (copies.isEmpty()) {
              onDamage.accept(report("data", "lacks blobs that are in no index either"));
              return false;
            }
            var copy =
                copies.stream()
                    .filter(one -> !damagedBlobs.contains(one))
                    .findFirst()
                    .orElse(copies.getFirst());
            var pack = copy.pack();
            if (pack.state() == PackState.MISSING) {
              onDamage.accept(report(FileKind.PACK.key(pack.id()), "is missing"));
            } else if (damagedBlobs.contains(copy)) {
              onDamage.accept(FileKind.PACK.key(pack.id()));
            } else if (pack.state() == PackState.UNINDEXED) {
              onDamage.accept(
                  report(
                      "index",
                      "lacks packs that are in use, so only Lumeo can read them until the next prune"));
            }
            return seen.add(copy);
          }

          @Override
          public void onUnreadableTree(ResticId id, Damaged error) throws StorageException {
            var name = FileKind.PACK.key(index.locate(BlobType.TREE, id).getFirst().pack().id());
            reasons.putIfAbsent(name, error.getMessage());
            onDamage.accept(name);
          }
        });
  }

  private void reportSnapshot(ResticId id, String message) {
    reasons.put(FileKind.SNAPSHOT.key(id), message);
    affected.put(FileKind.SNAPSHOT.key(id), Set.of(id));
  }

  private String report(String object, String problem) {
    reasons.computeIfAbsent(object, _ -> repository.damaged(object, problem).getMessage());
    return object;
  }

  private void keepAlive() throws StorageException {
    TaskPipeline.checkNotCancelled(progress);
    if (lock != null) {
      lock.renewIfDue();
    }
  }
}
