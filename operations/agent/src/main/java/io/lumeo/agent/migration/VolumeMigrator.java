package io.lumeo.agent.migration;

import io.lumeo.agent.JobRunContext;
import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.runs.SnapshotCopyTarget;
import io.lumeo.block.StorageException;
import io.lumeo.changes.AdmissionCheck;
import io.lumeo.changes.ChangeAuthor;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.process.TimeSource;
import io.lumeo.configuration.ConfigParseResult;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.ConfigurationReader;
import io.lumeo.configuration.PolicyChange;
import io.lumeo.configuration.PolicyEditor;
import io.lumeo.configuration.settings.CommandHook;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.configuration.settings.MigrationSettings;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.copies.SectorSizes;
import io.lumeo.problem.Message;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.IncompleteCopyValidator;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Starts, finishes and cancels migrations for the command line, REST and the console. A policy is
/// removed last and under [all its locks][MigrationLocks], so an interrupted operation can be
/// repeated and no scheduled run interferes.
///
/// @param progress also cancels waiting for a lock or for the writer
public record VolumeMigrator(
    Environment environment, ChangeAuthor author, TimeSource time, ProgressMonitor progress) {
  /// The default snapshot schedule of a migration.
  public static final String DEFAULT_SCHEDULE = "*/15 * * * *";

  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  /// The dependencies that differ between a command and a server.
  public interface Environment {
    /// Returns an editor for the current configuration.
    PolicyEditor editor() throws IOException;

    /// Edits the current configuration and waits until a running agent has loaded it.
    ///
    /// @param verb for the history: `add`
    void edit(String verb, String policy, Edit edit) throws IOException;

    /// Checks that [#edit] could write these files.
    ///
    /// @throws StorageException if it could not
    void checkWritable(List<ConfigSourceFile> sources) throws IOException;

    /// Opens a host without contacting it.
    ManagedHost open(Configuration configuration, HostSettings host) throws IOException;

    /// The owner's guards of both hosts.
    AdmissionCheck guards(Endpoints endpoints);

    /// Runs audited work in the context of the source host.
    <T> T within(Endpoints endpoints, Work<JobRunContext, T> work)
        throws IOException, InterruptedException;

    /// Called when waiting for a lock starts.
    default void waiting() {}
  }

  /// An edit of the policies.
  @FunctionalInterface
  public interface Edit {
    /// Returns the edited files.
    List<ConfigSourceFile> of(PolicyEditor editor) throws StorageException;
  }

  /// Work with something that is open meanwhile.
  @FunctionalInterface
  public interface Work<S, T> {
    /// Runs the work.
    T with(S open) throws IOException, InterruptedException;
  }

  /// A migration with its two hosts.
  public record Endpoints(
      Configuration configuration,
      VolumeMigration migration,
      ManagedHost source,
      ManagedHost target) {
    /// Opens both hosts without contacting them.
    ///
    /// @throws StorageException if a host is unknown or cannot be opened
    public static Endpoints of(
        Environment environment, Configuration configuration, VolumeMigration migration)
        throws IOException {
      var from = migration.sourceHost(configuration);
      var to = migration.targetHost(configuration);
      var source = environment.open(configuration, from);
      return new Endpoints(
          configuration,
          migration,
          source,
          to.equals(from) ? source : environment.open(configuration, to));
    }

    /// Reads the status from both hosts.
    public MigrationStatus status() throws StorageException {
      return MigrationStatus.of(migration, MigrationLag.of(migration, source, target));
    }
  }

  /// Where a volume is to go.
  ///
  /// @param address how commands name the host, if it is not a configured one
  /// @param pool empty for its only one
  /// @param name of the new volume; null for that of the old
  public record Target(
      HostSettings host, Optional<String> address, Optional<String> pool, @Nullable String name) {}

  /// A migration that was checked and is not yet in the configuration.
  public record Proposal(Endpoints endpoints, Edit addition, List<String> warnings) {}

  /// Validates a new migration without changing anything.
  ///
  /// @param names the resolver of the source host, under its configured name
  /// @throws StorageException if the migration could not finish
  public Proposal propose(
      VolumeNameResolver names,
      String volume,
      Target target,
      String schedule,
      RandomGenerator random)
      throws IOException, InterruptedException {
    var editor = environment.editor();
    var moving = IncompleteCopyValidator.check(names.volume(volume));
    VolumeMigration.checkArrivalFinished(editor.configuration(), moving);
    var id = VolumeMigration.newId(moving.name(), random);
    var unlisted = target.address().map(_ -> VolumeMigration.ownHost(id, target.host()));
    var host = environment.open(editor.configuration(), unlisted.orElse(target.host()));
    var there = SnapshotCopyTarget.on(host, target.pool());
    MigrationRun.checkElsewhere(names.inventory(), moving, there);
    var name = target.name() == null ? moving.name() : target.name();
    var settings = new MigrationSettings(moving.uuid(), name, unlisted, target.address());
    var title = "%s moves to %s".formatted(moving.name(), target.address().orElse(host.name()));
    var selectors = List.of(PolicyEditor.selector(names, volume));
    var wanted = new PolicyChange(selectors, schedule, null, title, null, Map.of(), null);
    Edit addition = now -> now.addMigration(id, wanted, settings, host.name(), there.poolName());
    var with = read(addition.of(editor));
    var endpoints = Endpoints.of(environment, with, VolumeMigration.withId(with, id));
    return run(
        endpoints,
        run -> {
          run.check();
          var sectors =
              SectorSizes.of(
                  endpoints.source().system(), moving, host.system(), there.pool().uuid());
          return new Proposal(endpoints, addition, Message.texts(sectors.warnings()));
        });
  }

  private static Configuration read(List<ConfigSourceFile> sources) throws StorageException {
    return switch (new ConfigurationReader().read(sources)) {
      case ConfigParseResult.Valid(var configuration) -> configuration;
      case ConfigParseResult.Invalid(var errors) ->
          throw new StorageException.InvalidArgument(
              "invalid configuration: %s".formatted(errors.getFirst()));
    };
  }

  /// Checks that the policy can be added to the configuration.
  public void checkAddable(Proposal proposal) throws IOException {
    environment.checkWritable(proposal.addition().of(environment.editor()));
  }

  /// Adds the migration's policy to the configuration.
  public Endpoints start(Proposal proposal) throws IOException {
    environment.edit("add", proposal.endpoints().migration().id(), proposal.addition());
    return proposal.endpoints();
  }

  /// Takes a snapshot for the agent to transfer.
  public void snapshot(Endpoints endpoints) throws IOException, InterruptedException {
    try (var _ = lock(endpoints, List.of(MigrationLocks.ofSnapshots(endpoints.migration())))) {
      var _ = run(endpoints, MigrationRun::snapshot);
    }
  }

  /// Takes a snapshot and transfers it.
  ///
  /// @return the bytes transferred
  /// @throws StorageException if the snapshot or transfer fails
  public long catchUp(Endpoints endpoints) throws IOException, InterruptedException {
    try (var _ = lock(endpoints, MigrationLocks.all(endpoints.migration()))) {
      return run(endpoints, run -> run.catchUp(progress)).transferredBytes();
    }
  }

  /// Checks the preconditions of [#finish] without changing anything.
  ///
  /// @param mayBeInUse whether the writer will be stopped or waited for
  public void validateFinish(Endpoints endpoints, boolean mayBeInUse)
      throws IOException, InterruptedException {
    checkRemovable(endpoints.migration());
    run(
        endpoints,
        run -> {
          new MigrationCutover(run, progress, _ -> {}).validate(mayBeInUse);
          return endpoints;
        });
  }

  /// Moves the volume permanently with [MigrationCutover#finish], and removes the policy.
  ///
  /// @param stages receives each stage as it starts
  /// @throws StorageException.PartiallyApplied with the new address, if only the removal failed
  public MigrationResult finish(
      Endpoints endpoints,
      Optional<CommandHook> stop,
      Duration timeout,
      Consumer<MigrationCutover.Stage> stages)
      throws IOException, InterruptedException {
    try (var locks = lock(endpoints, MigrationLocks.all(endpoints.migration()))) {
      checkRemovable(endpoints.migration());
      var moved =
          MigrationResult.of(
              endpoints,
              run(
                  endpoints,
                  run -> new MigrationCutover(run, progress, stages).finish(stop, timeout)));
      try {
        remove(endpoints.migration(), locks);
      } catch (IOException failure) {
        throw new StorageException.PartiallyApplied(
            ("the volume has moved to %s, but its policy could not be removed: %s; then"
                    + " finish the migration again")
                .formatted(moved.volume(), failure.getMessage()),
            failure);
      }
      return moved;
    }
  }

  /// Cancels the migration with [MigrationRun#cancel], and removes the policy. A cutover that has
  /// not fenced the volume yet aborts.
  ///
  /// @return messages about objects that remain
  /// @throws StorageException if the cleanup or removal fails
  public List<String> cancel(Endpoints endpoints) throws IOException, InterruptedException {
    var migration = endpoints.migration();
    try (var _ = lock(endpoints, List.of(MigrationLocks.ofCancelling(migration)))) {
      checkRemovable(migration);
      if (migration.policy().enabled()) { // the agent stops its copy
        var id = migration.id();
        environment.edit("pause", id, editor -> editor.change(id, PolicyChange.pause(true)));
      }
      try (var locks = lock(endpoints, MigrationLocks.all(migration))) {
        var left = run(endpoints, MigrationRun::cancel);
        remove(migration, locks);
        return left;
      }
    }
  }

  /// Checks that the policy can be removed from the configuration.
  public void checkRemovable(VolumeMigration migration) throws IOException {
    environment.checkWritable(environment.editor().forceRemove(migration.id()));
  }

  private void remove(VolumeMigration migration, MigrationLocks locks) throws IOException {
    environment.edit("remove", migration.id(), editor -> editor.forceRemove(migration.id()));
    locks.deleteLockFiles(migration);
  }

  /// @throws StorageException.NotFound if the previous lock holder ended the migration
  private MigrationLocks lock(Endpoints endpoints, List<String> names)
      throws IOException, InterruptedException {
    var locks = new MigrationLocks(endpoints.configuration());
    try {
      for (var name : names) {
        if (!locks.add(name)) {
          await(locks, name);
        }
      }
      var _ =
          VolumeMigration.withId(environment.editor().configuration(), endpoints.migration().id());
      return locks;
    } catch (IOException | InterruptedException | RuntimeException e) {
      locks.close();
      throw e;
    }
  }

  private void await(MigrationLocks locks, String name)
      throws StorageException, InterruptedException {
    environment.waiting();
    while (!locks.add(name)) {
      if (progress.isCancelled()) {
        throw new StorageException.Cancelled("cancelled while waiting; the volume has not moved");
      }
      time.newWakeup().await(POLL_INTERVAL);
    }
  }

  /// The owner's limits judge the new volume beforehand, never halfway; what is mounted is not
  /// renamed.
  private <T> T run(Endpoints endpoints, Work<MigrationRun, T> work)
      throws IOException, InterruptedException {
    AdmissionCheck guards =
        (system, change) ->
            change instanceof Change.CreateVolume || change instanceof Change.Rename
                ? environment.guards(endpoints).check(system, change)
                : new AdmissionCheck.Allowed();
    return environment.within(
        endpoints,
        context -> {
          var changes = context.state().changes().guardedBy(guards);
          return work.with(
              new MigrationRun(
                  endpoints.migration(), context, endpoints.target(), changes, author));
        });
  }
}
