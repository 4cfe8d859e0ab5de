package io.lumeo.rest.operations;

import io.lumeo.agent.Author;
import io.lumeo.agent.ChangeRequest;
import io.lumeo.agent.Gate;
import io.lumeo.agent.runs.Restores;
import io.lumeo.agent.watch.OverProvisioningGuard;
import io.lumeo.block.StorageException;
import io.lumeo.rest.Answer;
import io.lumeo.rest.Call;
import io.lumeo.rest.ResourceGroup;
import io.lumeo.rest.Route;
import io.lumeo.rest.Shape;
import io.lumeo.storage.Change;
import io.lumeo.storage.Change.StoreSize;
import io.lumeo.storage.Change.WithFileSystem;
import io.lumeo.storage.NameResolver;
import io.lumeo.storage.OwnTags;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Changes of what the systems hold: of a host's LVM as of a pool of Lumeo's own, since both are
/// changed through the same model. Each is planned, and made in the caller's name and in the
/// agent's record.
final class ChangeResources implements ResourceGroup {
  private static final String SYSTEM = "/api/v1/systems/{system}";
  private static final String VOLUMES = SYSTEM + "/volumes";
  private static final String VOLUME = VOLUMES + "/{volume}";
  private static final String SNAPSHOTS = SYSTEM + "/snapshots";
  private static final String SNAPSHOT = SNAPSHOTS + "/{snapshot}";
  private static final String TRASH = SYSTEM + "/trash";
  private static final String TRASHED = TRASH + "/{volume}";

  /// Of the pool, as a dry run showed it.
  static final String SEQUENCE = "sequence";

  private static final String KEEP_HOURS = "keepHours";

  /// How long what is removed by hand can come back, as at the command line.
  private static final Duration USUALLY_KEPT = Duration.ofDays(7);

  private static final long MOST_HOURS = 10 * 8760;

  private final ManagedSystems estate;

  ChangeResources(ManagedSystems estate) {
    this.estate = estate;
  }

  /// Builds a change from a request and what the system holds.
  @FunctionalInterface
  private interface Wish {
    Change of(NameResolver named, Call call) throws StorageFailure, IOException;
  }

  @Override
  public List<Route> routes() {
    return List.of(
        change("POST", VOLUMES, "makes a volume, empty or of a snapshot", ChangeResources::volume)
            .taking(Shape.one(HeldVolumeRequest.class)),
        change(
                "PATCH",
                VOLUME,
                "renames, extends or tags a volume",
                (named, call) -> changed(named.volume(call.segment("volume")), call))
            .taking(Shape.one(HeldVolumeChange.class)),
        change(
                "DELETE",
                VOLUME,
                "puts a volume into the trash",
                (named, call) -> trashed(named.volume(call.segment("volume")), call))
            .asking(KEEP_HOURS, "integer"),
        change("POST", VOLUME + "/rollback", "makes it what a snapshot of it is", this::rollBack)
            .taking(Shape.one(RestoreRequest.class)),
        change(
            "POST",
            VOLUME + "/trim",
            "returns what its file system has freed",
            (named, call) -> new Change.Trim(named.volume(call.segment("volume")).uuid())),
        change(
            "POST",
            VOLUME + "/unlock",
            "lets what is on an encrypted volume be read",
            (named, call) -> new Change.Unlock(named.volume(call.segment("volume")).uuid(), null)),
        change(
            "POST",
            VOLUME + "/lock",
            "ends that what is on an encrypted volume can be read",
            (named, call) -> new Change.Lock(named.volume(call.segment("volume")).uuid())),
        change("POST", SNAPSHOTS, "takes a snapshot", ChangeResources::snapshot)
            .taking(Shape.one(HeldSnapshotRequest.class)),
        change(
                "PATCH",
                SNAPSHOT,
                "renames or tags a snapshot, or extends its store",
                (named, call) -> changed(named.snapshot(call.segment("snapshot")), call))
            .taking(Shape.one(HeldVolumeChange.class)),
        change(
                "DELETE",
                SNAPSHOT,
                "puts a snapshot into the trash",
                (named, call) -> trashed(named.snapshot(call.segment("snapshot")), call))
            .asking(KEEP_HOURS, "integer"),
        change(
                "PATCH",
                SYSTEM + "/pools/{pool}",
                "extends a pool, or sets what it does when full",
                ChangeResources::changedPool)
            .taking(Shape.one(HeldPoolChange.class)),
        Route.of("GET", TRASH, "what was removed and can come back", this::trash)
            .giving(Shape.many(TrashView.class)),
        change(
            "POST",
            TRASHED + "/restore",
            "gives something in the trash its name back",
            (named, call) -> new Change.RestoreFromTrash(inTrash(named, call))),
        change(
            "DELETE",
            TRASHED,
            "removes for good what has had its time in the trash",
            (named, call) -> new Change.Purge(inTrash(named, call))));
  }

