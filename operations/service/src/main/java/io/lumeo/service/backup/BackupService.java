package io.lumeo.service.backup;

import io.lumeo.agent.backup.LastBackupRecorder;
import io.lumeo.agent.backup.RepositorySession;
import io.lumeo.block.StorageException;
import io.lumeo.changes.AuditIntent;
import io.lumeo.changes.ChangeService;
import io.lumeo.copies.backup.BackupCatalog;
import io.lumeo.copies.backup.BackupListing;
import io.lumeo.copies.backup.ClusterBackupPath;
import io.lumeo.copies.backup.VerificationReport;
import io.lumeo.copies.backup.VolumeBackup;
import io.lumeo.copies.objects.ObjectLockRequest;
import io.lumeo.copies.restic.RepositoryChecker;
import io.lumeo.copies.restic.RepositoryPruner;
import io.lumeo.copies.restic.ResticId;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.service.OperationResult;
import io.lumeo.service.ProgressActivity;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.VolumeLookup;
import io.lumeo.service.policy.RepositoryPlacementCheck;
import io.lumeo.service.snapshot.ResolvedSnapshot;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.TimeExpression;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The entry point for backups: named repositories, and creating, listing, verifying, restoring and
/// deleting the backups in any repository.
///
/// A repository has no audit log, so changes go into that of the selected configuration.
public record BackupService(ServiceContext context) {
  /// The backups in a repository.
  ///
  /// @param backups by date
  /// @param unreadable an error message for each damaged snapshot file, by its ID
  public record BackupList(
      List<BackupView> backups,
      List<ClusterBackupView> clusterBackups,
      Map<String, String> unreadable) {}

  /// The results of a backup.
  ///
  /// @param backup null in a dry run
  /// @param sentBytes after compression and deduplication
  /// @param damage the ranges that a salvage has replaced by zeroes
  public record BackupReport(
      List<OperationResult> results,
      @Nullable BackupView backup,
      long readBytes,
      long sentBytes,
      List<VolumeRange> damage) {}

  /// The results of a restore.
  ///
  /// @param snapshot the restored snapshot, if no volume was created from it; null in a dry run
  /// @param volume the name of the new volume; null if none was created
  /// @param lost the ranges that a salvage could not restore, which have zeroes or wrong data
  public record RestoreReport(
      List<OperationResult> results,
      @Nullable StorageAddress snapshot,
      @Nullable String volume,
      long downloadedBytes,
      List<VolumeRange> lost) {}

  /// Lists the configured repositories, without contacting them.
  public List<RepositoryView> repositories() throws IOException {
    var configuration = context.configuration();
    return configuration.allRepositories().stream()
        .map(one -> RepositoryView.of(configuration, one))
        .toList();
  }

  /// Measures a repository by listing its files.
  ///
  /// @throws StorageException if it is missing or inaccessible
  public RepositoryUsage usage(RepositoryOptions options) throws IOException {
    try (var session = options.open(context, "")) {
      return RepositoryUsage.of(session.store());
    }
  }

  /// Opens or creates a repository, and adds it to the configuration.
  ///
  /// @param reason for the configuration history; may be empty
  /// @throws StorageException if the name is in use, the store is inaccessible or the password is
  ///   wrong
  public RepositoryView addRepository(RepositorySpec spec, String reason) throws IOException {
    return new RepositoryConfigEditor(context).add(spec, reason);
  }

  /// Removes a repository from the configuration. Its backups stay.
  ///
  /// @throws StorageException if it does not exist, or a policy uses it
  public RepositoryView removeRepository(String name, String reason) throws IOException {
    return new RepositoryConfigEditor(context).remove(name, reason);
  }

  /// Opens a repository or creates it, after confirmation in place of a lost one, and returns its
  /// address.
  ///
  /// @throws StorageException if the store is inaccessible, the password is wrong, or earlier
  ///   backups went to another repository than the one that is there
  public String initialize(RepositoryOptions options) throws IOException {
    try (var session = options.open(context, "")) {
      if (ResticRepository.exists(session.store())) {
        session.catalog().requireExpected(session.store());
      } else if (session.catalog().read().destinations().containsKey(session.store().name())) {
        context.confirm(
            "the repository %s is missing, perhaps because its disk is not mounted; an empty one will take its place"
                .formatted(session.store().name()));
      }
      new RepositoryPlacementCheck(context).check(session);
      openOrCreate(context, session);
      if (hasState() && !context.dryRun()) {
        session.trust();
        updateTags(session, session.list());
      }
      return session.store().name();
    }
  }

