package io.lumeo.copies.restic;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdInputStreamNoFinalizer;
import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Busy;
import io.lumeo.block.StorageException.CommandFailed;
import io.lumeo.block.StorageException.Damaged;
import io.lumeo.block.StorageException.Denied;
import io.lumeo.block.StorageException.NotFound;
import io.lumeo.block.StorageException.OutOfSpace;
import io.lumeo.block.StorageException.Unavailable;
import io.lumeo.block.StorageException.Unsupported;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.common.text.Utf8Text;
import io.lumeo.copies.objects.ObjectStore;
import io.lumeo.copies.objects.ObjectStore.ObjectSummary;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.content.JobMemory;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// An open restic repository. Everything that it reads is authenticated. Safe for concurrent use by
/// threads, processes and restic itself.
public final class ResticRepository {
  /// The notice to show when a repository is created.
  public static final String PASSWORD_WARNING =
      "if you lose the password, all backups in it are lost and no one can recover them; keep a copy of the password on another machine";

  static final String CONFIG = "config";
  static final int PARALLEL_REQUESTS = 8;

  /// Compression dominates a backup's CPU time. Level 3 saves another 4 % and is a third slower.
  static final int ZSTD_LEVEL = 2;

  private static final int FORMAT_VERSION = 2;
  private static final byte COMPRESSED = 2;

  private final ObjectStore store;
  private final ResticKey key;
  private final InstantSource clock;
  private final boolean isAuthentic;

  /// @param isMangled whether only a mangled form of the password fits
  private record UnlockedKey(ResticKey key, boolean isMangled) {}

  /// The snapshots of a repository.
  ///
  /// @param snapshots oldest first
  /// @param unreadable an error message for each snapshot file that is damaged
  public record SnapshotListing(List<ResticSnapshot> snapshots, Map<ResticId, String> unreadable) {}

  private interface ObjectRead {
    Optional<byte[]> run() throws StorageException;
  }

  /// Converts a JSON document.
  interface JsonReader<T> {
    T read(@Nullable Object json) throws InvalidJsonException;
  }

  private ResticRepository(ObjectStore store, UnlockedKey key, InstantSource clock) {
    this.store = store;
    this.key = key.key();
    this.isAuthentic = !key.isMangled();
    this.clock = clock;
  }

  /// Checks that whoever wrote the repository knew the password. Anyone can create one that opens
  /// with the mangled form of a password without ASCII characters.
  ///
  /// @throws Denied if it was opened with a mangled form
  public void requireAuthentic() throws Denied {
    if (!isAuthentic) {
      throw new Denied(
          "the repository %s opens only with a mangled form of the password, so someone else may have written it; use --volumes-only, or check it and change its password, as in 'Passwords that are not ASCII' in the manual"
              .formatted(store.name()));
    }
  }

  /// Whether a store holds a repository.
  public static boolean exists(ObjectStore store) throws StorageException {
    return store.getRange(CONFIG, 0, 1).isPresent();
  }

  /// Creates a repository, or completes an interrupted creation.
  ///
  /// @param store stays open, and is closed by the caller
  /// @throws StorageException if it already has a repository, or is inaccessible
  public static ResticRepository create(ObjectStore store, String password, InstantSource clock)
      throws StorageException {
    return create(store, password, clock, ScryptCost.of(System.getProperty("lumeo.scryptCost")));
  }

  /// Creates a repository with another cost of guessing its password. Of two concurrent calls, at
  /// least one sees the other's key and gives up, so that a repository never has two master keys.
  ///
  /// @throws StorageException if the store already has a repository, or is inaccessible
  public static ResticRepository create(
      ObjectStore store, String password, InstantSource clock, ScryptCost cost)
      throws StorageException {

    if (exists(store)) {
      throw new StorageException.AlreadyExists(
          "%s already has a repository".formatted(store.name()));
    }
    if (!list(store, FileKind.SNAPSHOT).isEmpty() || !list(store, FileKind.PACK).isEmpty()) {
      throw missingConfig(store);
    }
    if (list(store, FileKind.KEY).isEmpty()) {
      var file = KeyFileCodec.create(password, cost, clock.instant());
      var name = FileKind.KEY.key(ResticId.of(file));
      store.put(name, file);
      if (list(store, FileKind.KEY).size() > 1) {
        store.delete(name);
        throw concurrentCreation(store);
      }
    } else if (list(store, FileKind.KEY).size() > 1) {
      throw concurrentCreation(store);
    }
    var key = unlock(store, password, List.of());
    store.put(
        CONFIG,
        key.key()
            .encrypt(
                Json.write(
                    Map.of(
                        "version", FORMAT_VERSION,
                        "id", HexFormat.of().formatHex(ResticKey.randomBytes(ResticId.BYTES)),
                        "chunker_polynomial",
                            Long.toHexString(ChunkerPolynomial.random(ResticKey.RANDOM))))));
    return new ResticRepository(store, key, clock);
  }

