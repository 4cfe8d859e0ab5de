package io.lumeo.agent.migration;

import io.lumeo.agent.HostSetup;
import io.lumeo.agent.RunContext;
import io.lumeo.agent.change.AdmissionCheck;
import io.lumeo.agent.change.Author;
import io.lumeo.agent.process.TimeSource;
import io.lumeo.agent.runs.CopyTarget;
import io.lumeo.common.Progress;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.ConfigurationReader;
import io.lumeo.configuration.PolicyChange;
import io.lumeo.configuration.PolicyEditor;
import io.lumeo.configuration.ReadResult;
import io.lumeo.configuration.settings.Hook;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.configuration.settings.MigrationSettings;
import io.lumeo.configuration.syntax.SourceText;
import io.lumeo.copies.SectorSizes;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.naming.NameResolver;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.IncompleteCopies;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Starts, finishes and cancels migrations: the one way of commands, REST and the console. A policy
/// is removed last and under [all its locks][MigrationLocks], so whatever is cut short can be run
/// again, and no run of the agent comes in between.
///
/// @param progress also stops the waiting for a lock or for the writer
public record Migrator(Site site, Author author, TimeSource time, Progress progress) {
  /// When a migration takes its snapshots, unless something else is said.
  public static final String USUAL_SCHEDULE = "*/15 * * * *";

  private static final Duration BETWEEN_LOOKS = Duration.ofSeconds(1);

  /// What differs between a command and a server.
  public interface Site {
    /// The configuration as it is now.
    PolicyEditor editor() throws IOException;

    /// Edits it as it is now, and returns when a running agent has the result.
    ///
    /// @param verb for the history: `add`
    void edit(String verb, String policy, Edit edit) throws StorageFailure, IOException;

    /// Refuses files that [#edit] could not write. Nothing is changed.
    void checkWritable(List<SourceText> sources) throws StorageFailure, IOException;

    /// Nothing is asked of the host yet.
    HostSetup open(Configuration configuration, HostSettings host)
        throws StorageFailure, IOException;

    /// The owner's guards of both hosts.
    AdmissionCheck guards(Sides sides);

    /// Does work that is recorded, in the context of the host that has the volume.
    <T> T within(Sides sides, Work<RunContext, T> work)
        throws StorageFailure, IOException, InterruptedException;

    /// Hears that a lock is waited for.
    default void waiting() {}
  }

  /// An edit of the policies.
  @FunctionalInterface
  public interface Edit {
    List<SourceText> of(PolicyEditor editor) throws StorageFailure;
  }

  /// Work with something that is open meanwhile.
  @FunctionalInterface
  public interface Work<S, T> {
    T with(S open) throws StorageFailure, IOException, InterruptedException;
  }

  /// A migration with its two hosts.
  public record Sides(
      Configuration configuration, Migration migration, HostSetup source, HostSetup target) {
    /// Opens them. Nothing is asked of them yet.
    public static Sides of(Site site, Configuration configuration, Migration migration)
        throws StorageFailure, IOException {
      var from = migration.sourceHost(configuration);
      var to = migration.targetHost(configuration);
      var source = site.open(configuration, from);
      return new Sides(
          configuration,
          migration,
          source,
          to.equals(from) ? source : site.open(configuration, to));
    }

    /// Looks at both. Nothing is changed.
    public MigrationStatus status() throws StorageFailure {
      return MigrationStatus.of(migration, MigrationLag.of(migration, source, target));
    }
  }

  /// Where a volume is to go.
  ///
  /// @param address how commands name the host, if it is not under `hosts`
  /// @param pool empty for its only one
  /// @param name of the new volume; null for that of the old
  public record Target(
      HostSettings host, Optional<String> address, Optional<String> pool, @Nullable String name) {}

  /// A migration that was checked and is not yet in the configuration.
  public record Proposal(Sides sides, Edit addition, List<String> warnings) {}

  /// Refuses a migration that could not end. Nothing is changed.
  ///
  /// @param names of the host that has the volume, under its configured name
  public Proposal propose(
      NameResolver names, String volume, Target target, String schedule, RandomGenerator random)
      throws StorageFailure, IOException, InterruptedException {
    var editor = site.editor();
    var moving = IncompleteCopies.check(names.volume(volume));
    Migration.checkArrivalFinished(editor.configuration(), moving);
    var id = Migration.newId(moving.name(), random);
    var unlisted = target.address().map(_ -> Migration.ownHost(id, target.host()));
    var host = site.open(editor.configuration(), unlisted.orElse(target.host()));
    var there = CopyTarget.on(host, target.pool());
    MigrationRun.checkElsewhere(names.inventory(), moving, there);
    var name = target.name() == null ? moving.name() : target.name();
    var settings = new MigrationSettings(moving.uuid(), name, unlisted, target.address());
    var title = "%s moves to %s".formatted(moving.name(), target.address().orElse(host.name()));
    var selectors = List.of(PolicyEditor.selector(names, volume));
    var wanted = new PolicyChange(selectors, schedule, null, title, null, Map.of(), null);
    Edit addition = now -> now.addMigration(id, wanted, settings, host.name(), there.poolName());
    var with = read(addition.of(editor));
    var sides = Sides.of(site, with, Migration.withId(with, id));
    return run(
        sides,
        run -> {
          run.check();
          var sectors =
              SectorSizes.of(sides.source().system(), moving, host.system(), there.pool().uuid());
          return new Proposal(sides, addition, sectors.warnings());
        });
  }

