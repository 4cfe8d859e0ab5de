package io.lumeo.rest.operations;

import io.lumeo.block.StorageException;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.HttpBodyType;
import io.lumeo.http.RequestContext;
import io.lumeo.http.UserRole;
import io.lumeo.rest.EndpointGroup;
import io.lumeo.rest.Paginator;
import io.lumeo.service.VolumeLookup;
import io.lumeo.service.client.RemoteDriverMessages.UsageRequest;
import io.lumeo.service.client.RemoteDriverMessages.UsageView;
import io.lumeo.service.inventory.InventoryService;
import io.lumeo.service.inventory.VolumeLister;
import io.lumeo.service.monitoring.DoctorReportView;
import io.lumeo.service.monitoring.DoctorService;
import io.lumeo.service.monitoring.IoStatService;
import io.lumeo.service.pool.PropertyService;
import io.lumeo.service.server.RegisteredStorageSystem;
import io.lumeo.service.server.StorageSystemRegistry;
import io.lumeo.service.snapshot.SnapshotService;
import io.lumeo.service.volume.VolumeService;
import io.lumeo.storage.SpaceUsageExplanation;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.ChangedExtent;
import io.lumeo.storage.iostat.IoStatReport;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeNameResolver;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// The resources that show systems and their pools, volumes, snapshots and trash.
record StorageSystemEndpoints(StorageSystemRegistry systems) implements EndpointGroup {
  static final String SYSTEM = "/api/v1/systems/{system}";

  private static final String SNAPSHOT = SYSTEM + "/snapshots/{snapshot}";
  private static final String USAGE = "usage";
  private static final int MAX_INTERVAL_SECONDS = 10;

  /// The settable fields of a volume or snapshot.
  private static final String[] VERSION = {"uuid", "name", "sizeBytes", "tags", "properties"};

  private static final String[] FILTER_FIELDS = {
    "kind", "pool", "origin", "originUuid", "policy", "tags"
  };

  @Override
  public List<ApiRoute> routes() {
    return List.of(
        ApiRoute.of(
                "GET",
                "/api/v1/systems",
                "lists the systems",
                _ -> ApiResponse.ok(systems.members().stream().map(this::view).toList()))
            .produces(HttpBodyType.many(StorageSystemView.class)),
        ApiRoute.of(
                "GET",
                SYSTEM,
                "returns a system",
                call -> ApiResponse.ok(view(systems.member(call.pathParam("system")))))
            .produces(HttpBodyType.one(StorageSystemView.class)),
        ApiRoute.of(
                "GET",
                SYSTEM + "/iostat",
                "returns the I/O rates and latencies of pools, volumes, disks and jobs",
                this::ioStats)
            .queryParam(
                "interval",
                "integer",
                ("Seconds to measure before responding, 1 to %d. Without it, the response is"
                        + " immediate and covers the time between the server's last two polls, so it"
                        + " can be one poll interval old (see endedAt and intervalSeconds). If there"
                        + " is no recent poll, one second is measured.")
                    .formatted(MAX_INTERVAL_SECONDS))
            .produces(HttpBodyType.one(IoStatReport.class)),
        ApiRoute.of(
                "GET", SYSTEM + "/diagnosis", "checks a system for problems now", this::diagnose)
            .requireRole(UserRole.OPERATOR)
            .withDeadline(ApiRoute.LONG_DEADLINE)
            .produces(HttpBodyType.one(DoctorReportView.class)),
        ApiRoute.of("GET", SYSTEM + "/pools", "lists the pools and volume groups", this::pools)
            .produces(HttpBodyType.many(StoragePoolView.class)),
        ApiRoute.of("GET", SYSTEM + "/pools/{pool}", "returns a pool or volume group", this::pool)
            .versionedBy("uuid", "name", "sizeBytes", "metadataSizeBytes", "tags", "properties")
            .produces(HttpBodyType.one(StoragePoolView.class)),
        ApiRoute.of(
                "GET",
                SYSTEM + "/pools/{pool}/properties",
                "lists the properties of a pool, with the source of each value",
                call ->
                    ApiResponse.ok(
                        properties(call).ofPool(address(call, call.pathParam("pool")), null)))
            .produces(HttpBodyType.many(PropertyService.PropertyView.class)),
        ApiRoute.of(
                "GET",
                SYSTEM + "/volumes/{volume}/properties",
                "lists the properties of a volume, with the source of each value",
                call -> ApiResponse.ok(properties(call).ofVolume(ref(call), null)))
            .produces(HttpBodyType.many(PropertyService.PropertyView.class)),
        list(SYSTEM + "/volumes", "lists the volumes", false),
        one(SYSTEM + "/volumes/{volume}", "returns a volume"),
        explanation(SYSTEM + "/volumes/{volume}"),
        explanation(SNAPSHOT),
        list(SYSTEM + "/snapshots", "lists the snapshots", true),
        one(SNAPSHOT, "returns a snapshot"),
        ApiRoute.of(
                "GET",
                SNAPSHOT + "/changes",
                "lists the ranges that differ between two snapshots",
                this::changes)
            .queryParam("since", "string")
            .withDeadline(ApiRoute.LONG_DEADLINE)
            .paged()
            .produces(HttpBodyType.many(ChangedExtent.class)),
        ApiRoute.of("GET", SYSTEM + "/trash", "lists the trash", this::trash)
            .paged()
            .produces(HttpBodyType.many(TrashView.class)),
        ApiRoute.of(
                "POST",
                SYSTEM + "/usage",
                "computes the space that each volume does not share with any other",
                this::count)
            .readOnly()
            .withDeadline(ApiRoute.LONG_DEADLINE)
            .consumes(HttpBodyType.one(UsageRequest.class))
            .produces(HttpBodyType.one(UsageView.class)));
  }

