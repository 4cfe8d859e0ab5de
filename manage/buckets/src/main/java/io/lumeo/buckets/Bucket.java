package io.lumeo.buckets;

import io.lumeo.storage.InvalidJson;
import io.lumeo.storage.Json;
import io.lumeo.storage.Progress;
import io.lumeo.storage.Records;
import io.lumeo.storage.Sha256;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.CommandFailed;
import io.lumeo.storage.StorageFailure.Refused;
import io.lumeo.storage.Words;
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

/// The copies of snapshots in an object store: manifests, indexes and chunks, each named by the
/// SHA-256 of its content and believed only if it has that. `docs/design/copies-in-a-bucket.md`
/// specifies them. Safe for use by several threads and processes.
public final class Bucket {
  static final Pattern SUM = Pattern.compile("[0-9a-f]{64}");

  private static final String COPIES = "copies/";
  private static final String CHUNKS = "chunks/";

  private final ObjectStore store;
  private final InstantSource clock;
  private final RandomGenerator random;

  /// What was freed, or would be.
  public record Freed(int chunks, long bytes) {}

  /// @param clock tells when a lock is to be renewed
  /// @param random names locks
  public Bucket(ObjectStore store, InstantSource clock, RandomGenerator random) {
    this.store = store;
    this.clock = clock;
    this.random = random;
  }

  /// What people call it: `s3://backups/host1`.
  public String name() {
    return store.name();
  }

  /// Reads all manifests.
  public BucketContents contents() throws StorageFailure {
    var copies = new ArrayList<StoredCopy>();
    var unreadable = new TreeMap<String, String>();
    try (var requests = new Requests(Progress.none())) {
      for (var id : sizes(COPIES).keySet()) {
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
    return new BucketContents(name(), copies, unreadable);
  }

  /// Reads all of a copy and checks its sums.
  ///
  /// @throws CommandFailed naming the first object that is missing or damaged
  public void verify(StoredCopy copy, Progress progress) throws StorageFailure {
    var manifest = copy.manifest();
    var done = new AtomicLong();
    try (var requests = new Requests(progress)) {
      for (var chunk : chunks(manifest)) {
        requests.submit(() -> {
          int length = content(chunk, manifest).length;
          return () -> progress.report("verify", done.addAndGet(length), manifest.dataBytes());
        });
      }
      requests.finish();
    }
  }

  /// What [#delete] would free. Nothing is changed.
  public Freed wouldFree(Set<String> ids) throws StorageFailure {
    return freed(unreferenced(ids));
  }

  /// Deletes copies, and frees every chunk that no other refers to, those of stopped copies too. If
  /// it fails halfway, all other copies are whole and the next call frees the rest.
  ///
  /// @param ids of copies, readable or not; none to free chunks only
  /// @throws StorageFailure.Busy while a copy or another deletion runs
  /// @throws Refused if it cannot be told what another copy refers to
  public Freed delete(Set<String> ids, Progress progress) throws StorageFailure {
    try (var lock = lock(BucketLock.Kind.DELETE);
        var requests = new Requests(progress)) {
      var garbage = unreferenced(ids);
      var freed = freed(garbage);
      lock.renew();
      for (var id : ids) {
        store.delete(COPIES + id);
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
      return freed;
    }
  }

  BucketLock lock(BucketLock.Kind kind) throws StorageFailure {
    return BucketLock.take(store, kind, clock, random);
  }

  /// The size of each chunk and index that is stored, by its sum.
  Map<String, Long> storedChunks() throws StorageFailure {
    return sizes(CHUNKS);
  }

  void putChunk(String sum, byte[] content) throws StorageFailure {
    store.put(CHUNKS + sum, content);
  }

  StoredCopy putManifest(Manifest manifest) throws StorageFailure {
    var json = Json.write(manifest);
    var copy = new StoredCopy(Sha256.hex(json), manifest);
    store.put(COPIES + copy.id(), json);
    return copy;
  }

  /// Reads the index of a copy.
  List<Chunk> chunks(Manifest manifest) throws StorageFailure {
    var key = CHUNKS + manifest.index();
    long size = manifest.sizeBytes();
    return ChunkIndex.decode(exactly(key, manifest.chunks() * ChunkIndex.ENTRY_BYTES), size)
        .filter(chunks ->
            chunks.stream().mapToLong(chunk -> chunk.lengthBytes(size)).sum()
                == manifest.dataBytes())
        .orElseThrow(() -> damaged(key, "is no index of " + manifest.name()));
  }

  byte[] content(Chunk chunk, Manifest manifest) throws StorageFailure {
    return exactly(CHUNKS + chunk.sum(), chunk.lengthBytes(manifest.sizeBytes()));
  }

  private Map<String, Long> unreferenced(Set<String> deleted) throws StorageFailure {
    var contents = contents();
    for (var unreadable : contents.unreadable().entrySet()) {
      if (!deleted.contains(unreadable.getKey())) {
        throw needsUnknown(unreadable.getKey(), unreadable.getValue());
      }
    }
    var garbage = storedChunks();
    for (var copy : contents.copies()) {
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
        "nothing is deleted, since it is not known which chunks the copy %s needs: %s; or delete that copy too"
            .formatted(id, why));
  }

  private static Freed freed(Map<String, Long> chunks) {
    return new Freed(chunks.size(), chunks.values().stream().mapToLong(Long::longValue).sum());
  }

  /// Objects with other names are somebody else's, and are neither read nor deleted.
  private Map<String, Long> sizes(String folder) throws StorageFailure {
    var sizes = new HashMap<String, Long>();
    for (var object : store.list(folder)) {
      var name = object.key().substring(folder.length());
      if (SUM.matcher(name).matches()) {
        sizes.put(name, Math.max(0, object.sizeBytes()));
      }
    }
    return sizes;
  }

  private Manifest manifest(String id) throws StorageFailure {
    var json = checked(COPIES + id, Manifest.MAX_BYTES);
    try {
      return Records.fromStoredTree(Json.read("it", json), Manifest.class);
    } catch (InvalidJson e) {
      throw new CommandFailed(
          "%s/%s is no manifest (%s); if a newer Lumeo wrote it, use that"
              .formatted(name(), COPIES + id, Words.printable(String.valueOf(e.getMessage()))),
          e);
    }
  }

  private byte[] exactly(String key, int lengthBytes) throws StorageFailure {
    var content = checked(key, lengthBytes);
    if (content.length != lengthBytes) {
      throw damaged(key, "is too short");
    }
    return content;
  }

  private byte[] checked(String key, int maxBytes) throws StorageFailure {
    var content = store.get(key, maxBytes).orElseThrow(() -> damaged(key, "is missing"));
    if (!key.endsWith("/" + Sha256.hex(content))) {
      throw damaged(key, "does not match its sum");
    }
    return content;
  }

  private CommandFailed damaged(String key, String how) {
    return new CommandFailed(
        "%s/%s %s; to mend it, remove that object if it is there and copy the snapshot again"
            .formatted(name(), key, how));
  }
}
