package io.lumeo.service.backup;

import io.lumeo.agent.JobRunContext;
import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.migration.MigrationCutover;
import io.lumeo.agent.migration.MigrationResult;
import io.lumeo.agent.migration.MigrationStatus;
import io.lumeo.agent.migration.VolumeMigration;
import io.lumeo.agent.migration.VolumeMigrator;
import io.lumeo.agent.migration.VolumeMigrator.Endpoints;
import io.lumeo.agent.migration.VolumeMigrator.Target;
import io.lumeo.agent.runs.SnapshotCopyRun;
import io.lumeo.block.StorageException;
import io.lumeo.changes.AdmissionCheck;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.PolicyEditor;
import io.lumeo.configuration.settings.CommandHook;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.host.PersistentMounts;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.ConfigurationStore;
import io.lumeo.service.HostResults;
import io.lumeo.service.ProgressActivity;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.change.ManualChangeChecks;
import io.lumeo.service.policy.PolicyService;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Moves volumes to another pool while they are in use.
///
/// @param store the configuration that holds the migrations' policies
/// @param reason for its history; may be empty
public record MigrationService(ServiceContext context, ConfigurationStore store, String reason) {
  /// The default schedule of the copies, as a cron expression.
  public static final String DEFAULT_SCHEDULE = VolumeMigrator.DEFAULT_SCHEDULE;

  /// A migration that has started or caught up, or would in a dry run.
  ///
  /// @param transferredBytes null if the agent copies the data
  public record StartedMigration(
      VolumeMigration migration, List<String> warnings, @Nullable Long transferredBytes) {
    /// The title of the migration, followed by the warnings.
    public String summary() {
      return migration.policy().title() + SnapshotCopyRun.suffix(warnings);
    }
  }

  /// A canceled migration.
  ///
  /// @param notes describes any leftovers
  public record CancelledMigration(String migration, List<String> notes) {}

  /// Creates the service for the configuration that covers a system.
  public static MigrationService of(ServiceContext context, String system, String reason)
      throws IOException {
    return new MigrationService(context, context.configurationStore(system), reason);
  }

  /// The status of each migration. One whose hosts fail is listed as unknown, with a warning.
  public HostResults<MigrationStatus> list() throws IOException {
    var rows = new ArrayList<MigrationStatus>();
    var failures = new ArrayList<StorageException>();
    for (var migration : VolumeMigration.allOf(store.read())) {
      try {
        rows.add(status(migration));
      } catch (StorageException failure) {
        context.warn("%s: %s".formatted(migration.id(), failure.getMessage()));
        rows.add(MigrationStatus.of(migration, MigrationStatus.State.UNKNOWN));
        failures.add(failure);
      }
    }
    return new HostResults<>(rows, rows.size() - failures.size(), failures);
  }

  /// Reads a migration's status from both hosts.
  public MigrationStatus status(VolumeMigration migration) throws IOException {
    return endpoints(migration).status();
  }

  /// Checks both pools, adds the policy, and takes the first snapshot.
  ///
  /// @throws StorageException if the volume cannot be migrated to the target
  public StartedMigration start(StorageAddress volume, Target target, String schedule)
      throws IOException, InterruptedException {
    var migrator = migrator(ProgressMonitor.none(), false);
    var names = context.readConfigured(volume.system());
    var proposal = migrator.propose(names, volume.path(), target, schedule, context.random());
    var migration = proposal.endpoints().migration();
    proposal.warnings().forEach(context::warn);
    if (context.dryRun()) {
      migrator.checkAddable(proposal);
      return new StartedMigration(migration, proposal.warnings(), null);
    }
    context.warn("both pools passed the checks; adding policy '%s'".formatted(migration.id()));
    return new StartedMigration(migration, proposal.warnings(), catchUp(migrator.start(proposal)));
  }

  /// Copies the last difference and switches to the new volume.
  ///
  /// @param stop a command that stops the writer
  /// @param timeout how long to wait until the volume is unused
  /// @return empty in a dry run
  public Optional<MigrationResult> finish(
      VolumeMigration migration, Optional<CommandHook> stop, Duration timeout)
      throws IOException, InterruptedException {
    requireNoReference(migration);
    var endpoints = endpoints(migration);
    if (context.dryRun()) {
      migrator(ProgressMonitor.none(), false)
          .validateFinish(endpoints, stop.isPresent() || timeout.isPositive());
      return Optional.empty();
    }
    return Optional.of(
        run(
            endpoints,
            true,
            migrator ->
                migrator.finish(endpoints, stop, timeout, stage -> context.warn(describe(stage)))));
  }

  /// Deletes the copies and snapshots of a migration, after confirmation.
  ///
  /// @param name of the migration in that confirmation
  public CancelledMigration cancel(VolumeMigration migration, String name)
      throws IOException, InterruptedException {
    var endpoints = endpoints(migration);
    if (context.dryRun()) {
      migrator(ProgressMonitor.none(), false).checkRemovable(migration);
      return new CancelledMigration(migration.id(), List.of());
    }
    context.confirm(
        "the data copied from %s to %s will be deleted".formatted(name, migration.targetSystem()));
    return new CancelledMigration(
        migration.id(), run(endpoints, true, migrator -> migrator.cancel(endpoints)));
  }

