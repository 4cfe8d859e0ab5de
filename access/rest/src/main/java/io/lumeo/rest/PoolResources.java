package io.lumeo.rest;

import static io.lumeo.rest.Shape.many;
import static io.lumeo.rest.Shape.one;
import static io.lumeo.rest.Shape.oneOrMany;

import io.lumeo.accounts.Role;
import io.lumeo.block.StorageException;
import io.lumeo.pools.AllocationView;
import io.lumeo.pools.ChangedExtent;
import io.lumeo.pools.ExportView;
import io.lumeo.pools.PoolChange;
import io.lumeo.pools.PoolView;
import io.lumeo.pools.SnapshotRequest;
import io.lumeo.pools.StatusView;
import io.lumeo.pools.TrimView;
import io.lumeo.pools.VolumeChange;
import io.lumeo.pools.VolumeRequest;
import io.lumeo.pools.VolumeService;
import io.lumeo.pools.VolumeView;
import io.lumeo.storage.Json;
import io.lumeo.storage.Records;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// The served pool, its volumes, snapshots and exports.
final class PoolResources implements ResourceGroup {
  private static final String[] NARROWED = {"kind", "origin", "tags"};
  private static final String POOL = "/api/v1/pools/{pool}";
  private static final String VOLUMES = "/api/v1/volumes";
  private static final String VOLUME = VOLUMES + "/{volume}";
  private static final String SNAPSHOTS = "/api/v1/snapshots";
  private static final String SNAPSHOT = SNAPSHOTS + "/{snapshot}";
  private static final String EXPORTS = "/api/v1/exports";

  /// Of the map of a pool's data, unless it is asked for another.
  private static final String USUAL_PARTS = "512";

  /// What PATCH changes of a pool.
  private static final String[] SETTINGS = {
    "dataSizeBytes",
    "metadataSizeBytes",
    "lowWaterBytes",
    "discard",
    "zeroNewBlocks",
    "readOnly",
    "errorIfNoSpace",
    "noSpaceTimeoutSeconds",
    "commitPeriodSeconds",
    "autoExtendStepBytes",
    "autoExtendMaximumBytes"
  };

  private final VolumeService volumes;
  private final List<Route> routes;

