package io.lumeo.rest.operations;

import io.lumeo.block.StorageException;
import io.lumeo.http.Answer;
import io.lumeo.http.Call;
import io.lumeo.http.Route;
import io.lumeo.http.Shape;
import io.lumeo.rest.Page;
import io.lumeo.rest.ResourceGroup;
import io.lumeo.service.client.DriverBodies.UsageRequest;
import io.lumeo.service.client.DriverBodies.UsageView;
import io.lumeo.service.server.Member;
import io.lumeo.service.server.ServedSystems;
import io.lumeo.service.snapshot.SnapshotService;
import io.lumeo.service.volume.VolumeLookup;
import io.lumeo.service.volume.VolumeService;
import io.lumeo.storage.SpaceExplanation;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.ChangedExtent;
import io.lumeo.storage.naming.Address;
import io.lumeo.storage.naming.NameResolver;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// The resources that show systems and their pools, volumes, snapshots and trash.
record SystemResources(ServedSystems systems) implements ResourceGroup {
  static final String SYSTEM = "/api/v1/systems/{system}";

  private static final String SNAPSHOT = SYSTEM + "/snapshots/{snapshot}";
  private static final String USAGE = "usage";

  /// The settable fields of a volume or snapshot.
  private static final String[] VERSION = {"uuid", "name", "sizeBytes", "tags", "quotaBytes"};

  private static final String[] NARROWED = {
    "kind", "pool", "origin", "originUuid", "policy", "tags"
  };

  @Override
  public List<Route> routes() {
    return List.of(
        Route.of(
                "GET",
                "/api/v1/systems",
                "lists the systems",
                _ -> Answer.ok(systems.members().stream().map(this::view).toList()))
            .giving(Shape.many(SystemView.class)),
        Route.of(
                "GET",
                SYSTEM,
                "returns a system",
                call -> Answer.ok(view(systems.member(call.segment("system")))))
            .giving(Shape.one(SystemView.class)),
        Route.of("GET", SYSTEM + "/pools", "lists the pools and volume groups", this::pools)
            .giving(Shape.many(PoolView.class)),
        Route.of("GET", SYSTEM + "/pools/{pool}", "returns a pool or volume group", this::pool)
            .versionedBy("uuid", "name", "sizeBytes", "metadataSizeBytes", "tags", "options")
            .giving(Shape.one(PoolView.class)),
        list(SYSTEM + "/volumes", "lists the volumes", false),
        one(SYSTEM + "/volumes/{volume}", "returns a volume"),
        explanation(SYSTEM + "/volumes/{volume}"),
        explanation(SNAPSHOT),
        list(SYSTEM + "/snapshots", "lists the snapshots", true),
        one(SNAPSHOT, "returns a snapshot"),
        Route.of("GET", SNAPSHOT + "/changes", "lists the ranges that differ between two snapshots", this::changes)
            .asking("since", "string")
            .within(Route.LONG_DEADLINE)
            .paged()
            .giving(Shape.many(ChangedExtent.class)),
        Route.of("GET", SYSTEM + "/trash", "lists the trash", this::trash)
            .paged()
            .giving(Shape.many(TrashView.class)),
        Route.of("POST", SYSTEM + "/usage", "computes the exclusive space of volumes", this::count)
            .harmless()
            .within(Route.LONG_DEADLINE)
            .taking(Shape.one(UsageRequest.class))
            .giving(Shape.one(UsageView.class)));
  }

  private Route list(String template, String summary, boolean snapshots) {
    return Route.of("GET", template, summary, call -> volumes(call, snapshots))
        .paged()
        .narrowedBy(NARROWED)
        .giving(Shape.many(VolumeView.class));
  }

  private Route one(String template, String summary) {
    return Route.of("GET", template, summary, this::volume)
        .versionedBy(VERSION)
        .asking(USAGE, "boolean")
        .within(Route.LONG_DEADLINE)
        .giving(Shape.one(VolumeView.class));
  }

  private Route explanation(String object) {
    return Route.of(
            "GET",
            object + "/explanation",
            "explains the space usage of a volume or snapshot",
            this::explain)
        .giving(Shape.one(SpaceExplanation.class));
  }

  private Answer explain(Call call) throws StorageFailure, IOException {
    return Answer.ok(new VolumeService(CallRequester.context(systems, call)).explain(ref(call)));
  }

