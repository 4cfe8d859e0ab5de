package io.lumeo.rest.operations;

import io.lumeo.accounts.Caller;
import io.lumeo.agent.ActionResult;
import io.lumeo.agent.HostSetup;
import io.lumeo.agent.runs.Restores;
import io.lumeo.agent.runs.VerificationRun;
import io.lumeo.alerts.StatusBoard;
import io.lumeo.block.StorageException;
import io.lumeo.rest.Answer;
import io.lumeo.rest.Call;
import io.lumeo.rest.Page;
import io.lumeo.rest.ResourceGroup;
import io.lumeo.rest.Route;
import io.lumeo.rest.Shape;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.NameResolver;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Volume;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/// The systems that are looked after, and what each holds.
final class SystemResources implements ResourceGroup {
  private static final String SYSTEMS = "/api/v1/systems";
  private static final String SYSTEM = SYSTEMS + "/{system}";
  private static final String SNAPSHOT = SYSTEM + "/snapshots/{snapshot}";

  /// What changes of a volume or snapshot by somebody's wish.
  private static final String[] VERSION = {"uuid", "name", "sizeBytes", "tags"};

  private static final String[] NARROWED = {"kind", "pool", "origin", "policy", "tags"};

  private final ManagedSystems estate;

  SystemResources(ManagedSystems estate) {
    this.estate = estate;
  }

  /// In whose name a snapshot is held.
  public record HoldRequest(String by) {}

  @Override
  public List<Route> routes() {
    return List.of(
        Route.of("GET", SYSTEMS, "the systems that are looked after", _ -> systems())
            .giving(Shape.many(SystemView.class)),
        Route.of("GET", SYSTEM, "one system", this::system).giving(Shape.one(SystemView.class)),
        Route.of("GET", SYSTEM + "/pools", "its pools and volume groups", this::pools)
            .giving(Shape.many(HeldPoolView.class)),
        Route.of("GET", SYSTEM + "/pools/{pool}", "one of them", this::pool)
            .versionedBy("uuid", "name", "sizeBytes", "metadataSizeBytes", "tags")
            .giving(Shape.one(HeldPoolView.class)),
        Route.of("GET", SYSTEM + "/volumes", "its volumes", call -> volumes(call, false))
            .paged()
            .narrowedBy(NARROWED)
            .giving(Shape.many(HeldVolumeView.class)),
        Route.of("GET", SYSTEM + "/volumes/{volume}", "one volume", this::volume)
            .versionedBy(VERSION)
            .giving(Shape.one(HeldVolumeView.class)),
        Route.of("GET", SYSTEM + "/snapshots", "its snapshots", call -> volumes(call, true))
            .paged()
            .narrowedBy(NARROWED)
            .giving(Shape.many(HeldVolumeView.class)),
        Route.of("GET", SNAPSHOT, "one snapshot", this::snapshot)
            .versionedBy(VERSION)
            .giving(Shape.one(HeldVolumeView.class)),
        Route.of("POST", SNAPSHOT + "/holds", "holds a snapshot in somebody's name", this::hold)
            .taking(Shape.one(HoldRequest.class))
            .giving(Shape.one(RunView.class)),
        Route.of("DELETE", SNAPSHOT + "/holds/{by}", "releases a hold", this::release)
            .giving(Shape.one(RunView.class)),
        Route.of("POST", SNAPSHOT + "/verify", "proves that it can be read", this::verify)
            .giving(Shape.one(RunView.class)));
  }

  private Answer systems() {
    var statuses = statuses();
    return Answer.ok(
        estate.members().stream().map(member -> SystemView.of(member, statuses)).toList());
  }

  private Answer system(Call call) throws IOException {
    return Answer.ok(SystemView.of(estate.member(call.segment("system")), statuses()));
  }

  private Answer pools(Call call) throws IOException {
    return Answer.ok(
        inventory(call).map(seen -> HeldPoolView.of(seen, statuses())).orElse(List.of()));
  }

