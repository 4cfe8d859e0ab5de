package io.lumeo.rest.operations;

import io.lumeo.agent.AdmissionCheck;
import io.lumeo.agent.HostSetup;
import io.lumeo.agent.PollResult;
import io.lumeo.agent.RunContext;
import io.lumeo.agent.runs.CopyRun;
import io.lumeo.agent.runs.Migration;
import io.lumeo.agent.runs.MigrationStatus;
import io.lumeo.agent.runs.MigrationStatus.State;
import io.lumeo.agent.runs.Migrator;
import io.lumeo.agent.runs.Migrator.Sides;
import io.lumeo.agent.runs.MovedVolume;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.HostSettings;
import io.lumeo.configuration.PolicyEditor;
import io.lumeo.configuration.SourceText;
import io.lumeo.http.Answer;
import io.lumeo.http.Call;
import io.lumeo.http.Role;
import io.lumeo.http.Route;
import io.lumeo.http.Shape;
import io.lumeo.rest.ResourceGroup;
import io.lumeo.rest.operations.ConfigurationResources.Edited;
import io.lumeo.storage.NameResolver;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The REST routes that list, start, finish and cancel migrations.
///
/// Starting sends a volume's content elsewhere, so it needs an administrator, as a copy does, and
/// takes only configured systems. Finishing has no body: a command that stops the writer can be
/// given only on the command line.
final class MigrationResources implements ResourceGroup {
  private static final String MIGRATIONS = "/api/v1/migrations";
  private static final String MIGRATION = MIGRATIONS + "/{migration}";
  private static final String WAIT = "waitSeconds";
  private static final int LONGEST_WAIT_SECONDS = 3600;

  private final ManagedSystems managed;
  private final ServedSystems systems;
  private final ConfigurationResources configuration;

  /// By the id of the migration. Viewers must not load the hosts, so a status is found out once for
  /// each poll of the host that has the volume.
  private final Map<String, Known> known = new ConcurrentHashMap<>();

  /// The ids of the migrations that requests are finishing, one for each request.
  private final Queue<String> finishing = new ConcurrentLinkedQueue<>();

  private record Known(Migration migration, PollResult poll, MigrationStatus status) {}

  MigrationResources(
      ManagedSystems managed, ServedSystems systems, ConfigurationResources configuration) {
    this.managed = managed;
    this.systems = systems;
    this.configuration = configuration;
  }

  /// The body that starts a migration.
  ///
  /// @param system that has the volume
  /// @param volume its name or uuid
  /// @param to a configured system
  /// @param pool a thin pool of that; null for the only one
  /// @param name what it is to be called there; null for its present name
  /// @param schedule when what has changed is carried, as cron has it; null for every 15 minutes
  public record MigrationRequest(
      String system,
      String volume,
      String to,
      @Nullable String pool,
      @Nullable String name,
      @Nullable String schedule) {
    public MigrationRequest {
      if (Stream.of(name, schedule)
          .anyMatch(text -> text != null && text.chars().anyMatch(Character::isISOControl))) {
        throw new IllegalArgumentException("a policy's texts cannot have control characters");
      }
    }
  }

  /// A cancelled migration.
  ///
  /// @param notes what stays behind
  public record CancelledMigration(String migration, List<String> notes) {}

  @Override
  public List<Route> routes() {
    var status = Shape.one(MigrationStatus.class);
    return List.of(
        Route.of("GET", MIGRATIONS, "the migrations, and how far behind each is", this::list)
            .giving(Shape.many(MigrationStatus.class)),
        Route.of("GET", MIGRATION, "one migration", this::show).giving(status),
        Route.of("POST", MIGRATIONS, "begins to move a volume", this::start)
            .needs(Role.ADMINISTRATOR)
            .taking(Shape.one(MigrationRequest.class))
            .making(status)
            .rehearsedAs(RunView.class),
        Route.of("POST", MIGRATION + "/finish", "carries the last difference", this::finish)
            .asking(WAIT, "integer")
            .giving(Shape.one(MovedVolume.class))
            .rehearsedAs(RunView.class)
            .changingStorage(),
        Route.of("POST", MIGRATION + "/cancel", "gives a migration up", this::cancel)
            .giving(Shape.one(CancelledMigration.class))
            .rehearsedAs(RunView.class)
            .changingStorage());
  }

  private Answer list(Call call) throws IOException {
    var all = new ArrayList<MigrationStatus>();
    for (var migration : Migration.allOf(managed.configuration())) {
      all.add(status(call, migration));
    }
    known.keySet().retainAll(managed.configuration().policyIds());
    return Answer.ok(all);
  }

  private Answer show(Call call) throws StorageFailure, IOException {
    return Answer.ok(status(call, find(call)));
  }

  private Migration find(Call call) throws StorageFailure {
    return Migration.withId(managed.configuration(), call.segment("migration"));
  }

