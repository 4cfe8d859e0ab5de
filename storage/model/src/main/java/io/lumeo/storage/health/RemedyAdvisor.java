package io.lumeo.storage.health;

import io.lumeo.block.StorageException;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.BackingFile;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.ReclaimableSnapshotSpace;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Recommends remedies for health checks and alerts. Each change is planned first: an accepted
/// change becomes a command, a rejected one becomes an explanation, and one with nothing to do is
/// omitted.
///
/// Read-only. Thread-safe if its planner is.
public final class RemedyAdvisor {
  /// An extension adds at least a fifth of the current size.
  private static final int STEP_DIVISOR = 5;

  /// An extension brings usage this far below its limit, so that the alert resolves.
  private static final double HEADROOM = 0.05;

  /// The size granularity of pools that are not in a volume group.
  private static final long DEFAULT_UNIT_BYTES = 1 << 20;

  private final Inventory inventory;
  private final PlanFunction planner;
  private final List<String> options;
  private final Map<String, ReclaimableSnapshotSpace> spaces;
  private final HostShell shell;
  private final Map<ProblemCode, Double> limits;

  /// Plans a change, as [io.lumeo.storage.StorageSystem#preview] does.
  @FunctionalInterface
  public interface PlanFunction {
    /// Plans the change without applying it.
    Plan plan(Change change) throws StorageException;
  }

  /// Creates an advisor for one inventory of one system.
  ///
  /// @param options the command-line options that select the system, `--system` or `--dir` first
  public RemedyAdvisor(Inventory inventory, PlanFunction planner, List<String> options) {
    this(inventory, planner, options, Map.of(), HostShell.LOCAL, Map.of());
  }

  private RemedyAdvisor(
      Inventory inventory,
      PlanFunction planner,
      List<String> options,
      Map<String, ReclaimableSnapshotSpace> spaces,
      HostShell shell,
      Map<ProblemCode, Double> limits) {
    this.limits = limits;
    this.shell = shell;
    this.spaces = spaces;
    this.inventory = inventory;
    this.planner = planner;
    this.options = List.copyOf(options);
  }

  /// A copy that also recommends deleting the snapshot that frees the most space.
  ///
  /// @param counted the exclusive space of snapshots, by UUID
  public RemedyAdvisor withSnapshotSpace(Map<String, ReclaimableSnapshotSpace> counted) {
    return new RemedyAdvisor(inventory, planner, options, counted, shell, limits);
  }

  /// A copy that runs the host's tools through this shell.
  public RemedyAdvisor withShell(HostShell other) {
    return new RemedyAdvisor(inventory, planner, options, spaces, other, limits);
  }

  /// A copy whose extensions are large enough to bring usage below these limits.
  ///
  /// @param usedShares thresholds from 0 to 1 by problem code, such as [ProblemCode#POOL_DATA_FULL]
  public RemedyAdvisor withUsageLimits(Map<ProblemCode, Double> usedShares) {
    return new RemedyAdvisor(inventory, planner, options, spaces, shell, Map.copyOf(usedShares));
  }

  /// The shell for the host's tools.
  public HostShell shell() {
    return shell;
  }

  /// The inventory that the advice is based on.
  public Inventory inventory() {
    return inventory;
  }

  /// Recommends the command for a change, or explains why it cannot be applied now.
  ///
  /// @throws IllegalArgumentException if the change is accepted but has no remedy action
  public List<Remedy> propose(Change change) {
    try {
      return planner.plan(change).isEmpty() ? List.of() : List.of(command(change));
    } catch (StorageException refusal) {
      return List.of(explainRejection(refusal));
    }
  }