  private PropertyService properties(RequestContext call) throws IOException {
    return new PropertyService(HttpUserInteraction.context(systems, call));
  }

  private ApiRoute list(String template, String summary, boolean snapshots) {
    return ApiRoute.of("GET", template, summary, call -> volumes(call, snapshots))
        .paged()
        .filterableBy(FILTER_FIELDS)
        .produces(HttpBodyType.many(VolumeView.class));
  }

  private ApiRoute one(String template, String summary) {
    return ApiRoute.of("GET", template, summary, this::volume)
        .versionedBy(VERSION)
        .queryParam(USAGE, "boolean")
        .withDeadline(ApiRoute.LONG_DEADLINE)
        .produces(HttpBodyType.one(VolumeView.class));
  }

  private ApiRoute explanation(String object) {
    return ApiRoute.of(
            "GET",
            object + "/explanation",
            "explains the space usage of a volume or snapshot",
            this::explain)
        .produces(HttpBodyType.one(SpaceUsageExplanation.class));
  }

  private ApiResponse explain(RequestContext call) throws IOException {
    return ApiResponse.ok(
        new VolumeService(HttpUserInteraction.context(systems, call)).explain(ref(call)));
  }

  private ApiResponse diagnose(RequestContext call) throws IOException {
    var doctor = new DoctorService(HttpUserInteraction.context(systems, call));
    return ApiResponse.ok(
        DoctorReportView.of(doctor.examine(call.pathParam("system")).examination()));
  }

  private ApiResponse pools(RequestContext call) throws IOException {
    return ApiResponse.ok(poolViews(call, ""));
  }

  private ApiResponse pool(RequestContext call) throws IOException {
    return ApiResponse.ok(poolViews(call, call.pathParam("pool")).getFirst());
  }

  private List<StoragePoolView> poolViews(RequestContext call, String name) throws IOException {
    var statuses = systems.statuses();
    var commands = systems.member(call.pathParam("system")).commandTarget();
    return new InventoryService(HttpUserInteraction.context(systems, call))
        .pools(address(call, name))
        .map(listed ->
            StoragePoolView.of(listed.names().inventory(), listed.pool(), statuses, commands))
        .rows();
  }

  private ApiResponse volumes(RequestContext call, boolean snapshots) throws IOException {
    var views = new ArrayList<VolumeView>();
    for (var listed :
        select(
            call,
            volume -> volume.isSnapshot() == snapshots && !VolumeNameResolver.isTrashed(volume))) {
      views.addAll(volumeViews(call, listed));
    }
    // Two groups of a host may have one name; only then is the uuid part of the position.
    var paths =
        views.stream()
            .collect(Collectors.groupingBy(view -> view.identity().path(), Collectors.counting()));
    return Paginator.of(
        call,
        Paginator.filter(call, views, FILTER_FIELDS),
        view -> {
          var path = view.identity().path();
          return paths.getOrDefault(path, 0L) > 1 ? path + " " + view.identity().uuid() : path;
        },
        Comparator.naturalOrder());
  }

