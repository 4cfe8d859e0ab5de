package io.lumeo.copies.buckets;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.Sha256;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.copies.buckets.ObjectStore.Listed;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.CommandFailed;
import io.lumeo.storage.StorageFailure.Damaged;
import io.lumeo.storage.StorageFailure.NotFound;
import io.lumeo.storage.StorageFailure.Refused;
import io.lumeo.storage.plan.Change;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;

/// A repository of snapshot backups in an object store. Manifests, indexes and chunks are named by
/// the SHA-256 of their content and verified on every read. `docs/design/bucket-backups.md`
/// specifies the format. Safe for concurrent use by threads and processes.
public final class Bucket {
  static final Pattern SUM = Pattern.compile("[0-9a-f]{64}");

  private static final String COPIES = "copies/";
  private static final String CHUNKS = "chunks/";

  /// The key suffix of an empty object that marks a manifest as trashed. The manifest stays, so
  /// that its chunks remain referenced.
  private static final String TRASH = ".trash";

  private final ObjectStore store;
  private final InstantSource clock;
  private final RandomGenerator random;

  /// The space that a deletion has freed or would free.
  public record Freed(int chunks, long bytes) {}

  /// @param clock times lock renewals
  /// @param random generates lock names
  public Bucket(ObjectStore store, InstantSource clock, RandomGenerator random) {
    this.store = store;
    this.clock = clock;
    this.random = random;
  }

  /// The display name: `s3://backups/host1`.
  public String name() {
    return store.name();
  }

  /// Reads all manifests.
  ///
  /// @throws StorageFailure if the store is unreachable or denies access
  public BucketContents contents() throws StorageFailure {
    return contents(store.list(COPIES));
  }

  private BucketContents contents(List<Listed> listing) throws StorageFailure {
    var manifests = bySum(listing, COPIES, "");
    var copies = new ArrayList<StoredCopy>();
    var unreadable = new TreeMap<String, String>();
    try (var requests = new Requests(ProgressMonitor.none())) {
      for (var id : manifests.keySet()) {
        requests.submit(() -> {
          try {
            var copy = new StoredCopy(id, manifest(id));
            return () -> copies.add(copy);
          } catch (CommandFailed e) {
            return () -> unreadable.put(id, e.getMessage());
          }
        });
      }
      requests.finish();
    }
    copies.sort(
        Comparator.comparing((StoredCopy copy) -> copy.manifest().takenAt())
            .thenComparing(StoredCopy::id));
    var marks = bySum(listing, COPIES, TRASH);
    var kept = new ArrayList<StoredCopy>();
    var trash = new ArrayList<TrashedCopy>();
    for (var copy : copies) {
      var mark = marks.get(copy.id());
      if (mark == null) {
        kept.add(copy);
      } else {
        trash.add(new TrashedCopy(copy, mark.modifiedAt().plus(Change.Trash.USUAL_TIME)));
      }
    }
    return new BucketContents(name(), kept, trash, unreadable, clock.instant());
  }

  /// Finds a backup, as [BucketContents#find] does, and verifies it.
  ///
  /// @throws Damaged if it is damaged, or if it is not found and a damaged manifest may belong to
  ///     it
  public StoredCopy verify(String name, ProgressMonitor progress) throws StorageFailure {
    var contents = contents();
    StoredCopy copy;
    try {
      copy = contents.find(name);
    } catch (NotFound | Refused notFound) {
      for (var id : contents.unreadable().keySet()) {
        var _ = manifest(id); // throws the reason
      }
      throw notFound;
    }
    verify(copy, progress);
    return copy;
  }

  /// Reads an entire backup and verifies its checksums. Every damaged chunk is marked for repair.
  ///
  /// @throws Damaged if an object is missing or damaged; the message names the first
  void verify(StoredCopy copy, ProgressMonitor progress) throws StorageFailure {
    var manifest = copy.manifest();
    var done = new AtomicLong();
    var damage = new ArrayList<Damaged>();
    try (var requests = new Requests(progress)) {
      for (var chunk : chunks(manifest)) {
        requests.submit(() -> {
          try {
            int length = content(chunk, manifest).length;
            return () -> progress.report("verify", done.addAndGet(length), manifest.dataBytes());
          } catch (Damaged found) {
            return () -> damage.add(found);
          }
        });
      }
      requests.finish();
    } catch (StorageFailure.Cancelled _) {
      throw new StorageFailure.Cancelled(
          "the verification of %s was interrupted; run it again"
              .formatted(manifest.name()));
    }
    if (!damage.isEmpty()) {
      throw new Damaged(
          "%d of %d chunks of %s are damaged: %s"
              .formatted(
                  damage.size(),
                  manifest.chunks(),
                  manifest.name(),
                  damage.getFirst().getMessage()),
          damage.getFirst());
    }
  }