  /// Recommends extending a pool's data as far as needed or possible. If the pool is full or has
  /// trash, it also explains how to free space immediately, with a command that purges the largest
  /// known item or measures the trash.
  public List<Remedy> extendData(Pool pool) {
    long size = pool.data().sizeBytes();
    var advice =
        new ArrayList<>(
            pool.diskLimitedFile()
                .map(RemedyAdvisor::freeDiskSpace)
                .orElseGet(() ->
                    extend(
                        pool,
                        size,
                        size / STEP_DIVISOR,
                        shortfallBytes(pool.data(), limit(ProblemCode.POOL_DATA_FULL, pool)),
                        bytes -> new Change.ExtendPoolData(pool.uuid(), bytes))));
    var trash =
        volumesOf(pool)
            .filter(VolumeNameResolver::isTrashed)
            .filter(it -> it.data() == null || it.data().usedBytes() > 0)
            .toList();
    if (!trash.isEmpty()) {
      advice.add(
          Remedy.manual(
              "The trash still uses space: purge it, or delete with --now to free space"
                  + " immediately."));
    } else if (pool.health().state() == HealthStatus.State.OUT_OF_SPACE) {
      advice.add(
          Remedy.manual("Delete with --now to bypass the trash and free space immediately."));
    }
    purge(trash).ifPresent(advice::add);
    return List.copyOf(advice);
  }

  /// Recommends gaining space on the fullest disk under a pool.
  public List<Remedy> freeDisk(Pool pool) {
    return pool.fullestDisk()
        .map(Pool.DiskUsage::file)
        .filter(file -> !file.equals(pool.dataFile()))
        .map(RemedyAdvisor::freeDiskSpace)
        .orElseGet(() -> freeSpace(pool));
  }

  private static List<Remedy> freeDiskSpace(BackingFile file) {
    return List.of(
        Remedy.manual(
            "Free or add space on the disk that holds %s; extending the pool does not help. The pool option reserve-space keeps other programs from taking its space."
                .formatted(file.path())));
  }

  /// A volume's mapped size does not predict the space freed by a purge if its blocks may be
  /// shared.
  private Optional<Remedy> purge(List<Volume> trash) {
    var origins =
        inventory.volumes().stream()
            .flatMap(it -> Stream.ofNullable(it.origin()))
            .collect(Collectors.toSet());
    var known =
        trash.stream()
            .filter(it -> exclusiveBytes(it).isPresent() || !mayShare(it, origins))
            .toList();
    return best(
            known.stream().filter(it -> exclusiveBytes(it).orElse(1L) > 0),
            it -> exclusiveBytes(it).orElseGet(() -> it.data() == null ? 0 : it.data().usedBytes()),
            it -> new Change.Delete(it.uuid(), true))
        .or(() ->
            known.size() < trash.size()
                ? Optional.of(targeted(RemedyAction.MEASURE_TRASH.of().readOnly()))
                : Optional.empty());
  }

  private static boolean mayShare(Volume volume, Set<String> origins) {
    return volume.isSnapshot()
        || volume.origin() != null
        || volume.tags().contains(VolumeTags.CLONE)
        || origins.contains(volume.uuid());
  }

  /// Recommends all ways to gain data space in a pool: an extension, the most effective trim and
  /// the most effective deletion.
  public List<Remedy> freeSpace(Pool pool) {
    var advice = new ArrayList<>(extendData(pool));
    bestOfPool(pool, RemedyAdvisor::trimmableBytes, it -> new Change.Trim(it.uuid()))
        .ifPresent(advice::add);
    bestOfPool(pool, this::reclaimableBytes, it -> new Change.Delete(it.uuid()))
        .ifPresent(advice::add);
    return List.copyOf(advice);
  }

  /// Recommends deleting the snapshot that frees the most space, if that is significant. Policy
  /// snapshots are left to retention.
  public List<Remedy> deleteLargestSnapshot(Pool pool) {
    return bestOfPool(
            pool,
            it -> VolumeTags.hasPolicy(it.tags()) ? 0 : reclaimableBytes(it),
            it -> new Change.Delete(it.uuid()))
        .stream()
        .toList();
  }

  /// Recommends deleting a volume's oldest snapshot, but never its newest one or a policy's.
  public List<Remedy> deleteOldestSnapshot(Volume origin) {
    return best(
            inventory.snapshotsOf(origin.uuid()).stream()
                .filter(it -> !VolumeNameResolver.isTrashed(it) && !VolumeTags.hasPolicy(it.tags()))
                .filter(this::hasNewer),
            it -> -Objects.requireNonNull(it.createdAt()).toEpochMilli(),
            it -> new Change.Delete(it.uuid()))
        .stream()
        .toList();
  }