  /// Opens a repository. This takes about half a second of CPU time, for scrypt. If release 0.3.0
  /// mangled the password, the repository opens with a warning in the log.
  ///
  /// @param store stays open, and is closed by the caller
  /// @throws NotFound if the store has no repository
  /// @throws Denied if the password is wrong
  public static ResticRepository open(ObjectStore store, String password, InstantSource clock)
      throws StorageException {
    var config = store.get(CONFIG, FileKind.KEY.maxBytes);
    if (config.isEmpty()) {
      throw list(store, FileKind.SNAPSHOT).isEmpty()
          ? new NotFound(
              "%s has no backup repository".formatted(store.name()),
              RemedyAction.CREATE_REPOSITORY
                  .of()
                  .withInstruction(
                      "check the address and that its disk is mounted, or create one with '{command}'"))
          : missingConfig(store);
    }
    var repository =
        new ResticRepository(
            store, unlock(store, password, RepositoryPassword.mangledForms(password)), clock);
    int version =
        repository.decode(CONFIG, config.get(), json -> ResticJson.number(json, "version"));
    if (version != FORMAT_VERSION) {
      throw new Unsupported(
          "%s has repository format %d, but Lumeo needs format 2; %s"
              .formatted(
                  store.name(),
                  version,
                  version < FORMAT_VERSION
                      ? "run 'restic migrate upgrade_repo_v2'"
                      : "upgrade Lumeo"));
    }
    return repository;
  }

  /// The name of this machine, for snapshots of its own data.
  public static String localHost() {
    return LocalProcess.HOST;
  }

  /// The display name: a directory or `s3://backups/host1`.
  public String name() {
    return store.name();
  }

  /// Reads all snapshots, including those that restic created.
  public SnapshotListing snapshots() throws StorageException {
    var snapshots = new ArrayList<ResticSnapshot>();
    var unreadable = new HashMap<ResticId, String>();
    try (var requests = new TaskPipeline(PARALLEL_REQUESTS, ProgressMonitor.none())) {
      for (var id : list(FileKind.SNAPSHOT).keySet()) {
        requests.submit(() -> {
          try {
            var snapshot = load(FileKind.SNAPSHOT, id, json -> readSnapshot(id, json));
            return () -> snapshot.ifPresent(snapshots::add);
          } catch (Damaged e) {
            return () -> unreadable.put(id, e.getMessage());
          }
        });
      }
      requests.awaitAll();
    }
    snapshots.sort(
        Comparator.comparing(ResticSnapshot::time)
            .thenComparing(snapshot -> snapshot.id().toString()));
    return new SnapshotListing(snapshots, unreadable);
  }

  /// Deletes snapshots. [RepositoryPruner] frees their data.
  ///
  /// @throws Busy if the repository is locked exclusively
  public void forget(Collection<ResticId> snapshots) throws StorageException {
    requireDeletable();
    try (var lock = RepositoryLock.sharedEvenIfFull(this)) {
      for (var id : snapshots) {
        lock.renewIfDue();
        store.delete(FileKind.SNAPSHOT.key(id));
      }
      treeMarks().removeUnused();
    }
  }

  /// The records of damaged snapshots.
  public TreeMarks treeMarks() {
    return new TreeMarks(this);
  }

  /// Removes the stale locks, or all, and returns their number.
  ///
  /// @throws Busy if a lock remains
  public int removeLocks(boolean all) throws StorageException {
    var locks = list(FileKind.LOCK).values();
    if (all) {
      for (var lock : locks) {
        store.delete(lock.key());
      }
    } else {
      RepositoryLock.exclusiveEvenIfFull(this).close();
    }
    return locks.size();
  }

  ObjectStore store() {
    return store;
  }

  ResticKey key() {
    return key;
  }

  /// The time by the clock that it was opened with.
  public Instant now() {
    return clock.instant();
  }

