package io.lumeo.agent.monitoring;

import io.lumeo.agent.BlockDeviceMapping;
import io.lumeo.agent.LvmHosts;
import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.PollResult;
import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandRunner;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.policies.PolicyRunKey;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.problem.Problem;
import io.lumeo.storage.FileSystemInfo;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.PlanRecovery;
import io.lumeo.storage.Pool;
import io.lumeo.storage.ReclaimableSnapshotSpace;
import io.lumeo.storage.SpaceAccounting;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.SystemMonitoring;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.Volume;
import io.lumeo.storage.VolumeDataAccess;
import io.lumeo.storage.health.HealthCheckResult;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.testing.SamplePoolTraits;
import io.lumeo.testing.ScriptedCommandRunner;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Builds a host inventory with one volume group, one thin pool and the objects that a test adds.
public final class HostFixture {
  public static final long GIB = 1L << 30;
  public static final String GROUP = "vg-uuid";
  public static final String POOL = "pool-uuid";

  public final String name;
  long groupGib = 200;
  long groupUsedGib = 120;
  final List<Problem> problems = new ArrayList<>();
  public long poolBytes = 100 * GIB;
  public long poolUsedBytes = 50 * GIB;
  long metadataUsedBytes = GIB / 10;
  HealthStatus poolHealth = HealthStatus.ok();
  boolean isInventoryCheap;
  public Pool.@Nullable AutoExtendRule selfExtension;
  public final List<Volume> volumes = new ArrayList<>();

  /// The exclusive space of the snapshots; null if unreadable.
  public @Nullable List<ReclaimableSnapshotSpace> spaces = List.of();

  HostFixture(String name) {
    this.name = name;
  }

  /// A host with its thin pool `vg0/thin`, and nothing on it.
  public static HostFixture host(String name) {
    return new HostFixture(name);
  }

  public HostFixture with(Volume volume) {
    volumes.add(volume);
    return this;
  }

  HostFixture withoutSnapshots() {
    volumes.removeIf(Volume::isSnapshot);
    return this;
  }

  public static Volume thin(String name) {
    return volume(name, POOL, Volume.Kind.THIN, 20 * GIB, new SpaceUsage(20 * GIB, 5 * GIB), null);
  }

  /// Returns the volume marked as a snapshot created by a policy.
  public static Volume ofPolicy(Volume volume, String policy, String... moreTags) {
    var tags =
        new TreeSet<>(
            SnapshotTags.of(new PolicyRunKey(policy, Instant.EPOCH), "x", new TreeSet<>()));
    tags.addAll(List.of(moreTags));
    return volume.withTags(new TreeSet<>(tags));
  }

  static Volume thick(String name) {
    return volume(name, GROUP, Volume.Kind.THICK, 10 * GIB, null, null);
  }

  public static Volume mounted(String name, long usedBytes) {
    var volume = thick(name);
    return new Volume(
        volume.uuid(),
        name,
        volume.pool(),
        volume.kind(),
        volume.sizeBytes(),
        volume.path(),
        null,
        null,
        null,
        volume.tags(),
        true,
        true,
        false,
        new FileSystemInfo("ext4", "fs", "/srv/" + name, new SpaceUsage(10 * GIB, usedBytes)),
        HealthStatus.ok(),
        Set.of());
  }

  /// A classic snapshot with a store of 2 GiB.
  public static Volume snapshot(String name, String origin, Instant createdAt, long usedBytes) {
    return volume(
        name,
        GROUP,
        Volume.Kind.CLASSIC_SNAPSHOT,
        10 * GIB,
        new SpaceUsage(2 * GIB, usedBytes),
        new Made(origin, createdAt));
  }

  public static Volume thinSnapshot(String name, String origin, Instant createdAt) {
    return volume(
        name,
        POOL,
        Volume.Kind.THIN_SNAPSHOT,
        20 * GIB,
        new SpaceUsage(20 * GIB, 5 * GIB),
        new Made(origin, createdAt));
  }

  private record Made(String origin, Instant at) {}

  private static Volume volume(
      String name,
      String pool,
      Volume.Kind kind,
      long size,
      @Nullable SpaceUsage data,
      @Nullable Made made) {
    return new Volume(
        name + "-uuid",
        name,
        pool,
        kind,
        size,
        "/dev/vg0/" + name,
        data,
        made == null ? null : made.origin(),
        made == null ? null : made.at(),
        new TreeSet<>(),
        true,
        false,
        false,
        null,
        HealthStatus.ok(),
        made == null
            ? EnumSet.noneOf(StorageCapability.class)
            : EnumSet.of(StorageCapability.TRASH));
  }