  /// Moves a backup to the trash for [Change.Trash#USUAL_TIME]. No space is freed.
  ///
  /// @throws StorageFailure if the trash marker cannot be written
  public void trash(StoredCopy copy) throws StorageFailure {
    store.put(COPIES + copy.id() + TRASH, new byte[0]);
  }

  /// Restores a backup from the trash.
  ///
  /// @throws StorageFailure.Busy if a deletion is running
  /// @throws NotFound if the backup has already been deleted permanently
  public void restore(StoredCopy copy) throws StorageFailure {
    try (var lock = lock(BucketLock.Kind.COPY)) {
      if (store.get(COPIES + copy.id(), Manifest.MAX_BYTES).isEmpty()) {
        throw new NotFound("%s has just been deleted permanently".formatted(copy.manifest().name()));
      }
      store.delete(COPIES + copy.id() + TRASH);
      lock.renew(); // confirms that no deletion started while it was in the trash
    }
  }

  /// Computes the space that [#delete] would free, without changing anything.
  ///
  /// @throws Refused if another backup's manifest or index is unreadable
  public Freed wouldFree(Set<String> ids) throws StorageFailure {
    return freed(unreferenced(contents(), ids));
  }

  /// Permanently deletes backups, including trashed ones, and frees all unreferenced chunks,
  /// including those of interrupted uploads. After a partial failure all other backups are intact,
  /// and the next call frees the rest.
  ///
  /// @param ids the backups, readable or not; empty to only free chunks
  /// @throws StorageFailure.Busy if a backup or another deletion is running
  /// @throws Refused if another backup's manifest or index is unreadable
  public Freed delete(Set<String> ids, ProgressMonitor progress) throws StorageFailure {
    return free(ids, false, progress);
  }

  /// Like [#delete], for expired backups in the trash.
  ///
  /// @param ids the result of [BucketContents#expired]
  /// @throws Refused if one of them has since been restored
  public Freed prune(Set<String> ids, ProgressMonitor progress) throws StorageFailure {
    return free(ids, true, progress);
  }

  private Freed free(Set<String> ids, boolean onlyExpired, ProgressMonitor progress)
      throws StorageFailure {
    try (var lock = lock(BucketLock.Kind.DELETE);
        var requests = new Requests(progress)) {
      var listing = store.list(COPIES);
      var contents = contents(listing);
      if (onlyExpired
          && !contents.expired(clock.instant()).stream()
              .map(StoredCopy::id)
              .toList()
              .containsAll(ids)) {
        throw new Refused(
            "nothing was deleted because the trash changed concurrently; run this again");
      }
      var garbage = unreferenced(contents, ids);
      var freed = freed(garbage);
      lock.renew();
      for (var id : ids) {
        store.delete(COPIES + id);
      }
      var manifests = bySum(listing, COPIES, "").keySet();
      for (var mark : bySum(listing, COPIES, TRASH).entrySet()) {
        if (ids.contains(mark.getKey()) || !manifests.contains(mark.getKey())) {
          store.delete(mark.getValue().key());
        }
      }
      var done = new AtomicLong();
      for (var chunk : garbage.entrySet()) {
        lock.keep();
        requests.submit(() -> {
          store.delete(CHUNKS + chunk.getKey());
          return () -> progress.report("free", done.addAndGet(chunk.getValue()), freed.bytes());
        });
      }
      requests.finish();
      for (var checksum : damage().list()) {
        if (garbage.containsKey(checksum) || ids.containsAll(manifests)) {
          damage().clear(checksum);
        }
      }
      return freed;
    }
  }

  BucketLock lock(BucketLock.Kind kind) throws StorageFailure {
    return BucketLock.take(store, kind, clock, random);
  }

