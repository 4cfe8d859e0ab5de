package io.lumeo.host;

import io.lumeo.block.StorageException;
import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.FileSystemInfo;
import io.lumeo.storage.ForwardingMonitoring;
import io.lumeo.storage.ForwardingPlanRecovery;
import io.lumeo.storage.ForwardingStorageSystem;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.PlanRecovery;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.SystemMonitoring;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthCheckResult;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.storage.iostat.IoSample;
import io.lumeo.storage.iostat.IoSource;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanId;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.UnfinishedPlan;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Adds this host's [attachments][Attachment] to a storage system, whose driver knows only blocks.
/// Inventories show their file systems, snapshots freeze them, growth and trims reach them, and
/// changes that would break them are rejected. See `docs/design/attachments.md`.
///
/// It acts in the process that requests a change, which may have more privileges than the pool's
/// server. Thread-safe.
public final class AttachmentAwareStorageSystem extends ForwardingStorageSystem {
  private final AttachmentController attachments;
  private final Optional<Path> poolDirectory;
  private final Supplier<PlanId> planIds;

  /// The volumes, by UUID, that had an NBD or RBD client or a writing attachment in the last
  /// inventory that listed them.
  private final Map<String, Volume> openVolumes = new ConcurrentHashMap<>();

  private volatile boolean isLastPlanLocal;

  /// @param poolDirectory distinguishes one of Lumeo's own pools from its copies, whose volumes
  ///   have the same UUIDs
  public AttachmentAwareStorageSystem(
      StorageSystem driver,
      AttachmentController attachments,
      Optional<Path> poolDirectory,
      Supplier<PlanId> planIds) {
    super(driver);
    this.attachments = attachments;
    this.poolDirectory = poolDirectory;
    this.planIds = planIds;
  }

  /// The system without this layer, for a client that has its own.
  public static StorageSystem driverOf(StorageSystem system) {
    return system instanceof AttachmentAwareStorageSystem layer ? layer.system : system;
  }

  @Override
  public Inventory inventory() throws StorageException {
    return withAttachments(system.inventory());
  }

  @Override
  public Inventory inventory(InventoryScope scope) throws StorageException {
    return withAttachments(system.inventory(scope));
  }

  @Override
  public Inventory basicInventory() throws StorageException {
    return withAttachments(system.basicInventory());
  }

  @Override
  public Inventory lastInventory() throws StorageException {
    return withAttachments(system.lastInventory());
  }

  @Override
  public SystemMonitoring monitoring() {
    return new AttachmentMonitoring();
  }

  /// The checks of an inventory report the states of its mounts.
  private static boolean isShownBy(Inventory inventory, Problem problem) {
    return (problem.code() == ProblemCode.MOUNT_WAITING
            || problem.code() == ProblemCode.MOUNT_FAILED)
        && inventory
            .volume(problem.subjectId())
            .map(Volume::fileSystem)
            .map(FileSystemInfo::problem)
            .isPresent();
  }

  @Override
  public boolean isInUse(String volume) throws StorageException {
    return proxied(volume).isPresent() || system.isInUse(volume);
  }

  private Inventory withAttachments(Inventory inventory) throws StorageException {
    var uuids = inventory.volumes().stream().map(Volume::uuid).collect(Collectors.toSet());
    var attached = attached(it -> uuids.contains(it.volumeUuid()));
    var open = new HashMap<String, Volume>();
    for (var volume : inventory.volumes()) {
      var address = volume.attributes().address();
      if ((volume.open()
              || HolderRequestSender.toWriter(system, volume, VolumeHolder.HostAttachment.class)
                  .isPresent())
          && !volume.readOnly()
          && (address == null ? volume.path() == null : !address.startsWith("/"))) {
        open.put(volume.uuid(), volume);
      }
    }
    openVolumes.putAll(open);
    openVolumes
        .keySet()
        .removeIf(
            uuid -> !open.containsKey(uuid) && (inventory.isComplete() || uuids.contains(uuid)));
    var serverProblems = new HashMap<Path, Optional<String>>();
    return attached.isEmpty()
        ? inventory
        : inventory.withVolumes(
            inventory.volumes().stream()
                .map(volume -> withAttachment(volume, attached.get(volume.uuid()), serverProblems))
                .toList());
  }

  /// @param serverProblems by socket, so that each server is asked once
  private static Volume withAttachment(
      Volume volume,
      @Nullable AttachmentStatus status,
      Map<Path, Optional<String>> serverProblems) {
    if (status == null) {
      return volume;
    }
    var fileSystem = status.fileSystem();
    if (fileSystem == null) {
      return status.attachment().isOwnDevice() ? volume : volume.openedWith(volume.fileSystem());
    }
    var uuid = volume.fileSystem() == null ? null : volume.fileSystem().uuid();
    if (uuid != null) {
      fileSystem = fileSystem.withUuid(uuid);
    }
    // A volume with a holder counts as open even without its server, but then has no address.
    boolean isServed = volume.open() && volume.attributes().address() != null;
    var source = status.attachment().source();
    var waiting =
        isServed || fileSystem.problem() != null || !source.isSocketAccessible()
            ? Optional.<String>empty()
            : serverProblems.computeIfAbsent(
                source.socket().orElseThrow(), _ -> source.serverProblem());
    if (waiting.isPresent()) {
      fileSystem = fileSystem.withState(FileSystemInfo.MountState.WAITING, waiting.get());
    }
    return volume.openedWith(fileSystem);
  }

  // --- changes

  @Override
  public Plan plan(Change change) throws StorageException {
    return guardedPlan(change, system::plan);
  }

  @Override
  public Plan planFromCachedState(Change change) throws StorageException {
    return guardedPlan(change, system::planFromCachedState);
  }

