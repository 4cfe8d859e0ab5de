package io.lumeo.copies.backup;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.copies.objects.ObjectStore;
import io.lumeo.copies.restic.ResticId;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.plan.PoolLockManager;
import io.lumeo.storage.plan.StateFileWriter;
import io.lumeo.storage.plan.StateFingerprint;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// An installation's record of its backups: which repository is at an address, which backups it may
/// delete, and their verifications.
///
/// It is a file in the state directory, because a pool without a configuration has no state
/// database. Losing it loses no backup: the installation then owns none until it adopts them. A
/// [copy][StateFingerprint] of the directory inherits the backups without owning them.
///
/// A backup must also work from a full or read-only disk, so most updates only warn if they cannot
/// be saved. Safe for concurrent use by threads and processes.
public final class BackupCatalog {
  private static final String POOL = "pool ";
  private static final String SYSTEM = "system ";
  private static final String FILE = "backup-catalog.json";
  private static final int MAX_BYTES = 256 << 20;
  private static final SecureRandom RANDOM = new SecureRandom();

  private final Path directory;
  private final Consumer<String> warnings;

  /// The last verification of a backup.
  ///
  /// @param complete whether all its data was read, instead of a sample
  public record BackupVerification(Instant at, boolean damaged, boolean complete) {}

  /// A backup that a volume's tag shows as its last good one.
  ///
  /// @param volume its UUID
  /// @param destination as in the tag
  /// @param repository its [ID][#idOf]
  /// @param backup its ID
  public record LastBackup(
      String system,
      String volume,
      String destination,
      String address,
      String repository,
      String backup,
      Instant takenAt) {}

  /// A private copy of the file's content.
  ///
  /// @param counters the version vector of the last backup
  /// @param owned the subject of each backup that retention may delete, by its nonce
  /// @param inherited the nonces of backups that have this installation's data, but that another
  ///   may still need
  /// @param destinations the IDs of the repositories or pools that are expected at each address
  /// @param verifications by backup ID
  /// @param adoption null if none is pending
  /// @param originalsDestinations the addresses that only the installation from which this one was
  ///   copied may write to; null if it is no such copy
  /// @param restoredFrom the addresses of the repositories that were restored into each pool, by
  ///   its UUID; null if there are none
  @RecordBuilder
  public record Contents(
      @Nullable StateFingerprint fingerprint,
      String writer,
      Map<String, Long> counters,
      Map<String, String> owned,
      SortedSet<String> inherited,
      Map<String, SortedSet<String>> destinations,
      Map<String, BackupVerification> verifications,
      List<LastBackup> lastBackups,
      @JsonInclude(NON_NULL) @Nullable PendingAdoption adoption,
      @JsonInclude(NON_NULL) @Nullable List<String> originalsDestinations,
      @JsonInclude(NON_NULL) @Nullable Map<String, SortedSet<String>> restoredFrom)
      implements BackupCatalogContentsRecordBuilder.With {
    /// Makes the collections mutable.
    public Contents {
      counters = new TreeMap<>(counters);
      owned = new TreeMap<>(owned);
      inherited = new TreeSet<>(inherited);
      destinations = new TreeMap<>(destinations);
      verifications = new TreeMap<>(verifications);
      lastBackups = new ArrayList<>(lastBackups);
    }

    /// The directories of the pools to which snapshots have been copied.
    public List<Path> poolDestinations() {
      return destinations.keySet().stream()
          .filter(address -> address.startsWith(POOL))
          .map(address -> Path.of(address.substring(POOL.length())))
          .toList();
    }

    /// The directories and systems to which snapshots have been copied, as in an address.
    public List<String> copyTargets() {
      return destinations.keySet().stream()
          .filter(address -> address.startsWith(POOL) || address.startsWith(SYSTEM))
          .map(address ->
              displayed(address.startsWith(POOL) ? address : address.replaceFirst(":[^:]*$", "")))
          .distinct()
          .toList();
    }

    /// The addresses of the repositories whose backups were restored into a pool.
    public SortedSet<String> repositoriesRestoredInto(String pool) {
      return new TreeSet<>(
          restoredFrom == null ? Set.of() : restoredFrom.getOrDefault(pool, new TreeSet<>()));
    }

    public PendingAdoption pending() {
      return adoption == null ? PendingAdoption.NONE : adoption;
    }

    /// Whether an address is a destination of the installation from which this one was copied.
    public boolean isOriginals(String address) {
      return originalsDestinations != null && originalsDestinations.contains(address);
    }

    /// Checks that this installation may add backups or copies at an address, or delete any there.
    ///
    /// @throws StorageException.Refused if the destination is its original's
    public void checkWritable(String address) throws StorageException.Refused {
      if (isOriginals(address)) {
        throw new StorageException.Refused(
            "this is a copy of the pool or machine that %s to %s"
                .formatted(
                    address.startsWith(POOL) || address.startsWith(SYSTEM)
                        ? "copies snapshots"
                        : "backs up",
                    displayed(address)),
            RemedyAction.TRUST_REPOSITORY
                .of(displayed(address))
                .withInstruction(
                    "use another destination, or if the original is gone, run '{command}'"));
      }
    }

    /// The address of the pool to which snapshots have been copied, given as messages show it.
    public Optional<String> copyDestination(String displayed) {
      return Stream.of(SYSTEM + displayed, poolAddress(Path.of(displayed)))
          .filter(destinations::containsKey)
          .findFirst();
    }

    /// Whether this installation wrote or has adopted a backup.
    public boolean owns(BackupVersion backup) {
      return owned.containsKey(backup.nonce());
    }

    /// Whether it owns or has inherited a backup.
    public boolean knows(BackupVersion backup) {
      return owns(backup) || inherited.contains(backup.nonce());
    }

    /// Whether a backup is salvaged or marked as damaged, or the last verification found it so and
    /// could not write to its repository.
    public boolean isDamaged(VolumeBackup backup) {
      var verification = verifications.get(backup.id());
      return backup.damage() != null
          || backup.salvaged()
          || (verification != null && verification.damaged());
    }

    /// Becomes a new writer, which shares the backups so far with the old one.
    private Contents fork() {
      inherited.addAll(owned.keySet());
      owned.clear();
      return withWriter(randomId()).withAdoption(pending().withIsCopy(!inherited.isEmpty()));
    }

    private void follow(BackupVersion backup) {
      backup.counters().forEach((other, count) -> counters.merge(other, count, Math::max));
    }
  }

