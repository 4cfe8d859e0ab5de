package io.lumeo.agent.backup;

import io.lumeo.alerts.channel.Secret;
import io.lumeo.alerts.channel.SecretSource;
import io.lumeo.block.StorageException;
import io.lumeo.configuration.SecretReader;
import io.lumeo.configuration.settings.RepositorySettings;
import io.lumeo.copies.backup.BackupCatalog;
import io.lumeo.copies.backup.BackupListing;
import io.lumeo.copies.backup.VerificationReport;
import io.lumeo.copies.backup.VolumeBackup;
import io.lumeo.copies.objects.ObjectStore;
import io.lumeo.copies.objects.ObjectStores;
import io.lumeo.copies.objects.RateLimiter;
import io.lumeo.copies.objects.RestServerUrl;
import io.lumeo.copies.restic.RepositoryChecker;
import io.lumeo.copies.restic.RepositoryPassword;
import io.lumeo.copies.restic.ResticId;
import io.lumeo.copies.restic.ResticRepository;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A repository together with this installation's [catalog][BackupCatalog]. It opens the repository
/// when that is first needed. Not thread-safe.
public final class RepositorySession implements AutoCloseable {
  private final RepositorySettings settings;
  private final ObjectStore store;
  private final Function<String, Optional<String>> environment;

  private final SecretReader secrets;
  private final InstantSource clock;
  private BackupCatalog catalog;
  private @Nullable ResticRepository repository;
  private @Nullable String id;
  private @Nullable String password;

  /// Opens the store.
  ///
  /// @param includeDeleted whether to read the deleted objects of a versioned bucket
  public RepositorySession(
      RepositorySettings settings,
      boolean includeDeleted,
      SecretReader secrets,
      BackupCatalog catalog,
      InstantSource clock)
      throws StorageException {
    this.settings = settings;

    this.catalog = catalog;
    this.secrets = secrets;
    this.clock = clock;
    environment = environment(settings, secrets);
    store =
        includeDeleted
            ? ObjectStores.openIncludingDeleted(settings.address(), environment)
            : ObjectStores.open(
                settings.address(),
                environment,
                settings.uploadLimit().isPresent()
                    ? RateLimiter.of(settings.uploadLimit().get())
                    : RateLimiter.unlimited());
  }