  Map<ResticId, ObjectSummary> list(FileKind kind) throws StorageException {
    return list(store, kind);
  }

  /// Writes a lock, an index or a snapshot.
  ResticId save(FileKind kind, Object json) throws StorageException {
    var plaintext = new ByteArrayOutputStream();
    plaintext.write(COMPRESSED);
    plaintext.writeBytes(Zstd.compress(Json.write(json), ZSTD_LEVEL));
    var file = key.encrypt(plaintext.toByteArray());
    var id = ResticId.of(file);
    store.put(kind.key(id), file);
    return id;
  }

  /// Reads a lock, an index or a snapshot; empty if it does not exist. The name is verified too, or
  /// one valid file could stand in for another.
  <T> Optional<T> load(FileKind kind, ResticId id, JsonReader<T> reader) throws StorageException {
    var file = readVerified(kind, id);
    return file.isEmpty()
        ? Optional.empty()
        : Optional.of(decode(kind.key(id), file.get(), reader));
  }

  /// Reads a whole file; twice if necessary, because it may have been altered in transit.
  Optional<byte[]> readVerified(FileKind kind, ResticId id) throws StorageException {
    for (int attempt = 0; attempt < 2; attempt++) {
      var file = read(kind.key(id), () -> store.get(kind.key(id), kind.maxBytes));
      if (file.isEmpty() || ResticId.of(file.get()).equals(id)) {
        return file;
      }
    }
    throw damaged(kind.key(id), "does not match its checksum");
  }

  /// Reads a range of a pack; empty if the pack is missing.
  ///
  /// @throws Damaged if the range is unreadable
  Optional<byte[]> readPack(ResticId id, long offset, long lengthBytes) throws StorageException {
    var name = FileKind.PACK.key(id);
    var content = read(name, () -> store.getRange(name, offset, Math.toIntExact(lengthBytes)));
    if (content.isEmpty()) {
      requireAccessible();
    }
    return content;
  }

  /// Like [#readPack], but also empty if the range is unreadable.
  Optional<byte[]> readPackIfPossible(ResticId id, long offset, long lengthBytes)
      throws StorageException {
    try {
      return readPack(id, offset, lengthBytes);
    } catch (Damaged _) {
      return Optional.empty();
    }
  }

  /// Tells damage from an outage: an object is damaged if it keeps failing while another can be
  /// read.
  private Optional<byte[]> read(String name, ObjectRead request) throws StorageException {
    for (boolean isRepeat = false; ; isRepeat = true) {
      try {
        return request.run();
      } catch (CommandFailed | Denied | Unavailable failure) {
        requireAccessible();
        if (isRepeat) {
          throw new Damaged(
              "%s/%s is unreadable: %s".formatted(name(), name, failure.getMessage()), failure);
        }
      }
    }
  }

  void requireAccessible() throws StorageException {
    if (!exists(store)) {
      throw new Unavailable(
          "the repository %s has disappeared; check that its disk is mounted, then try again"
              .formatted(name()));
    }
  }

  void requireDeletable() throws StorageException {
    if (store.isAppendOnly()) {
      throw new StorageException.Denied(
          "%s is append-only; forget backups and prune on its server, in the repository's directory"
              .formatted(name()));
    }
  }

  /// Sets aside the space that a prune needs to rewrite its first pack.
  ///
  /// @param usedBytes the size of all packs
  void reserveSpace(long usedBytes) throws StorageException {
    store.reserve(Math.min(usedBytes / 8, PackWriter.PACK_BYTES));
  }

  /// Keeps later backups from relying on a pack or an index file.
  void markDamaged(ResticId file) throws StorageException {
    putEvenIfFull(FileKind.DAMAGE_MARKER.key(file), new byte[0]);
  }

  void putEvenIfFull(String name, byte[] content) throws StorageException {
    try {
      store.put(name, content);
    } catch (OutOfSpace _) {
      store.reserve(0);
      store.put(name, content);
    }
  }

  Damaged damaged(String object, String problem) {
    return new Damaged("%s/%s %s".formatted(name(), object, problem));
  }

