package io.lumeo.service.server;

import io.lumeo.agent.InstallationId;
import io.lumeo.block.StorageException;
import io.lumeo.changes.ChangeRequest;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.host.AttachmentAwareStorageSystem;
import io.lumeo.service.ProgressActivity;
import io.lumeo.service.client.InventoryPage;
import io.lumeo.service.client.RemoteDriverMessages;
import io.lumeo.service.client.RemoteDriverMessages.DriverDetails;
import io.lumeo.service.client.RemoteDriverMessages.UnfinishedPlans;
import io.lumeo.service.client.RemoteDriverMessages.UnmodifiedExtents;
import io.lumeo.storage.ForwardingStorageSystem;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.ChecksumStatus;
import io.lumeo.storage.content.DataRepair;
import io.lumeo.storage.content.MappedRange;
import io.lumeo.storage.content.VerifiedStep;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.iostat.JobIoMeter;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanOutcome;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Objects;
import java.util.Optional;

/// The server side of `RemotePoolStorageSystem`: the driver of the served pool, for other
/// processes. It applies only plans that it has made itself. Thread-safe.
public final class RemoteDriverService {

  /// Older plans are evicted and must be recreated.
  private static final int MAX_CACHED_PLANS = 512;

  /// The part of a volume whose mappings fit in one response.
  private static final long MAPPING_PAGE_BYTES = 2L << 30;

  private final StorageSystemRegistry systems;

  /// By id, oldest first. Guarded by itself.
  private final LinkedHashMap<String, Plan> plans = new LinkedHashMap<>();

  public RemoteDriverService(StorageSystemRegistry systems) {
    this.systems = systems;
  }

  /// The driver-specific properties of a pool or volume.
  ///
  /// @throws IOException if the system is not the served pool
  public DriverDetails details(String name, String uuid) throws IOException {
    return new DriverDetails(system(name).monitoring().details(uuid));
  }

  /// The unmodified extents of a snapshot.
  ///
  /// @throws IOException if the system is not the served pool
  public UnmodifiedExtents unmodified(String name, String uuid) throws IOException {
    return new UnmodifiedExtents(system(name).data().unmodifiedExtents(uuid));
  }

  /// The digest of the checksums that the pool has for ranges of a volume.
  ///
  /// @throws IOException if the system is not the served pool
  public RemoteDriverMessages.RecordedDigest recordedDigest(
      String name, String uuid, RemoteDriverMessages.RecordedDigestRequest request)
      throws IOException {
    return new RemoteDriverMessages.RecordedDigest(
        system(name).data().recordedDigest(uuid, request.ranges()).orElse(null));
  }

  /// The first mappings in a range of a volume.
  ///
  /// @throws IOException if the system is not the served pool
  public RemoteDriverMessages.MappingPage mappings(String name, String uuid, VolumeRange range)
      throws IOException {
    var page = new VolumeRange(range.offset(), Math.min(range.lengthBytes(), MAPPING_PAGE_BYTES));
    var mappings = new ArrayList<MappedRange>();
    system(name).scrub().mappings(uuid, page, mappings::add);
    return new RemoteDriverMessages.MappingPage(mappings, page.equals(range) ? null : page.end());
  }

  /// The checksums of a volume's data on the disk. The reading counts as a scrub of the pool.
  ///
  /// @throws IOException if the system is not the served pool
  public RemoteDriverMessages.ChecksumList checksums(
      String name, String uuid, RemoteDriverMessages.ChecksumRequest request) throws IOException {
    return new RemoteDriverMessages.ChecksumList(
        scrubMeter(name)
            .meter(system(name))
            .scrub()
            .checksums(uuid, request.ranges(), request.unitBytes()));
  }

  /// Verifies a part of the pool's data. The reading counts as a scrub of the pool.
  ///
  /// @throws IOException if the system is not the served pool
  public VerifiedStep verify(String name, String uuid, RemoteDriverMessages.VerifyRequest request)
      throws IOException {
    return scrubMeter(name)
        .meter(system(name))
        .scrub()
        .verify(uuid, request.offset(), request.maxBytes());
  }

  /// Records that the pool's data has been compared with its backups.
  ///
  /// @throws IOException if the system is not the served pool
  public ChecksumStatus confirmChecksums(String name, String uuid) throws IOException {
    system(name).scrub().confirmChecksums(uuid);
    return Objects.requireNonNull(
        system(name).inventory(InventoryScope.POOLS).pools().getFirst().checksums());
  }

