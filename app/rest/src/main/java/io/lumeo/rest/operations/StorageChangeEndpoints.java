package io.lumeo.rest.operations;

import static io.lumeo.rest.operations.StorageSystemEndpoints.SYSTEM;
import static io.lumeo.rest.operations.StorageSystemEndpoints.address;
import static io.lumeo.rest.operations.StorageSystemEndpoints.ref;
import static java.util.Objects.requireNonNull;

import io.lumeo.block.StorageException;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.HttpBodyType;
import io.lumeo.http.RequestContext;
import io.lumeo.http.UserRole;
import io.lumeo.rest.EndpointGroup;
import io.lumeo.service.ChangeSetResult;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.SizeChange;
import io.lumeo.service.pool.PoolService;
import io.lumeo.service.pool.PoolUpdateRequest;
import io.lumeo.service.server.StorageSystemRegistry;
import io.lumeo.service.snapshot.RollbackSpec;
import io.lumeo.service.snapshot.SnapshotService;
import io.lumeo.service.snapshot.SnapshotSpec;
import io.lumeo.service.volume.CloneSpec;
import io.lumeo.service.volume.HolderService;
import io.lumeo.service.volume.ResizeSpec;
import io.lumeo.service.volume.TagEdit;
import io.lumeo.service.volume.TrashService;
import io.lumeo.service.volume.VolumeService;
import io.lumeo.service.volume.VolumeSpec;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change.StoreSize;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The resources that change pools, volumes, snapshots and the trash of any system.
record StorageChangeEndpoints(StorageSystemRegistry systems) implements EndpointGroup {
  private static final String VOLUMES = SYSTEM + "/volumes";
  private static final String VOLUME = VOLUMES + "/{volume}";
  private static final String SNAPSHOTS = SYSTEM + "/snapshots";
  private static final String SNAPSHOT = SNAPSHOTS + "/{snapshot}";
  private static final String TRASH = SYSTEM + "/trash";
  private static final String TRASHED = TRASH + "/{volume}";

  /// The query parameter with the pool's sequence number from a dry run.
  static final String SEQUENCE = "sequence";

  private static final String KEEP_HOURS = "keepHours";

  /// The query parameter that bypasses the trash.
  private static final String NOW = "now";

  private static final long MAX_KEEP_HOURS = 10 * 8760;

  private interface ChangeHandler {
    ChangeSetResult apply(ServiceContext context, RequestContext call) throws IOException;
  }

  /// A request to roll a volume back to a snapshot.
  ///
  /// @param keepSnapshot whether to keep the snapshot; true by default, except for classic
  ///   snapshots
  /// @param safetySnapshot whether to snapshot the current content first; true by default
  /// @param safetyName of that snapshot; by default it has the time, and so differs from a dry
  ///   run's
  public record VolumeRollbackRequest(
      String snapshot,
      @Nullable Boolean keepSnapshot,
      @Nullable Boolean safetySnapshot,
      @Nullable String safetyName) {}

  /// A request to send a dm-thin message, such as `create_thin 0`.
  public record PoolMessageRequest(String message) {}