  PoolResources(VolumeService volumes) {
    this.volumes = volumes;
    this.routes =
        List.of(
            Route.of("GET", "/api/v1/pools", "the pool", _ -> Answer.ok(List.of(volumes.pool())))
                .giving(many(PoolView.class)),
            Route.of("GET", POOL, "the pool, with usage and mode", this::pool)
                .versionedBy(SETTINGS)
                .giving(one(PoolView.class)),
            Route.of("PATCH", POOL, "changes settings and sizes", this::changePool)
                .taking(one(PoolChange.class))
                .giving(one(PoolView.class)),
            Route.of("GET", POOL + "/status", "the kernel's status line", this::status)
                .giving(one(StatusView.class)),
            Route.of("GET", POOL + "/allocation", "where its data lies", this::allocation)
                .asking("parts", "integer")
                .giving(one(AllocationView.class)),
            Route.of("POST", POOL + "/messages", "one of the kernel's messages", this::message)
                .taking(one(PoolMessage.class)),
            Route.of("GET", VOLUMES, "volumes and clones", call -> page(call, volumes(false)))
                .paged()
                .narrowedBy(NARROWED)
                .giving(many(VolumeView.class)),
            Route.of("POST", VOLUMES, "makes a volume or a clone", this::createVolume)
                .taking(one(VolumeRequest.class))
                .making(one(VolumeView.class)),
            Route.of("GET", VOLUME, "one volume", call -> show(call, volume(call)))
                .versionedBy("uuid", "name", "sizeBytes", "tags", "quotaBytes")
                .asking("usage", "boolean")
                .within(Route.LONG_DEADLINE)
                .giving(one(VolumeView.class)),
            Route.of("PATCH", VOLUME, "changes a volume", call -> change(call, volume(call)))
                .taking(one(VolumeChange.class))
                .giving(one(VolumeView.class)),
            Route.of("DELETE", VOLUME, "deletes a volume", call -> delete(call, volume(call))),
            Route.of("POST", VOLUME + "/rollback", "makes it what a snapshot is", this::rollback)
                .taking(one(RollbackRequest.class))
                .giving(one(VolumeView.class)),
            Route.of("POST", VOLUME + "/trim", "gives blocks of zeroes back", this::trim)
                .giving(one(TrimView.class)),
            Route.of("GET", SNAPSHOTS, "snapshots", call -> page(call, volumes(true)))
                .paged()
                .narrowedBy(NARROWED)
                .giving(many(VolumeView.class)),
            Route.of("POST", SNAPSHOTS, "takes snapshots at one instant", this::createSnapshots)
                .taking(oneOrMany(SnapshotRequest.class))
                .making(oneOrMany(VolumeView.class)),
            Route.of("GET", SNAPSHOT, "one snapshot", call -> show(call, snapshot(call)))
                .versionedBy("uuid", "name", "sizeBytes", "tags", "quotaBytes")
                .asking("usage", "boolean")
                .within(Route.LONG_DEADLINE)
                .giving(one(VolumeView.class)),
            Route.of("PATCH", SNAPSHOT, "changes a snapshot", call -> change(call, snapshot(call)))
                .taking(one(VolumeChange.class))
                .giving(one(VolumeView.class)),
            Route.of(
                "DELETE", SNAPSHOT, "deletes a snapshot", call -> delete(call, snapshot(call))),
            Route.of("GET", SNAPSHOT + "/changes", "where it differs from another", this::changes)
                .asking("since", "string")
                .within(Route.LONG_DEADLINE)
                .paged()
                .giving(many(ChangedExtent.class)),
            Route.of("GET", EXPORTS, "what is served", this::exports)
                .paged()
                .giving(many(ExportView.class)),
            Route.of("GET", EXPORTS + "/{export}", "one export, and who uses it", this::export)
                .giving(one(ExportView.class)));
  }

  @Override
  public List<Route> routes() {
    return routes;
  }

  private Answer pool(Call call) throws IOException {
    return Answer.ok(namedPool(call));
  }

  private Answer changePool(Call call) throws IOException {
    namedPool(call);
    return Answer.ok(volumes.changePool(call.body(PoolChange.class)));
  }

  private Answer status(Call call) throws IOException {
    namedPool(call);
    return Answer.ok(volumes.status());
  }

  private Answer allocation(Call call) throws IOException {
    namedPool(call);
    var parts = call.query("parts").orElse(USUAL_PARTS);
    try {
      return Answer.ok(volumes.allocation(Integer.parseInt(parts)));
    } catch (NumberFormatException e) {
      throw new StorageException.InvalidArgument(
          "'%s' parts are not possible; give a number".formatted(parts));
    }
  }

  private Answer message(Call call) throws IOException {
    namedPool(call);
    volumes.message(call.body(PoolMessage.class).message());
    return Answer.nothing();
  }

  private PoolView namedPool(Call call) throws IOException {
    var pool = volumes.pool();
    var name = call.segment("pool");
    if (!pool.name().equals(name)) {
      throw new StorageException.NotFound(
          "there is no pool '%s'; the pool here is '%s'".formatted(name, pool.name()));
    }
    return pool;
  }

  private List<VolumeView> volumes(boolean snapshots) throws IOException {
    return volumes.list().stream().filter(volume -> volume.isSnapshot() == snapshots).toList();
  }

  private Answer createVolume(Call call) throws IOException {
    var wanted = call.body(VolumeRequest.class);
    if (wanted.externalOrigin() != null && !call.caller().role().includes(Role.ADMINISTRATOR)) {
      // Through the volume one reads what the server can, the token of its owner too.
      throw new StorageException.Denied(
          "only an administrator makes a volume over a file of the server; leave out"
              + " externalOrigin, or ask one");
    }
    var made = volumes.create(wanted);
    return Answer.created(VOLUMES + "/" + made.name(), made);
  }

