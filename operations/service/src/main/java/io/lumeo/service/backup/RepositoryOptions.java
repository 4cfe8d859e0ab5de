package io.lumeo.service.backup;

import io.lumeo.agent.backup.RepositorySession;
import io.lumeo.alerts.channel.Secret;
import io.lumeo.alerts.channel.SecretSource;
import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.common.text.UrlCredentialMasker;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.RepositorySettings;
import io.lumeo.copies.backup.BackupCatalog;
import io.lumeo.copies.objects.ObjectStores;
import io.lumeo.copies.restic.RepositoryPassword;
import io.lumeo.service.ProgressActivity;
import io.lumeo.service.ServiceContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Selects a backup repository, and says how to open it. The options take precedence over its
/// settings in the configuration.
///
/// @param repository a name from the configuration, or an address of [ObjectStores]
/// @param passwordFile null to use `passwordCommand`, the configuration, or else the
///   `RESTIC_PASSWORD*` variables
/// @param uploadLimit in bytes per second; null for the configured one
/// @param includeDeleted whether to read the deleted objects of a versioned bucket
/// @param allowsAddress whether `repository` may be anything but a configured name
public record RepositoryOptions(
    String repository,
    @Nullable Path passwordFile,
    @Nullable String passwordCommand,
    @Nullable Long uploadLimit,
    boolean includeDeleted,
    boolean allowsAddress) {
  /// The options of a local caller, who may specify an address.
  public RepositoryOptions(
      String repository,
      @Nullable Path passwordFile,
      @Nullable String passwordCommand,
      @Nullable Long uploadLimit,
      boolean includeDeleted) {
    this(repository, passwordFile, passwordCommand, uploadLimit, includeDeleted, true);
  }

  /// Selects a configured repository. This is safe for a remote caller: the name is never used as a
  /// path.
  public static RepositoryOptions named(String name) {
    return new RepositoryOptions(name, null, null, null, false, false);
  }

  /// Whether [#password] has a source.
  public boolean hasPassword(Function<String, Optional<String>> environment) {
    return RepositoryPassword.hasSource(passwordFile, passwordCommand, environment);
  }

  /// The password from these options, or else from restic's variables.
  ///
  /// @throws StorageException if there is none, or it is unreadable
  public String password(Function<String, Optional<String>> environment) throws StorageException {
    return RepositoryPassword.read(passwordFile, passwordCommand, environment);
  }

  /// Opens the repository's store with the configuration and catalog of a system. The caller closes
  /// it.
  RepositorySession open(ServiceContext context, String system) throws IOException {
    var settings =
        resolve(
            context
                .findConfiguration(system)
                .map(Configuration::allRepositories)
                .orElse(List.of()));
    if (passwordFile != null || passwordCommand != null) {
      settings = withPassword(settings, password(context.secrets()::variable));
    }
    if (uploadLimit != null) {
      settings = settings.withUploadLimit(Optional.of(uploadLimit));
    }
    var session =
        new RepositorySession(
            settings,
            includeDeleted,
            context.secrets(),
            new BackupCatalog(context.stateDirectory(system), context::warn),
            context.time());
    session.store().reportRetriesTo(context.progress(ProgressActivity.STEPS));
    return session;
  }

  static RepositorySettings withPassword(RepositorySettings settings, String password) {
    return settings.withPassword(Optional.of(new SecretSource.Written(Secret.of(password))));
  }

  RepositoryOptions withRepository(String repository) {
    return new RepositoryOptions(
        repository, passwordFile, passwordCommand, uploadLimit, includeDeleted, allowsAddress);
  }

  private RepositorySettings resolve(List<RepositorySettings> configured) throws StorageException {
    var shown = HumanFormat.sanitize(UrlCredentialMasker.mask(repository));
    var named = configured.stream().filter(one -> one.name().equals(repository)).toList();
    if (named.size() > 1) {
      throw new StorageException.Refused(
          "policies use the name '%s' for different repositories; specify the address"
              .formatted(shown));
    }
    if (named.size() == 1) {
      return named.getFirst();
    }
    // A misspelled name must not become a new repository in the working directory.
    if (!allowsAddress
        || (!configured.isEmpty()
            && repository.matches("[\\w-]+")
            && !Files.exists(Path.of(repository, "config")))) {
      throw new StorageException.NotFound(
          "no repository is named '%s'; configured repositories: %s%s"
              .formatted(
                  shown,
                  configured.isEmpty()
                      ? "none"
                      : configured.stream()
                          .map(RepositorySettings::name)
                          .collect(Collectors.joining(", ")),
                  allowsAddress ? "; for a directory, write ./" + shown : ""));
    }
    if (repository.matches("[^/:]+@[^/]+")) {
      throw new StorageException.InvalidArgument(
          "'%1$s' names a backup where the repository is expected; check the order of the arguments, or write ./%1$s for a directory"
              .formatted(shown));
    }
    var given = RepositorySession.settingsAt(repository);
    var address =
        ObjectStores.isRemote(repository)
            ? given.address()
            : Path.of(repository).toAbsolutePath().normalize().toString();
    return configured.stream()
        .filter(one -> one.address().equals(address) && !includeDeleted)
        .filter(_ -> given.accessKeyId().isEmpty())
        .findFirst()
        .orElse(given);
  }
}
