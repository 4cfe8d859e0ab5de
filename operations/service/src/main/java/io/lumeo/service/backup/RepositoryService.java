package io.lumeo.service.backup;

import io.lumeo.agent.change.AuditIntent;
import io.lumeo.agent.change.ChangeService;
import io.lumeo.configuration.Configuration;
import io.lumeo.copies.backup.BackupListing;
import io.lumeo.copies.backup.VerificationReport;
import io.lumeo.copies.objects.ObjectStore;
import io.lumeo.copies.restic.RepositoryChecker.DataSample;
import io.lumeo.copies.restic.RepositoryPruner;
import io.lumeo.copies.restic.ResticId;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.service.ProgressActivity;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.storage.StorageSystemException;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Creates, lists, verifies and prunes a backup repository. A repository has no audit log, so
/// changes go into that of the selected configuration.
public record RepositoryService(LocalServiceContext context, RepositoryOptions options) {
  /// Creates the repository, and returns its name.
  ///
  /// @throws StorageSystemException if it exists, or the store is inaccessible
  public String create() throws StorageSystemException {
    try (var store = options.openStore(context)) {
      return create(context, store, options.password(context)).name();
    }
  }

  static ResticRepository create(LocalServiceContext context, ObjectStore store, String password)
      throws StorageSystemException {
    var repository = ResticRepository.create(store, password, context.time());
    context.warn(
        "created the repository %s; %s".formatted(store.name(), ResticRepository.PASSWORD_WARNING));
    return repository;
  }

  /// Lists the backups.
  ///
  /// @throws StorageSystemException if the repository cannot be opened
  public BackupListing list() throws StorageSystemException {
    try (var store = options.openStore(context)) {
      return BackupListing.read(options.open(context, store));
    }
  }

  /// Verifies backups.
  ///
  /// @param names empty for everything in the repository, including restic's own snapshots
  /// @throws StorageSystemException if the repository cannot be opened or a backup does not exist
  public VerificationReport verify(List<String> names, DataSample sample)
      throws StorageSystemException {
    try (var store = options.openStore(context);
        var progress = context.progress(ProgressActivity.TRANSFER)) {
      var repository = options.open(context, store);
      var chosen = find(repository, names).keySet();
      return VerificationReport.run(
          repository,
          snapshot -> names.isEmpty() || chosen.contains(snapshot.id()),
          sample,
          progress);
    }
  }

  /// Deletes backups permanently, after confirmation, and returns their names.
  ///
  /// @throws StorageSystemException if the repository is locked or a backup does not exist
  /// @throws IOException if the caller declines or the audit log cannot be written
  public List<String> forget(List<String> names) throws StorageSystemException, IOException {
    try (var store = options.openStore(context)) {
      var repository = options.open(context, store);
      var chosen = find(repository, names);
      var description = String.join(", ", chosen.values());
      context.confirm("%s in %s will be permanently deleted".formatted(description, store.name()));
      var result = List.copyOf(chosen.values());
      return context.dryRun()
          ? result
          : audited(
              "backup.forget",
              store,
              "forget " + description,
              () -> {
                repository.forget(chosen.keySet());
                return result;
              });
    }
  }

  /// Frees the data that no backup uses.
  ///
  /// @throws StorageSystemException if the repository is locked or a backup is damaged
  /// @throws IOException if the audit log cannot be written
  public RepositoryPruner.PruneResult prune() throws StorageSystemException, IOException {
    context.requester().stop().arm();
    try (var store = options.openStore(context);
        var progress = context.progress(ProgressActivity.STEPS)) {
      var repository = options.open(context, store);
      return context.dryRun()
          ? RepositoryPruner.preview(repository, progress)
          : audited(
              "backup.prune",
              store,
              "free unused data",
              () -> RepositoryPruner.prune(repository, progress));
    }
  }

  /// The names of backups by their IDs. A full ID also selects a snapshot that is unreadable.
  private static Map<ResticId, String> find(ResticRepository repository, List<String> names)
      throws StorageSystemException {
    var listing = BackupListing.read(repository);
    var found = new LinkedHashMap<ResticId, String>();
    for (var name : names) {
      var unreadable = ResticId.parse(name).filter(listing.unreadable()::containsKey);
      if (unreadable.isPresent()) {
        found.put(unreadable.get(), name);
      } else {
        var backup = listing.find(name);
        found.put(backup.resticId(), "%s (%s)".formatted(backup.name(), backup.shortId()));
      }
    }
    return found;
  }

  private <T> T audited(
      String verb, ObjectStore store, String action, ChangeService.UnplannedChange<T> change)
      throws StorageSystemException, IOException {
    var author = context.author();
    return context
        .changes(configuration())
        .perform(
            new AuditIntent(author.actor(), author.source(), verb, store.name(), List.of()),
            "%s: %s".formatted(author.reason(), action),
            change);
  }

  /// The configuration of the selected pool or cluster, otherwise the default one.
  private Optional<Configuration> configuration() throws StorageSystemException, IOException {
    var environment = context.environment();
    var named = context.selector().configuration();
    return ConfigurationFile.selectedPool(named, context.selector().directory(), environment)
            .isPresent()
        ? context.locator().locate("").configured().configuration()
        : ConfigurationFile.readIfPresent(named, environment);
  }
}
