package io.lumeo.rest.operations;

import io.lumeo.accounts.Caller;
import io.lumeo.agent.ActionResult;
import io.lumeo.agent.HostSetup;
import io.lumeo.agent.runs.SnapshotOperations;
import io.lumeo.agent.runs.VerificationRun;
import io.lumeo.rest.Answer;
import io.lumeo.rest.Call;
import io.lumeo.rest.Problem;
import io.lumeo.rest.ResourceGroup;
import io.lumeo.rest.Route;
import io.lumeo.rest.Shape;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.NameResolver;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Volume;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/// Holds and verification of snapshots. They need an agent: its policies heed the holds, and its
/// record keeps the proofs.
final class SnapshotResources implements ResourceGroup {
  private static final String SNAPSHOT = SystemResources.SYSTEM + "/snapshots/{snapshot}";

  private final ManagedSystems managed;
  private final ServedSystems systems;

  SnapshotResources(ManagedSystems managed, ServedSystems systems) {
    this.managed = managed;
    this.systems = systems;
  }

  /// In whose name a snapshot is held.
  public record HoldRequest(String by) {}

  @Override
  public List<Route> routes() {
    return Stream.of(
            Route.of("POST", SNAPSHOT + "/holds", "holds a snapshot in somebody's name", this::hold)
                .taking(Shape.one(HoldRequest.class)),
            Route.of("DELETE", SNAPSHOT + "/holds/{by}", "releases a hold", this::release),
            Route.of("POST", SNAPSHOT + "/verify", "proves that it can be read", this::verify))
        .map(route -> route.giving(Shape.one(RunView.class)).changingStorage())
        .toList();
  }

  /// A snapshot as it is found before something is done with it.
  private record Found(HostSetup host, Inventory inventory, Volume snapshot) {
    String name() {
      return inventory.nameOf(snapshot);
    }
  }

  private Found find(Call call) throws IOException {
    var host = systems.member(call).setup();
    try {
      var inventory = host.system().inventory();
      return new Found(
          host, inventory, new NameResolver(inventory).snapshot(call.segment("snapshot")));
    } catch (StorageFailure failure) {
      throw Problem.exception(failure);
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

  private SnapshotOperations restores(Caller caller) {
    var ledger = managed.state().ledger();
    return new SnapshotOperations(
        managed.state().changes(), ledger, ManagedSystems.actor(caller), caller.from());
  }

  private Answer verify(Call call) throws IOException {
    var progress = new CallProgress(call);
    return change(
        call,
        "snapshot.verify",
        found -> {
          var result =
              new VerificationRun(managed.state().ledger(), ConcurrentHashMap.newKeySet())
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
    call.markRecorded(true);
    try {
      var result = act.on(found);
      managed.agent().refresh(found.host().name());
      return Answer.ok(RunView.of(found.host().name(), verb, found.name(), result));
    } catch (StorageFailure failure) {
      throw Problem.exception(failure);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the server is stopping");
    }
  }
}
