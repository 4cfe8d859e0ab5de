package io.lumeo.cluster.driver;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.RetryWindow;
import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.PlanRecovery;
import io.lumeo.storage.SpaceAccounting;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.SystemMonitoring;
import io.lumeo.storage.VolumeDataAccess;
import io.lumeo.storage.content.CloneBasedInspector;
import io.lumeo.storage.content.VolumeFileSystemInspector;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanId;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.PoolLockManager;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The [StorageSystem] implementation for a cluster. Thread-safe.
///
/// Without a quorum, inventories come from any master and are [marked as stale][Inventory#isStale];
/// plans never use stale data.
final class ClusterStorageSystem implements StorageSystem {
  private final String name;
  private final MasterConnection masters;
  private final ClusterScanner scanner;
  private final ClusterVolumeDataAccessor content;
  private final ClusterChangeExecutor changes;
  private final @Nullable VolumeFileSystemInspector host;
  private final Path state;
  private final InstantSource clock;

  /// @param host inspects volumes; null if inspection is unsupported
  /// @param state the directory for inspection locks
  ClusterStorageSystem(
      String name,
      Path credentials,
      @Nullable VolumeFileSystemInspector host,
      Path state,
      InstantSource clock) {
    this.name = name;
    this.masters = new MasterConnection(credentials);
    this.scanner = new ClusterScanner(name, credentials, masters, clock);
    this.content = new ClusterVolumeDataAccessor(masters);
    this.changes = new ClusterChangeExecutor(name, masters, content);
    this.host = host;
    this.state = state;
    this.clock = clock;
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public <T> Optional<T> extension(Class<T> type) {
    return Optional.of(new ClusterAdmin(masters)).filter(type::isInstance).map(type::cast);
  }

  @Override
  public SystemMonitoring monitoring() {
    return new ClusterMonitoring(masters, scanner);
  }

  @Override
  public SpaceAccounting space() {
    return new ClusterSpaceAccounting(masters);
  }

  @Override
  public VolumeDataAccess data() {
    return new ClusterDataAccess(masters, content, this::inspections, host != null);
  }

  @Override
  public PlanRecovery recovery() {
    return new ClusterPlanRecovery(this, this::inspections);
  }

  @Override
  public Inventory inventory() throws StorageException {
    return scanner.scan().inventory();
  }

  /// Also false while the masters are unreachable, since each request would block.
  @Override
  public boolean isInventoryCheap() {
    return scanner.isCheap();
  }

  /// Also true without a leader, because only the leader reports the pause.
  @Override
  public boolean isExpiryPaused() throws StorageException {
    var status = masters.status();
    return status.stale()
        || status.problems().stream().anyMatch(it -> it.code() == ProblemCode.EXPIRY_PAUSED);
  }

  private CloneBasedInspector inspections() {
    var inspector = Objects.requireNonNullElse(host, VolumeFileSystemInspector.NONE);
    return new CloneBasedInspector(
        this,
        (inspection, clone, request, progress) ->
            content.serve(
                clone, address -> inspector.inspect(inspection, address, request, progress)),
        inspector::removeLeftover,
        new PoolLockManager(state.resolve("locks").resolve(name)),
        this::newPlanId);
  }

  private PlanId newPlanId() {
    return PlanId.generate(clock.instant(), new SecureRandom());
  }

  /// Retries briefly, because the release of a holder that has just exited takes a moment.
  @Override
  public Plan plan(Change change) throws StorageException {
    var retries = new RetryWindow(Duration.ofSeconds(2), Duration.ofMillis(100));
    while (true) {
      try {
        return changes.plan(change, newPlanId());
      } catch (StorageException.Busy inUse) {
        if (change.disruptedVolumes().isEmpty() || !retries.awaitNextAttempt()) {
          throw inUse;
        }
      }
    }
  }

  @Override
  public Plan preview(Change change) throws StorageException {
    var scan = scanner.lastScan().orElse(null);
    if (scan == null) {
      return StorageSystem.super.preview(change);
    }
    var pool = scan.inventory().pools().getFirst();
    return new ClusterPlanner(
            pool.uuid(), new ClusterPlanBuilder(newPlanId(), pool.sequence(), scan.catalog()))
        .plan(change)
        .plan(name, change, pool.uuid());
  }

  @Override
  public PlanOutcome apply(Plan plan, ProgressMonitor progress) throws StorageException {
    return changes.apply(plan, progress);
  }
}