  private Route change(String method, String template, String summary, Wish wish) {
    return Route.of(
            method, template, summary, call -> Answer.ok(make(call, call.segment("system"), wish)))
        .asking(Route.DRY_RUN, "boolean")
        .asking(SEQUENCE, "integer")
        .giving(Shape.one(ChangeView.class));
  }

  // --- wishes

  private static Change volume(NameResolver named, Call call) throws StorageFailure, IOException {
    var wanted = call.body(HeldVolumeRequest.class);
    var tags = new TreeSet<>(wanted.tags());
    return wanted.origin() == null
        ? new Change.CreateVolume(
            named.pool(given(wanted.pool())).uuid(),
            wanted.name(),
            given(wanted.sizeBytes()),
            tags,
            wanted.keyFile())
        : new Change.CreateClone(
            named.volumeOrSnapshot(wanted.origin()).uuid(), wanted.name(), true, tags);
  }

  private static <T> T given(@Nullable T checked) {
    return Objects.requireNonNull(checked);
  }

  private static Change snapshot(NameResolver named, Call call) throws StorageFailure, IOException {
    var wanted = call.body(HeldSnapshotRequest.class);
    return new Change.CreateSnapshot(
        named.volume(wanted.origin()).uuid(),
        wanted.name(),
        store(wanted),
        true,
        Boolean.TRUE.equals(wanted.readOnly()),
        new TreeSet<>(wanted.tags()));
  }

  private static @Nullable StoreSize store(HeldSnapshotRequest wanted) {
    if (wanted.storeSizeBytes() != null) {
      return new StoreSize.Bytes(wanted.storeSizeBytes());
    }
    return wanted.storePercent() == null ? null : new StoreSize.OfOrigin(wanted.storePercent());
  }

  private static Change changed(Volume volume, Call call) throws IOException {
    var wanted = call.body(HeldVolumeChange.class);
    if (wanted.name() != null) {
      return new Change.Rename(volume.uuid(), wanted.name());
    }
    return wanted.sizeBytes() == null
        ? tagged(volume, given(wanted.tags()))
        : extended(volume, wanted.sizeBytes(), !Boolean.FALSE.equals(wanted.growFileSystem()));
  }

  private static Change extended(Volume volume, long sizeBytes, boolean isWithFileSystem) {
    if (volume.kind() == Volume.Kind.CLASSIC_SNAPSHOT) {
      return new Change.ExtendSnapshotStore(volume.uuid(), sizeBytes);
    }
    // Who asks for the size that it has wants an extension ended that was cut.
    return sizeBytes == volume.sizeBytes() && isWithFileSystem
        ? new Change.GrowFileSystem(volume.uuid())
        : new Change.ExtendVolume(
            volume.uuid(),
            sizeBytes,
            isWithFileSystem ? WithFileSystem.GROW : WithFileSystem.LEAVE);
  }

  /// Those in which Lumeo records what it made, and who holds it, are nobody's to list.
  private static Change tagged(Volume volume, Collection<String> wanted) {
    var add = new TreeSet<>(wanted);
    add.removeAll(volume.tags());
    var remove = new TreeSet<>(volume.tags());
    remove.removeAll(wanted);
    remove.removeIf(OwnTags::isRecord);
    return new Change.SetTags(volume.uuid(), add, remove);
  }

