package io.lumeo.service.server;

import io.lumeo.agent.Installation;
import io.lumeo.agent.change.ChangeRequest;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.service.Activity;
import io.lumeo.service.client.DriverBodies.Details;
import io.lumeo.service.client.DriverBodies.UnfinishedPlans;
import io.lumeo.service.client.DriverBodies.UnmodifiedExtents;
import io.lumeo.service.client.InventoryPage;
import io.lumeo.storage.ForwardingStorageSystem;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.Plan;
import java.io.IOException;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Optional;

/// The server side of `RemoteSystem`: the driver of the served pool, for other processes. It
/// applies only plans that it has made itself. Thread-safe.
public final class RemoteDriverService {

  /// Older plans are evicted and must be recreated.
  private static final int MOST_KEPT = 512;

  private final ServedSystems systems;

  /// By id, oldest first. Guarded by itself.
  private final LinkedHashMap<String, Plan> plans = new LinkedHashMap<>();

  public RemoteDriverService(ServedSystems systems) {
    this.systems = systems;
  }

  /// The driver-specific properties of a pool or volume.
  ///
  /// @throws StorageSystemException if it cannot be read
  /// @throws IOException if the system is not the served pool
  public Details details(String name, String uuid) throws StorageSystemException, IOException {
    return new Details(system(name).details(uuid));
  }

  /// The unmodified extents of a snapshot.
  ///
  /// @throws StorageSystemException if it cannot be read
  /// @throws IOException if the system is not the served pool
  public UnmodifiedExtents unmodified(String name, String uuid) throws StorageSystemException, IOException {
    return new UnmodifiedExtents(system(name).unmodifiedExtents(uuid));
  }

  /// The interrupted plans.
  ///
  /// @throws StorageSystemException if the journal cannot be read
  /// @throws IOException if the system is not the served pool
  public UnfinishedPlans unfinished(String name) throws StorageSystemException, IOException {
    return new UnfinishedPlans(system(name).unfinishedPlans());
  }

  /// A page has all pools, and the next volumes by name.
  ///
  /// @throws StorageSystemException if the pool cannot be read
  /// @throws IOException if the system is not the served pool
  public InventoryPage inventory(String name, String after, int limit)
      throws StorageSystemException, IOException {
    var all = system(name).inventory();

    var page =
        all.volumes().stream()
            .filter(volume -> volume.storedName().compareTo(after) > 0)
            .sorted(Comparator.comparing(Volume::storedName))
            .limit(limit)
            .toList();
    return InventoryPage.of(all, page);
  }

  /// Plans a change and caches the plan.
  ///
  /// @throws StorageSystemException if the change is rejected
  /// @throws IOException if the system is not the served pool
  public Plan plan(String name, Change change) throws StorageSystemException, IOException {
    var plan = system(name).planFromCachedState(change);
    synchronized (plans) {
      plans.put(plan.id(), plan);
      if (plans.size() > MOST_KEPT) {
        plans.pollFirstEntry();
      }
    }
    return plan;
  }

  /// Applies a cached plan. The client has already enforced the owner's rules.
  ///
  /// @throws StorageSystemException if the plan is unknown or stale, or fails
  /// @throws IOException if the audit log cannot be written
  public PlanOutcome apply(ServerContext context, String name, String id, Optional<String> verb)
      throws StorageSystemException, IOException {
    var plan = kept(id);
    var planned =
        new ForwardingStorageSystem(system(name)) {
          @Override
          public Plan planFromCachedState(Change change) {
            return plan;
          }
        };
    var request =
        new ChangeRequest(planned, context.author(), _ -> plan.change())
            .confirmedBy(_ -> {
              context.requester().applying(plan.id());
              context.requester().audited(true);
              return true;
            });
    verb.ifPresent(request::recordedAs);
    try (var progress = context.progress(Activity.STEPS)) {
      return systems.changes().change(request.reportingTo(progress)).outcome().orElseThrow();
    } finally {
      context.changed(planned.name());
    }
  }

  /// Completes or rolls back an interrupted plan. Succeeds if it has ended already.
  ///
  /// @throws StorageSystemException if a step fails
  /// @throws IOException if the audit log cannot be written
  public PlanOutcome settle(ServerContext context, String name, String id, boolean finish)
      throws StorageSystemException, IOException {
    var system = system(name);

    var half = system.unfinishedPlans().stream().filter(one -> one.plan().id().equals(id)).findFirst();
    if (half.isEmpty()) {
      return PlanOutcome.alreadyFinished(id);
    }
    context.requester().audited(true);
    try (var progress = context.progress(Activity.STEPS)) {
      return finish
          ? systems.changes().finish(system, context.author(), half.get(), progress)
          : systems.changes().undo(system, context.author(), half.get(), progress);
    } finally {
      context.changed(system.name());
    }
  }

  private Plan kept(String id) throws StorageSystemException {
    synchronized (plans) {
      var plan = plans.get(id);
      if (plan == null) {
        throw new StorageSystemException.StalePlan(
            "plan %s has expired or predates a server restart; plan again"
                .formatted(HumanFormat.sanitize(id)));
      }
      return plan;
    }
  }

  /// The client has an installation of its own, so it gets the system without this one's.
  private StorageSystem system(String name) throws IOException {
    return Installation.without(systems.served(name).setup().system());
  }
}
