package io.lumeo.agent.migration;

import static io.lumeo.agent.AgentFixture.GIB;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.agent.AgentFixture;
import io.lumeo.agent.JobRunContext;
import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.SequentialReplicator;
import io.lumeo.agent.migration.VolumeMigrator.Endpoints;
import io.lumeo.agent.runs.ManualPolicyRun;
import io.lumeo.agent.runs.ResolvedPolicy;
import io.lumeo.agent.runs.SnapshotCopyTarget;
import io.lumeo.agent.runs.SnapshotScheduler;
import io.lumeo.block.StorageException;
import io.lumeo.changes.AdmissionCheck;
import io.lumeo.changes.ChangeAuthor;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.PolicyEditor;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.storage.ForwardingPlanRecovery;
import io.lumeo.storage.ForwardingStorageSystem;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.PlanRecovery;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.plan.UnfinishedPlan;
import io.lumeo.testing.InMemoryStorageSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests manual migration commands racing with an agent that runs the migration's policy. The
/// agent's rounds run on the test thread at the worst possible moments.
class VolumeMigratorTest implements VolumeMigrator.Environment {
  private static final String FAR = "  - {name: far, kind: lvm, ssh: far}\n";

  @TempDir Path directory;

  private AgentFixture fixture;
  private List<ConfigSourceFile> sources;
  private Configuration configuration;
  private InMemoryStorageSystem near;
  private InMemoryStorageSystem far;
  private String home;

  /// The policies that the agent read before its round; they may be stale.
  private List<ResolvedPolicy> policiesHere = List.of();

  private List<ResolvedPolicy> policiesThere = List.of();
  private Inventory seen;

  private boolean isWritable = true;

  private Event beforeEachChange = () -> {};
  private Event beforeRemoval = () -> {};
  private Event whileWaiting = () -> {};

  private interface Event {
    void happen() throws Exception;

    default void force() {
      try {
        happen();
      } catch (Exception e) {
        throw new AssertionError(e);
      }
    }
  }

  @BeforeEach
  void begin() throws IOException {
    fixture = new AgentFixture(directory);
    configuration = fixture.configure(FAR);
    var main = "state: %s\nhosts:\n  - {name: host, kind: lvm}\n%s".formatted(directory, FAR);
    sources = List.of(new ConfigSourceFile("lumeo.yaml", main));
    near = system("host");
    far = system("far");
    home = near.thinVolume("thin", "home", GIB);
    near.setMounted(home, false);
  }

  @AfterEach
  void end() throws IOException {
    fixture.close();
  }

  @Test
  void noRunComesBetweenTheStepsOfAFinishOrAfterIt() throws Exception {
    var endpoints = start(Optional.empty());
    catchUpThrice(endpoints);
    look();
    runAgent();
    assertThat(List.of(near, far))
        .allMatch(side ->
            side.contents().volumes().stream().anyMatch(one -> VolumeTags.isInTrash(one.tags())));
    catchUpThrice(endpoints);
    write();
    migrator().snapshot(endpoints); // pending replication
    look();
    beforeEachChange = this::assertAgentDoesNothing;
    beforeRemoval = this::assertAgentDoesNothing;

    var moved = migrator().finish(endpoints, Optional.empty(), Duration.ZERO, _ -> {});

    assertAgentDoesNothing();
    assertThat(near.hasSameContent(home, far, moved.uuid())).isTrue();
    assertThat(moved.volume()).isEqualTo("far:vg/home");
    assertThat(configuration.policies()).isEmpty();
    assertThat(names(near)).hasSize(2).allMatch(name -> name.matches("home-(moved|last)-.*"));
    assertThat(names(far)).hasSize(2).contains("home");
    assertThat(directory).isDirectoryNotContaining("glob:**/move-*");
  }

  @Test
  void noRunComesBetweenTheStepsOfACancelOrAfterIt() throws Exception {
    var endpoints = start(Optional.empty());
    write();
    look();
    runAgent();
    look();
    assertThat(names(far)).isNotEmpty();
    beforeEachChange = this::assertAgentDoesNothing;

    assertThat(migrator().cancel(endpoints)).isEmpty();

    assertAgentDoesNothing();
    assertThat(names(near)).containsExactly("home");
    assertThat(names(far)).isEmpty();
  }

  @Test
  void aFinishWaitsForARunAndARunByHandIsRefusedMeanwhile() throws Exception {
    var endpoints = start(Optional.empty());
    var context = fixture.on(AgentFixture.host(near));
    var policy = ResolvedPolicy.of(endpoints.migration().policy());
    var run = MigrationLocks.forRun(context, policy).orElseThrow();
    whileWaiting =
        () -> {
          assertThat(near.applied()).isEmpty();
          run.close();
        };
    beforeRemoval =
        () ->
            assertThatThrownBy(() -> ManualPolicyRun.run(context, policy, near.contents()))
                .hasMessageContaining("is locked by another operation");

    migrator().finish(endpoints, Optional.empty(), Duration.ZERO, _ -> {});

    assertThatThrownBy(() -> migrator().finish(endpoints, Optional.empty(), Duration.ZERO, _ -> {}))
        .hasMessageContaining("does not exist");
  }