  /// @param directory the state directory, which the first update creates
  public BackupCatalog(Path directory, Consumer<String> warnings) {
    this.directory = directory;
    this.warnings = warnings;
  }

  /// Identifies the repository in a store without its password, by the hash of its immutable
  /// `config` file.
  ///
  /// @return empty if the store has no repository
  public static Optional<String> idOf(ObjectStore store) throws StorageException {
    return store.getRange("config", 0, 4096).map(config -> ResticId.of(config).toString());
  }

  /// The state directory.
  public Path directory() {
    return directory;
  }

  /// Reads the catalog. It is empty if there is none that the caller can read.
  public Contents read() throws StorageException {
    if (!Files.isReadable(directory.resolve(FILE))) {
      return empty();
    }
    try (var trusted = TrustedDirectory.open(directory)) {
      var contents =
          JsonRecordMapper.fromStoredTree(
              Json.read("it", trusted.read(FILE, MAX_BYTES)), Contents.class);
      var recorded = contents.fingerprint;
      var here = StateFingerprint.of(directory);
      if (recorded != null && !here.isCopyOf(recorded)) {
        return contents;
      }

      return recorded != null
          ? contents.fork().withOriginalsDestinations(List.copyOf(contents.destinations.keySet()))
          : contents.fork();
    } catch (InvalidJsonException e) {
      warnings.accept(
          "ignoring the damaged file %s: %s".formatted(directory.resolve(FILE), e.getMessage()));
      return empty();
    } catch (IOException e) {
      throw StorageException.withContext("read " + directory.resolve(FILE), e);
    }
  }

  /// Checks that a store has a repository that was used there before, if any was.
  ///
  /// @return its ID; empty if the store has no repository, and never had one
  /// @throws StorageException.NotFound if the repository is missing
  /// @throws StorageException.Refused if the store has another one
  public Optional<String> requireExpected(ObjectStore store) throws StorageException {
    var expected = read().destinations.get(store.name());
    var found = idOf(store);
    if (expected != null && found.isEmpty()) {
      throw new StorageException.NotFound(
          "the repository %s is missing".formatted(store.name()),
          RemedyAction.CREATE_REPOSITORY
              .of()
              .withInstruction(
                  "check that its disk is mounted; if it is lost, create a new one with '{command}', without a name"));
    }
    if (expected != null && !expected.contains(found.orElseThrow())) {
      throw new StorageException.Refused(
          "%s is not the repository that earlier backups went to".formatted(store.name()),
          RemedyAction.TRUST_REPOSITORY
              .of(store.name())
              .withInstruction(
                  "check which disk is mounted; to use this one too, run '{command}'"));
    }
    return found;
  }

  /// Expects a repository or pool at an address, in addition to earlier ones: disks may rotate.
  public void remember(String address, String id) throws StorageException {
    edit(contents -> {
      var ids = new TreeSet<>(contents.destinations.getOrDefault(address, new TreeSet<>()));
      ids.add(id);
      contents.destinations.put(address, ids);
    });
  }

  /// Records that a repository has data of a pool, which a repair can use.
  public void recordRestore(String pool, String address) throws StorageException {
    updateOrWarn(contents -> {
      var addresses = contents.repositoriesRestoredInto(pool);
      addresses.add(address);
      var all = new TreeMap<>(Objects.requireNonNullElse(contents.restoredFrom, Map.of()));
      all.put(pool, addresses);
      return contents.withRestoredFrom(all);
    });
  }