  /// Ignores changes that gain less than 1 % of the pool.
  private Optional<Remedy> bestOfPool(
      Pool pool, ToLongFunction<Volume> gainBytes, Function<Volume, Change> change) {
    long minGainBytes = (pool.data().usedBytes() + pool.dataFreeBytes()) / 100;
    return best(
        volumesOf(pool).filter(it -> gainBytes.applyAsLong(it) > minGainBytes), gainBytes, change);
  }

  /// The accepted change that gains most.
  private Optional<Remedy> best(
      Stream<Volume> volumes, ToLongFunction<Volume> gainBytes, Function<Volume, Change> change) {
    return volumes
        .sorted(Comparator.comparingLong(gainBytes).reversed())
        .map(change)
        .filter(this::isAccepted)
        .findFirst()
        .map(this::command);
  }

  /// The mapped bytes that the volume's file system does not use.
  private static long trimmableBytes(Volume volume) {
    var mapped = volume.data();
    var used = volume.fileSystem() == null ? null : volume.fileSystem().usage();
    return mapped == null || used == null || !volume.supports(StorageCapability.TRIM)
        ? 0
        : mapped.usedBytes() - used.usedBytes();
  }

  /// The bytes freed by deleting a snapshot. The newest snapshot of a volume is never offered.
  private long reclaimableBytes(Volume volume) {
    var space = spaces.get(volume.uuid());
    long bytes =
        space != null && volume.isSnapshot() && !VolumeNameResolver.isTrashed(volume)
            ? space.uniqueBytes()
            : 0;
    return bytes > 0 && hasNewer(volume) ? bytes : 0;
  }

  /// A volume's exclusive bytes, if its system or the agent has measured them.
  private Optional<Long> exclusiveBytes(Volume volume) {
    return Optional.ofNullable(volume.attributes().exclusiveBytes())
        .or(() ->
            Optional.ofNullable(spaces.get(volume.uuid()))
                .map(ReclaimableSnapshotSpace::uniqueBytes));
  }

  private boolean hasNewer(Volume snapshot) {
    var createdAt = snapshot.createdAt();
    return createdAt != null
        && inventory.snapshotsOf(String.valueOf(snapshot.origin())).stream()
            .filter(other -> VolumeTags.trashedNameIn(other.tags()).isEmpty())
            .anyMatch(other -> other.createdAt() != null && other.createdAt().isAfter(createdAt));
  }

  /// Recommends doubling a pool's metadata, or as much as fits: it is small, and running out is
  /// severe.
  public List<Remedy> extendMetadata(Pool pool) {
    long size = sizeBytes(pool.metadata());
    return extend(
        pool,
        size,
        size,
        shortfallBytes(pool.metadata(), limit(ProblemCode.POOL_METADATA_FULL, pool)),
        bytes -> new Change.ExtendPoolMetadata(pool.uuid(), bytes));
  }

  /// Recommends extending the exhausted resource of a pool that rejects writes. If the pool is
  /// read-only for another reason, recommends a check.
  public List<Remedy> extendFullResource(Pool pool) {
    var metadata = pool.metadata();
    if (pool.health().state() == HealthStatus.State.OUT_OF_SPACE
        && (metadata == null
            || pool.data().ratio() >= metadata.ratio()
            || pool.fullestDisk().filter(disk -> disk.ratio() >= metadata.ratio()).isPresent())) {
      return freeSpace(pool);
    }
    boolean isFull =
        pool.health().state() == HealthStatus.State.OUT_OF_SPACE
            || (pool.traits().hiddenMetadataReserve()
                && metadata != null
                && metadata.ratio() >= 0.5);
    return isFull ? extendMetadata(pool) : check(pool);
  }

  /// Recommends extending a volume and its file system as far as needed or possible.
  public List<Remedy> extendVolume(Volume volume) {
    long size = volume.sizeBytes();
    var files = volume.fileSystem() == null ? null : volume.fileSystem().usage();
    // File system overhead consumes part of the added space.
    double overhead = Math.max(1, (double) size / Math.max(1, sizeBytes(files)));
    return extend(
        poolOf(volume),
        size,
        size / STEP_DIVISOR,
        Math.round(overhead * shortfallBytes(files, limit(ProblemCode.FILE_SYSTEM_FULL))),
        bytes -> new Change.ExtendVolume(volume.uuid(), bytes, Change.FileSystemResize.GROW));
  }