  private ApiResponse volume(RequestContext call) throws IOException {
    return ApiResponse.ok(
        volumeViews(call, lister(call).find(ref(call), call.flag(USAGE))).getFirst());
  }

  private List<VolumeView> volumeViews(RequestContext call, VolumeLister.SystemVolumes listed)
      throws IOException {
    var commands = systems.member(call.pathParam("system")).commandTarget();
    return listed.volumes().stream()
        .map(
            VolumeView.in(
                listed.names().inventory(), systems.statuses(), commands, listed.counts()))
        .toList();
  }

  private List<VolumeLister.SystemVolumes> select(RequestContext call, Predicate<Volume> filter)
      throws IOException {
    return lister(call).list(address(call, ""), false, filter).systems().rows();
  }

  private VolumeLister lister(RequestContext call) throws IOException {
    return new VolumeLister(HttpUserInteraction.context(systems, call));
  }

  private ApiResponse trash(RequestContext call) throws IOException {
    var views =
        select(call, VolumeNameResolver::isTrashed).stream().flatMap(TrashView::of).toList();
    return Paginator.of(
        call, views, view -> view.originalName() + " " + view.uuid(), Comparator.naturalOrder());
  }

  private ApiResponse count(RequestContext call) throws IOException {
    var wanted = call.body(UsageRequest.class);
    var system = call.pathParam("system");
    var sets = wanted.sets();
    return ApiResponse.ok(
        sets == null
            ? new UsageView(lister(call).exclusiveBytes(system, wanted.volumes()), null)
            : new UsageView(Map.of(), lister(call).freedBytes(system, sets)));
  }

  // --- snapshot differences

  /// Each page starts at the byte offset where the previous one ended.
  private ApiResponse changes(RequestContext call) throws IOException {
    var snapshots = new SnapshotService(HttpUserInteraction.context(systems, call));
    var since = call.query("since").orElse(null);
    return Paginator.read(
        call,
        change -> Long.toString(change.end()),
        (after, limit) -> snapshots.changes(ref(call).address(), since, position(after), limit));
  }

  private static long position(Optional<String> after) throws StorageException {
    try {
      return Long.parseLong(after.orElse("0"));
    } catch (NumberFormatException e) {
      throw new StorageException.InvalidArgument(
          ("invalid 'after' value '%s': expected the end offset of the last range on the"
                  + " previous page")
              .formatted(after.orElse("")));
    }
  }

  private StorageSystemView view(RegisteredStorageSystem member) {
    return StorageSystemView.of(member, systems.statuses(), systems.isServed(member));
  }

  /// The volume or snapshot that the path names.
  static VolumeLookup ref(RequestContext call) {
    return call.path().containsKey("snapshot")
        ? VolumeLookup.snapshot(address(call, call.pathParam("snapshot")))
        : VolumeLookup.volume(address(call, call.pathParam("volume")));
  }

  /// A name on the system of the path.
  static StorageAddress address(RequestContext call, String name) {
    return new StorageAddress(call.pathParam("system"), name);
  }

  /// Without an interval, the agent's last poll answers, so that viewers cause no load.
  private ApiResponse ioStats(RequestContext call) throws IOException {
    var service =
        new IoStatService(HttpUserInteraction.context(systems, call), call.pathParam("system"));
    var interval = call.query("interval");
    var polled = service.lastPolled();
    return ApiResponse.ok(
        interval.isEmpty() && polled.isPresent()
            ? polled.get()
            : service.next(parseInterval(interval.orElse("1"))));
  }

  private static Duration parseInterval(String text) throws StorageException {
    if (!text.matches("[1-9]\\d?") || Integer.parseInt(text) > MAX_INTERVAL_SECONDS) {
      throw new StorageException.InvalidArgument(
          "invalid 'interval' value '%s': must be between 1 and %d seconds"
              .formatted(text, MAX_INTERVAL_SECONDS));
    }
    return Duration.ofSeconds(Integer.parseInt(text));
  }
}
