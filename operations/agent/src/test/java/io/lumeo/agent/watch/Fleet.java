package io.lumeo.agent.watch;

import io.lumeo.agent.BlockDevices;
import io.lumeo.agent.HostSetup;
import io.lumeo.agent.LvmHosts;
import io.lumeo.agent.PollResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.policies.RunKey;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.problem.Problem;
import io.lumeo.storage.Capability;
import io.lumeo.storage.FileSystem;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.SnapshotSpace;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Usage;
import io.lumeo.storage.UsageSample;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.Inspection;
import io.lumeo.storage.content.InspectionRequest;
import io.lumeo.storage.health.Advisor;
import io.lumeo.storage.health.CheckResult;
import io.lumeo.storage.health.Health;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Outcome;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.UnfinishedPlan;
import io.lumeo.testing.SampleTraits;
import io.lumeo.testing.ScriptedCommands;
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

/// Hosts as the agent shows them, with one group, one thin pool and what a test adds.
public final class Fleet {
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
  Health poolHealth = Health.ok();
  boolean isInventoryCheap;
  public Pool.@Nullable SelfExtension selfExtension;
  public final List<Volume> volumes = new ArrayList<>();

  /// What its snapshots hold alone; null when that cannot be read.
  public @Nullable List<SnapshotSpace> spaces = List.of();

  Fleet(String name) {
    this.name = name;
  }

  /// A host with its thin pool `vg0/thin`, and nothing on it.
  public static Fleet host(String name) {
    return new Fleet(name);
  }

  public Fleet with(Volume volume) {
    volumes.add(volume);
    return this;
  }

  Fleet withoutSnapshots() {
    volumes.removeIf(Volume::isSnapshot);
    return this;
  }

  public static Volume thin(String name) {
    return volume(name, POOL, Volume.Kind.THIN, 20 * GIB, new Usage(20 * GIB, 5 * GIB), null);
  }

  /// The same as a snapshot that a policy has made.
  public static Volume ofPolicy(Volume volume, String policy, String... moreTags) {
    var tags =
        new TreeSet<>(SnapshotTags.of(new RunKey(policy, Instant.EPOCH), "x", new TreeSet<>()));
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
        new FileSystem("ext4", "fs", "/srv/" + name, new Usage(10 * GIB, usedBytes)),
        Health.ok(),
        Set.of());
  }

  /// A classic snapshot with a store of 2 GiB.
  public static Volume snapshot(String name, String origin, Instant createdAt, long usedBytes) {
    return volume(
        name,
        GROUP,
        Volume.Kind.CLASSIC_SNAPSHOT,
        10 * GIB,
        new Usage(2 * GIB, usedBytes),
        new Made(origin, createdAt));
  }

  public static Volume thinSnapshot(String name, String origin, Instant createdAt) {
    return volume(
        name,
        POOL,
        Volume.Kind.THIN_SNAPSHOT,
        20 * GIB,
        new Usage(20 * GIB, 5 * GIB),
        new Made(origin, createdAt));
  }

  private record Made(String origin, Instant at) {}

  private static Volume volume(
      String name,
      String pool,
      Volume.Kind kind,
      long size,
      @Nullable Usage data,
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
        Health.ok(),
        made == null ? EnumSet.noneOf(Capability.class) : EnumSet.of(Capability.TRASH));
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
            SampleTraits.VOLUME_GROUP,
            null,
            new Usage(groupGib * GIB, groupUsedGib * GIB),
            null,
            4 << 20,
            7,
            null,
            new TreeSet<>(),
            Health.ok(),
            Set.of());
    var pool =
        new Pool(
            POOL,
            "thin",
            SampleTraits.THIN_POOL,
            GROUP,
            new Usage(poolBytes, poolUsedBytes),
            new Usage(GIB, metadataUsedBytes),
            64 << 10,
            7,
            selfExtension,
            new TreeSet<>(),
            poolHealth,
            Set.of());
    return new Inventory(name, at, List.of(group, pool), volumes, List.of(), List.of());
  }

  /// A look that finds the host as it is.
  public PollResult.Seen seen(Instant at) {
    return seen(at, List.of());
  }

  PollResult.Seen seen(Instant at, List<UsageSample> usage) {
    return new PollResult.Seen(setup(), at, inventory(at), usage, Duration.ofMillis(40));
  }

  /// A look that finds no host.
  PollResult.Missed missed(Instant at, @Nullable Inventory last) {
    return new PollResult.Missed(setup(), at, name + " does not answer", last);
  }

  HostSetup setup() {
    return setup(nothing(), LvmHosts.DEVICES);
  }

  HostSetup setup(CommandRunner commands, Optional<BlockDevices> devices) {
    var settings = new HostSettings(name, new HostSettings.LocalLvm(Duration.ofMinutes(2)));
    return new HostSetup(
        settings, new Unasked(name, spaces, problems, isInventoryCheap), commands, false, devices);
  }

  static CommandRunner nothing() {
    return ScriptedCommands.answering(command -> ScriptedCommands.success(""));
  }

  /// Storage that whoever watches asks for two things only: for all others it sees what the agent
  /// has seen.
  private record Unasked(
      String name,
      @Nullable List<SnapshotSpace> spaces,
      List<Problem> problems,
      boolean isInventoryCheap)
      implements StorageSystem {
    @Override
    public List<SnapshotSpace> snapshotSpace(String pool) throws StorageFailure {
      if (spaces == null) {
        throw new StorageFailure.CommandFailed("thin_ls on %s is not there".formatted(name));
      }
      return spaces;
    }

    @Override
    public CheckResult diagnose(Function<Inventory, Advisor> advisors) {
      return new CheckResult(
          new Inventory(name, Instant.EPOCH, List.of(), List.of(), List.of(), List.of()), problems);
    }

    /// Asks nobody.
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
    public Outcome apply(Plan plan, ProgressMonitor progress) {
      throw asked();
    }

    @Override
    public List<UnfinishedPlan> unfinished() {
      throw asked();
    }

    @Override
    public Outcome finish(UnfinishedPlan plan, ProgressMonitor progress) {
      throw asked();
    }

    @Override
    public Inspection inspect(InspectionRequest request, ProgressMonitor progress) {
      throw asked();
    }
  }
}