  @Override
  public List<ApiRoute> routes() {
    return List.of(
        change("POST", VOLUMES, "creates an empty volume or a clone", this::createVolume)
            .consumes(HttpBodyType.one(VolumeCreateRequest.class)),
        change("PATCH", VOLUME, "changes a volume's name, size, tags or properties", this::update)
            .consumes(HttpBodyType.one(VolumeUpdateRequest.class)),
        change("DELETE", VOLUME, "moves a volume to the trash", this::delete)
            .queryParam(KEEP_HOURS, "integer")
            .queryParam(NOW, "boolean"),
        change("POST", VOLUME + "/rollback", "rolls a volume back to a snapshot", this::rollBack)
            .consumes(HttpBodyType.one(VolumeRollbackRequest.class)),
        change(
            "POST",
            VOLUME + "/trim",
            "returns a volume's unused blocks to the pool",
            (context, call) -> new VolumeService(context).trim(ref(call))),
        change(
            "POST",
            StorageSystemEndpoints.SYSTEM + "/pools/{pool}/clear-errors",
            "resets the error counts of a pool's disk",
            (context, call) ->
                new PoolService(context).clearErrors(address(call, call.pathParam("pool")))),
        change(
                "POST",
                VOLUME + "/detach",
                "takes a volume from one of its holders by force",
                (context, call) ->
                    new HolderService(context).detach(ref(call), call.query("client").orElse(null)))
            .queryParam("client", "string"),
        change(
                "POST",
                VOLUME + "/unblock",
                "lets the machine of a detached guest use a volume again",
                (context, call) ->
                    new HolderService(context)
                        .unblock(ref(call), call.query("client").orElse(null)))
            .queryParam("client", "string"),
        change(
            "POST",
            VOLUME + "/unlock",
            "unlocks an encrypted volume",
            (context, call) -> new VolumeService(context).unlock(ref(call), null)),
        change(
            "POST",
            VOLUME + "/lock",
            "locks an encrypted volume",
            (context, call) -> new VolumeService(context).lock(ref(call))),
        change("POST", SNAPSHOTS, "creates one or more snapshots atomically", this::createSnapshots)
            .consumes(HttpBodyType.oneOrMany(SnapshotRequest.class)),
        change(
                "PATCH",
                SNAPSHOT,
                "changes a snapshot's name, tags or copy-on-write store size",
                this::update)
            .consumes(HttpBodyType.one(VolumeUpdateRequest.class)),
        change("DELETE", SNAPSHOT, "moves a snapshot to the trash", this::delete)
            .queryParam(KEEP_HOURS, "integer")
            .queryParam(NOW, "boolean"),
        change(
                "PATCH",
                SYSTEM + "/pools/{pool}",
                "extends a pool, or changes its properties",
                (context, call) ->
                    new PoolService(context).update(pool(call), call.body(PoolUpdateRequest.class)))
            .consumes(HttpBodyType.one(PoolUpdateRequest.class)),
        change(
                "POST",
                SYSTEM + "/pools/{pool}/messages",
                "sends a dm-thin message to a pool",
                (context, call) ->
                    new PoolService(context)
                        .sendMessage(pool(call), call.body(PoolMessageRequest.class).message()))
            .consumes(HttpBodyType.one(PoolMessageRequest.class)),
        change(
            "POST",
            TRASHED + "/restore",
            "restores an item from the trash",
            (context, call) -> new TrashService(context).restore(ref(call).address())),
        change(
                "DELETE",
                TRASHED,
                "permanently deletes an item in the trash",
                (context, call) ->
                    new TrashService(context).purge(ref(call).address(), call.flag(NOW)))
            .queryParam(NOW, "boolean"));
  }

  private ApiRoute change(String method, String template, String summary, ChangeHandler action) {
    return ApiRoute.of(
            method,
            template,
            summary,
            call -> {
              var _ = systems.member(call.pathParam("system")); // 404 comes before an invalid body
              var begun = systems.now();
              return ApiResponse.ok(
                  ChangeResultView.of(
                      action.apply(HttpUserInteraction.context(systems, call), call),
                      call.caller(),
                      begun));
            })
        .queryParam(ApiRoute.DRY_RUN, "boolean")
        .queryParam(SEQUENCE, "integer")
        .produces(HttpBodyType.one(ChangeResultView.class))
        .storageChange();
  }

  private ChangeSetResult createVolume(ServiceContext context, RequestContext call)
      throws IOException {
    var wanted = call.body(VolumeCreateRequest.class);
    var tags = tags(wanted.tags());
    if (wanted.origin() != null) {
      return new VolumeService(context)
          .createClone(
              new CloneSpec(
                  address(call, wanted.origin()), wanted.name(), true, tags, wanted.properties()));
    }
    if (wanted.externalOrigin() != null && !call.caller().role().includes(UserRole.ADMINISTRATOR)) {
      // The volume could expose any file that the server can read, including the owner's token.
      throw new StorageException.Denied(
          "only an administrator can set externalOrigin; omit it, or ask an administrator");
    }

    var pool =
        wanted.pool() == null
            ? onlyPool(systems.member(call.pathParam("system")).requireInventory()).uuid()
            : wanted.pool();
    var spec =
        new VolumeSpec(
            address(call, pool),
            wanted.name(),
            requireNonNull(wanted.sizeBytes()),
            tags,
            wanted.keyFile(),
            wanted.externalOrigin(),
            wanted.properties());
    var volumes = new VolumeService(context);
    return Boolean.TRUE.equals(wanted.encrypted())
        ? volumes.createEncrypted(spec)
        : volumes.create(spec);
  }