  /// Accepts the repository that is now at an address, although earlier backups went to another, or
  /// after confirmation the repository or copy target of the installation from which this one was
  /// copied. Returns the address.
  public String trust(RepositoryOptions options) throws IOException {
    var catalog = new BackupCatalog(context.stateDirectory(""), context::warn);
    var pool =
        catalog.read().copyDestination(options.repository()).filter(_ -> options.allowsAddress());
    if (pool.isPresent()) {
      confirmTakeover(catalog, pool.get(), options.repository());
      catalog.takeOver(pool.get());
      return options.repository();
    }
    try (var session = options.open(context, "")) {
      if (!session.catalog().read().destinations().containsKey(session.store().name())) {
        throw new StorageException.NotFound(
            "the selected system has not used %s; select the one that backs up there with --dir or --config"
                .formatted(session.store().name()));
      }
      confirmTakeover(session.catalog(), session.store().name(), session.store().name());
      session.trust();
      session.catalog().takeOver(session.store().name());
      return session.store().name();
    }
  }

  private void confirmTakeover(BackupCatalog catalog, String address, String name)
      throws IOException {
    if (catalog.read().isOriginals(address)) {
      context.confirm(
          "this is a copy of another pool or machine, and will take over %s from it; if that still runs, both will write there"
              .formatted(name));
    }
  }

  /// Backs up a snapshot, or a new snapshot of a volume, which replaces the one from the previous
  /// backup. Creates the repository if there never was one.
  ///
  /// @param retention the Object Lock to set; or null
  /// @param salvage whether to replace unreadable data by zeroes instead of failing
  /// @throws StorageException if the source does not exist, the repository is missing or different,
  ///   or the backup fails
  public BackupReport create(
      RepositoryOptions options,
      StorageAddress address,
      @Nullable ObjectLockRequest retention,
      boolean salvage)
      throws IOException {
    var found = ResolvedSnapshot.find(context, VolumeLookup.any(address));
    try (var session = options.open(context, address.system())) {
      return new ManualBackup(context, session, found)
          .run(retention, context.stateDirectory(address.system()), salvage);
    } finally {
      context.refresh(found.host().name());
    }
  }

  /// Lists the backups.
  public BackupList list(RepositoryOptions options) throws IOException {
    try (var session = options.open(context, "")) {
      var listing = session.list();
      int others = listing.otherSnapshots().size();
      var clusterBackups =
          listing.otherSnapshots().stream()
              .flatMap(it -> ClusterBackupView.of(it).stream())
              .sorted(Comparator.comparing(ClusterBackupView::takenAt))
              .toList();
      if (listing.backups().isEmpty() && clusterBackups.isEmpty() && others > 0) {
        context.warn(
            "%s has no volume or cluster backups, only other backups (%d); 'restic snapshots' lists them"
                .formatted(listing.repository(), others));
      }
      var catalog = session.catalog().read();
      var unreadable = new TreeMap<String, String>();
      listing.unreadable().forEach((id, message) -> unreadable.put(id.toString(), message));
      return new BackupList(
          listing.backups().stream().map(backup -> BackupView.of(backup, catalog)).toList(),
          clusterBackups,
          unreadable);
    }
  }

  /// Verifies backups. Damaged ones no longer count for their volumes.
  ///
  /// @param options its repository may be a [ClusterBackupPath], which selects that backup
  /// @param names empty for everything in the repository, including restic's own snapshots
  /// @throws StorageException if the repository cannot be opened or a backup does not exist
  public VerificationReport verify(
      RepositoryOptions options, List<String> names, RepositoryChecker.DataSample sample)
      throws IOException {
    var path = ClusterBackupPath.parse(options.repository());
    var repository = path.map(ClusterBackupPath::repository).orElse(options.repository());
    try (var session = options.withRepository(repository).open(context, "");
        var progress = context.progress(ProgressActivity.TRANSFER)) {
      var listing = session.list();
      var chosen = new HashSet<>(find(session, listing, names).keySet());
      if (path.isPresent()) {
        chosen.add(findClusterBackup(listing, path.get()));
      }
      Predicate<ResticId> isChosen = id -> chosen.isEmpty() || chosen.contains(id);
      var report =
          VerificationReport.run(
              session.repository(), snapshot -> isChosen.test(snapshot.id()), sample, progress);
      if (hasState() && !options.includeDeleted()) {
        session.recordVerification(
            listing.filter(backup -> isChosen.test(backup.resticId())).backups(), report, sample);
        updateTags(session, session.list());
      }
      return report;
    }
  }

  /// Restores a backup as a snapshot, and creates a volume with the original's properties from
  /// that.
  ///
  /// @param volume the new volume's name; null for its original name if that is free, and otherwise
  ///   for no volume
  /// @param salvage whether to leave out damaged data instead of failing
  /// @throws StorageException if the backup is missing or damaged, or does not fit
  public RestoreReport restore(
      RepositoryOptions options,
      String name,
      SnapshotCopyDestination target,
      @Nullable String volume,
      boolean salvage)
      throws IOException {
    try (var session = options.open(context, "")) {
      return new VolumeRestore(context, session.repository(), session.address(), target, salvage)
          .run(
              salvage
                  ? select(context, session, session.list(), name)
                  : selectToRead(context, session, name),
              volume);
    }
  }

