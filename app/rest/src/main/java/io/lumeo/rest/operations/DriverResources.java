package io.lumeo.rest.operations;

import io.lumeo.agent.change.Author;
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
import io.lumeo.service.server.RemoteDriverService;
import io.lumeo.service.server.ServedSystems;
import io.lumeo.service.server.ServerContext;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Outcome;
import io.lumeo.storage.plan.Plan;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The REST routes that expose the served pool's `StorageSystem` to commands and agents in other
/// processes.
///
/// They accept any [Change], including those that read the server's files or set reserved tags, so
/// they require an administrator. A client sends only the ID of a server-created plan, and the
/// driver recomputes that plan before applying it.
final class DriverResources implements ResourceGroup {
  private static final String INVENTORY = SystemResources.SYSTEM + "/inventory";
  private static final String PLANS = SystemResources.SYSTEM + "/plans";

  private final ServedSystems systems;
  private final RemoteDriverService driver;

  DriverResources(ServedSystems systems) {
    this.systems = systems;
    this.driver = new RemoteDriverService(systems);
  }

  @Override
  public List<Route> routes() {
    return Stream.of(
            Route.of("GET", INVENTORY, "returns the driver's inventory", this::inventory)
                .paged()
                .giving(Shape.one(InventoryPage.class)),
            Route.of(
                    "GET",
                    INVENTORY + "/{uuid}",
                    "returns the driver-specific details of a pool or volume",
                    call -> Answer.ok(driver.details(system(call), call.segment("uuid"))))
                .giving(Shape.one(Details.class)),
            Route.of(
                    "GET",
                    INVENTORY + "/{uuid}/unmodified",
                    "lists the ranges of a snapshot that are unchanged since its creation",
                    call -> Answer.ok(driver.unmodified(system(call), call.segment("uuid"))))
                .giving(Shape.one(UnmodifiedExtents.class)),
            Route.of("GET", PLANS, "lists the interrupted plans", this::unfinished)
                .giving(Shape.one(UnfinishedPlans.class)),
            Route.of("POST", PLANS, "plans a change", this::plan)
                .harmless()
                .taking(Shape.one(Change.class))
                .giving(Shape.one(Plan.class)),
            change("apply", "applies a plan", this::apply)
                .asking("verb", "string")
                .asking("reason", "string"),
            change("finish", "resumes an interrupted plan", call -> settle(call, true)),
            change("undo", "rolls back an interrupted plan", call -> settle(call, false)))
        .map(route -> route.needs(Role.ADMINISTRATOR))
        .toList();
  }

  private Route change(String verb, String summary, Route.Action action) {

    return Route.of("POST", PLANS + "/{plan}/" + verb, summary, action)
        .giving(Shape.one(Outcome.class))
        .changingStorage();
  }

  private Answer unfinished(Call call) throws StorageFailure, IOException {
    return Answer.ok(driver.unfinished(system(call)));
  }

  /// A page has all pools, and the next volumes by name.
  private Answer inventory(Call call) throws StorageFailure, IOException {
    return Answer.ok(
        driver.inventory(system(call), call.query("after").orElse(""), Page.limit(call)));
  }

  private Answer plan(Call call) throws StorageFailure, IOException {
    return Answer.ok(driver.plan(system(call), call.body(Change.class)));
  }

  /// The client has already enforced the owner's rules.
  private Answer apply(Call call) throws StorageFailure, IOException {
    var context =
        new ServerContext(
            systems,
            author(call),
            new CallRequester(call, false, Optional.empty()),
            Optional.empty());
    return Answer.ok(
        driver.apply(context, system(call), call.segment("plan"), claim(call, "verb")));
  }

  /// The actor is always the authenticated caller; the reason names the user that it acts for.
  private static Author author(Call call) {
    var caller = CallRequester.author(call.caller());
    return claim(call, "reason")
        .map(reason -> new Author(caller.actor(), caller.source(), "on behalf of " + reason))
        .orElse(caller);
  }

  /// Trusts only the owner, who can write the audit log anyway. Other callers could disguise a
  /// change.
  private static Optional<String> claim(Call call, String name) {
    return call.query(name).filter(_ -> call.caller().via() == Caller.Via.OWNER);
  }

  private Answer settle(Call call, boolean finish) throws StorageFailure, IOException {
    return Answer.ok(
        driver.settle(
            CallRequester.context(systems, call), system(call), call.segment("plan"), finish));
  }

  private static String system(Call call) {
    return call.segment("system");
  }
}