  @Override
  public Plan preview(Change change) throws StorageException {
    var executor = fileSystemExecutor(change);
    return executor.isPresent() && change instanceof Change.ExtendVolume extend
        ? executor.get().planExtension(extend, system::preview)
        : system.preview(change);
  }

  private Plan guardedPlan(Change change, FileSystemChangeExecutor.Planner driver)
      throws StorageException {
    guard().check(change);
    var executor = fileSystemExecutor(change);
    var plan =
        executor.isPresent() ? executor.get().plan(change, driver, planIds) : driver.plan(change);
    isLastPlanLocal = executor.isPresent() && !(plan.change() instanceof Change.ExtendVolume);
    return guard().checkContent(freezer().markUnfreezable(plan, driver));
  }

  @Override
  public boolean recordsChanges() {
    return !isLastPlanLocal && system.recordsChanges();
  }

  @Override
  public PlanOutcome apply(Plan plan, ProgressMonitor progress) throws StorageException {
    guard().check(plan.change()); // the confirmation may have taken a while
    var executor = fileSystemExecutor(plan.change());
    return executor.isPresent()
        ? executor.get().apply(plan, progress)
        : freezer().apply(plan, progress);
  }

  @Override
  public PlanRecovery recovery() {
    return new ForwardingPlanRecovery(system) {
      @Override
      public PlanOutcome resume(UnfinishedPlan plan, ProgressMonitor progress)
          throws StorageException {
        guard().check(plan.plan().change());
        return system.recovery().resume(plan, progress);
      }
    };
  }

  private AttachedVolumeGuard guard() {
    return new AttachedVolumeGuard(system, this::proxied);
  }

  private SnapshotFreezer freezer() {
    return new SnapshotFreezer(system, attachments, this::proxied, openVolumes);
  }

  /// Empty unless the change concerns the device or the mounted file system of an attachment.
  private Optional<FileSystemChangeExecutor> fileSystemExecutor(Change change)
      throws StorageException {
    Optional<AttachmentStatus> status =
        switch (change) {
          case Change.ExtendVolume _ -> proxied(change.subject());
          case Change.GrowFileSystem _, Change.Trim _ ->
              proxied(change.subject()).filter(it -> it.fileSystem() != null);
          default -> Optional.empty();
        };
    return status.map(it -> new FileSystemChangeExecutor(system, attachments, it));
  }

  /// Finds the attachments that the driver cannot see.
  @FunctionalInterface
  interface Lookup {
    /// Returns the attachments of the selected UUIDs, in the order of their UUIDs.
    Collection<AttachmentStatus> find(Predicate<String> uuids) throws StorageException;
  }

  private Optional<AttachmentStatus> proxied(String uuid) throws StorageException {
    return proxied(uuid::equals).stream().findFirst();
  }

  /// A logical volume is a device of the kernel, so LVM protects, freezes and grows it itself.
  private Collection<AttachmentStatus> proxied(Predicate<String> uuids) throws StorageException {
    return attached(it -> uuids.test(it.volumeUuid()) && !it.isOwnDevice()).values();
  }

  private Map<String, AttachmentStatus> attached(Predicate<Attachment> selected)
      throws StorageException {
    try {
      var byId = new TreeMap<String, AttachmentStatus>();
      attachments
          .list(selected.and(this::isOfThisSystem))
          .forEach(status -> byId.put(status.attachment().volumeUuid(), status));
      return byId;
    } catch (IOException e) {
      throw StorageException.withContext("determine which volumes are mounted", e);
    }
  }

  private boolean isOfThisSystem(Attachment attachment) {
    return poolDirectory.map(attachment::belongsTo).orElse(true);
  }

  /// Adds the problems and the I/O of the attachments.
  private final class AttachmentMonitoring extends ForwardingMonitoring {
    AttachmentMonitoring() {
      super(system);
    }

    @Override
    public HealthCheckResult diagnose(Function<Inventory, RemedyAdvisor> advisors)
        throws StorageException {
      var result = system.monitoring().diagnose(advisors);
      var inventory = withAttachments(result.inventory());
      var uuids = inventory.volumes().stream().map(Volume::uuid).collect(Collectors.toSet());
      var problems = new ArrayList<>(result.problems());
      try {
        new AttachmentHealthCheck(attachments)
            .problems(it -> uuids.contains(it.volumeUuid()) && isOfThisSystem(it)).stream()
                .filter(problem -> !isShownBy(inventory, problem))
                .forEach(problems::add);
      } catch (IOException e) {
        throw StorageException.withContext("check the attached volumes", e);
      }
      return new HealthCheckResult(inventory, problems, result.exemptions());
    }

    /// Adds the kernel's counters for attached volumes whose system counts no I/O. Those of a
    /// volume that is its own device are read by the agent, on any host.
    @Override
    public IoSample ioCounters(Inventory seen) throws StorageException {
      var own = system.monitoring().ioCounters(seen);
      var counted = own.sources().stream().map(IoSource::uuid).collect(Collectors.toSet());
      var sources = new ArrayList<IoSource>();
      var uncounted =
          seen.volumes().stream()
              .map(Volume::uuid)
              .filter(uuid -> !counted.contains(uuid))
              .collect(Collectors.toSet());

      try {
        for (var status :
            attached(it -> uncounted.contains(it.volumeUuid()) && !it.source().isDevice())
                .values()) {
          KernelIoCounterReader.SYSTEM
              .read(status.device())
              .ifPresent(
                  io -> sources.add(IoSource.ofVolume(status.attachment().volumeUuid(), io)));
        }
      } catch (IOException e) {
        throw StorageException.from("read the I/O counters of attached volumes", e);
      }
      return own.plus(IoSample.of(sources));
    }
  }
}