  /// Recommends extending a classic snapshot's store as far as needed or possible.
  public List<Remedy> extendStore(Volume snapshot) {
    return extendStore(snapshot, sizeBytes(snapshot.data()) / STEP_DIVISOR);
  }

  /// Recommends extending the store by at least `moreBytes`, or as much as fits. For an invalid
  /// snapshot, recommends removal.
  public List<Remedy> extendStore(Volume snapshot, long moreBytes) {
    return snapshot.health().state() == HealthStatus.State.INVALID
        ? remove(snapshot)
        : extend(
            poolOf(snapshot),
            sizeBytes(snapshot.data()),
            moreBytes,
            shortfallBytes(snapshot.data(), limit(ProblemCode.SNAPSHOT_FULL)),
            bytes -> new Change.ExtendSnapshotStore(snapshot.uuid(), bytes));
  }

  /// Recommends adding a device to a pool, naming a free one if there is any.
  public List<Remedy> addDevice(Pool group) {
    var advice =
        inventory.devices().stream()
            .filter(device -> device.pool().isEmpty() && !device.missing())
            .map(device -> new Change.AddDevices(group.uuid(), List.of(device.path())))
            .filter(this::isAccepted)
            .findFirst()
            .map(this::command);
    return List.of(
        advice.orElseGet(() -> withPoolName(group.traits().remedies().addSpace(), group)));
  }

  /// Recommends the next step in removing a volume: trashing or purging it. A classic snapshot
  /// expires immediately, because it would keep slowing down its origin.
  public List<Remedy> remove(Volume volume) {
    if (poolOf(volume).traits().foreignVolumes() && !volume.tags().contains(VolumeTags.MANAGED)) {
      return List.of(
          Remedy.manual(
              ("Lumeo did not create %s; if it is no longer needed, remove it with the tool"
                      + " that created it.")
                  .formatted(inventory.nameOf(volume))));
    }
    var purge = new Change.Purge(volume.uuid());
    if (VolumeTags.trashedUntilIn(volume.tags()).isPresent() && isAccepted(purge)) {
      return List.of(command(purge));
    }
    boolean classic = volume.kind() == Volume.Kind.CLASSIC_SNAPSHOT;
    return propose(
        new Change.Trash(volume.uuid(), classic ? Duration.ZERO : Change.Trash.DEFAULT_RETENTION));
  }

  /// Recommends repairing a failed pool, or checking it if its driver has no repair command.
  public List<Remedy> repair(Pool pool) {
    var repair = new Change.RepairPoolMetadata(pool.uuid());
    return pool.traits().remedies().actions().containsKey(repair.kind())
        ? propose(repair)
        : check(pool);
  }

  /// Recommends a metadata check. This is a manual step, because all users of the pool must stop
  /// first.
  public List<Remedy> check(Pool pool) {
    var remedies = pool.traits().remedies();
    var instruction = withPoolName(Remedy.manual(remedies.check()), pool);
    var command = remedies.checkCommand();
    return command == null ? List.of(instruction) : List.of(instruction, targeted(command));
  }

  /// Recommends reading the log that explains a pool or volume failure; empty if the driver has
  /// none.
  public List<Remedy> log(Pool pool) {
    var command = pool.traits().remedies().logCommand();
    return command == null ? List.of() : List.of(inspect(command));
  }

  /// A third-party command that changes nothing, run on the system's host.
  public Remedy inspect(String command) {
    return targeted(Remedy.inspect(command));
  }

  /// A copy of the remedy whose command reaches this system.
  public Remedy targeted(Remedy remedy) {
    return new RemedyCommandTarget(options, shell).applyTo(remedy);
  }

  private double limit(ProblemCode code) {
    return limits.getOrDefault(code, 1.0);
  }

  /// A pool that refuses snapshots above its autoextend threshold must get below that too.
  private double limit(ProblemCode code, Pool pool) {
    var autoExtend = pool.traits().snapshotLimits() == null ? null : pool.autoExtend();
    return Math.min(limit(code), autoExtend == null ? 1 : autoExtend.thresholdPercent() / 100.0);
  }