  /// Rewrites damaged sectors of a volume.
  ///
  /// @throws IOException if the system is not the served pool
  public RemoteDriverMessages.DataRepairResult repair(String name, String uuid, DataRepair repair)
      throws IOException {
    return new RemoteDriverMessages.DataRepairResult(system(name).scrub().repair(uuid, repair));
  }

  /// The interrupted plans.
  ///
  /// @throws IOException if the system is not the served pool
  public UnfinishedPlans unfinished(String name) throws IOException {
    return new UnfinishedPlans(system(name).recovery().unfinishedPlans());
  }

  /// Returns one page of a system's inventory. A page has all pools, and the next volumes by name.
  ///
  /// @param isPolled whether the agent's last poll may answer
  /// @throws IOException if the system is not the served pool
  public InventoryPage inventory(String name, String after, int limit, boolean isPolled)
      throws IOException {
    return page(isPolled ? lastInventory(name) : system(name).inventory(), after, limit);
  }

  /// Returns one page of the inventory of a scope.
  ///
  /// @throws IOException if the pool cannot be read, or the system is not the served pool
  public InventoryPage lookUp(String name, InventoryScope scope, String after, int limit)
      throws IOException {
    return page(system(name).inventory(scope), after, limit);
  }

  private static InventoryPage page(Inventory all, String after, int limit) {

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
  /// @throws IOException if the system is not the served pool
  public Plan plan(String name, Change change) throws IOException {
    var plan = system(name).planFromCachedState(change);
    synchronized (plans) {
      plans.put(plan.id(), plan);
      if (plans.size() > MAX_CACHED_PLANS) {
        plans.pollFirstEntry();
      }
    }
    return plan;
  }

  /// Applies a cached plan. The client has already enforced the owner's rules.
  ///
  /// @throws StorageException if the plan is unknown or stale, or fails
  public PlanOutcome apply(
      ServerServiceContext context, String name, String id, Optional<String> verb)
      throws IOException {
    var plan = cachedPlan(id);
    var planned =
        new ForwardingStorageSystem(system(name)) {
          @Override
          public Plan planFromCachedState(Change change) {
            return plan;
          }
        };
    var request =
        new ChangeRequest(planned, context.author(), _ -> plan.change())
            .within(InventoryScope.existing(plan.change()))
            .confirmedBy(_ -> {
              context.requester().onApply(plan.id());
              context.requester().setAudited(true);
              return true;
            });
    verb.ifPresent(request::recordedAs);
    try (var progress = context.progress(ProgressActivity.STEPS)) {
      return systems.changes().change(request.reportingTo(progress)).outcome().orElseThrow();
    } finally {
      context.refresh(planned.name());
    }
  }

  /// Completes or rolls back an interrupted plan. Succeeds if it has ended already.
  public PlanOutcome recover(ServerServiceContext context, String name, String id, boolean finish)
      throws IOException {
    var system = system(name);

    var unfinished =
        system.recovery().unfinishedPlans().stream()
            .filter(one -> one.plan().id().equals(id))
            .findFirst();
    if (unfinished.isEmpty()) {
      return PlanOutcome.alreadyFinished(id);
    }
    context.requester().setAudited(true);
    try (var progress = context.progress(ProgressActivity.STEPS)) {
      return finish
          ? systems.changes().finish(system, context.author(), unfinished.get(), progress)
          : systems.changes().undo(system, context.author(), unfinished.get(), progress);
    } finally {
      context.refresh(system.name());
    }
  }

  /// Its subject differs from that of this server's own scrubs, which may run at the same time.
  private JobIoMeter scrubMeter(String name) throws IOException {
    var pool = lastInventory(name).pools().getFirst();
    return JobIoMeter.shared(pool.uuid(), "scrub", pool.name() + " (command)");
  }

  private Inventory lastInventory(String name) throws IOException {
    var polled = systems.served(name).cachedInventory();
    return polled.isPresent() ? polled.get() : system(name).inventory();
  }

  private Plan cachedPlan(String id) throws StorageException {
    synchronized (plans) {
      var plan = plans.get(id);
      if (plan == null) {
        throw new StorageException.StalePlan(
            "plan %s has expired or predates a server restart; plan again"
                .formatted(HumanFormat.sanitize(id)));
      }
      return plan;
    }
  }

  /// The client is a separate installation, so the system is not scoped to this one. It also
  /// freezes and grows file systems itself.
  private StorageSystem system(String name) throws IOException {
    return AttachmentAwareStorageSystem.driverOf(
        InstallationId.unscoped(systems.served(name).setup().system()));
  }
}