  private MigrationStatus status(Call call, Migration migration) throws IOException {
    if (finishing.contains(migration.id())) {
      return MigrationStatus.of(migration, State.FINISHING);
    }
    var source = migration.source().host().text();
    var poll =
        managed.members().stream()
            .filter(member -> member.name().equals(source))
            .flatMap(member -> member.look().stream())
            .findFirst()
            .orElse(null);
    if (!(poll instanceof PollResult.Seen)) {
      return MigrationStatus.of(migration, State.UNKNOWN);
    }
    var last = known.get(migration.id());
    if (last == null || !last.poll().equals(poll) || !last.migration().equals(migration)) {
      last = new Known(migration, poll, look(call, migration));
      known.put(migration.id(), last);
    }
    return last.status();
  }

  private MigrationStatus look(Call call, Migration migration) throws IOException {
    try {
      return sides(call, migration).status();
    } catch (StorageFailure _) {
      return MigrationStatus.of(migration, State.UNKNOWN); // the alert about its copy says why
    }
  }

  private Answer start(Call call) throws StorageFailure, IOException, InterruptedException {
    var wanted = call.body(MigrationRequest.class);
    var names = new NameResolver(managed.member(wanted.system()).setup().system().outline());
    var target =
        new Migrator.Target(
            managed.member(wanted.to()).settings(),
            Optional.empty(),
            Optional.ofNullable(wanted.pool()),
            wanted.name());
    var schedule = Objects.requireNonNullElse(wanted.schedule(), Migrator.USUAL_SCHEDULE);
    var migrator = migrator(call, false);
    var proposal = migrator.propose(names, wanted.volume(), target, schedule, new Random());
    if (call.flag(Route.DRY_RUN)) {
      migrator.checkAddable(proposal);
      return would("migration.start", proposal.sides(), proposal.warnings());
    }
    var sides = migrator.start(proposal);
    migrator.snapshot(sides);
    refresh(call, sides); // which wakes the agent
    var migration = sides.migration();
    return Answer.created(MIGRATIONS + "/" + migration.id(), status(call, migration));
  }

  private Answer finish(Call call) throws StorageFailure, IOException, InterruptedException {
    var patience = Duration.ofSeconds(call.count(WAIT, LONGEST_WAIT_SECONDS).orElse(0));
    var sides = sides(call, find(call));
    if (call.flag(Route.DRY_RUN)) {
      migrator(call, false).rehearse(sides, patience.isPositive());
      return would("migration.finish", sides, List.of());
    }
    finishing.add(sides.migration().id());
    try {
      return Answer.ok(migrator(call, true).finish(sides, Optional.empty(), patience));
    } finally {
      finishing.remove(sides.migration().id());
      refresh(call, sides);
    }
  }

  private Answer cancel(Call call) throws StorageFailure, IOException, InterruptedException {
    var sides = sides(call, find(call));
    if (call.flag(Route.DRY_RUN)) {
      migrator(call, false).checkRemovable(sides.migration());
      return would("migration.cancel", sides, List.of());
    }
    try {
      var left = migrator(call, true).cancel(sides);
      return Answer.ok(new CancelledMigration(sides.migration().id(), left));
    } finally {
      refresh(call, sides);
    }
  }

  private static Answer would(String verb, Sides sides, List<String> warnings) {
    var migration = sides.migration();
    return Answer.ok(
        new RunView(
            sides.source().name(),
            verb,
            migration.source().name().text(),
            RunView.Result.WOULD,
            migration.policy().title() + CopyRun.suffix(warnings),
            List.of()));
  }

  private void refresh(Call call, Sides sides) throws IOException {
    managed.refresh(sides.source().name(), call);
    if (sides.migration().settings().host().isEmpty()) {
      managed.refresh(sides.target().name(), call);
    }
  }

  private Sides sides(Call call, Migration migration) throws StorageFailure, IOException {
    return Sides.of(new AgentSite(call, false), managed.configuration(), migration);
  }

  private Migrator migrator(Call call, boolean recordsItself) {
    return new Migrator(
        new AgentSite(call, recordsItself),
        ManagedSystems.author(call.caller()),
        managed.state().time(),
        new CallProgress(call));
  }

  /// This server's agent, for one request.
  private final class AgentSite implements Migrator.Site {
    private final Call call;

    /// Whether the work writes the request's outcome into the audit record.
    private final boolean recordsItself;

    AgentSite(Call call, boolean recordsItself) {
      this.call = call;
      this.recordsItself = recordsItself;
    }

    @Override
    public PolicyEditor editor() throws IOException {
      return configuration.editor();
    }

    @Override
    public void edit(String verb, String policy, Migrator.Edit edit)
        throws StorageFailure, IOException {
      configuration.edit(call, editor -> new Edited(verb, policy, edit.of(editor)));
    }

    @Override
    public void checkWritable(List<SourceText> sources) throws StorageFailure, IOException {
      managed.files().checkReplaceable(sources);
    }

    @Override
    public HostSetup open(Configuration ignored, HostSettings host) {
      return managed.agent().setup(host);
    }

    @Override
    public AdmissionCheck guards(Sides sides) {
      return systems::judge;
    }

    @Override
    public <T> T within(Sides sides, Migrator.Work<RunContext, T> work)
        throws StorageFailure, IOException, InterruptedException {
      call.markRecorded(recordsItself);
      return work.with(
          new RunContext(sides.source(), managed.state(), managed.watch(), () -> false));
    }
  }
}