  private static Change trashed(Volume volume, Call call) throws IOException {
    var hours = number(call, KEEP_HOURS);
    if (hours.orElse(0L) > MOST_HOURS) {
      throw new StorageException.InvalidArgument(
          "nothing lies in the trash for %d hours; ask for %d at most, which are ten years"
              .formatted(hours.get(), MOST_HOURS));
    }
    return new Change.Trash(volume.uuid(), hours.map(Duration::ofHours).orElse(USUALLY_KEPT));
  }

  private static String inTrash(NameResolver named, Call call) throws StorageFailure, IOException {
    return named.trashed(call.segment("volume")).uuid();
  }

  private Change rollBack(NameResolver named, Call call) throws StorageFailure, IOException {
    var wanted = call.body(RestoreRequest.class);
    var volume = named.volume(call.segment("volume"));
    var snapshot = named.snapshot(wanted.snapshot());
    return new Change.RollBack(
        volume.uuid(),
        snapshot.uuid(),
        wanted.keepSnapshot() == null
            ? snapshot.kind() != Volume.Kind.CLASSIC_SNAPSHOT
            : wanted.keepSnapshot(),
        Boolean.FALSE.equals(wanted.keepContent())
            ? null
            : Restores.safetyName(named.inventory(), volume, estate.now()));
  }

  private static Change changedPool(NameResolver named, Call call)
      throws StorageFailure, IOException {
    var wanted = call.body(HeldPoolChange.class);
    Pool pool = named.pool(call.segment("pool"));
    if (wanted.errorIfNoSpace() != null) {
      return new Change.SetErrorIfNoSpace(pool.uuid(), wanted.errorIfNoSpace());
    }
    if (wanted.dataSizeBytes() != null) {
      return new Change.ExtendPoolData(pool.uuid(), wanted.dataSizeBytes());
    }
    return wanted.metadataSizeBytes() == null
        ? new Change.AddDevices(pool.uuid(), wanted.devices())
        : new Change.ExtendPoolMetadata(pool.uuid(), wanted.metadataSizeBytes());
  }

  private Answer trash(Call call) throws IOException {
    return Answer.ok(
        estate.member(call.segment("system")).inventory().map(TrashView::of).orElse(List.of()));
  }

  private static Optional<Long> number(Call call, String query) throws StorageException {
    var text = call.query(query);
    if (text.isPresent() && !text.get().matches("\\d{1,18}")) {
      throw new StorageException.InvalidArgument(
          "query parameter '%s' is a whole number, not '%s'".formatted(query, text.get()));
    }
    return text.map(Long::valueOf);
  }

  // --- from a wish through a plan to its outcome

  /// Makes a change that is known already, such as the remedy of an alert.
  ChangeView make(Call call, String system, Change change) throws IOException {
    return make(call, system, (_, _) -> change);
  }

  private ChangeView make(Call call, String system, Wish wish) throws IOException {
    var host = estate.member(system).setup();
    var caller = call.caller();
    var author = Author.byHand(ManagedSystems.actor(caller), caller.name(), caller.from());
    var request =
        new ChangeRequest(host.system(), author, seen -> wish.of(new NameResolver(seen), call))
            .reportingTo(new CallProgress(call))
            .confirmedBy(plan -> {
              call.isDoneBy(plan.id());
              return false;
            });
    number(call, SEQUENCE).ifPresent(request::atSequence);
    var changes = estate.state().changes().guardedBy(this::judge).dryRun(call.flag(Route.DRY_RUN));
    var begun = estate.now();
    try {
      var result = changes.change(request);
      return result
          .outcome()
          .map(outcome -> ChangeView.of(result.view(), begun, outcome))
          .orElseGet(() -> ChangeView.would(result.view()));
    } catch (StorageFailure.Cancelled stopped) {
      var interrupted = new InterruptedIOException(stopped.getMessage());
      interrupted.initCause(stopped);
      throw interrupted;
    } catch (StorageFailure failure) {
      throw Refusal.of(failure);
    } finally {
      estate.refresh(host.name(), call);
    }
  }

  private Gate.Verdict judge(StorageSystem system, Change change) throws StorageFailure {
    return OverProvisioningGuard.concern(change)
        ? new OverProvisioningGuard(estate.configuration(), Optional.of(estate.state().database()))
            .judge(system.inventory(), change, estate.now())
        : new Gate.Open();
  }
}