  private static Configuration read(List<SourceText> sources) throws StorageFailure {
    return switch (new ConfigurationReader().read(sources)) {
      case ReadResult.Valid(var configuration) -> configuration;
      case ReadResult.Refused(var mistakes) ->
          throw new StorageFailure.InvalidArgument(
              "the configuration is refused: %s".formatted(mistakes.getFirst()));
    };
  }

  /// Refuses a policy that could not be written into the configuration. Nothing is changed.
  public void checkAddable(Proposal proposal) throws StorageFailure, IOException {
    site.checkWritable(proposal.addition().of(site.editor()));
  }

  /// Puts its policy in force.
  public Sides start(Proposal proposal) throws StorageFailure, IOException {
    site.edit("add", proposal.sides().migration().id(), proposal.addition());
    return proposal.sides();
  }

  /// Takes a snapshot for the agent to carry.
  public void snapshot(Sides sides) throws StorageFailure, IOException, InterruptedException {
    try (var _ = lock(sides, List.of(MigrationLocks.ofSnapshots(sides.migration())))) {
      var _ = run(sides, MigrationRun::snapshot);
    }
  }

  /// Takes a snapshot and carries it.
  ///
  /// @return the bytes that were carried
  public long catchUp(Sides sides) throws StorageFailure, IOException, InterruptedException {
    try (var _ = lock(sides, MigrationLocks.all(sides.migration()))) {
      return run(sides, run -> run.catchUp(progress)).carriedBytes();
    }
  }

  /// Refuses what [#finish] would refuse at once. Nothing is changed.
  ///
  /// @param mayBeInUse whether the writer will be stopped or waited for
  public void rehearse(Sides sides, boolean mayBeInUse)
      throws StorageFailure, IOException, InterruptedException {
    checkRemovable(sides.migration());
    run(
        sides,
        run -> {
          new Cutover(run, progress, _ -> {}).rehearse(mayBeInUse);
          return sides;
        });
  }

  /// Moves the volume for good, as [Cutover#finish] does, and removes the policy.
  ///
  /// @param stages receives each stage as it begins
  /// @throws StorageFailure.Partial with the new address, if only the removal failed
  public MovedVolume finish(
      Sides sides, Optional<Hook> stop, Duration patience, Consumer<Cutover.Stage> stages)
      throws StorageFailure, IOException, InterruptedException {
    try (var locks = lock(sides, MigrationLocks.all(sides.migration()))) {
      checkRemovable(sides.migration());
      var moved =
          MovedVolume.of(
              sides, run(sides, run -> new Cutover(run, progress, stages).finish(stop, patience)));
      try {
        remove(sides.migration(), locks);
      } catch (StorageFailure | IOException failure) {
        throw new StorageFailure.Partial(
            "it has moved to %s, but its policy is not removed: %s; then finish again"
                .formatted(moved.volume(), failure.getMessage()),
            failure);
      }
      return moved;
    }
  }

  /// Gives up, as [MigrationRun#cancel] does, and removes the policy. A finish that has not fenced
  /// the volume yet gives way.
  ///
  /// @return what stays behind, in sentences
  public List<String> cancel(Sides sides) throws StorageFailure, IOException, InterruptedException {
    var migration = sides.migration();
    try (var _ = lock(sides, List.of(MigrationLocks.ofCancelling(migration)))) {
      checkRemovable(migration);
      if (migration.policy().enabled()) { // the agent stops its copy
        var id = migration.id();
        site.edit("pause", id, editor -> editor.change(id, PolicyChange.pause(true)));
      }
      try (var locks = lock(sides, MigrationLocks.all(migration))) {
        var left = run(sides, MigrationRun::cancel);
        remove(migration, locks);
        return left;
      }
    }
  }

  /// Refuses a policy that could not be removed from the configuration. Nothing is changed.
  public void checkRemovable(Migration migration) throws StorageFailure, IOException {
    site.checkWritable(site.editor().without(migration.id()));
  }

  private void remove(Migration migration, MigrationLocks locks)
      throws StorageFailure, IOException {
    site.edit("remove", migration.id(), editor -> editor.without(migration.id()));
    locks.forget(migration);
  }

  /// @throws StorageFailure.NotFound if whoever had one of them has ended the migration
  private MigrationLocks lock(Sides sides, List<String> names)
      throws StorageFailure, IOException, InterruptedException {
    var locks = new MigrationLocks(sides.configuration());
    try {
      for (var name : names) {
        if (!locks.add(name)) {
          await(locks, name);
        }
      }
      var _ = Migration.withId(site.editor().configuration(), sides.migration().id());
      return locks;
    } catch (StorageFailure | IOException | InterruptedException | RuntimeException e) {
      locks.close();
      throw e;
    }
  }

  private void await(MigrationLocks locks, String name)
      throws StorageFailure, InterruptedException {
    site.waiting();
    while (!locks.add(name)) {
      if (progress.isCancelled()) {
        throw new StorageFailure.Cancelled("waiting was stopped; the volume has not moved");
      }
      time.newWakeup().await(BETWEEN_LOOKS);
    }
  }

  /// The owner's limits judge the new volume beforehand, never halfway; what is mounted is not
  /// renamed.
  private <T> T run(Sides sides, Work<MigrationRun, T> work)
      throws StorageFailure, IOException, InterruptedException {
    AdmissionCheck guards =
        (system, change) ->
            change instanceof Change.CreateVolume || change instanceof Change.Rename
                ? site.guards(sides).judge(system, change)
                : new AdmissionCheck.Open();
    return site.within(
        sides,
        context -> {
          var changes = context.state().changes().guardedBy(guards);
          return work.with(
              new MigrationRun(sides.migration(), context, sides.target(), changes, author));
        });
  }
}