  /// The bytes to add to bring usage clearly below `limit`; negative if it already is.
  private static long shortfallBytes(@Nullable SpaceUsage usage, double limit) {
    return usage == null
        ? 0
        : Math.round(usage.usedBytes() / Math.max(limit - HEADROOM, limit / 2)) - usage.sizeBytes();
  }

  /// The largest extension, up to the larger of `stepBytes` and `neededBytes`, that is accepted.
  /// Only the planner knows what reserve, stripes, mirrors and the spare take, so the size is found
  /// by bisection.
  private List<Remedy> extend(
      Pool pool,
      long currentBytes,
      long stepBytes,
      long neededBytes,
      LongFunction<Change> changeForSize) {
    var group = Optional.ofNullable(pool.parent()).flatMap(inventory::pool).orElse(pool);
    boolean isGroup = !group.isThin();
    long unit = isGroup ? Math.max(1, group.unitBytes()) : DEFAULT_UNIT_BYTES;
    long fits = Math.ceilDiv(currentBytes, unit) + 1;
    try {
      planner.plan(changeForSize.apply(fits * unit));
    } catch (StorageException refusal) {
      var advice = new ArrayList<>(List.of(explainRejection(refusal)));
      if (refusal instanceof StorageException.OutOfSpace) {
        advice.addAll(addDevice(group));
      }
      return List.copyOf(advice);
    }
    long maxUnits = Math.ceilDiv(currentBytes + Math.max(stepBytes, neededBytes), unit);
    for (long tried = maxUnits; fits < maxUnits; tried = Math.ceilDiv(fits + maxUnits, 2)) {
      if (isAccepted(changeForSize.apply(tried * unit))) {
        fits = tried;
      } else {
        maxUnits = tried - 1;
      }
    }
    var advice = new ArrayList<>(propose(changeForSize.apply(fits * unit)));
    if (fits * unit < currentBytes + neededBytes) {
      advice.add(
          Remedy.manual(
              "The suggested extension is the largest possible now, but usage will stay"
                  + " near or above the threshold. Also free or add space."));
    }
    return List.copyOf(advice);
  }

  private Stream<Volume> volumesOf(Pool pool) {
    return inventory.volumes().stream().filter(volume -> volume.dataPool().equals(pool.uuid()));
  }

  private Remedy withPoolName(Remedy remedy, Pool pool) {
    return remedy.withInstruction(remedy.instruction().replace("{name}", inventory.nameOf(pool)));
  }

  private boolean isAccepted(Change change) {
    try {
      planner.plan(change);
      return true;
    } catch (StorageException refusal) {
      // The caller tries an alternative, and reports the reason if that is rejected too.
      return false;
    }
  }

  private Remedy command(Change change) {
    // The option that names the system becomes part of the address.
    var rest = new ArrayList<>(options);
    var system = "";
    if (!rest.isEmpty() && List.of("--system", "--dir").contains(rest.getFirst())) {
      boolean isDirectory = rest.removeFirst().equals("--dir");
      system =
          isDirectory ? StorageAddress.systemOf(Path.of(rest.removeFirst())) : rest.removeFirst();
    }
    return new ChangeRemedyConverter(inventory, system).toRemedy(change).withOptions(rest);
  }

  /// Explains a refusal. A complete command at its end is directed at this system; mere mentions of
  /// commands are left out.
  private Remedy explainRejection(StorageException refusal) {
    var problem = refusal.problem();
    var reason =
        Remedy.appendTo(
            "This cannot be fixed now: " + problem.detail(),
            problem.remedies().stream().filter(it -> it.action() == RemedyAction.NONE).toList());
    return problem.remedies().stream()
        .filter(Remedy::endsWithCommand)
        .findFirst()
        .map(it -> targeted(it).withInstruction(reason + "; " + it.instruction()))
        .orElseGet(() -> Remedy.manual(reason + "."));
  }

  private Pool poolOf(Volume volume) {
    return inventory.pool(volume.pool()).orElseThrow();
  }

  private static long sizeBytes(@Nullable SpaceUsage usage) {
    return usage == null ? 0 : usage.sizeBytes();
  }
}