  /// The volume of the path, which must not be a snapshot.
  private VolumeView volume(Call call) throws IOException {
    var volume = volumes.get(call.segment("volume"));
    if (volume.isSnapshot()) {
      throw new StorageException.NotFound(
          "'%s' is a snapshot; ask %s".formatted(volume.name(), SNAPSHOTS));
    }
    return volume;
  }

  private VolumeView snapshot(Call call) throws IOException {
    var volume = volumes.get(call.segment("snapshot"));
    if (!volume.isSnapshot()) {
      throw new StorageException.NotFound(
          "'%s' is a volume; ask %s".formatted(volume.name(), VOLUMES));
    }
    return volume;
  }

  private Answer show(Call call, VolumeView volume) throws IOException {
    return Answer.ok(call.flag("usage") ? volumes.show(volume.name(), call.progress()) : volume);
  }

  private Answer change(Call call, VolumeView volume) throws IOException {
    return Answer.ok(volumes.change(volume.name(), call.body(VolumeChange.class)));
  }

  private Answer delete(Call call, VolumeView volume) throws IOException {
    volumes.delete(volume.name(), call.progress());
    return Answer.nothing();
  }

  private Answer rollback(Call call) throws IOException {
    var snapshot = call.body(RollbackRequest.class).snapshot();
    return Answer.ok(volumes.rollback(volume(call).name(), snapshot, call.progress()));
  }

  private Answer trim(Call call) throws IOException {
    return Answer.ok(volumes.trim(volume(call).name(), call.progress()));
  }

  private static Answer page(Call call, List<VolumeView> volumes) throws IOException {
    return Page.of(
        call, Page.narrowed(call, volumes, NARROWED), VolumeView::name, Comparator.naturalOrder());
  }

  /// One snapshot, or an array of them taken at one instant.
  private Answer createSnapshots(Call call) throws IOException {
    var tree = Json.read(call.body().bytes());
    if (tree instanceof List<?>) {
      var made = volumes.snapshot(Records.listFromTree(tree, SnapshotRequest.class));
      return Answer.created(SNAPSHOTS, made);
    }
    var request = Records.fromTree(tree, SnapshotRequest.class);
    var made = volumes.snapshot(List.of(request)).getFirst();
    return Answer.created(SNAPSHOTS + "/" + made.name(), made);
  }

  /// In pieces of the volume: who goes on says at which byte.
  private Answer changes(Call call) throws IOException {
    var snapshot = snapshot(call).name();
    var since = call.query("since").orElse(null);
    return Page.read(
        call,
        change -> Long.toString(change.end()),
        (after, limit) -> volumes.changes(snapshot, since, place(after), limit));
  }

  private static long place(Optional<String> after) throws StorageException {
    try {
      return Long.parseLong(after.orElse("0"));
    } catch (NumberFormatException e) {
      throw new StorageException.InvalidArgument(
          "there is no byte '%s' to go on after; give the end of the last change"
              .formatted(after.orElse("")));
    }
  }

  private Answer exports(Call call) throws IOException {
    return Page.of(call, volumes.exports(), ExportView::name, Comparator.naturalOrder());
  }

  private Answer export(Call call) throws IOException {
    var name = call.segment("export");
    return volumes.exports().stream()
        .filter(export -> export.name().equals(name))
        .findFirst()
        .map(Answer::ok)
        .orElseThrow(() ->
            new StorageException.NotFound(
                "there is no export '%s'; there are %s".formatted(name, exportNames())));
  }

  private String exportNames() {
    try {
      return volumes.exports().stream()
          .map(ExportView::name)
          .limit(10)
          .collect(Collectors.joining(", "));
    } catch (IOException e) {
      return "none that can be listed: " + e.getMessage();
    }
  }
}