  /// Deletes backups permanently, after confirmation, and returns their names.
  ///
  /// @throws StorageException if the repository is locked or a backup does not exist
  public List<String> forget(RepositoryOptions options, List<String> names) throws IOException {
    try (var session = options.open(context, "")) {
      var listing = session.list();
      var chosen = find(session, listing, names);
      requireNoDates(listing, names);
      var catalog = session.catalog().read();
      catalog.checkWritable(session.store().name());
      var pending = catalog.pending();
      for (var backup : listing.filter(one -> chosen.containsKey(one.resticId())).backups()) {
        pending.checkVolume(backup.history());
      }
      var description = String.join(", ", chosen.values());
      context.confirm(
          "%s in %s will be permanently deleted".formatted(description, listing.repository()));
      if (!context.dryRun()) {
        audited(
            "backup.forget",
            session,
            "forget " + description,
            () -> {
              session.forget(chosen.keySet(), listing.backups());
              return description;
            });
        updateTags(session, listing.filter(backup -> !chosen.containsKey(backup.resticId())));
      }
      return List.copyOf(chosen.values());
    }
  }

  /// Frees the data that no backup uses.
  ///
  /// @throws StorageException if the repository is locked or a backup is damaged
  public RepositoryPruner.PruneResult prune(RepositoryOptions options) throws IOException {
    context.requester().stop().arm();
    try (var session = options.open(context, "");
        var progress = context.progress(ProgressActivity.STEPS)) {
      var repository = session.repository();
      return context.dryRun()
          ? RepositoryPruner.preview(repository, progress)
          : audited(
              "backup.prune",
              session,
              "free unused data",
              () -> RepositoryPruner.prune(repository, progress));
    }
  }

  /// Removes the locks of dead processes, as every command that locks does, and returns their
  /// number.
  ///
  /// @param all whether to remove the other locks too, after confirmation
  /// @throws StorageException.Busy if a lock remains
  public int unlock(RepositoryOptions options, boolean all) throws IOException {
    try (var session = options.open(context, "")) {
      var repository = session.repository();
      if (all) {
        context.confirm(
            "all locks of %s will be removed, which can damage backups if a backup or prune is still running"
                .formatted(repository.name()));
      }
      return audited(
          "backup.unlock",
          session,
          all ? "remove all locks" : "remove stale locks",
          () -> repository.removeLocks(all));
    }
  }

  /// Checks the password of an existing repository, or else creates one, unless this is a dry run.
  static void openOrCreate(ServiceContext context, RepositorySession session)
      throws StorageException {
    session.password();
    if (ResticRepository.exists(session.store())) {
      context.warn("using the existing repository " + session.repository().name());
    } else if (!context.dryRun()) {
      session.create(context::warn);
    }
  }

  /// Finds a backup. A name means this installation's own, even if a clone or a rehearsal has added
  /// to the volume's history.
  static VolumeBackup select(
      ServiceContext context, RepositorySession session, BackupListing listing, String name)
      throws StorageException {
    var catalog = session.catalog().read();
    var matching = listing.candidates(name);
    var own = matching.filter(backup -> catalog.knows(backup.version()));
    if (own.backups().isEmpty()
        || isLocal(context, matching.filter(backup -> !catalog.knows(backup.version())))) {
      own = listing;
    }
    var found = own.find(name);
    matching.backups().reversed().stream()
        .filter(other ->
            !other.equals(found)
                && (catalog.knows(found.version())
                    || !other.version().writer().equals(found.version().writer()))
                && !catalog.knows(other.version()))
        .findFirst()
        .ifPresent(other ->
            context.warn(
                "using backup %s; another installation, such as the original or a copy, has backed up that volume too, most recently as %s"
                    .formatted(found.shortId(), other.shortId())));
    return found;
  }

  /// Like [#select], but a time stands neither for a backup with a [VolumeBackup#defect] nor for an
  /// older one.
  static VolumeBackup selectToRead(ServiceContext context, RepositorySession session, String name)
      throws StorageException {
    var listing = session.list();
    var found = select(context, session, listing, name);
    var defect = found.defect();
    if (defect.isEmpty() || !isSelectedByTime(found, name)) {
      return found;
    }
    var catalog = session.catalog().read();
    var good =
        listing.filter(one -> one.history().equals(found.history()) && !catalog.isDamaged(one));
    throw new StorageException.Damaged(
        "the latest backup%s, %s, %s; specify it by name%s"
            .formatted(
                name.endsWith("@" + TimeExpression.LATEST) ? "" : " at that time",
                found.name(),
                defect.get(),
                VolumeBackup.timeline(good.backups())
                    .newestPlausible(listing.listedAt())
                    .map(last ->
                        ", or use the last good one, %s (%s)"
                            .formatted(last.name(), last.shortId()))
                    .orElse("")));
  }