  public static Volume tagged(Volume volume, Set<String> tags) {
    return new Volume(
        volume.uuid(),
        volume.name(),
        volume.pool(),
        volume.kind(),
        volume.sizeBytes(),
        volume.path(),
        volume.data(),
        volume.origin(),
        volume.createdAt(),
        new TreeSet<>(tags),
        volume.active(),
        volume.open(),
        volume.readOnly(),
        volume.fileSystem(),
        volume.health(),
        volume.capabilities());
  }

  public Inventory inventory(Instant at) {
    var group =
        new Pool(
            GROUP,
            "vg0",
            SamplePoolTraits.VOLUME_GROUP,
            null,
            new SpaceUsage(groupGib * GIB, groupUsedGib * GIB),
            null,
            4 << 20,
            7,
            null,
            new TreeSet<>(),
            HealthStatus.ok(),
            Set.of());
    var pool =
        new Pool(
            POOL,
            "thin",
            SamplePoolTraits.THIN_POOL,
            GROUP,
            new SpaceUsage(poolBytes, poolUsedBytes),
            new SpaceUsage(GIB, metadataUsedBytes),
            64 << 10,
            7,
            selfExtension,
            new TreeSet<>(),
            poolHealth,
            Set.of());
    return new Inventory(name, at, List.of(group, pool), volumes, List.of(), List.of());
  }

  /// Returns a successful poll of the current state.
  public PollResult.Success successfulPoll(Instant at) {
    return successfulPoll(at, List.of());
  }

  PollResult.Success successfulPoll(Instant at, List<UsageSample> usage) {
    return new PollResult.Success(setup(), at, inventory(at), usage, Duration.ofMillis(40));
  }

  /// Returns a poll that failed to reach the host.
  PollResult.Failure failedPoll(Instant at, @Nullable Inventory last) {
    return new PollResult.Failure(setup(), at, name + " does not answer", last);
  }

  ManagedHost setup() {
    return setup(nothing(), LvmHosts.DEVICES);
  }

  ManagedHost setup(CommandRunner commands, Optional<BlockDeviceMapping> devices) {
    var settings = new HostSettings(name, new HostSettings.LocalLvm(Duration.ofMinutes(2)));
    return new ManagedHost(
        settings,
        new StubSystem(name, spaces, problems, isInventoryCheap),
        commands,
        false,
        devices);
  }

  static CommandRunner nothing() {
    return ScriptedCommandRunner.answering(command -> ScriptedCommandRunner.success(""));
  }

  /// Implements the only two calls that monitoring makes. All other data comes from the agent's
  /// polls.
  private record StubSystem(
      String name,
      @Nullable List<ReclaimableSnapshotSpace> spaces,
      List<Problem> problems,
      boolean isInventoryCheap)
      implements StorageSystem, SystemMonitoring, SpaceAccounting {
    @Override
    public SystemMonitoring monitoring() {
      return this;
    }

    @Override
    public SpaceAccounting space() {
      return this;
    }

    @Override
    public List<ReclaimableSnapshotSpace> snapshotSpace(String pool) throws StorageException {
      if (spaces == null) {
        throw new StorageException.CommandFailed("thin_ls on %s is not there".formatted(name));
      }
      return spaces;
    }

    @Override
    public HealthCheckResult diagnose(Function<Inventory, RemedyAdvisor> advisors) {
      return new HealthCheckResult(
          new Inventory(name, Instant.EPOCH, List.of(), List.of(), List.of(), List.of()), problems);
    }

    /// Does not contact the host.
    @Override
    public Plan preview(Change change) {
      var steps = List.of(new Plan.Step("do it", List.of(), List.of()));
      return new Plan("", name, change, "", 0, List.of(), steps, List.of(), List.of());
    }

    private static AssertionError asked() {
      return new AssertionError("whoever watches does not ask storage");
    }

    @Override
    public Inventory inventory() {
      throw asked();
    }

    @Override
    public List<UsageSample> usage() {
      throw asked();
    }

    @Override
    public Plan plan(Change change) {
      throw asked();
    }

    @Override
    public PlanOutcome apply(Plan plan, ProgressMonitor progress) {
      throw asked();
    }

    @Override
    public PlanRecovery recovery() {
      throw asked();
    }

    @Override
    public VolumeDataAccess data() {
      throw asked();
    }
  }
}