  /// The settings for an address that a user has given. Credentials in it become the access key, so
  /// that the address can be shown and stored.
  public static RepositorySettings settingsAt(String address)
      throws StorageException.InvalidArgument {
    if (!ObjectStores.isRestServer(address)) {
      return RepositorySettings.at(address);
    }
    var url = RestServerUrl.parse(address);
    var user = Optional.ofNullable(url.user());
    return new RepositorySettings(
        url.toString(),
        url.toString(),
        Optional.empty(),
        user,
        user.map(_ -> new SecretSource.Written(Secret.of(url.password()))),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  /// The process's `AWS_*` and `RESTIC_*` variables, overridden by the settings.
  ///
  /// @throws StorageException.Denied if a secret is unreadable
  public static Function<String, Optional<String>> environment(
      RepositorySettings settings, SecretReader secrets) throws StorageException.Denied {
    var overrides = new HashMap<String, Optional<String>>();
    settings.region().ifPresent(_ -> overrides.put("AWS_REGION", settings.region()));
    if (settings.caBundle().isPresent()) {
      overrides.put("AWS_CA_BUNDLE", settings.caBundle().map(Path::toString));
      overrides.put("RESTIC_CACERT", settings.caBundle().map(Path::toString));
    }
    if (settings.accessKeyId().isPresent()) {
      var secret = Optional.of(read(secrets, settings.secretAccessKey().orElseThrow()));
      overrides.put("RESTIC_REST_USERNAME", settings.accessKeyId());
      overrides.put("RESTIC_REST_PASSWORD", secret);
      overrides.put("AWS_ACCESS_KEY_ID", settings.accessKeyId());
      overrides.put("AWS_SECRET_ACCESS_KEY", secret);
      overrides.put("AWS_SESSION_TOKEN", Optional.empty());
    }
    if (settings.password().isPresent()) {
      overrides.put("RESTIC_PASSWORD", Optional.of(read(secrets, settings.password().get())));
      overrides.put("RESTIC_PASSWORD_FILE", Optional.empty());
      overrides.put("RESTIC_PASSWORD_COMMAND", Optional.empty());
    }
    return name -> overrides.getOrDefault(name, secrets.variable(name));
  }

  public RepositorySettings settings() {
    return settings;
  }

  public ObjectStore store() {
    return store;
  }

  public BackupCatalog catalog() {
    return catalog;
  }

  /// Verifies what is backed up here, with the same catalog and source of secrets.
  public VerifiedTransfer verifiedTransfer(List<RepositorySettings> configured) {
    return new VerifiedTransfer(catalog, configured, secrets, clock);
  }

  /// Continues on behalf of another installation, such as one that has just been recovered.
  public void useCatalog(BackupCatalog other) {
    catalog = other;
  }

  /// The address in a form that is valid in any working directory.
  public String address() {
    return ObjectStores.isBucket(settings.address()) ? settings.address() : store.name();
  }

  /// The password from the settings, or else from restic's variables.
  ///
  /// @throws StorageException if there is none, or it is unreadable
  public String password() throws StorageException {
    if (password == null) {
      password = RepositoryPassword.read(null, null, environment);
    }
    return password;
  }

  /// Opens whichever repository is at the address.
  ///
  /// @throws StorageException if there is none, or the password is wrong
  public ResticRepository repository() throws StorageException {
    if (repository == null) {
      repository = ResticRepository.open(store, password(), clock);
    }
    return repository;
  }

  /// Creates the repository.
  ///
  /// @param warnings receives the notice about its password
  /// @throws StorageException if it exists, or the store is inaccessible
  public void create(Consumer<String> warnings) throws StorageException {
    repository = ResticRepository.create(store, password(), clock);
    warnings.accept(
        "created the repository %s; %s".formatted(store.name(), ResticRepository.PASSWORD_WARNING));
  }

  /// Checks that the repository is one that earlier backups went to, and remembers it if there were
  /// none.
  ///
  /// @throws StorageException if it is missing or different
  public void requireExpected() throws StorageException {
    catalog.requireExpected(store);
    trust();
  }

  /// Accepts the repository that is at the address now.
  public void trust() throws StorageException {
    catalog.remember(store.name(), id());
  }

  /// The repository's [ID][BackupCatalog#idOf].
  public String id() throws StorageException {
    if (id == null) {
      var name = repository().name();
      id =
          BackupCatalog.idOf(store)
              .orElseThrow(() ->
                  new StorageException.NotFound(
                      "the repository %s has disappeared; check its disk".formatted(name)));
    }
    return id;
  }

  /// Lists the backups of all installations.
  public BackupListing list() throws StorageException {
    return BackupListing.read(repository());
  }

  /// Deletes backups permanently.
  ///
  /// @param listed includes those of them that are readable
  /// @throws StorageException if the repository is locked or inaccessible
  public void forget(Set<ResticId> ids, List<VolumeBackup> listed) throws StorageException {
    repository().forget(ids);
    catalog.forget(
        listed.stream()
            .filter(backup -> ids.contains(backup.resticId()))
            .collect(Collectors.toMap(VolumeBackup::id, VolumeBackup::version)));
  }

  /// Records the result of verifying these backups, and marks all others that share their damage.
  public void recordVerification(
      Collection<VolumeBackup> backups,
      VerificationReport report,
      RepositoryChecker.DataSample sample)
      throws StorageException {
    var damaged = report.affectedIds();
    var now = clock.instant();
    catalog.edit(contents ->
        Stream.concat(backups.stream().map(VolumeBackup::id), damaged.stream())
            .forEach(backup ->
                contents
                    .verifications()
                    .put(
                        backup,
                        new BackupCatalog.BackupVerification(
                            now, damaged.contains(backup), sample.parts() == 1))));
  }

  @Override
  public void close() {
    store.close();
  }

  private static String read(SecretReader secrets, SecretSource secret)
      throws StorageException.Denied {
    try {
      return secrets.read(secret).reveal().strip();
    } catch (IOException e) {
      throw new StorageException.Denied(String.valueOf(e.getMessage()));
    }
  }
}
