package io.lumeo.rest.operations;

import static io.lumeo.rest.operations.SystemResources.SYSTEM;
import static java.util.Objects.requireNonNull;

import io.lumeo.agent.AdmissionCheck;
import io.lumeo.agent.ChangeRequest;
import io.lumeo.block.StorageException;
import io.lumeo.http.Answer;
import io.lumeo.http.Call;
import io.lumeo.http.Role;
import io.lumeo.http.Route;
import io.lumeo.http.Shape;
import io.lumeo.rest.ResourceGroup;
import io.lumeo.storage.Change;
import io.lumeo.storage.Change.StoreSize;
import io.lumeo.storage.Change.WithFileSystem;
import io.lumeo.storage.IncompleteCopies;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Json;
import io.lumeo.storage.NameResolver;
import io.lumeo.storage.OwnTags;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Records;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Volume;
import io.lumeo.storage.Words;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The resources that change pools, volumes, snapshots and the trash of any system. Each request
/// becomes a [Change], which `ChangeService` plans, makes and records in the caller's name.
record ChangeResources(ServedSystems systems) implements ResourceGroup {
  private static final String VOLUMES = SYSTEM + "/volumes";
  private static final String VOLUME = VOLUMES + "/{volume}";
  private static final String SNAPSHOTS = SYSTEM + "/snapshots";
  private static final String SNAPSHOT = SNAPSHOTS + "/{snapshot}";
  private static final String TRASH = SYSTEM + "/trash";
  private static final String TRASHED = TRASH + "/{volume}";

  /// Of the pool, as a dry run showed it.
  static final String SEQUENCE = "sequence";

  private static final String KEEP_HOURS = "keepHours";

  /// Deletes for good and at once.
  private static final String NOW = "now";

  private static final long MOST_HOURS = 10 * 8760;

  /// Builds a change from a request and what the system holds.
  @FunctionalInterface
  private interface Wish {
    Change of(NameResolver named, Call call) throws StorageFailure, IOException;
  }

  @Override
  public List<Route> routes() {
    return List.of(
        change("POST", VOLUMES, "makes a volume, empty or of a snapshot", this::volume)
            .taking(Shape.one(VolumeRequest.class)),
        change("PATCH", VOLUME, "renames, resizes, tags or limits a volume", this::update)
            .taking(Shape.one(VolumeChange.class)),
        change("DELETE", VOLUME, "puts a volume into the trash", this::delete)
            .asking(KEEP_HOURS, "integer")
            .asking(NOW, "boolean"),
        change("POST", VOLUME + "/rollback", "makes it what a snapshot of it is", this::rollBack)
            .taking(Shape.one(RestoreRequest.class)),
        action("trim", "returns what its file system has freed", Change.Trim::new),
        action(
            "unlock",
            "lets what is on an encrypted volume be read",
            uuid -> new Change.Unlock(uuid, null)),
        action("lock", "ends that what is on an encrypted volume can be read", Change.Lock::new),
        change("POST", SNAPSHOTS, "takes a snapshot, or several at one instant", this::snapshots)
            .taking(Shape.oneOrMany(SnapshotRequest.class)),
        change("PATCH", SNAPSHOT, "renames or tags a snapshot, or extends its store", this::update)
            .taking(Shape.one(VolumeChange.class)),
        change("DELETE", SNAPSHOT, "puts a snapshot into the trash", this::delete)
            .asking(KEEP_HOURS, "integer")
            .asking(NOW, "boolean"),
        change(
                "PATCH",
                SYSTEM + "/pools/{pool}",
                "extends a pool, or changes its settings",
                (named, call) -> call.body(PoolChange.class).of(pool(named, call)))
            .taking(Shape.one(PoolChange.class)),
        change(
                "POST",
                SYSTEM + "/pools/{pool}/messages",
                "sends a pool one of the kernel's messages",
                (named, call) ->
                    new Change.SendPoolMessage(
                        pool(named, call), call.body(PoolMessage.class).message()))
            .taking(Shape.one(PoolMessage.class)),
        change(
            "POST",
            TRASHED + "/restore",
            "gives something in the trash its name back",
            (named, call) -> new Change.RestoreFromTrash(inTrash(named, call))),
        change(
                "DELETE",
                TRASHED,
                "removes for good what has had its time in the trash",
                (named, call) ->
                    call.flag(NOW)
                        ? new Change.Delete(inTrash(named, call), true)
                        : new Change.Purge(inTrash(named, call)))
            .asking(NOW, "boolean"));
  }

  /// A change of a volume that takes no body.
  private Route action(String verb, String summary, Function<String, Change> ofUuid) {
    Wish wish = (named, call) -> ofUuid.apply(named.volume(call.segment("volume")).uuid());
    return change("POST", VOLUME + "/" + verb, summary, wish);
  }

