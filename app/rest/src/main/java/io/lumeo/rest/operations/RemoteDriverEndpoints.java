package io.lumeo.rest.operations;

import io.lumeo.block.StorageException;
import io.lumeo.changes.ChangeAuthor;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.CallerIdentity;
import io.lumeo.http.HttpBodyType;
import io.lumeo.http.RequestContext;
import io.lumeo.http.UserRole;
import io.lumeo.rest.EndpointGroup;
import io.lumeo.rest.Paginator;
import io.lumeo.service.client.InventoryPage;
import io.lumeo.service.client.RemoteDriverMessages;
import io.lumeo.service.client.RemoteDriverMessages.DriverDetails;
import io.lumeo.service.client.RemoteDriverMessages.UnfinishedPlans;
import io.lumeo.service.client.RemoteDriverMessages.UnmodifiedExtents;
import io.lumeo.service.server.RemoteDriverService;
import io.lumeo.service.server.ServerServiceContext;
import io.lumeo.service.server.StorageSystemRegistry;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.content.ChecksumStatus;
import io.lumeo.storage.content.DataRepair;
import io.lumeo.storage.content.VerifiedStep;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanOutcome;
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
final class RemoteDriverEndpoints implements EndpointGroup {
  private static final String INVENTORY = StorageSystemEndpoints.SYSTEM + "/inventory";
  private static final String PLANS = StorageSystemEndpoints.SYSTEM + "/plans";

  private final StorageSystemRegistry systems;
  private final RemoteDriverService driver;

  RemoteDriverEndpoints(StorageSystemRegistry systems) {
    this.systems = systems;
    this.driver = new RemoteDriverService(systems);
  }

  @Override
  public List<ApiRoute> routes() {
    return Stream.of(
            ApiRoute.of(
                    "GET",
                    INVENTORY,
                    "returns the pools and volumes that the storage driver reports",
                    this::inventory)
                .queryParam("polled", "boolean")
                .paged()
                .produces(HttpBodyType.one(InventoryPage.class)),
            ApiRoute.of(
                    "POST",
                    StorageSystemEndpoints.SYSTEM + "/lookup",
                    "returns the part of the inventory that some names refer to",
                    this::lookUp)
                .readOnly()
                .paged()
                .consumes(HttpBodyType.one(InventoryScope.class))
                .produces(HttpBodyType.one(InventoryPage.class)),
            ApiRoute.of(
                    "GET",
                    INVENTORY + "/{uuid}",
                    "returns the driver-specific details of a pool or volume",
                    call -> ApiResponse.ok(driver.details(system(call), call.pathParam("uuid"))))
                .produces(HttpBodyType.one(DriverDetails.class)),
            ApiRoute.of(
                    "GET",
                    INVENTORY + "/{uuid}/unmodified",
                    "lists the ranges of a snapshot that are unchanged since its creation",
                    call -> ApiResponse.ok(driver.unmodified(system(call), call.pathParam("uuid"))))
                .produces(HttpBodyType.one(UnmodifiedExtents.class)),
            ApiRoute.of(
                    "POST",
                    INVENTORY + "/{uuid}/digest",
                    "returns a digest of the checksums that the pool has for ranges of a volume",
                    call ->
                        ApiResponse.ok(
                            driver.recordedDigest(
                                system(call),
                                call.pathParam("uuid"),
                                call.body(RemoteDriverMessages.RecordedDigestRequest.class))))
                .readOnly()
                .consumes(HttpBodyType.one(RemoteDriverMessages.RecordedDigestRequest.class))
                .produces(HttpBodyType.one(RemoteDriverMessages.RecordedDigest.class)),
            ApiRoute.of(
                    "POST",
                    INVENTORY + "/{uuid}/mappings",
                    "lists where the pool stores a range of a volume",
                    call ->
                        ApiResponse.ok(
                            driver.mappings(
                                system(call),
                                call.pathParam("uuid"),
                                call.body(VolumeRange.class))))
                .readOnly()
                .consumes(HttpBodyType.one(VolumeRange.class))
                .produces(HttpBodyType.one(RemoteDriverMessages.MappingPage.class)),
            ApiRoute.of(
                    "POST",
                    INVENTORY + "/{uuid}/checksums",
                    "reads ranges of a volume from the disk and returns their checksums",
                    call ->
                        ApiResponse.ok(
                            driver.checksums(
                                system(call),
                                call.pathParam("uuid"),
                                call.body(RemoteDriverMessages.ChecksumRequest.class))))
                .readOnly()
                .withDeadline(ApiRoute.LONG_DEADLINE)
                .consumes(HttpBodyType.one(RemoteDriverMessages.ChecksumRequest.class))
                .produces(HttpBodyType.one(RemoteDriverMessages.ChecksumList.class)),
            ApiRoute.of(
                    "POST",
                    INVENTORY + "/{uuid}/verify",
                    "verifies a part of a pool's data against its checksums",
                    call ->
                        ApiResponse.ok(
                            driver.verify(
                                system(call),
                                call.pathParam("uuid"),
                                call.body(RemoteDriverMessages.VerifyRequest.class))))
                .readOnly()
                .withDeadline(ApiRoute.LONG_DEADLINE)
                .consumes(HttpBodyType.one(RemoteDriverMessages.VerifyRequest.class))
                .produces(HttpBodyType.one(VerifiedStep.class)),
            ApiRoute.of(
                    "POST",
                    INVENTORY + "/{uuid}/confirm",
                    "records that a pool's data has been compared with its backups",
                    call ->
                        ApiResponse.ok(
                            driver.confirmChecksums(system(call), call.pathParam("uuid"))))
                .produces(HttpBodyType.one(ChecksumStatus.class)),
            ApiRoute.of(
                    "POST",
                    INVENTORY + "/{uuid}/repair",
                    "rewrites damaged sectors for all volumes that share them",
                    call ->
                        ApiResponse.ok(
                            driver.repair(
                                system(call), call.pathParam("uuid"), call.body(DataRepair.class))))
                .consumes(HttpBodyType.one(DataRepair.class))
                .produces(HttpBodyType.one(RemoteDriverMessages.DataRepairResult.class)),
            ApiRoute.of("GET", PLANS, "lists the interrupted plans", this::unfinished)
                .produces(HttpBodyType.one(UnfinishedPlans.class)),
            ApiRoute.of(
                    "POST", PLANS, "creates a plan for a change without applying it", this::plan)
                .readOnly()
                .consumes(HttpBodyType.one(Change.class))
                .produces(HttpBodyType.one(Plan.class)),
            change("apply", "applies a plan", this::apply)
                .queryParam("verb", "string")
                .queryParam("reason", "string")
                .queryParam("actor", "string"),
            change("finish", "resumes an interrupted plan", call -> recover(call, true)),
            change("undo", "rolls back an interrupted plan", call -> recover(call, false)))
        .map(route -> route.requireRole(UserRole.ADMINISTRATOR))
        .toList();
  }

