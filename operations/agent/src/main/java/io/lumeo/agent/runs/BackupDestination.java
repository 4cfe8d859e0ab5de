package io.lumeo.agent.runs;

import io.lumeo.agent.JobRunContext;
import io.lumeo.agent.change.ChangeAuthor;
import io.lumeo.agent.process.ThreadLivenessTracker;
import io.lumeo.alerts.channel.SecretSource;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.configuration.settings.BackupSettings;
import io.lumeo.configuration.settings.PolicySettings;
import io.lumeo.copies.backup.BackupListing;
import io.lumeo.copies.backup.VolumeBackup;
import io.lumeo.copies.objects.ObjectStore;
import io.lumeo.copies.objects.ObjectStores;
import io.lumeo.copies.objects.RateLimiter;
import io.lumeo.copies.restic.RepositoryPassword;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.StorageSystemException.Denied;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// One policy's backups of one host, for the duration of one round. It opens the repository when
/// that is first needed. Not thread-safe.
final class BackupDestination implements AutoCloseable {
  private final JobRunContext context;
  private final ResolvedPolicy policy;
  private final BackupSettings settings;
  private @Nullable ObjectStore store;
  private @Nullable ResticRepository repository;

  BackupDestination(JobRunContext context, ResolvedPolicy policy, BackupSettings settings) {
    this.context = context;
    this.policy = policy;
    this.settings = settings;
  }

  JobRunContext context() {
    return context;
  }

  BackupSettings settings() {
    return settings;
  }

  /// The volumes that the policy selects.
  List<Volume> volumes(Inventory inventory) {
    return policy.volumes(context.name(), inventory);
  }

  BackupRun run() {
    var author =
        new ChangeAuthor(
            policy.actor(),
            "schedule",
            "policy %s backs up to %s".formatted(policy.id(), settings.name()));
    return new BackupRun(
        new SnapshotCopyRun(context.state().changes(), context.state().recorder(), author));
  }

  /// Never creates it: an empty directory may be a disk that is not mounted.
  ResticRepository repository() throws StorageSystemException {
    if (repository == null) {
      var secrets = context.state().secrets();
      var variables = new HashMap<String, String>();
      settings.region().ifPresent(region -> variables.put("AWS_REGION", region));
      if (settings.accessKeyId().isPresent()) {
        variables.put("AWS_ACCESS_KEY_ID", settings.accessKeyId().get());
        variables.put("AWS_SECRET_ACCESS_KEY", read(settings.secretAccessKey().orElseThrow()));
      }
      var password =
          settings.password().isPresent()
              ? read(settings.password().get())
              : RepositoryPassword.read(null, null, secrets::variable);
      close();
      store =
          ObjectStores.open(
              settings.repository(),
              name -> Optional.ofNullable(variables.get(name)).or(() -> secrets.variable(name)),
              settings.uploadLimit().isPresent()
                  ? RateLimiter.of(settings.uploadLimit().get())
                  : RateLimiter.unlimited());
      repository = ResticRepository.open(store, password, context.state().time());
    }
    return repository;
  }

  /// This policy's backups of these volumes, oldest first.
  List<VolumeBackup> backupsOf(Set<String> volumes) throws StorageSystemException {
    return backups(backup -> volumes.contains(backup.volumeUuid()));
  }

  List<VolumeBackup> backups(Predicate<VolumeBackup> filter) throws StorageSystemException {
    return BackupListing.read(repository()).backups().stream()
        .filter(backup -> settings.id().equals(backup.policy()))
        .filter(filter)
        .toList();
  }

  /// Adds and removes holds of a snapshot.
  void changeHolds(Volume snapshot, List<String> added, List<String> removed)
      throws StorageSystemException {
    var add = added.stream().map(VolumeTags::hold).collect(Collectors.toCollection(TreeSet::new));
    var remove =
        removed.stream().map(VolumeTags::hold).collect(Collectors.toCollection(TreeSet::new));
    run()
        .audit()
        .applier()
        .applyOrThrow(context.system(), new Change.SetTags(snapshot.uuid(), add, remove));
  }

  /// Cancels work when the agent stops or the configuration no longer asks for it.
  ProgressMonitor progress() {
    return new ProgressMonitor() {
      @Override
      public void report(String activity, long done, long total) {
        ThreadLivenessTracker.progress();
      }

      @Override
      public boolean isCancelled() {
        return context.isStopping()
            || context.configuration().policies().stream()
                .filter(PolicySettings::enabled)
                .noneMatch(any -> any.backups().contains(settings));
      }
    };
  }

  @Override
  public void close() {
    if (store != null) {
      store.close();
    }
  }

  private String read(SecretSource secret) throws Denied {
    try {
      return context.state().secrets().read(secret).reveal().strip();
    } catch (IOException e) {
      throw new Denied(String.valueOf(e.getMessage()));
    }
  }
}