  /// Lets a copied installation [write][Contents#checkWritable] to its original's destination.
  public void takeOver(String address) throws StorageException {
    update(contents ->
        contents.originalsDestinations == null
            ? contents
            : contents.withOriginalsDestinations(
                contents.originalsDestinations.stream()
                    .filter(it -> !it.equals(address))
                    .toList()));
  }

  /// The address under which the pool in a directory is [remembered][#remember].
  public static String poolAddress(Path directory) {
    return POOL + directory.toAbsolutePath().normalize();
  }

  /// The address under which a pool that has no directory is [remembered][#remember].
  public static String systemAddress(String system, String pool) {
    return SYSTEM + (system + ":" + pool).replace(' ', '-');
  }

  /// Assigns the version of a new backup, and owns it before it exists, so that a crash leaves no
  /// orphan.
  ///
  /// @param subject equal for all attempts at this backup
  /// @param present the backups in the repository
  /// @param predecessors backups of other writers that are known to have earlier states of the same
  ///   data
  public BackupVersion begin(
      String subject, Collection<BackupVersion> present, Collection<BackupVersion> predecessors)
      throws StorageException {
    var after =
        updateOrWarn(before -> {
          // An exact clone uses this writer's ID, or the directory was rolled back.
          boolean hasTwin =
              present.stream()
                  .anyMatch(other -> other.writer().equals(before.writer) && !before.knows(other));
          var contents = hasTwin ? before.fork() : before;
          predecessors.forEach(contents::follow);
          contents.counters.merge(contents.writer, 1L, Long::sum);
          if (!contents.owned.containsValue(subject)) {
            contents.owned.put(randomId(), subject);
          }
          return contents;
        });
    var nonce =
        after.owned.entrySet().stream()
            .filter(entry -> entry.getValue().equals(subject))
            .findFirst()
            .orElseThrow()
            .getKey();
    return new BackupVersion(after.writer, nonce, after.counters);
  }

  /// Continues the history of backups, without the right to delete them. It becomes a new writer,
  /// because a recovered volume keeps its UUID but restarts its [sequence][VolumeBackup#sequence].
  public void inherit(Collection<BackupVersion> backups) throws StorageException {
    update(contents -> {
      backups.forEach(contents::follow);
      backups.forEach(backup -> contents.inherited.add(backup.nonce()));
      return contents.withWriter(randomId());
    });
  }

  /// Continues the history of backups, and lets retention delete them.
  public void adopt(Collection<BackupVersion> backups) throws StorageException {
    update(contents -> {
      backups.forEach(contents::follow);
      backups.forEach(backup -> contents.owned.putIfAbsent(backup.nonce(), "adopted"));
      return contents;
    });
  }

  /// Records a rehearsal or an adoption.
  public void updatePending(UnaryOperator<PendingAdoption> change) throws StorageException {
    update(contents -> contents.withAdoption(change.apply(contents.pending())));
  }

  /// Drops the records of deleted backups.
  ///
  /// @param backups by ID
  public void forget(Map<String, BackupVersion> backups) throws StorageException {
    edit(contents ->
        backups.forEach((id, version) -> {
          contents.owned.remove(version.nonce());
          contents.inherited.remove(version.nonce());
          contents.verifications.remove(id);
        }));
  }

  /// Changes the contents in place. Writes nothing if they stay the same.
  ///
  /// @param change may be called more than once
  public void edit(Consumer<Contents> change) throws StorageException {
    var before = read();
    var after = before.with().build();
    change.accept(after);
    if (!after.equals(before)) {
      updateOrWarn(contents -> {
        change.accept(contents);
        return contents;
      });
    }
  }

  private Contents updateOrWarn(UnaryOperator<Contents> change) throws StorageException {
    try {
      return update(change);
    } catch (StorageException failure) {
      warnings.accept("the backup catalog was not updated: " + failure.getMessage());
      return change.apply(read());
    }
  }

  private Contents update(UnaryOperator<Contents> change) throws StorageException {
    try (var _ = new PoolLockManager(directory).acquire("backup-catalog", "the backup catalog")) {
      var changed = change.apply(read());
      var contents = changed.withFingerprint(StateFingerprint.of(directory));
      StateFileWriter.writePrivate(directory.resolve(FILE), Json.write(contents));
      return contents;
    } catch (IOException e) {
      throw StorageException.from("write " + directory.resolve(FILE), e);
    }
  }

  private static String displayed(String address) {
    return address.replaceFirst("^(%s|%s)".formatted(POOL, SYSTEM), "");
  }

  private static Contents empty() {
    return new Contents(
        null,
        randomId(),
        Map.of(),
        Map.of(),
        new TreeSet<>(),
        Map.of(),
        Map.of(),
        List.of(),
        null,
        null,
        null);
  }

  private static String randomId() {
    return HexFormat.of().toHexDigits(RANDOM.nextLong());
  }
}
