package io.lumeo.cluster.backup;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.backup.BackupCatalog;
import io.lumeo.copies.backup.BackupVersion;
import io.lumeo.copies.backup.ClusterBackupPath;
import io.lumeo.copies.objects.ObjectStore;
import io.lumeo.copies.objects.ObjectStores;
import io.lumeo.copies.objects.RateLimiter;
import io.lumeo.copies.restic.RepositoryPassword;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.problem.RemedyAction;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// A restic repository for cluster backups, or one backup in it. For reading, it can also be an
/// unencrypted backup or a directory of them. Not thread-safe.
public final class ClusterBackupLocation implements Closeable {
  private static final System.Logger LOG = System.getLogger(ClusterBackupLocation.class.getName());
  private static final int MAX_ATTEMPTS = 5;

  private record BackupId(ClusterBackupKind kind, String name) {}

  private final ObjectStore objects;
  private final Function<String, Optional<String>> environment;
  private final @Nullable BackupId selected;
  private @Nullable ClusterBackupStore store;
  private @Nullable BackupCatalog catalog;
  private @Nullable RepositoryBackupStore repository;

  private ClusterBackupLocation(
      String address, Function<String, Optional<String>> environment, @Nullable BackupId selected)
      throws IOException {
    this.objects = ObjectStores.open(address, environment, RateLimiter.unlimited());
    this.environment = environment;
    this.selected = selected;
  }

  /// Parses a location without any network access. An unencrypted backup is recognized by its
  /// content, since it may have been renamed.
  ///
  /// @param environment provides the `AWS_*` and `RESTIC_PASSWORD*` variables
  /// @throws StorageException if the URL or a variable is malformed
  public static ClusterBackupLocation of(
      String text, Function<String, Optional<String>> environment) throws IOException {
    var path = Path.of(text).toAbsolutePath().normalize();
    var name = String.valueOf(path.getFileName());
    boolean isData = Files.exists(path.resolve(DataBackupReader.CHECKSUM_FILE));
    if (isData || Files.isRegularFile(path)) {
      var location =
          new ClusterBackupLocation(
              path.resolveSibling("").toString(),
              environment,
              new BackupId(isData ? ClusterBackupKind.DATA : ClusterBackupKind.METADATA, name));
      location.store = new LocalBackupStore(path.resolveSibling(""));
      return location;
    }
    var backup = ClusterBackupPath.parse(text);
    return new ClusterBackupLocation(
        backup.map(ClusterBackupPath::repository).orElse(text),
        environment,
        backup.map(it -> new BackupId(ClusterBackupKind.of(it.name()), it.name())).orElse(null));
  }

  /// Sets the monitor that shows and cancels the retries during an outage of a bucket.
  public void reportRetriesTo(ProgressMonitor progress) {
    objects.reportRetriesTo(progress);
  }

  /// Opens the repository for writing, and creates it if there never was one.
  ///
  /// @param owner remembers the repository and owns the new backups; null for a one-time export
  /// @param warnings receives the notice about a new repository's password
  /// @throws StorageException.InvalidArgument if this location is a single backup or file, or there
  ///   is no password
  public void prepare(@Nullable BackupCatalog owner, Consumer<String> warnings) throws IOException {
    if (selected != null) {
      throw new StorageException.InvalidArgument(
          "%s is a single backup or file; specify the repository that holds the backups"
              .formatted(this));
    }
    catalog = owner;
    if ((owner == null ? BackupCatalog.idOf(objects) : owner.requireExpected(objects)).isEmpty()) {
      repository =
          new RepositoryBackupStore(
              ResticRepository.create(objects, password(), InstantSource.system()), catalog);
      warnings.accept(
          "created the repository %s; %s".formatted(this, ResticRepository.PASSWORD_WARNING));
    }
    var _ = repository();
    if (owner != null) {
      owner.remember(objects.name(), BackupCatalog.idOf(objects).orElseThrow());
    }
  }

  /// Creates a backup atomically and durably, after [#prepare]. It starts again if the masters
  /// abort it, which a leader change does while their state is being read.
  ///
  /// @throws io.lumeo.cluster.protocol.ClusterException `REFUSED` while another data backup is
  ///   running, `BUSY` if a volume cannot be flushed
  /// @throws StorageException.Unavailable if an extent is unreadable, unless it is a fragment that
  ///   the rest of its stripe can rebuild
  public ClusterBackupSummary create(
      ClusterBackupKind kind, ClusterAdminClient admin, ProgressMonitor progress)
      throws IOException {
    for (int attempt = 1; ; attempt++) {
      try {
        return switch (kind) {
          case METADATA -> MasterMetadataArchive.create(admin, repository(), progress);
          case DATA -> DataBackupWriter.create(admin, repository(), progress);
        };
      } catch (ClusterException e) {
        if (e.code() != ClusterException.Code.STALE || attempt == MAX_ATTEMPTS) {
          throw e;
        }
        LOG.log(System.Logger.Level.WARNING, "the masters aborted the backup; starting it again");
      }
    }
  }

