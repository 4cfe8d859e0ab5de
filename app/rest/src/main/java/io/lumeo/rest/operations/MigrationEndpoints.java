package io.lumeo.rest.operations;

import io.lumeo.agent.PollResult;
import io.lumeo.agent.migration.MigrationResult;
import io.lumeo.agent.migration.MigrationStatus;
import io.lumeo.agent.migration.MigrationStatus.State;
import io.lumeo.agent.migration.VolumeMigration;
import io.lumeo.agent.migration.VolumeMigrator;
import io.lumeo.block.StorageException;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.HttpBodyType;
import io.lumeo.http.RequestContext;
import io.lumeo.http.UserRole;
import io.lumeo.problem.Message;
import io.lumeo.rest.EndpointGroup;
import io.lumeo.service.backup.MigrationService;
import io.lumeo.service.backup.MigrationService.CancelledMigration;
import io.lumeo.service.server.AgentFacade;
import io.lumeo.service.server.StorageSystemRegistry;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The REST routes that list, start, finish and cancel migrations.
///
/// Starting sends a volume's content elsewhere, so it needs an administrator, as a copy does, and
/// takes only configured systems. Finishing has no body: a command that stops the writer can be
/// given only on the command line.
final class MigrationEndpoints implements EndpointGroup {
  private static final String MIGRATIONS = "/api/v1/migrations";
  private static final String MIGRATION = MIGRATIONS + "/{migration}";
  private static final String WAIT = "waitSeconds";
  private static final int MAX_WAIT_SECONDS = 3600;

  private final AgentFacade managed;
  private final StorageSystemRegistry systems;

  /// Keyed by migration ID. A status is read once per poll of the source host, so that viewers
  /// cause no load.
  private final Map<String, CachedStatus> statusCache = new ConcurrentHashMap<>();

  /// The ids of the migrations that requests are finishing, one for each request.
  private final Queue<String> finishing = new ConcurrentLinkedQueue<>();

  private record CachedStatus(VolumeMigration migration, PollResult poll, MigrationStatus status) {}

  MigrationEndpoints(AgentFacade managed, StorageSystemRegistry systems) {
    this.managed = managed;
    this.systems = systems;
  }