  private Route change(String method, String template, String summary, Wish wish) {
    return Route.of(
            method, template, summary, call -> Answer.ok(make(call, call.segment("system"), wish)))
        .asking(Route.DRY_RUN, "boolean")
        .asking(SEQUENCE, "integer")
        .giving(Shape.one(ChangeView.class))
        .changingStorage();
  }

  // --- wishes

  private Change volume(NameResolver named, Call call) throws StorageFailure, IOException {
    var wanted = call.body(VolumeRequest.class);
    var tags = tags(wanted.tags());
    if (wanted.origin() != null) {
      return new Change.CreateClone(
          named.volumeOrSnapshot(wanted.origin()).uuid(),
          wanted.name(),
          true,
          tags,
          wanted.quotaBytes(),
          wanted.optionsAsText());
    }
    if (wanted.externalOrigin() != null && !call.caller().role().includes(Role.ADMINISTRATOR)) {
      // Through the volume one reads what the server can, the token of its owner too.
      throw new StorageException.Denied(
          "only an administrator makes a volume over a file of the server; leave out externalOrigin, or ask one");
    }
    var pool = wanted.pool() == null ? onlyPool(named.inventory()) : named.pool(wanted.pool());
    return new Change.CreateVolume(
        pool.uuid(),
        wanted.name(),
        requireNonNull(wanted.sizeBytes()),
        tags,
        wanted.keyFile(),
        wanted.quotaBytes(),
        wanted.externalOrigin(),
        wanted.optionsAsText());
  }

  private static Pool onlyPool(Inventory inventory) throws StorageFailure {
    var pools = inventory.pools();
    if (pools.size() != 1) {
      throw new StorageFailure.InvalidArgument(
          "%s has %d pools; give 'pool', one of: %s"
              .formatted(
                  inventory.system(),
                  pools.size(),
                  pools.stream().map(inventory::nameOf).collect(Collectors.joining(", "))));
    }
    return pools.getFirst();
  }

  /// Policies and holds go by Lumeo's own tags, so no request sets one.
  private static SortedSet<String> tags(Collection<String> wanted) throws StorageFailure {
    for (var tag : wanted) {
      if (OwnTags.isRecord(tag)) {
        throw new StorageFailure.InvalidArgument(
            "the tag %s is one of Lumeo's own records; choose another that does not begin with lumeo."
                .formatted(Words.printable(tag)));
      }
    }
    return new TreeSet<>(wanted);
  }

  private Change snapshots(NameResolver named, Call call) throws StorageFailure, IOException {
    var tree = Json.read(call.body().bytes());
    var snapshots = new ArrayList<Change.CreateSnapshot>();
    for (var wanted :
        Records.listFromTree(
            tree instanceof List<?> ? tree : Collections.singletonList(tree),
            SnapshotRequest.class)) {
      snapshots.add(
          new Change.CreateSnapshot(
              named.volumeOrSnapshot(wanted.origin()).uuid(),
              wanted.name(),
              store(wanted),
              true,
              Boolean.TRUE.equals(wanted.readOnly()),
              tags(wanted.tags())));
    }
    if (snapshots.isEmpty()) {
      throw new StorageFailure.InvalidArgument("the array is empty; name at least one snapshot");
    }
    return snapshots.size() == 1 ? snapshots.getFirst() : new Change.CreateSnapshots(snapshots);
  }

  private static @Nullable StoreSize store(SnapshotRequest wanted) {
    if (wanted.storeSizeBytes() != null) {
      return new StoreSize.Bytes(wanted.storeSizeBytes());
    }
    return wanted.storePercent() == null ? null : new StoreSize.OfOrigin(wanted.storePercent());
  }

  private Change update(NameResolver named, Call call) throws StorageFailure, IOException {
    var volume = SystemResources.find(named, call);
    var wanted = call.body(VolumeChange.class);
    if (wanted.name() != null) {
      return new Change.Rename(volume.uuid(), wanted.name());
    }
    if (wanted.quotaBytes() != null) {
      return new Change.SetQuota(volume.uuid(), wanted.quotaBytes());
    }
    return wanted.sizeBytes() == null
        ? tagged(volume, requireNonNull(wanted.tags()))
        : resized(volume, wanted.sizeBytes(), wanted);
  }

  private static Change resized(Volume volume, long sizeBytes, VolumeChange wanted)
      throws StorageFailure {
    if (Boolean.TRUE.equals(wanted.shrink())) {
      return new Change.ShrinkVolume(volume.uuid(), sizeBytes);
    }
    if (volume.kind() == Volume.Kind.CLASSIC_SNAPSHOT) {
      return new Change.ExtendSnapshotStore(volume.uuid(), sizeBytes);
    }
    var grow = wanted.growFileSystem();
    // Asking for the current size finishes an interrupted extension.
    if (sizeBytes == volume.sizeBytes() && (grow == null ? volume.path() != null : grow)) {
      return new Change.GrowFileSystem(volume.uuid());
    }
    var fileSystem =
        grow == null
            ? WithFileSystem.GROW_IF_SEEN
            : grow ? WithFileSystem.GROW : WithFileSystem.LEAVE;
    return new Change.ExtendVolume(IncompleteCopies.check(volume).uuid(), sizeBytes, fileSystem);
  }