  private Answer volumes(Call call, boolean snapshots) throws IOException {
    return Page.of(
        call,
        Page.narrowed(
            call,
            inventory(call)
                .map(seen -> HeldVolumeView.of(seen, snapshots, statuses()))
                .orElse(List.of()),
            NARROWED),
        view -> view.path() + " " + view.uuid(), // two groups of a host may have one name
        Comparator.naturalOrder());
  }

  private Answer pool(Call call) throws IOException {
    var seen = seen(call);
    return Answer.ok(
        HeldPoolView.of(
            seen, resolve(() -> new NameResolver(seen).pool(call.segment("pool"))), statuses()));
  }

  private Answer volume(Call call) throws IOException {
    var seen = seen(call);
    return Answer.ok(
        HeldVolumeView.of(
            seen,
            resolve(() -> new NameResolver(seen).volume(call.segment("volume"))),
            statuses()));
  }

  private Answer snapshot(Call call) throws IOException {
    var seen = seen(call);
    return Answer.ok(
        HeldVolumeView.of(
            seen,
            resolve(() -> new NameResolver(seen).snapshot(call.segment("snapshot"))),
            statuses()));
  }

  private StatusBoard statuses() {
    return estate.watch().statuses();
  }

  private interface Lookup<T> {
    T find() throws StorageFailure;
  }

  private static <T> T resolve(Lookup<T> lookup) throws StorageException {
    try {
      return lookup.find();
    } catch (StorageFailure failure) {
      throw Refusal.of(failure);
    }
  }

  private Inventory seen(Call call) throws IOException {
    return inventory(call)
        .orElseThrow(() ->
            new StorageException.Failed(
                "%s was not looked at yet; try again in a moment"
                    .formatted(call.segment("system"))));
  }

  private Optional<Inventory> inventory(Call call) throws IOException {
    return estate.member(call.segment("system")).inventory();
  }

  // --- snapshots

  /// A snapshot as it is found before something is done with it.
  private record Found(HostSetup host, Inventory inventory, Volume snapshot) {
    String name() {
      return inventory.nameOf(snapshot);
    }
  }

  private Found find(Call call) throws IOException {
    var host = estate.member(call.segment("system")).setup();
    try {
      var inventory = host.system().inventory();
      return new Found(
          host, inventory, new NameResolver(inventory).snapshot(call.segment("snapshot")));
    } catch (StorageFailure failure) {
      throw Refusal.of(failure);
    }
  }

  private Answer hold(Call call) throws IOException {
    var by = call.body(HoldRequest.class).by();
    return change(
        call,
        "snapshot.hold",
        found -> restores(call.caller()).hold(found.host(), found.snapshot(), by));
  }

  private Answer release(Call call) throws IOException {
    return change(
        call,
        "snapshot.release",
        found ->
            restores(call.caller()).release(found.host(), found.snapshot(), call.segment("by")));
  }

  private Restores restores(Caller caller) {
    var ledger = estate.state().ledger();
    return new Restores(
        estate.state().changes(), ledger, ManagedSystems.actor(caller), caller.from());
  }

  private Answer verify(Call call) throws IOException {
    var progress = new CallProgress(call);
    return change(
        call,
        "snapshot.verify",
        found -> {
          var result =
              new VerificationRun(estate.state().ledger(), ConcurrentHashMap.newKeySet())
                  .verify(
                      found.host(),
                      ManagedSystems.actor(call.caller()),
                      found.snapshot().uuid(),
                      found.name(),
                      List.of(),
                      Optional.empty(),
                      progress);
          if (!result.isGood() && progress.isCancelled()) {
            throw new InterruptedIOException(result.words());
          }
          return result;
        });
  }

  @FunctionalInterface
  private interface Act {
    ActionResult on(Found found) throws StorageFailure, IOException, InterruptedException;
  }

  private Answer change(Call call, String verb, Act act) throws IOException {
    var found = find(call);
    try {
      var result = act.on(found);
      estate.agent().refresh(found.host().name());
      return Answer.ok(RunView.of(found.host().name(), verb, found.name(), result));
    } catch (StorageFailure failure) {
      throw Refusal.of(failure);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the server is stopping");
    }
  }
}
