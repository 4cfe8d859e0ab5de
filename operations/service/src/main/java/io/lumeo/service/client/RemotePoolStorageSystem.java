package io.lumeo.service.client;

import static io.lumeo.service.client.PoolServerClient.SYSTEM;
import static io.lumeo.service.client.PoolServerClient.encode;

import io.lumeo.block.StorageException;
import io.lumeo.changes.ChangeAuthor;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.PlanRecovery;
import io.lumeo.storage.Pool;
import io.lumeo.storage.ScrubAccess;
import io.lumeo.storage.SpaceAccounting;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.SystemMonitoring;
import io.lumeo.storage.VolumeDataAccess;
import io.lumeo.storage.content.CloneBasedInspector;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.ChangeAuditContext;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanOutcome;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;

/// The [StorageSystem] for a running server's pool: management over HTTP, data over NBD. The server
/// plans, applies and audits each change. Inspections run in this process, which may be root while
/// the server is not.
///
/// @param name the caller's name for the system; the server may use another
record RemotePoolStorageSystem(
    String name, PoolServerClient server, Function<StorageSystem, CloneBasedInspector> inspections)
    implements StorageSystem {
  static final String PLANS = SYSTEM + "/plans";

  /// The maximum number of reads of a pool that changes between pages.
  private static final int MAX_READ_ATTEMPTS = 5;

  /// This many characters fit in a request line in any encoding.
  private static final int MAX_REASON_LENGTH = 600;

  @Override
  public SystemMonitoring monitoring() {
    return new RemotePoolMonitoring(this, server);
  }

  @Override
  public SpaceAccounting space() {
    return new RemotePoolSpaceAccounting(this, server);
  }

  @Override
  public VolumeDataAccess data() {
    return new RemotePoolDataAccess(this, server, () -> inspections.apply(this));
  }

  @Override
  public ScrubAccess scrub() {
    return new RemotePoolScrubAccess(server);
  }

  @Override
  public PlanRecovery recovery() {
    return new RemotePoolPlanRecovery(this, () -> inspections.apply(this));
  }

  @Override
  public Inventory inventory() throws StorageException {
    return inventory("");
  }

  /// The server resolves the names.
  @Override
  public Inventory inventory(InventoryScope scope) throws StorageException {
    return readPages(page -> server.post(SYSTEM + "/lookup" + page, scope, InventoryPage.class));
  }

  @Override
  public Inventory lastInventory() throws StorageException {
    return inventory("&polled=true");
  }

  private Inventory inventory(String options) throws StorageException {
    return readPages(
        page -> server.get(SYSTEM + "/inventory" + page + options, InventoryPage.class));
  }

  /// Requests the page of an inventory that a query string selects.
  @FunctionalInterface
  private interface PageRequest {
    InventoryPage send(String query) throws StorageException;
  }

  /// The result is consistent unless the pool changes continuously; then each volume is
  /// individually correct.
  private Inventory readPages(PageRequest request) throws StorageException {
    for (int attempt = 1; ; attempt++) {
      var page = request.send(pageAfter(""));
      var first = page.system();
      var volumes = new ArrayList<>(page.volumes());
      while (page.rows().size() == PoolServerClient.PAGE_SIZE) {
        page = request.send(pageAfter(volumes.getLast().storedName()));
        volumes.addAll(page.volumes());
      }
      var last = page.system();
      if (sequences(first).equals(sequences(last)) || attempt == MAX_READ_ATTEMPTS) {
        return new Inventory(
            name,
            first.takenAt(),
            last.pools(),
            volumes,
            last.devices(),
            last.warnings(),
            last.isStale(),
            last.totals());
      }
    }
  }

  private static String pageAfter(String name) {
    return "?limit=" + PoolServerClient.PAGE_SIZE + "&after=" + encode(name);
  }

  private static List<Long> sequences(Inventory inventory) {
    return inventory.pools().stream().map(Pool::sequence).toList();
  }

  @Override
  public Plan plan(Change change) throws StorageException {
    return server.post(PLANS, change, Plan.class).withSystem(name);
  }

  /// The server plans from its cached inventory, so this is fast.
  @Override
  public Plan preview(Change change) throws StorageException {
    return plan(change);
  }

  @Override
  public PlanOutcome apply(Plan plan, ProgressMonitor progress) throws StorageException {
    return run(plan, "apply" + ChangeAuditContext.current().map(this::query).orElse(""), progress);
  }

  /// The server records a person as the actor. It records anything else, such as a policy, in the
  /// reason, since its own agent did not run that.
  private String query(ChangeAuditContext purpose) {
    var actor = purpose.actor();
    boolean sendsActor = ChangeAuthor.isLocalUser(actor);
    var reason = sendsActor || actor.isEmpty() ? purpose.reason() : actor + ": " + purpose.reason();
    return "?reason="
        + encode(reason.substring(0, Math.min(reason.length(), MAX_REASON_LENGTH)))
        + (purpose.verb().isEmpty() ? "" : "&verb=" + encode(purpose.verb()))
        + (sendsActor ? "&actor=" + encode(actor) : "");
  }

  /// Sends only the plan's ID: the server executes only plans that it created.
  PlanOutcome run(Plan plan, String verb, ProgressMonitor progress) throws StorageException {
    var description = plan.steps().stream().map(Plan.Step::title).collect(Collectors.joining(", "));
    var path = PLANS + "/" + encode(plan.id()) + "/" + verb;
    return server.postWithProgress(path, null, PlanOutcome.class, description, progress);
  }
}