  /// Writes the given state as a metadata archive, after [#prepare].
  public ClusterBackupSummary write(MasterBackupContents saved) throws IOException {
    return MasterMetadataArchive.write(saved, repository(), ProgressMonitor.none());
  }

  /// Deletes the backups of a kind that are dated before `before`, except the latest. Only those
  /// that the [owner][#prepare] wrote or has adopted are deleted.
  ///
  /// @param adopt whether to adopt all backups of the kind first
  /// @return the number of backups that belong to other writers
  public int expire(ClusterBackupKind kind, Instant before, boolean adopt, ProgressMonitor progress)
      throws IOException {
    var owner = Objects.requireNonNull(catalog, "only an owner deletes backups");
    var versions = new HashMap<>(repository().versions());
    versions.keySet().removeIf(name -> !kind.isName(name));
    int total = versions.size();

    if (adopt) {
      owner.adopt(versions.values());
    }
    var contents = owner.read();
    versions.values().removeIf(version -> !contents.owns(version));
    var expired =
        repository().timeline(kind).oldestFirst().reversed().stream()
            .filter(versions::containsKey)
            .skip(1)
            .filter(name -> kind.timeOf(name).isBefore(before));
    repository().delete(expired.toList(), progress);
    return total - versions.size();
  }

  /// Opens the selected data backup, or else the latest. It is readable until this location is
  /// closed.
  ///
  /// @throws StorageException.NotFound if there is none
  /// @throws StorageException.Damaged if its manifest is damaged
  public DataBackupReader openData() throws IOException {
    var backup = selected != null ? Optional.of(selected) : latest(ClusterBackupKind.DATA);
    return new DataBackupReader(
        store(),
        backup
            .filter(it -> it.kind() == ClusterBackupKind.DATA)
            .orElseThrow(() ->
                new StorageException.NotFound(
                    "%s has no data backup".formatted(this),
                    RemedyAction.BACK_UP_CLUSTER_DATA
                        .of()
                        .withInstruction("create one with '{command}'")))
            .name());
  }

  /// Opens the masters' state in the backup that is named; else in the latest archive; else in the
  /// latest data backup. It is readable until this location is closed.
  ///
  /// @throws StorageException.NotFound if there is none
  /// @throws StorageException.Damaged if its description is damaged
  public MasterBackupContents readMetadata() throws IOException {
    var backup = selected != null ? Optional.of(selected) : latest(ClusterBackupKind.METADATA);
    if (backup.isEmpty()) {
      backup = latest(ClusterBackupKind.DATA);
    }
    var found =
        backup.orElseThrow(() ->
            new StorageException.NotFound(
                "%s has no backup".formatted(this),
                RemedyAction.BACK_UP_MASTERS
                    .of()
                    .withInstruction("specify the location that was used with '{command}'")));
    return switch (found.kind()) {
      case METADATA ->
          MasterMetadataArchive.unpack(
              () -> store().openArchive(found.name()), store().locationOf(found.name()));
      case DATA -> new DataBackupReader(store(), found.name()).metadata();
    };
  }

  @Override
  public void close() {
    objects.close();
  }

  /// Returns the path or URL, without secrets.
  @Override
  public String toString() {
    return objects.name() + (selected == null ? "" : "/" + selected.name());
  }

  private Optional<BackupId> latest(ClusterBackupKind kind) throws IOException {
    if (store() instanceof RepositoryBackupStore backups) {
      requireOneHistory(backups.versions(), kind);
    }
    var timeline = store().timeline(kind);
    return timeline
        .newestBefore(Instant.MAX, Instant.now(), name -> name)
        .map(name -> new BackupId(kind, name));
  }

  private ClusterBackupStore store() throws IOException {
    if (store != null) {
      return store;
    }
    boolean isRepository =
        ObjectStores.isRemote(objects.name()) || ResticRepository.exists(objects);
    return isRepository ? repository() : new LocalBackupStore(Path.of(objects.name()));
  }

  private RepositoryBackupStore repository() throws IOException {
    if (repository == null) {
      repository =
          new RepositoryBackupStore(
              ResticRepository.open(objects, password(), InstantSource.system()), catalog);
    }
    return repository;
  }

  private String password() throws StorageException {
    return RepositoryPassword.read(null, null, environment);
  }

  /// Unrelated writers are administrators of one cluster. Those with a common ancestor are copies
  /// of a whole directory, which may include the cluster.
  private static void requireOneHistory(Map<String, BackupVersion> versions, ClusterBackupKind kind)
      throws StorageException {
    var heads =
        BackupVersion.heads(
            versions.entrySet().stream().filter(entry -> kind.isName(entry.getKey())).toList(),
            Map.Entry::getValue);
    var writers =
        heads.stream().flatMap(head -> head.getValue().counters().keySet().stream()).toList();
    if (Set.copyOf(writers).size() < writers.size()) {
      throw new StorageException.InvalidArgument(
          "the latest backup is ambiguous, because copies of one installation have written backups; append one of these to the address: "
              + heads.stream().map(head -> "/" + head.getKey()).collect(Collectors.joining(", ")));
    }
  }
}