  private <T> T decode(String name, byte[] file, JsonReader<T> reader) throws StorageException {
    var structure = name() + "/" + name;
    byte[] json;
    try (var _ = JobMemory.reserve(file.length, structure)) {
      json = key.decrypt(file).orElseThrow(() -> damaged(name, "fails authentication"));
    }
    try {
      if (json.length > 0 && json[0] == COMPRESSED) {
        try (var in =
            new ZstdInputStreamNoFinalizer(new ByteArrayInputStream(json, 1, json.length - 1))) {
          json = JobMemory.read(in, FileKind.INDEX.maxBytes, structure);
        }
      }
      try (var _ = JobMemory.reserve(parsedBytes(json), structure)) {
        return reader.read(Json.read("it", json));
      }
    } catch (StorageException e) {
      throw e;
    } catch (IOException e) {
      throw damaged(name, "is invalid: " + HumanFormat.sanitize(String.valueOf(e.getMessage())));
    }
  }

  /// Estimates the heap that a JSON document takes as maps, lists and strings.
  private static long parsedBytes(byte[] json) {
    long bytes = 0;
    for (byte character : json) {
      bytes +=
          switch (character) {
            case '{' -> 200;
            case '[', ',' -> 72;
            default -> 4;
          };
    }
    return bytes;
  }

  private static ResticSnapshot readSnapshot(ResticId id, @Nullable Object json)
      throws InvalidJsonException {
    return new ResticSnapshot(
        id,
        ResticJson.time(json, "time"),
        ResticJson.id(json, "tree"),
        ResticJson.textOrEmpty(json, "hostname"),
        ResticJson.list(json, "tags").stream().map(String::valueOf).toList());
  }

  /// Tries the oldest key first, so that keys added by an intruder cost no time.
  ///
  /// @param mangledForms tried only if no key accepts the password itself
  private static UnlockedKey unlock(ObjectStore store, String password, List<String> mangledForms)
      throws StorageException {
    var intact = new HashSet<ResticId>();
    var keys = new ArrayList<>(list(store, FileKind.KEY).entrySet());
    keys.sort(Comparator.comparing(entry -> entry.getValue().modifiedAt()));
    for (var form : Stream.concat(Stream.of(password), mangledForms.stream()).toList()) {
      for (var entry : keys) {
        try {
          var file = store.get(entry.getValue().key(), FileKind.KEY.maxBytes).orElse(new byte[0]);
          var key = KeyFileCodec.open(file, form);
          if (key.isPresent()) {
            if (!form.equals(password) || Utf8Text.hasReplacement(form)) {
              warnOfMangledPassword(store);
            }
            return new UnlockedKey(key.get(), !form.equals(password));
          }
          if (ResticId.of(file).equals(entry.getKey())) {
            intact.add(entry.getKey());
          }
        } catch (InvalidJsonException | CommandFailed unusable) {
          // Another key may fit. If none does, this one is reported below.
        }
      }
    }
    throw !intact.isEmpty() && intact.size() == keys.size()
        ? new Denied("wrong password for the repository %s".formatted(store.name()))
        : new Damaged(
            "cannot open %s: the password is wrong, or its file in keys/ is damaged or missing; restore that file from a copy"
                .formatted(store.name()));
  }

  private static void warnOfMangledPassword(ObjectStore store) {
    System.getLogger(ResticRepository.class.getName())
        .log(
            System.Logger.Level.WARNING,
            "an earlier release mangled the non-ASCII characters in the password of the repository %s, so it may be easy to guess, and restic rejects the original; change it with 'restic key passwd', as in 'Passwords that are not ASCII' in the manual"
                .formatted(store.name()));
  }

  /// Objects with other names do not belong to the repository, and are neither read nor deleted.
  private static Map<ResticId, ObjectSummary> list(ObjectStore store, FileKind kind)
      throws StorageException {
    var files = new LinkedHashMap<ResticId, ObjectSummary>();
    var structure = "the listing of " + store.name();
    for (var object : store.list(kind.directory)) {
      JobMemory.require(0, structure);
      ResticId.parse(object.key().substring(object.key().lastIndexOf('/') + 1))
          .filter(id -> kind.key(id).equals(object.key()))
          .ifPresent(id -> files.put(id, object));
    }
    return files;
  }

  private static Busy concurrentCreation(ObjectStore store) {
    return new Busy(
        "another process is creating a repository in %s; try again, and if this persists, empty its keys/ directory"
            .formatted(store.name()));
  }

  private static Damaged missingConfig(ObjectStore store) {
    return new Damaged(
        "%s/config is missing, but the repository has data; restore that file from a copy or an earlier version"
            .formatted(store.name()));
  }
}
