package io.lumeo.copies.buckets;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.Sha256;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.copies.buckets.ObjectStore.ObjectSummary;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.StorageSystemException.CommandFailed;
import io.lumeo.storage.StorageSystemException.Damaged;
import io.lumeo.storage.StorageSystemException.NotFound;
import io.lumeo.storage.StorageSystemException.Refused;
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
public final class BackupRepository {
  static final Pattern CHECKSUM = Pattern.compile("[0-9a-f]{64}");

  private static final String MANIFESTS = "copies/";
  private static final String CHUNKS = "chunks/";

  /// The key suffix of an empty object that marks a manifest as trashed. The manifest stays, so
  /// that its chunks remain referenced.
  private static final String TRASH = ".trash";

  private final ObjectStore store;
  private final InstantSource clock;
  private final RandomGenerator random;

  /// The space that a deletion has freed or would free.
  public record FreedSpace(int chunks, long bytes) {}

  /// @param clock times lock renewals
  /// @param random generates lock names
  public BackupRepository(ObjectStore store, InstantSource clock, RandomGenerator random) {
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
  /// @throws StorageSystemException if the store is unreachable or denies access
  public BackupListing contents() throws StorageSystemException {
    return contents(store.list(MANIFESTS));
  }

  private BackupListing contents(List<ObjectSummary> listing) throws StorageSystemException {
    var manifests = byChecksum(listing, MANIFESTS, "");
    var backups = new ArrayList<SnapshotBackup>();
    var unreadable = new TreeMap<String, String>();
    try (var requests = new ObjectRequestPipeline(ProgressMonitor.none())) {
      for (var id : manifests.keySet()) {
        requests.submit(() -> {
          try {
            var backup = new SnapshotBackup(id, manifest(id));
            return () -> backups.add(backup);
          } catch (CommandFailed e) {
            return () -> unreadable.put(id, e.getMessage());
          }
        });
      }
      requests.awaitAll();
    }
    backups.sort(
        Comparator.comparing((SnapshotBackup backup) -> backup.manifest().takenAt())
            .thenComparing(SnapshotBackup::id));
    var marks = byChecksum(listing, MANIFESTS, TRASH);
    var kept = new ArrayList<SnapshotBackup>();
    var trash = new ArrayList<TrashedBackup>();
    for (var backup : backups) {
      var mark = marks.get(backup.id());
      if (mark == null) {
        kept.add(backup);
      } else {
        trash.add(
            new TrashedBackup(backup, mark.modifiedAt().plus(Change.Trash.DEFAULT_RETENTION)));
      }
    }
    return new BackupListing(name(), kept, trash, unreadable, clock.instant());
  }

  /// Finds a backup, as [BackupListing#find] does, and verifies it.
  ///
  /// @throws Damaged if it is damaged, or if it is not found and a damaged manifest may belong to
  ///   it
  public SnapshotBackup verify(String name, ProgressMonitor progress)
      throws StorageSystemException {
    var contents = contents();
    SnapshotBackup backup;
    try {
      backup = contents.find(name);
    } catch (NotFound | Refused notFound) {
      for (var id : contents.unreadable().keySet()) {
        var _ = manifest(id); // throws the reason
      }
      throw notFound;
    }
    verify(backup, progress);
    return backup;
  }

  /// Reads an entire backup and verifies its checksums. Every damaged chunk is marked for repair.
  ///
  /// @throws Damaged if an object is missing or damaged; the message names the first
  void verify(SnapshotBackup backup, ProgressMonitor progress) throws StorageSystemException {
    var manifest = backup.manifest();
    var done = new AtomicLong();
    var damage = new ArrayList<Damaged>();
    try (var requests = new ObjectRequestPipeline(progress)) {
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
      requests.awaitAll();
    } catch (StorageSystemException.Cancelled _) {
      throw new StorageSystemException.Cancelled(
          "the verification of %s was interrupted; run it again".formatted(manifest.name()));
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

  /// Moves a backup to the trash for [Change.Trash#DEFAULT_RETENTION]. No space is freed.
  ///
  /// @throws StorageSystemException if the trash marker cannot be written
  public void trash(SnapshotBackup backup) throws StorageSystemException {
    store.put(MANIFESTS + backup.id() + TRASH, new byte[0]);
  }

  /// Restores a backup from the trash.
  ///
  /// @throws StorageSystemException.Busy if a deletion is running
  /// @throws NotFound if the backup has already been deleted permanently
  public void restore(SnapshotBackup backup) throws StorageSystemException {
    try (var lock = lock(BackupRepositoryLock.Kind.COPY)) {
      if (store.get(MANIFESTS + backup.id(), SnapshotBackupManifest.MAX_BYTES).isEmpty()) {
        throw new NotFound(
            "%s has just been deleted permanently".formatted(backup.manifest().name()));
      }
      store.delete(MANIFESTS + backup.id() + TRASH);
      lock.renew(); // confirms that no deletion started while it was in the trash
    }
  }

  /// Computes the space that [#delete] would free, without changing anything.
  ///
  /// @throws Refused if another backup's manifest or index is unreadable
  public FreedSpace previewDelete(Set<String> ids) throws StorageSystemException {
    return freed(unreferenced(contents(), ids));
  }

  /// Permanently deletes backups, including trashed ones, and frees all unreferenced chunks,
  /// including those of interrupted uploads. After a partial failure all other backups are intact,
  /// and the next call frees the rest.
  ///
  /// @param ids the backups, readable or not; empty to only free chunks
  /// @throws StorageSystemException.Busy if a backup or another deletion is running
  /// @throws Refused if another backup's manifest or index is unreadable
  public FreedSpace delete(Set<String> ids, ProgressMonitor progress)
      throws StorageSystemException {
    return free(ids, false, progress);
  }

  /// Like [#delete], for expired backups in the trash.
  ///
  /// @param ids the result of [BackupListing#expired]
  /// @throws Refused if one of them has since been restored
  public FreedSpace prune(Set<String> ids, ProgressMonitor progress) throws StorageSystemException {
    return free(ids, true, progress);
  }

  private FreedSpace free(Set<String> ids, boolean onlyExpired, ProgressMonitor progress)
      throws StorageSystemException {
    try (var lock = lock(BackupRepositoryLock.Kind.DELETE);
        var requests = new ObjectRequestPipeline(progress)) {
      var listing = store.list(MANIFESTS);
      var contents = contents(listing);
      if (onlyExpired
          && !contents.expired(clock.instant()).stream()
              .map(SnapshotBackup::id)
              .toList()
              .containsAll(ids)) {
        throw new Refused(
            "nothing was deleted because the trash changed concurrently; run this again");
      }
      var garbage = unreferenced(contents, ids);
      var freed = freed(garbage);
      lock.renew();
      for (var id : ids) {
        store.delete(MANIFESTS + id);
      }
      var manifests = byChecksum(listing, MANIFESTS, "").keySet();
      for (var mark : byChecksum(listing, MANIFESTS, TRASH).entrySet()) {
        if (ids.contains(mark.getKey()) || !manifests.contains(mark.getKey())) {
          store.delete(mark.getValue().key());
        }
      }
      var done = new AtomicLong();
      for (var chunk : garbage.entrySet()) {
        lock.renewIfDue();
        requests.submit(() -> {
          store.delete(CHUNKS + chunk.getKey());
          return () -> progress.report("free", done.addAndGet(chunk.getValue()), freed.bytes());
        });
      }
      requests.awaitAll();
      for (var checksum : damageMarkers().list()) {
        if (garbage.containsKey(checksum) || ids.containsAll(manifests)) {
          damageMarkers().clear(checksum);
        }
      }
      return freed;
    }
  }

  BackupRepositoryLock lock(BackupRepositoryLock.Kind kind) throws StorageSystemException {
    return BackupRepositoryLock.acquire(store, kind, clock, random);
  }

  /// The size of each stored chunk and index, by checksum.
  Map<String, Long> storedChunks() throws StorageSystemException {
    var sizes = new HashMap<String, Long>();
    byChecksum(store.list(CHUNKS), CHUNKS, "")
        .forEach((checksum, object) -> sizes.put(checksum, Math.max(0, object.sizeBytes())));
    return sizes;
  }

  DamagedObjectTracker damageMarkers() {
    return new DamagedObjectTracker(store, CHUNKS);
  }

  void putChunk(String checksum, byte[] content) throws StorageSystemException {
    store.put(CHUNKS + checksum, content);
  }

  SnapshotBackup putManifest(SnapshotBackupManifest manifest) throws StorageSystemException {
    var json = Json.write(manifest);
    var backup = new SnapshotBackup(Sha256.hex(json), manifest);
    store.delete(MANIFESTS + backup.id() + TRASH); // the same snapshot gives the same id again
    store.put(MANIFESTS + backup.id(), json);
    return backup;
  }

  /// Reads the index of a backup.
  List<BackupChunk> chunks(SnapshotBackupManifest manifest) throws StorageSystemException {
    var key = CHUNKS + manifest.index();
    long size = manifest.sizeBytes();
    return ChunkIndexCodec.decode(
            damageMarkers().read(manifest.index(), manifest.chunks() * ChunkIndexCodec.ENTRY_BYTES),
            size)
        .filter(chunks ->
            chunks.stream().mapToLong(chunk -> chunk.lengthBytes(size)).sum()
                == manifest.dataBytes())
        .orElseThrow(() -> damaged(key, "is not a valid index for " + manifest.name()));
  }

  byte[] content(BackupChunk chunk, SnapshotBackupManifest manifest) throws StorageSystemException {
    return damageMarkers().read(chunk.checksum(), chunk.lengthBytes(manifest.sizeBytes()));
  }

  private Map<String, Long> unreferenced(BackupListing contents, Set<String> deleted)
      throws StorageSystemException {
    for (var unreadable : contents.unreadable().entrySet()) {
      if (!deleted.contains(unreadable.getKey())) {
        throw unknownReferences(unreadable.getKey(), unreadable.getValue());
      }
    }
    var garbage = storedChunks();
    for (var backup : contents.withTrash()) {
      if (!deleted.contains(backup.id())) {
        try {
          chunks(backup.manifest()).forEach(chunk -> garbage.remove(chunk.checksum()));
        } catch (CommandFailed e) {
          throw unknownReferences(backup.id(), e.getMessage());
        }
        garbage.remove(backup.manifest().index());
      }
    }
    return garbage;
  }

  private Refused unknownReferences(String id, String reason) {
    return new Refused(
        ("nothing was deleted because the chunks of backup %s cannot be determined: %s;"
                + " alternatively, delete that backup too, with --now")
            .formatted(id, reason));
  }

  private static FreedSpace freed(Map<String, Long> chunks) {
    return new FreedSpace(chunks.size(), chunks.values().stream().mapToLong(Long::longValue).sum());
  }

  /// Objects with other names do not belong to Lumeo, and are neither read nor deleted.
  private static Map<String, ObjectSummary> byChecksum(
      List<ObjectSummary> listing, String directory, String suffix) {
    var found = new HashMap<String, ObjectSummary>();
    for (var object : listing) {
      var key = object.key();
      if (key.endsWith(suffix)) {
        var checksum =
            key.substring(0, key.length() - suffix.length()).substring(directory.length());
        if (CHECKSUM.matcher(checksum).matches()) {
          found.put(checksum, object);
        }
      }
    }
    return found;
  }

  private SnapshotBackupManifest manifest(String id) throws StorageSystemException {
    var json = readVerified(MANIFESTS + id, SnapshotBackupManifest.MAX_BYTES);
    try {
      return JsonRecordMapper.fromStoredTree(Json.read("it", json), SnapshotBackupManifest.class);
    } catch (InvalidJsonException e) {
      throw new CommandFailed(
          ("%s/%s is not a valid manifest (%s); if a newer version of Lumeo wrote it, use"
                  + " that version")
              .formatted(
                  name(), MANIFESTS + id, HumanFormat.sanitize(String.valueOf(e.getMessage()))),
          e);
    }
  }

  private byte[] readVerified(String key, int maxBytes) throws StorageSystemException {
    var content = store.get(key, maxBytes).orElseThrow(() -> damaged(key, "is missing"));
    if (!key.endsWith("/" + Sha256.hex(content))) {
      throw damaged(key, "does not match its checksum");
    }
    return content;
  }

  private Damaged damaged(String key, String problem) {
    return new Damaged(
        "%s/%s %s; to repair it, delete that object if it exists and back up the snapshot again"
            .formatted(name(), key, problem));
  }
}