  /// A request to start a migration.
  ///
  /// @param system the source system
  /// @param volume a name or UUID
  /// @param to a configured target system
  /// @param pool the target thin pool; null for the only one
  /// @param name the new name; null to keep the name
  /// @param schedule a cron expression for incremental transfers; null for every 15 minutes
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
        throw new IllegalArgumentException("policy fields must not contain control characters");
      }
    }
  }

  @Override
  public List<ApiRoute> routes() {
    var status = HttpBodyType.one(MigrationStatus.class);
    return List.of(
        ApiRoute.of("GET", MIGRATIONS, "lists the migrations and their lag", this::list)
            .produces(HttpBodyType.many(MigrationStatus.class)),
        ApiRoute.of("GET", MIGRATION, "returns a migration", this::show).produces(status),
        ApiRoute.of("POST", MIGRATIONS, "starts a migration", this::start)
            .requireRole(UserRole.ADMINISTRATOR)
            .consumes(HttpBodyType.one(MigrationRequest.class))
            .creates(status)
            .withDryRun(OperationResultView.class),
        ApiRoute.of(
                "POST",
                MIGRATION + "/finish",
                "finishes a migration by switching to the new volume",
                this::finish)
            .queryParam(WAIT, "integer")
            .produces(HttpBodyType.one(MigrationResult.class))
            .withDryRun(OperationResultView.class)
            .storageChange(),
        ApiRoute.of("POST", MIGRATION + "/cancel", "cancels a migration", this::cancel)
            .produces(HttpBodyType.one(CancelledMigration.class))
            .withDryRun(OperationResultView.class)
            .storageChange());
  }

  private ApiResponse list(RequestContext call) throws IOException {
    var all = new ArrayList<MigrationStatus>();
    for (var migration : VolumeMigration.allOf(managed.configuration())) {
      all.add(status(call, migration));
    }
    statusCache.keySet().retainAll(managed.configuration().policyIds());
    return ApiResponse.ok(all);
  }

  private ApiResponse show(RequestContext call) throws IOException {
    return ApiResponse.ok(status(call, find(call)));
  }

  private VolumeMigration find(RequestContext call) throws StorageException {
    return VolumeMigration.withId(managed.configuration(), call.pathParam("migration"));
  }

  private MigrationStatus status(RequestContext call, VolumeMigration migration)
      throws IOException {
    if (finishing.contains(migration.id())) {
      return MigrationStatus.of(migration, State.FINISHING);
    }
    var source = migration.source().host().text();
    var poll =
        managed.members().stream()
            .filter(member -> member.name().equals(source))
            .flatMap(member -> member.lastPoll().stream())
            .findFirst()
            .orElse(null);
    if (!(poll instanceof PollResult.Success)) {
      return MigrationStatus.of(migration, State.UNKNOWN);
    }
    var last = statusCache.get(migration.id());
    if (last == null || !last.poll().equals(poll) || !last.migration().equals(migration)) {
      last = new CachedStatus(migration, poll, readStatus(call, migration));
      statusCache.put(migration.id(), last);
    }
    return last.status();
  }

  private MigrationStatus readStatus(RequestContext call, VolumeMigration migration)
      throws IOException {
    try {
      return service(call).status(migration);
    } catch (StorageException _) {
      return MigrationStatus.of(
          migration, State.UNKNOWN); // the replication alert reports the cause
    }
  }

  private ApiResponse start(RequestContext call) throws IOException, InterruptedException {
    var wanted = call.body(MigrationRequest.class);
    var volume = new StorageAddress(managed.member(wanted.system()).name(), wanted.volume());
    var target =
        new VolumeMigrator.Target(
            managed.member(wanted.to()).settings(),
            Optional.empty(),
            Optional.ofNullable(wanted.pool()),
            wanted.name());
    var schedule = Objects.requireNonNullElse(wanted.schedule(), MigrationService.DEFAULT_SCHEDULE);
    var started = service(call).start(volume, target, schedule);
    var migration = started.migration();
    if (call.flag(ApiRoute.DRY_RUN)) {
      return dryRunResponse("migration.start", migration, started.summary());
    }
    return ApiResponse.created(MIGRATIONS + "/" + migration.id(), status(call, migration));
  }

  private ApiResponse finish(RequestContext call) throws IOException, InterruptedException {
    var timeout = Duration.ofSeconds(call.count(WAIT, MAX_WAIT_SECONDS).orElse(0));
    var migration = find(call);
    if (call.flag(ApiRoute.DRY_RUN)) {
      service(call).finish(migration, Optional.empty(), timeout);
      return dryRunResponse("migration.finish", migration, migration.policy().title());
    }
    finishing.add(migration.id());
    try {
      return ApiResponse.ok(
          service(call).finish(migration, Optional.empty(), timeout).orElseThrow());
    } finally {
      finishing.remove(migration.id());
    }
  }

  private ApiResponse cancel(RequestContext call) throws IOException, InterruptedException {
    var migration = find(call);
    var cancelled = service(call).cancel(migration, migration.id());
    return call.flag(ApiRoute.DRY_RUN)
        ? dryRunResponse("migration.cancel", migration, migration.policy().title())
        : ApiResponse.ok(cancelled);
  }

  private static ApiResponse dryRunResponse(
      String verb, VolumeMigration migration, String summary) {
    return ApiResponse.ok(
        new OperationResultView(
            migration.source().host().text(),
            verb,
            migration.source().name().text(),
            OperationResultView.Result.DRY_RUN,
            summary,
            List.of(),
            Message.verbatim(summary)));
  }

  private MigrationService service(RequestContext call) throws IOException {
    return MigrationService.of(HttpUserInteraction.context(systems, call), "", "");
  }
}