  private Answer pools(Call call) throws IOException {
    var member = systems.member(call.segment("system"));
    return Answer.ok(
        member
            .inventory()
            .map(seen -> PoolView.of(seen, systems.statuses(), member.commandTarget()))
            .orElse(List.of()));
  }

  private Answer pool(Call call) throws StorageFailure, IOException {
    var member = systems.member(call.segment("system"));
    var seen = member.seen();
    var pool = new NameResolver(seen).pool(call.segment("pool"));
    return Answer.ok(PoolView.of(seen, pool, systems.statuses(), member.commandTarget()));
  }

  private Answer volumes(Call call, boolean snapshots) throws IOException {
    var member = systems.member(call.segment("system"));
    var views =
        member
            .inventory()
            .map(seen ->
                seen.volumes().stream()
                    .filter(volume ->
                        volume.isSnapshot() == snapshots && !NameResolver.isTrashed(volume))
                    .map(
                        VolumeView.in(
                            seen,
                            systems.statuses(),
                            member.commandTarget(),
                            systems.counts(member, seen)))
                    .toList())
            .orElse(List.of());
    // Two groups of a host may have one name; only then is the uuid part of the position.
    var paths =
        views.stream().collect(Collectors.groupingBy(VolumeView::path, Collectors.counting()));
    return Page.of(
        call,
        Page.narrowed(call, views, NARROWED),
        view ->
            paths.getOrDefault(view.path(), 0L) > 1 ? view.path() + " " + view.uuid() : view.path(),
        Comparator.naturalOrder());
  }

  private Answer volume(Call call) throws StorageFailure, IOException {
    var member = systems.member(call.segment("system"));
    var seen = member.seen();
    var volume = ref(call).resolve(new NameResolver(seen));
    var counts =
        call.flag(USAGE)
            ? systems.count(member, seen, Set.of(volume.uuid()), new CallProgress(call))
            : systems.counts(member, seen);
    return Answer.ok(
        VolumeView.in(seen, systems.statuses(), member.commandTarget(), counts).apply(volume));
  }

  private Answer trash(Call call) throws IOException {
    var member = systems.member(call.segment("system"));
    var views =
        member
            .inventory()
            .map(seen -> TrashView.of(seen, systems.counts(member, seen)))
            .orElse(List.of());
    return Page.of(call, views, view -> view.was() + " " + view.uuid(), Comparator.naturalOrder());
  }

  private Answer count(Call call) throws StorageFailure, IOException {
    var member = systems.member(call.segment("system"));
    var seen = member.seen();
    var wanted = call.body(UsageRequest.class).volumes();
    var uuids = wanted.isEmpty() ? seen.volumes().stream().map(Volume::uuid).toList() : wanted;
    var bytes = new TreeMap<String, Long>();
    systems
        .count(member, seen, Set.copyOf(uuids), new CallProgress(call))
        .forEach((uuid, count) -> bytes.put(uuid, count.exclusiveBytes()));
    return Answer.ok(new UsageView(bytes));
  }

  // --- snapshot differences

  /// Each page starts at the byte offset where the previous one ended.
  private Answer changes(Call call) throws StorageFailure, IOException {
    var snapshots = new SnapshotService(CallRequester.context(systems, call));
    var since = call.query("since").orElse(null);
    return Page.read(
        call,
        change -> Long.toString(change.end()),
        (after, limit) -> snapshots.changes(ref(call).address(), since, position(after), limit));
  }

  private static long position(Optional<String> after) throws StorageException {
    try {
      return Long.parseLong(after.orElse("0"));
    } catch (NumberFormatException e) {
      throw new StorageException.InvalidArgument(
          "invalid 'after' value '%s': expected the end offset of the last change"
              .formatted(after.orElse("")));
    }
  }

  private SystemView view(Member member) {
    return SystemView.of(member, systems.statuses(), systems.isServed(member));
  }

  /// The volume or snapshot that the path names.
  static VolumeLookup ref(Call call) {
    return call.path().containsKey("snapshot")
        ? VolumeLookup.snapshot(address(call, call.segment("snapshot")))
        : VolumeLookup.volume(address(call, call.segment("volume")));
  }

  /// A name on the system of the path.
  static Address address(Call call, String name) {
    return new Address(call.segment("system"), name);
  }
}
