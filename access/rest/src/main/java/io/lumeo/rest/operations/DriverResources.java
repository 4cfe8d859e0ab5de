package io.lumeo.rest.operations;

import io.lumeo.agent.Author;
import io.lumeo.agent.ChangeRequest;
import io.lumeo.agent.Installation;
import io.lumeo.http.Answer;
import io.lumeo.http.Call;
import io.lumeo.http.Caller;
import io.lumeo.http.Role;
import io.lumeo.http.Route;
import io.lumeo.http.Shape;
import io.lumeo.rest.Page;
import io.lumeo.rest.ResourceGroup;
import io.lumeo.service.client.DriverBodies.Details;
import io.lumeo.service.client.DriverBodies.UnfinishedPlans;
import io.lumeo.service.client.DriverBodies.UnmodifiedExtents;
import io.lumeo.service.client.InventoryPage;
import io.lumeo.storage.Change;
import io.lumeo.storage.ForwardingSystem;
import io.lumeo.storage.Outcome;
import io.lumeo.storage.Plan;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.Words;
import java.io.IOException;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The served pool's [StorageSystem] over HTTP, for commands and agents in other processes.
///
/// They can ask for any [Change], also one that reads the server's files or sets Lumeo's own tags,
/// so all of this is for administrators. A client never sends a plan, only the id of one that the
/// server has made; and the driver makes that again before it applies it.
final class DriverResources implements ResourceGroup {
  private static final String INVENTORY = SystemResources.SYSTEM + "/inventory";
  private static final String PLANS = SystemResources.SYSTEM + "/plans";

  /// A plan older than this many must be made again.
  private static final int MOST_KEPT = 512;

  private final ServedSystems systems;

  /// By id, oldest first. Guarded by itself.
  private final LinkedHashMap<String, Plan> plans = new LinkedHashMap<>();

  DriverResources(ServedSystems systems) {
    this.systems = systems;
  }

  @Override
  public List<Route> routes() {
    return Stream.of(
            Route.of("GET", INVENTORY, "all that it holds, as its driver sees it", this::inventory)
                .paged()
                .giving(Shape.one(InventoryPage.class)),
            Route.of(
                    "GET",
                    INVENTORY + "/{uuid}",
                    "what only its driver knows of a pool or volume",
                    call -> Answer.ok(new Details(system(call).details(call.segment("uuid")))))
                .giving(Shape.one(Details.class)),
            Route.of(
                    "GET",
                    INVENTORY + "/{uuid}/unmodified",
                    "the ranges of a snapshot that are unchanged since its creation",
                    call ->
                        Answer.ok(
                            new UnmodifiedExtents(
                                system(call).unmodifiedExtents(call.segment("uuid")))))
                .giving(Shape.one(UnmodifiedExtents.class)),
            Route.of("GET", PLANS, "the plans that were begun and not ended", this::unfinished)
                .giving(Shape.one(UnfinishedPlans.class)),
            Route.of("POST", PLANS, "plans a change", this::plan)
                .harmless()
                .taking(Shape.one(Change.class))
                .giving(Shape.one(Plan.class)),
            change("apply", "applies a plan", this::apply)
                .asking("verb", "string")
                .asking("reason", "string"),
            change("finish", "finishes a plan that was cut", call -> settle(call, true)),
            change("undo", "takes back a plan that was cut", call -> settle(call, false)))
        .map(route -> route.needs(Role.ADMINISTRATOR))
        .toList();
  }

  private Route change(String verb, String summary, Route.Action action) {
    Route.Action refreshing =
        call -> {
          var name = system(call).name();
          try {
            return action.answer(call);
          } finally {
            systems.refresh(name, call);
          }
        };
    return Route.of("POST", PLANS + "/{plan}/" + verb, summary, refreshing)
        .giving(Shape.one(Outcome.class))
        .changingStorage();
  }

  /// The client has an installation of its own, so it gets the system without this one's.
  private StorageSystem system(Call call) throws IOException {
    return Installation.without(systems.served(call).setup().system());
  }

  private Answer unfinished(Call call) throws StorageFailure, IOException {
    return Answer.ok(new UnfinishedPlans(system(call).unfinished()));
  }

  /// A page has all pools, and the next volumes by name.
  private Answer inventory(Call call) throws StorageFailure, IOException {
    var all = system(call).inventory();
    var after = call.query("after").orElse("");
    var page =
        all.volumes().stream()
            .filter(volume -> volume.storedName().compareTo(after) > 0)
            .sorted(Comparator.comparing(Volume::storedName))
            .limit(Page.limit(call))
            .toList();
    return Answer.ok(InventoryPage.of(all, page));
  }

  private Answer plan(Call call) throws StorageFailure, IOException {
    var plan = system(call).planFromLastLook(call.body(Change.class));
    synchronized (plans) {
      plans.put(plan.id(), plan);
      if (plans.size() > MOST_KEPT) {
        plans.pollFirstEntry();
      }
    }
    return Answer.ok(plan);
  }

  /// The owner's rules are the client's to apply: it has made them part of its plan.
  private Answer apply(Call call) throws StorageFailure, IOException {
    var plan = kept(call.segment("plan"));
    var planned =
        new ForwardingSystem(system(call)) {
          @Override
          public Plan planFromLastLook(Change change) {
            return plan;
          }
        };
    var request =
        new ChangeRequest(planned, author(call), _ -> plan.change())
            .reportingTo(new CallProgress(call))
            .confirmedBy(_ -> {
              call.isDoneBy(plan.id());
              call.markRecorded(true);
              return true;
            });
    claim(call, "verb").ifPresent(request::recordedAs);
    return Answer.ok(systems.changes().change(request).outcome().orElseThrow());
  }

  /// The actor is always the authenticated caller; whom it acts for stands in the reason.
  private static Author author(Call call) {
    var caller = ManagedSystems.author(call.caller());
    return claim(call, "reason")
        .map(reason -> new Author(caller.actor(), caller.source(), "on behalf of " + reason))
        .orElse(caller);
  }

  /// Only the owner is believed, who can write the record anyway. Others could disguise a change.
  private static Optional<String> claim(Call call, String name) {
    return call.query(name).filter(_ -> call.caller().via() == Caller.Via.OWNER);
  }

  private Plan kept(String id) throws StorageFailure {
    synchronized (plans) {
      var plan = plans.get(id);
      if (plan == null) {
        throw new StorageFailure.Moved(
            "the server does not know plan %s: it is old, or was made before the server started; plan again"
                .formatted(Words.printable(id)));
      }
      return plan;
    }
  }

  private Answer settle(Call call, boolean finish) throws StorageFailure, IOException {
    var system = system(call);
    var id = call.segment("plan");
    var half = system.unfinished().stream().filter(one -> one.plan().id().equals(id)).findFirst();
    if (half.isEmpty()) {
      return Answer.ok(Outcome.ended(id));
    }
    call.markRecorded(true);
    var author = ManagedSystems.author(call.caller());
    return Answer.ok(
        finish
            ? systems.changes().finish(system, author, half.get(), new CallProgress(call))
            : systems.changes().undo(system, author, half.get(), new CallProgress(call)));
  }
}