  private static Change tagged(Volume volume, Collection<String> wanted) throws StorageFailure {
    var add = tags(wanted);
    add.removeAll(volume.tags());
    var remove = new TreeSet<>(volume.tags());
    remove.removeAll(wanted);
    remove.removeIf(OwnTags::isRecord);
    return new Change.SetTags(volume.uuid(), add, remove);
  }

  private Change delete(NameResolver named, Call call) throws StorageFailure, IOException {
    var volume = SystemResources.find(named, call);
    var hours = call.number(KEEP_HOURS);
    if (call.flag(NOW)) {
      if (hours.isPresent()) {
        throw new StorageException.InvalidArgument(
            "now=true keeps nothing; leave out either it or keepHours");
      }
      return new Change.Delete(volume.uuid());
    }
    if (hours.orElse(0L) > MOST_HOURS) {
      throw new StorageException.InvalidArgument(
          "nothing lies in the trash for %d hours; ask for %d at most, which are ten years"
              .formatted(hours.get(), MOST_HOURS));
    }
    return new Change.Trash(
        volume.uuid(), hours.map(Duration::ofHours).orElse(Change.Trash.USUAL_TIME));
  }

  private static String inTrash(NameResolver named, Call call) throws StorageFailure {
    return named.trashed(call.segment("volume")).uuid();
  }

  private Change rollBack(NameResolver named, Call call) throws StorageFailure, IOException {
    var wanted = call.body(RestoreRequest.class);
    var volume = named.volume(call.segment("volume"));
    var snapshot = named.snapshotOf(volume, wanted.snapshot());
    if (!volume.uuid().equals(snapshot.origin())) {
      requireReach(call, wanted.snapshot());
    }
    return new Change.RollBack(
        volume.uuid(),
        snapshot.uuid(),
        wanted.keepSnapshot() == null
            ? snapshot.kind() != Volume.Kind.CLASSIC_SNAPSHOT
            : wanted.keepSnapshot(),
        Boolean.FALSE.equals(wanted.keepContent())
            ? null
            : named.inventory().safetyName(volume, systems.now()));
  }

  /// A rollback reads the snapshot and may delete it, and the path names only the volume.
  private static void requireReach(Call call, String snapshot) throws StorageException {
    var caller = call.caller();
    if (!caller.reaches(List.of("systems", call.segment("system"), "snapshots", snapshot))) {
      throw new StorageException.Denied(
          "%s is a snapshot of another volume, and the token of %s is not for it; ask an administrator for one that is"
              .formatted(Words.printable(snapshot), caller.name()));
    }
  }

  private static String pool(NameResolver named, Call call) throws StorageFailure {
    return named.pool(call.segment("pool")).uuid();
  }

  // --- from a wish through a plan to its outcome

  /// Makes a change that is known already, such as the remedy of an alert.
  ChangeView make(Call call, String system, Change change) throws StorageFailure, IOException {
    try {
      return make(call, system, (_, _) -> change);
    } catch (StorageFailure.InvalidArgument stale) {
      // The caller gave no value, so the pool has changed since the server chose one.
      throw new StorageFailure.Moved(stale.getMessage() + "; look at the alert again");
    }
  }

  private ChangeView make(Call call, String system, Wish wish) throws StorageFailure, IOException {
    var host = systems.member(system).setup();
    ChangeRequest.Wish resolved =
        seen -> {
          call.markRecorded(false); // of an earlier plan
          return wish.of(new NameResolver(seen), call);
        };
    var request =
        new ChangeRequest(host.system(), ManagedSystems.author(call.caller()), resolved)
            .reportingTo(new CallProgress(call))
            .confirmedBy(plan -> {
              call.isDoneBy(plan.id());
              call.markRecorded(true);
              return false;
            });
    call.number(SEQUENCE).ifPresent(request::atSequence);
    AdmissionCheck gate =
        (of, change) -> {
          var verdict = systems.judge(of, change);
          call.markRecorded(verdict instanceof AdmissionCheck.Closed);
          return verdict;
        };
    var begun = systems.now();
    try {
      var result =
          systems.changes().guardedBy(gate).dryRun(call.flag(Route.DRY_RUN)).change(request);
      // A token for some volumes learns nothing of policies.
      var plan =
          call.caller().reaches(List.of("policies"))
              ? systems.view(host.name(), result)
              : result.view();
      return ChangeView.of(result, plan, begun);
    } finally {
      systems.refresh(host.name(), call);
    }
  }
}