  private static Pool onlyPool(Inventory inventory) throws StorageException {
    var pools = inventory.pools();
    if (pools.size() != 1) {
      throw new StorageException.InvalidArgument(
          "%s has %d pools; set 'pool' to one of: %s"
              .formatted(
                  inventory.system(),
                  pools.size(),
                  pools.stream().map(inventory::nameOf).collect(Collectors.joining(", "))));
    }
    return pools.getFirst();
  }

  /// Policies and holds depend on Lumeo's reserved tags, so requests cannot set them.
  private static SortedSet<String> tags(Collection<String> wanted) throws StorageException {
    for (var tag : wanted) {
      if (VolumeTags.isInternal(tag)) {
        throw new StorageException.InvalidArgument(
            "tag %s is reserved; choose one that does not start with 'lumeo.'"
                .formatted(HumanFormat.sanitize(tag)));
      }
    }
    return new TreeSet<>(wanted);
  }

  private ChangeSetResult createSnapshots(ServiceContext context, RequestContext call)
      throws IOException {
    var tree = Json.read(call.body().bytes());
    var snapshots = new ArrayList<SnapshotSpec>();
    for (var wanted :
        JsonRecordMapper.listFromTree(
            tree instanceof List<?> ? tree : Collections.singletonList(tree),
            SnapshotRequest.class)) {
      snapshots.add(
          new SnapshotSpec(
              wanted.origin(),
              wanted.name(),
              store(wanted),
              true,
              Boolean.TRUE.equals(wanted.readOnly()),
              tags(wanted.tags())));
    }
    if (snapshots.isEmpty()) {
      throw new StorageException.InvalidArgument(
          "the array is empty; specify at least one snapshot");
    }
    return new SnapshotService(context).create(call.pathParam("system"), snapshots);
  }

  private static @Nullable StoreSize store(SnapshotRequest wanted) {
    if (wanted.storeSizeBytes() != null) {
      return new StoreSize.Bytes(wanted.storeSizeBytes());
    }
    return wanted.storePercent() == null ? null : new StoreSize.OfOrigin(wanted.storePercent());
  }

  private ChangeSetResult update(ServiceContext context, RequestContext call) throws IOException {
    var volumes = new VolumeService(context);
    var wanted = call.body(VolumeUpdateRequest.class);
    if (wanted.name() != null) {
      return volumes.rename(ref(call), wanted.name(), true);
    }
    if (wanted.sizeBytes() != null) {
      var direction =
          Boolean.TRUE.equals(wanted.shrink())
              ? ResizeSpec.Direction.SHRINK
              : ResizeSpec.Direction.GROW;
      var size = new SizeChange(0, wanted.sizeBytes());
      return volumes.resize(
          ref(call), new ResizeSpec(size, direction, wanted.growFileSystem(), true));
    }
    var tags =
        wanted.tags() == null ? null : new TagEdit(tags(wanted.tags()), List.of(), List.of());
    return volumes.set(ref(call), wanted.properties(), tags);
  }

  private ChangeSetResult delete(ServiceContext context, RequestContext call) throws IOException {
    var trash = new TrashService(context);
    var hours = call.number(KEEP_HOURS);
    if (call.flag(NOW)) {
      if (hours.isPresent()) {
        throw new StorageException.InvalidArgument("now=true and keepHours are mutually exclusive");
      }
      return trash.delete(List.of(ref(call)));
    }
    if (hours.orElse(0L) > MAX_KEEP_HOURS) {
      throw new StorageException.InvalidArgument(
          "invalid keepHours %d: expected at most %d (ten years)"
              .formatted(hours.get(), MAX_KEEP_HOURS));
    }
    return trash.trash(List.of(ref(call)), hours.map(Duration::ofHours).orElse(null));
  }

  private ChangeSetResult rollBack(ServiceContext context, RequestContext call) throws IOException {
    var wanted = call.body(VolumeRollbackRequest.class);
    return new SnapshotService(context)
        .rollBack(
            new RollbackSpec(
                address(call, wanted.snapshot()),
                call.pathParam("volume"),
                wanted.keepSnapshot(),
                !Boolean.FALSE.equals(wanted.safetySnapshot()),
                wanted.safetyName()));
  }

  private static StorageAddress pool(RequestContext call) {
    return address(call, call.pathParam("pool"));
  }
}