  private static boolean isSelectedByTime(VolumeBackup found, String name) {
    return name.contains("@") && !name.equals(found.name());
  }

  /// Whether a backup has a snapshot of the default system, although the catalog does not know it.
  private static boolean isLocal(ServiceContext context, BackupListing unknown) {
    try {
      return !unknown.backups().isEmpty()
          && context.read(
              "",
              InventoryScope.ALL,
              (_, names) ->
                  unknown.backups().stream()
                      .anyMatch(
                          backup -> names.inventory().volume(backup.snapshotUuid()).isPresent()));
    } catch (IOException _) {
      return false; // a restore must not depend on the system that it replaces
    }
  }

  /// The names of backups by their IDs. A full ID also selects a snapshot that is unreadable.
  private Map<ResticId, String> find(
      RepositorySession session, BackupListing listing, List<String> names)
      throws StorageException {
    var found = new LinkedHashMap<ResticId, String>();
    for (var name : names) {
      var unreadable = ResticId.parse(name).filter(listing.unreadable()::containsKey);
      if (unreadable.isPresent()) {
        found.put(unreadable.get(), name);
      } else {
        var backup = select(context, session, listing, name);
        found.put(backup.resticId(), "%s (%s)".formatted(backup.name(), backup.shortId()));
      }
    }
    return found;
  }

  /// Backups are often named after days, and a repeated script must not delete another one.
  private static void requireNoDates(BackupListing listing, List<String> names)
      throws StorageException {
    for (var name : names) {
      if (!name.endsWith("@" + TimeExpression.LATEST)
          && listing.candidates(name).backups().stream().anyMatch(it -> !it.name().equals(name))) {
        throw new StorageException.NotFound(
            "%s has no backup %s, and this command needs a name or an ID rather than a time"
                .formatted(listing.repository(), name));
      }
    }
  }

  private static ResticId findClusterBackup(BackupListing listing, ClusterBackupPath path)
      throws StorageException {
    var found = listing.otherSnapshots().stream().filter(path::matches).findAny();
    if (found.isPresent()) {
      return found.get().id();
    }
    if (!listing.unreadable().isEmpty()) {
      throw new StorageException.Damaged(
          "cannot find %s because a backup is unreadable; verify all of %s to see the damage"
              .formatted(path.name(), listing.repository()));
    }
    throw new StorageException.NotFound(
        "%s has no backup named %s".formatted(listing.repository(), path.name()));
  }

  /// A machine without storage can use a repository too.
  private boolean hasState() throws IOException {
    return Files.isWritable(context.stateDirectory(""));
  }

  /// Updates the systems that show a backup which is gone or damaged.
  private void updateTags(RepositorySession session, BackupListing listing) throws IOException {
    var catalog = session.catalog().read();
    var id = session.id();
    var good =
        listing.backups().stream()
            .filter(backup -> !catalog.isDamaged(backup))
            .map(VolumeBackup::id)
            .collect(Collectors.toSet());
    var systems =
        catalog.lastBackups().stream()
            .filter(last ->
                (last.repository().equals(id) || last.address().equals(session.address()))
                    && !good.contains(last.backup()))
            .map(BackupCatalog.LastBackup::system)
            .distinct()
            .toList();
    var configuration = context.findConfiguration("");
    var author = context.author();
    for (var name : systems) {
      try {
        var listed =
            configuration.stream()
                .flatMap(all -> all.hosts().stream())
                .filter(one -> one.name().equals(name))
                .findFirst();
        var host =
            listed.isPresent()
                ? context.open(configuration.orElseThrow(), listed.get())
                : context.open("").host();
        new LastBackupRecorder(
                host,
                (system, change) -> context.changes(configuration).change(system, author, change))
            .update(session, listing);
        context.refresh(host.name());
      } catch (IOException failure) {
        context.warn(
            "the volumes of %s may still show a backup that is gone or damaged: %s"
                .formatted(name, failure.getMessage()));
      }
    }
  }

  private <T> T audited(
      String verb,
      RepositorySession session,
      String action,
      ChangeService.UnplannedChange<T> change)
      throws IOException {
    var author = context.author();
    context.requester().setAudited(true);
    return context
        .changes(context.findConfiguration(""))
        .perform(
            new AuditIntent(
                author.actor(), author.source(), verb, session.store().name(), List.of()),
            "%s: %s".formatted(author.reason(), action),
            change);
  }
}