  @Test
  void aPolicyThatCannotBeRemovedCostsNeitherTheAddressNorAnotherCopy() throws Exception {
    var endpoints = start(Optional.empty());
    write();
    migrator().snapshot(endpoints);
    var id = endpoints.migration().id();
    beforeRemoval = () -> sources = sources.subList(0, 1); // the policy is inaccessible

    assertThatThrownBy(() -> migrator().finish(endpoints, Optional.empty(), Duration.ZERO, _ -> {}))
        .hasMessageContainingAll("has moved to far:vg/home", id, "finish the migration again");

    var back =
        new VolumeMigrator.Target(
            configuration.hosts().getFirst(), Optional.empty(), Optional.empty(), null);
    var there = new VolumeNameResolver(far.contents());
    assertThatThrownBy(() -> migrator().propose(there, "home", back, "@daily", new Random(2)))
        .hasMessageEndingWith("finish it first: finish-migration host:" + id);
    assertThat(endpoints.status().state()).isEqualTo(MigrationStatus.State.FINISHING);
    migrator().snapshot(endpoints);
    look();
    assertAgentDoesNothing();
  }

  @Test
  void fewCopiesAreKeptOnUnmanagedHost() throws Exception {
    var endpoints = start(Optional.of("root@far"));
    for (int hour = 0; hour < 5; hour++) {
      write();
      migrator().snapshot(endpoints);
      new SequentialReplicator(fixture.on(endpoints.source()), _ -> Optional.of(endpoints.target()))
          .round();
    }

    assertThat(configuration.hosts()).hasSize(2).doesNotContain(endpoints.target().settings());
    assertThat(names(far)).hasSize(3); // the two that are kept, and the latest
    assertThat(migrator().finish(endpoints, Optional.empty(), Duration.ZERO, _ -> {}).volume())
        .isEqualTo("root@far:vg/home");
  }

  @Test
  void nothingIsBegunIfThePolicyCouldNotBeRemovedAtTheEnd() throws Exception {
    var endpoints = start(Optional.empty());
    isWritable = false;

    assertThatThrownBy(() -> migrator().finish(endpoints, Optional.empty(), Duration.ZERO, _ -> {}))
        .hasMessage("not writable");
    assertThatThrownBy(() -> migrator().cancel(endpoints)).hasMessage("not writable");

    assertThat(List.of(near.applied(), far.applied())).allMatch(List::isEmpty);
  }

  @Test
  void aFinishThatWaitsForTheWriterGivesWayToACancel() throws Exception {
    var endpoints = start(Optional.empty());
    var context = fixture.on(AgentFixture.host(near));
    var author = migrator().author();
    var run =
        new MigrationRun(
            endpoints.migration(), context, endpoints.target(), context.state().changes(), author);
    var ofFinish = new MigrationLocks(configuration);
    assertThat(ofFinish.add(MigrationLocks.ofCopying(endpoints.migration()))).isTrue();
    near.setOpen(home, true);
    whileWaiting =
        () -> {
          var cutover = new MigrationCutover(run, ProgressMonitor.none(), _ -> {});
          assertThatThrownBy(() -> cutover.finish(Optional.empty(), Duration.ofHours(1)))
              .isInstanceOf(StorageException.Cancelled.class);
          ofFinish.close();
        };

    assertThat(migrator().cancel(endpoints)).isEmpty();

    assertThat(names(near)).containsExactly("home");
    assertThat(names(far)).isEmpty();
    assertThat(directory).isDirectoryNotContaining("glob:**/move-*");
  }

  @Test
  void unmanagedHostRecoversPlansButNotInspections() throws Exception {
    var endpoints = start(Optional.of("root@far"));
    migrator().snapshot(endpoints);
    var pool = SnapshotCopyTarget.on(endpoints.target(), Optional.empty()).pool().uuid();
    var tags = new TreeSet<>(List.of(VolumeTags.VERIFY));
    var source =
        far.apply(
            far.plan(new Change.CreateVolume(pool, "looked-into", GIB, new TreeSet<>())),
            ProgressMonitor.none());
    var inspection =
        new Change.CreateClone(source.volumes().getFirst(), "lumeo-verify-1", true, tags);
    var clone = far.apply(far.plan(inspection), ProgressMonitor.none()).volumes().getFirst();
    var own = unfinished(new Change.Purge("half a copy"), pool);
    var ended = new ArrayList<UnfinishedPlan>();
    var system =
        new ForwardingStorageSystem(far) {
          @Override
          public PlanRecovery recovery() {
            return new ForwardingPlanRecovery(system) {
              @Override
              public List<UnfinishedPlan> unfinishedPlans() {
                return List.of(VolumeMigratorTest.unfinished(new Change.Purge(clone), pool), own);
              }

              @Override
              public PlanOutcome resume(UnfinishedPlan half, ProgressMonitor progress) {
                ended.add(half);
                return PlanOutcome.alreadyFinished(half.plan().id());
              }
            };
          }
        };

    new SequentialReplicator(
            fixture.on(endpoints.source()), _ -> Optional.of(endpoints.target().with(system)))
        .round();

    assertThat(ended).containsExactly(own);
  }