  /// The size of each stored chunk and index, by checksum.
  Map<String, Long> storedChunks() throws StorageFailure {
    var sizes = new HashMap<String, Long>();
    bySum(store.list(CHUNKS), CHUNKS, "")
        .forEach((sum, object) -> sizes.put(sum, Math.max(0, object.sizeBytes())));
    return sizes;
  }

  DamageMarkers damage() {
    return new DamageMarkers(store, CHUNKS);
  }

  void putChunk(String sum, byte[] content) throws StorageFailure {
    store.put(CHUNKS + sum, content);
  }

  StoredCopy putManifest(Manifest manifest) throws StorageFailure {
    var json = Json.write(manifest);
    var copy = new StoredCopy(Sha256.hex(json), manifest);
    store.delete(COPIES + copy.id() + TRASH); // the same snapshot gives the same id again
    store.put(COPIES + copy.id(), json);
    return copy;
  }

  /// Reads the index of a backup.
  List<Chunk> chunks(Manifest manifest) throws StorageFailure {
    var key = CHUNKS + manifest.index();
    long size = manifest.sizeBytes();
    return ChunkIndex.decode(
            damage().read(manifest.index(), manifest.chunks() * ChunkIndex.ENTRY_BYTES), size)
        .filter(chunks ->
            chunks.stream().mapToLong(chunk -> chunk.lengthBytes(size)).sum()
                == manifest.dataBytes())
        .orElseThrow(() -> damaged(key, "is not a valid index for " + manifest.name()));
  }

  byte[] content(Chunk chunk, Manifest manifest) throws StorageFailure {
    return damage().read(chunk.sum(), chunk.lengthBytes(manifest.sizeBytes()));
  }

  private Map<String, Long> unreferenced(BucketContents contents, Set<String> deleted)
      throws StorageFailure {
    for (var unreadable : contents.unreadable().entrySet()) {
      if (!deleted.contains(unreadable.getKey())) {
        throw needsUnknown(unreadable.getKey(), unreadable.getValue());
      }
    }
    var garbage = storedChunks();
    for (var copy : contents.withTrash()) {
      if (!deleted.contains(copy.id())) {
        try {
          chunks(copy.manifest()).forEach(chunk -> garbage.remove(chunk.sum()));
        } catch (CommandFailed e) {
          throw needsUnknown(copy.id(), e.getMessage());
        }
        garbage.remove(copy.manifest().index());
      }
    }
    return garbage;
  }

  private Refused needsUnknown(String id, String why) {
    return new Refused(
        ("nothing was deleted because the chunks of backup %s cannot be determined: %s; or"
            + " delete that backup too, with --now")
            .formatted(id, why));
  }

  private static Freed freed(Map<String, Long> chunks) {
    return new Freed(chunks.size(), chunks.values().stream().mapToLong(Long::longValue).sum());
  }

  /// Objects with other names do not belong to Lumeo, and are neither read nor deleted.
  private static Map<String, Listed> bySum(List<Listed> listing, String directory, String ending) {
    var found = new HashMap<String, Listed>();
    for (var object : listing) {
      var key = object.key();
      if (key.endsWith(ending)) {
        var sum = key.substring(0, key.length() - ending.length()).substring(directory.length());
        if (SUM.matcher(sum).matches()) {
          found.put(sum, object);
        }
      }
    }
    return found;
  }

  private Manifest manifest(String id) throws StorageFailure {
    var json = checked(COPIES + id, Manifest.MAX_BYTES);
    try {
      return JsonRecordMapper.fromStoredTree(Json.read("it", json), Manifest.class);
    } catch (InvalidJsonException e) {
      throw new CommandFailed(
          ("%s/%s is not a valid manifest (%s); if a newer version of Lumeo wrote it, use"
              + " that version")
              .formatted(name(), COPIES + id, HumanFormat.sanitize(String.valueOf(e.getMessage()))),
          e);
    }
  }

  private byte[] checked(String key, int maxBytes) throws StorageFailure {
    var content = store.get(key, maxBytes).orElseThrow(() -> damaged(key, "is missing"));
    if (!key.endsWith("/" + Sha256.hex(content))) {
      throw damaged(key, "does not match its checksum");
    }
    return content;
  }

  private Damaged damaged(String key, String how) {
    return new Damaged(
        "%s/%s %s; to repair it, delete that object if it exists and back up the snapshot again"
            .formatted(name(), key, how));
  }
}