  private ApiRoute change(String verb, String summary, ApiRoute.RouteHandler action) {

    return ApiRoute.of("POST", PLANS + "/{plan}/" + verb, summary, action)
        .produces(HttpBodyType.one(PlanOutcome.class))
        .storageChange();
  }

  private ApiResponse unfinished(RequestContext call) throws IOException {
    return ApiResponse.ok(driver.unfinished(system(call)));
  }

  /// A page has all pools, and the next volumes by name.
  private ApiResponse inventory(RequestContext call) throws IOException {
    return ApiResponse.ok(
        driver.inventory(
            system(call),
            call.query("after").orElse(""),
            Paginator.limit(call),
            call.flag("polled")));
  }

  private ApiResponse lookUp(RequestContext call) throws IOException {
    return ApiResponse.ok(
        driver.lookUp(
            system(call),
            call.body(InventoryScope.class),
            call.query("after").orElse(""),
            Paginator.limit(call)));
  }

  private ApiResponse plan(RequestContext call) throws IOException {
    var change = call.body(Change.class);
    if (change instanceof Change.CreateVolume volume
        && volume.externalOrigin() != null
        && call.caller().via() != CallerIdentity.AuthMethod.OWNER) {
      throw new StorageException.Denied(
          "only the pool's owner can plan a volume with an external origin; use its token");
    }
    return ApiResponse.ok(driver.plan(system(call), change));
  }

  /// The client has already enforced the owner's rules.
  private ApiResponse apply(RequestContext call) throws IOException {
    var context =
        new ServerServiceContext(
            systems,
            author(call),
            new HttpUserInteraction(call, false, Optional.empty()),
            Optional.empty());
    return ApiResponse.ok(
        driver.apply(context, system(call), call.pathParam("plan"), ownerParameter(call, "verb")));
  }

  /// The actor is the authenticated caller, or the local user whose command has read the owner's
  /// token, such as root.
  private static ChangeAuthor author(RequestContext call) {
    var caller = HttpUserInteraction.author(call.caller());
    var user = ownerParameter(call, "actor").filter(ChangeAuthor::isLocalUser);
    return ownerParameter(call, "reason")
        .map(reason ->
            user.isPresent()
                ? new ChangeAuthor(user.get(), caller.source(), reason)
                : new ChangeAuthor(caller.actor(), caller.source(), "on behalf of " + reason))
        .orElse(caller);
  }

  /// Trusts only the owner, who can write the audit log anyway. Other callers could disguise a
  /// change.
  private static Optional<String> ownerParameter(RequestContext call, String name) {
    return call.query(name).filter(_ -> call.caller().via() == CallerIdentity.AuthMethod.OWNER);
  }

  private ApiResponse recover(RequestContext call, boolean finish) throws IOException {
    return ApiResponse.ok(
        driver.recover(
            HttpUserInteraction.context(systems, call),
            system(call),
            call.pathParam("plan"),
            finish));
  }

  private static String system(RequestContext call) {
    return call.pathParam("system");
  }
}