  /// Takes a snapshot. Returns the bytes copied, or null if an agent copies it.
  @Nullable Long catchUp(Endpoints endpoints) throws IOException, InterruptedException {
    if (!context.hasAgent(endpoints.configuration())) {
      context.warn(
          "taking and transferring a snapshot; if interrupted, run the same command to resume");
      return run(endpoints, false, migrator -> migrator.catchUp(endpoints));
    }
    context.warn(
        "taking a snapshot for the agent to transfer; '%s' shows the progress"
            .formatted(context.command(RemedyAction.LIST_MIGRATIONS.of())));
    run(
        endpoints,
        false,
        migrator -> {
          migrator.snapshot(endpoints);
          return endpoints;
        });
    return null;
  }

  Endpoints endpoints(VolumeMigration migration) throws IOException {
    return Endpoints.of(new ServiceMigrationContext(false), store.read(), migration);
  }

  private <T> T run(
      Endpoints endpoints, boolean audits, VolumeMigrator.Work<VolumeMigrator, T> work)
      throws IOException, InterruptedException {
    try (var progress = context.progress(ProgressActivity.MIGRATION)) {
      return work.with(migrator(progress, audits));
    } finally {
      context.refresh(endpoints.source().name());
      if (endpoints.migration().settings().host().isEmpty()) {
        context.refresh(endpoints.target().name());
      }
    }
  }

  /// Neither can follow by itself: the new system may be on another host, where a policy's hooks
  /// would then run.
  private void requireNoReference(VolumeMigration migration) throws IOException {
    PersistentMounts.requireNone(migration.settings().volume());
    var old = migration.source();
    var to = migration.policy().copies().getFirst();
    for (var policy : store.read().policies()) {
      boolean namesOld =
          policy.volumes().stream()
              .anyMatch(one ->
                  one.name().equals(old.name())
                      && one.host().matches(old.host().text())
                      && one.pool().matches(old.pool().text()));
      boolean selectsNew =
          migration.settings().host().isEmpty()
              && policy.volumes().stream()
                  .anyMatch(one ->
                      one.name().matches(migration.settings().name())
                          && one.host().matches(to.to())
                          && to.pool().stream()
                              .allMatch(pool -> one.pool().matches(pool.replaceFirst("/.*", ""))));
      if (policy.enabled() && policy.migration().isEmpty() && namesOld && !selectsNew) {
        throw new StorageException.Refused(
            "policy '%s' names %s, and would no longer protect it; change, pause or remove that policy first, and give the new volume one afterwards"
                .formatted(policy.id(), old.name()));
      }
    }
  }

  private VolumeMigrator migrator(ProgressMonitor progress, boolean audits) throws IOException {
    return new VolumeMigrator(
        new ServiceMigrationContext(audits), context.author(), context.time(), progress);
  }

  private static String describe(MigrationCutover.Stage stage) {
    return switch (stage) {
      case CHECKING -> "checking both pools";
      case CATCHING_UP -> "catching up while the volume is in use";
      case STOPPING_WRITER ->
          "running the command that stops the application writing to the volume";
      case AWAITING_WRITER -> "waiting until the volume is unused";
      case FENCING -> "renaming the old volume to prevent further writes";
      case TRANSFERRING -> "transferring the final changes";
      case COMPARING -> "checking for writes during the transfer";
      case CREATING -> "creating the new volume";
      case CONFIRMING -> "checking that the old volume is still unchanged";
      case CLEANING_UP -> "deleting the migration's snapshots and copies";
    };
  }

  private final class ServiceMigrationContext implements VolumeMigrator.Environment {
    /// Whether the work writes the outcome of the whole request to the audit log.
    private final boolean audits;

    ServiceMigrationContext(boolean audits) {
      this.audits = audits;
    }

    @Override
    public PolicyEditor editor() throws IOException {
      return store.editor();
    }

    @Override
    public void edit(String verb, String policy, VolumeMigrator.Edit edit) throws IOException {
      new PolicyService(context)
          .edit(
              store,
              reason,
              editor -> new PolicyService.EditedSources(verb, policy, edit.of(editor)));
    }

    @Override
    public void checkWritable(List<ConfigSourceFile> sources) throws IOException {
      store.checkWritable(sources);
    }

    @Override
    public ManagedHost open(Configuration configuration, HostSettings host) throws IOException {
      return context.open(configuration, host);
    }

    @Override
    public AdmissionCheck guards(Endpoints endpoints) {
      return ManualChangeChecks.of(
          context, endpoints.target().name(), Optional.of(endpoints.configuration()));
    }

    /// Runs audited work in the context of the source host, and then closes the state. The audit
    /// log must be closed before the configuration is changed.
    @Override
    public <T> T within(Endpoints endpoints, VolumeMigrator.Work<JobRunContext, T> work)
        throws IOException, InterruptedException {
      context.requester().setAudited(audits);
      try (var workspace = context.workspace(Optional.of(endpoints.configuration()))) {
        return work.with(workspace.runContext(endpoints.source()));
      }
    }

    @Override
    public void waiting() {
      context.warn("waiting for the current run to finish");
    }
  }
}