  private static UnfinishedPlan unfinished(Change change, String pool) {
    List<String> none = List.of();
    var plan = new Plan("left", "far", change, pool, 1, none, List.of(), none, none);
    return new UnfinishedPlan(plan, Instant.EPOCH, 0);
  }

  private InMemoryStorageSystem system(String name) {
    return new InMemoryStorageSystem(name, fixture.time)
        .group("vg", 100 * GIB)
        .thinPool("vg", "thin", 50 * GIB, GIB);
  }

  private static List<String> names(InMemoryStorageSystem system) {
    return system.contents().volumes().stream().map(Volume::name).toList();
  }

  private void write() {
    fixture.time.pass(Duration.ofHours(1));
    near.overwrite(home, new VolumeRange(0, 1 << 16));
  }

  /// Leaves work for retention on both systems.
  private void catchUpThrice(Endpoints endpoints) throws Exception {
    for (int hour = 0; hour < 3; hour++) {
      write();
      migrator().catchUp(endpoints);
    }
  }

  private VolumeMigrator migrator() {
    return new VolumeMigrator(
        this, ChangeAuthor.manual("uid:0", "anna", "local"), fixture.time, ProgressMonitor.none());
  }

  private Endpoints start(Optional<String> address) throws Exception {
    var host = address.isPresent() ? other() : configuration.hosts().getLast();
    var target = new VolumeMigrator.Target(host, address, Optional.empty(), null);
    var names = new VolumeNameResolver(near.contents());
    return migrator().start(migrator().propose(names, "home", target, "* * * * *", new Random(1)));
  }

  private static HostSettings other() {
    return new HostSettings("other", new HostSettings.RemoteLvm("other", Duration.ofMinutes(2)));
  }

  // --- the agent

  private void look() {
    policiesHere = configuration.policiesOn("host").stream().map(ResolvedPolicy::of).toList();
    policiesThere = configuration.policiesOn("far").stream().map(ResolvedPolicy::of).toList();
    seen = near.contents();
  }

  /// Runs twice, because the first evaluation of a schedule only records the time.
  private void runAgent() throws Exception {
    var here = fixture.on(AgentFixture.host(near));
    var there = fixture.on(AgentFixture.host(far));
    for (int round = 0; round < 2; round++) {
      fixture.time.pass(Duration.ofMinutes(1));
      new SnapshotScheduler(here).round(policiesHere, seen);
      new SnapshotScheduler(there).round(policiesThere);
      new SequentialReplicator(here, _ -> Optional.of(there.host())).round();
    }
  }

  private void assertAgentDoesNothing() throws Exception {
    var before = List.of(near.applied(), far.applied());
    runAgent();
    assertThat(List.of(near.applied(), far.applied())).isEqualTo(before);
  }

  // --- environment

  @Override
  public PolicyEditor editor() {
    return new PolicyEditor(sources, configuration);
  }

  @Override
  public void edit(String verb, String policy, VolumeMigrator.Edit edit) throws StorageException {
    if (verb.equals("remove")) {
      beforeRemoval.force();
    }
    sources = edit.of(editor());
    configuration = fixture.configure(FAR + (sources.size() > 1 ? sources.getLast().text() : ""));
  }

  @Override
  public void checkWritable(List<ConfigSourceFile> wanted) throws StorageException {
    if (!isWritable) {
      throw new StorageException.Refused("not writable");
    }
  }

  @Override
  public ManagedHost open(Configuration ignored, HostSettings host) {
    var system =
        new ForwardingStorageSystem(host.name().equals("host") ? near : far) {
          @Override
          public PlanOutcome apply(Plan plan, ProgressMonitor progress) throws StorageException {
            beforeEachChange.force();
            return super.apply(plan, progress);
          }
        };
    return new ManagedHost(host, system, AgentFixture.host(system).commands());
  }

  @Override
  public AdmissionCheck guards(Endpoints endpoints) {
    return (_, _) -> new AdmissionCheck.Allowed();
  }

  @Override
  public <T> T within(Endpoints endpoints, VolumeMigrator.Work<JobRunContext, T> work)
      throws IOException, InterruptedException {
    return work.with(fixture.on(endpoints.source()));
  }

  @Override
  public void waiting() {
    whileWaiting.force();
  }
}
