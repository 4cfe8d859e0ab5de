package io.lumeo.service.backup;

import io.lumeo.agent.HostSetup;
import io.lumeo.agent.RunContext;
import io.lumeo.agent.change.AdmissionCheck;
import io.lumeo.agent.migration.Cutover;
import io.lumeo.agent.migration.Migration;
import io.lumeo.agent.migration.MigrationStatus;
import io.lumeo.agent.migration.Migrator;
import io.lumeo.agent.migration.Migrator.Sides;
import io.lumeo.agent.migration.Migrator.Target;
import io.lumeo.agent.migration.MovedVolume;
import io.lumeo.agent.runs.CopyRun;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.PolicyEditor;
import io.lumeo.configuration.settings.Hook;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.configuration.syntax.SourceText;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.Activity;
import io.lumeo.service.HostResults;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.change.Guards;
import io.lumeo.service.config.ConfigurationStore;
import io.lumeo.service.policy.PolicyService;
import io.lumeo.storage.StorageSystemException;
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
  public static final String DEFAULT_SCHEDULE = Migrator.USUAL_SCHEDULE;

  /// A migration that has started or caught up, or would in a dry run.
  ///
  /// @param carriedBytes null if the agent copies the data
  public record Started(Migration migration, List<String> warnings, @Nullable Long carriedBytes) {
    /// The title of the migration, followed by the warnings.
    public String summary() {
      return migration.policy().title() + CopyRun.suffix(warnings);
    }
  }

  /// A canceled migration.
  ///
  /// @param notes describes any leftovers
  public record CancelledMigration(String migration, List<String> notes) {}

  /// Creates the service for the configuration that covers a system.
  ///
  /// @throws IOException if the configuration is unreadable or invalid
  public static MigrationService of(ServiceContext context, String system, String reason)
      throws IOException {
    return new MigrationService(context, context.configurationStore(system), reason);
  }

  /// The status of each migration. One whose hosts fail is listed as unknown, with a warning.
  ///
  /// @throws IOException if the configuration is unreadable or invalid
  public HostResults<MigrationStatus> list() throws IOException {
    var rows = new ArrayList<MigrationStatus>();
    var failures = new ArrayList<StorageSystemException>();
    for (var migration : Migration.allOf(store.read())) {
      try {
        rows.add(status(migration));
      } catch (StorageSystemException failure) {
        context.warn("%s: %s".formatted(migration.id(), failure.getMessage()));
        rows.add(MigrationStatus.of(migration, MigrationStatus.State.UNKNOWN));
        failures.add(failure);
      }
    }
    return new HostResults<>(rows, rows.size() - failures.size(), failures);
  }

  /// Reads a migration's status from both hosts.
  ///
  /// @throws StorageSystemException if the system cannot be read or the object does not exist
  /// @throws IOException if the configuration is unreadable or invalid
  public MigrationStatus status(Migration migration) throws StorageSystemException, IOException {
    return sides(migration).status();
  }

  /// Checks both pools, adds the policy, and takes the first snapshot.
  ///
  /// @throws StorageSystemException if the volume cannot be migrated to the target
  /// @throws IOException if the new configuration is invalid or cannot be written or activated
  /// @throws InterruptedException if the thread is interrupted
  public Started start(StorageAddress volume, Target target, String schedule)
      throws StorageSystemException, IOException, InterruptedException {
    var migrator = migrator(ProgressMonitor.none(), false);
    var names = context.readConfigured(volume.system());
    var proposal = migrator.propose(names, volume.path(), target, schedule, context.random());
    var migration = proposal.sides().migration();
    proposal.warnings().forEach(context::warn);
    if (context.dryRun()) {
      migrator.checkAddable(proposal);
      return new Started(migration, proposal.warnings(), null);
    }
    context.warn("both pools passed the checks; adding policy '%s'".formatted(migration.id()));
    return new Started(migration, proposal.warnings(), catchUp(migrator.start(proposal)));
  }

  /// Copies the last difference and switches to the new volume.
  ///
  /// @param stop a command that stops the writer
  /// @param timeout how long to wait until the volume is unused
  /// @return empty in a dry run
  /// @throws StorageSystemException if the volume stays in use or the cutover fails
  /// @throws IOException if the new configuration is invalid or cannot be written or activated
  /// @throws InterruptedException if the thread is interrupted
  public Optional<MovedVolume> finish(Migration migration, Optional<Hook> stop, Duration timeout)
      throws StorageSystemException, IOException, InterruptedException {
    var sides = sides(migration);
    if (context.dryRun()) {
      migrator(ProgressMonitor.none(), false).rehearse(sides, stop.isPresent() || timeout.isPositive());
      return Optional.empty();
    }
    return Optional.of(
        run(
            sides,
            true,
            migrator ->
                migrator.finish(sides, stop, timeout, stage -> context.warn(words(stage)))));
  }

  /// Deletes the copies and snapshots of a migration, after confirmation.
  ///
  /// @param name of the migration in that confirmation
  /// @throws StorageSystemException if the object does not exist, or the change is rejected or fails
  /// @throws IOException if the caller declines or the audit log cannot be written
  /// @throws InterruptedException if the thread is interrupted
  public CancelledMigration cancel(Migration migration, String name)
      throws StorageSystemException, IOException, InterruptedException {
    var sides = sides(migration);
    if (context.dryRun()) {
      migrator(ProgressMonitor.none(), false).checkRemovable(migration);
      return new CancelledMigration(migration.id(), List.of());
    }
    context.confirm(
        "the data copied from %s to %s will be deleted".formatted(name, migration.targetSystem()));
    return new CancelledMigration(
        migration.id(), run(sides, true, migrator -> migrator.cancel(sides)));
  }

  /// Takes a snapshot. Returns the bytes copied, or null if an agent copies it.
  @Nullable Long catchUp(Sides sides) throws StorageSystemException, IOException, InterruptedException {
    if (!context.hasAgent(sides.configuration())) {
      context.warn("taking and transferring a snapshot; if interrupted, run the same command to resume");
      return run(sides, false, migrator -> migrator.catchUp(sides));
    }
    context.warn(
        "taking a snapshot for the agent to transfer; '%s' shows the progress"
            .formatted(RemedyAction.LIST_MIGRATIONS.of().command()));
    run(
        sides,
        false,
        migrator -> {
          migrator.snapshot(sides);
          return sides;
        });
    return null;
  }

  Sides sides(Migration migration) throws StorageSystemException, IOException {
    return Sides.of(new Site(false), store.read(), migration);
  }

  private <T> T run(Sides sides, boolean audits, Migrator.Work<Migrator, T> work)
      throws StorageSystemException, IOException, InterruptedException {
    try (var progress = context.progress(Activity.MIGRATION)) {
      return work.with(migrator(progress, audits));
    } finally {
      context.changed(sides.source().name());
      if (sides.migration().settings().host().isEmpty()) {
        context.changed(sides.target().name());
      }
    }
  }

  private Migrator migrator(ProgressMonitor progress, boolean audits) throws IOException {
    return new Migrator(new Site(audits), context.author(), context.time(), progress);
  }

  private static String words(Cutover.Stage stage) {
    return switch (stage) {
      case CHECKING -> "checking both pools";
      case CATCHING_UP -> "catching up while the volume is in use";
      case STOPPING_WRITER -> "running the command that stops the writer";
      case AWAITING_WRITER -> "waiting until the volume is unused";
      case FENCING -> "renaming the old volume to prevent further writes";
      case CARRYING -> "transferring the final changes";
      case COMPARING -> "checking for writes during the transfer";
      case CREATING -> "creating the new volume";
      case CONFIRMING -> "checking that the old volume is still unchanged";
      case TIDYING -> "deleting the migration's snapshots and copies";
    };
  }

  private final class Site implements Migrator.Site {
    /// Whether the work writes the outcome of the whole request to the audit log.
    private final boolean audits;

    Site(boolean audits) {
      this.audits = audits;
    }

    @Override
    public PolicyEditor editor() throws IOException {
      return store.editor();
    }

    @Override
    public void edit(String verb, String policy, Migrator.Edit edit)
        throws StorageSystemException, IOException {
      new PolicyService(context)
          .edit(store, reason, editor -> new PolicyService.Draft(verb, policy, edit.of(editor)));
    }

    @Override
    public void checkWritable(List<SourceText> sources) throws StorageSystemException, IOException {
      store.checkWritable(sources);
    }

    @Override
    public HostSetup open(Configuration configuration, HostSettings host)
        throws StorageSystemException, IOException {
      return context.open(configuration, host);
    }

    @Override
    public AdmissionCheck guards(Sides sides) {
      return (system, change) -> {
        var host = system.name().equals(sides.source().name()) ? sides.source() : sides.target();
        return Guards.of(context, host, Optional.of(sides.configuration())).judge(system, change);
      };
    }

    /// The audit log must be closed before the configuration is changed.
    @Override
    public <T> T within(Sides sides, Migrator.Work<RunContext, T> work)
        throws StorageSystemException, IOException, InterruptedException {
      context.requester().audited(audits);
      try (var workspace = context.workspace(Optional.of(sides.configuration()))) {
        return work.with(workspace.on(sides.source()));
      }
    }

    @Override
    public void waiting() {
      context.warn("waiting for the current run to finish");
    }
  }
}
