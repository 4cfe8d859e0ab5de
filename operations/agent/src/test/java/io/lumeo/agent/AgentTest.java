package io.lumeo.agent;

import static io.lumeo.agent.AgentFixture.GIB;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.audit.AuditIndex;
import io.lumeo.audit.AuditQuery;
import io.lumeo.audit.AuditRecord;
import io.lumeo.audit.AuditResult;
import io.lumeo.block.StorageException;
import io.lumeo.changes.AuditIntent;
import io.lumeo.changes.ChangeAuthor;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.supervisor.ComponentSupervisor;
import io.lumeo.configuration.SecretReader;
import io.lumeo.copies.objects.ObjectStores;
import io.lumeo.copies.objects.RateLimiter;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.copies.restic.ScryptCost;
import io.lumeo.policies.AutoExtendTargetKind;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateDatabaseException;
import io.lumeo.state.StateDatabaseLocation;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.plan.Change;
import io.lumeo.testing.InMemoryStorageSystem;
import io.lumeo.testing.InMemoryStorageSystem.InjectedFault;
import io.lumeo.testing.ScriptedCommandRunner;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.PostgresServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the whole agent with in-memory hosts and a manual clock.
class AgentTest {
  @TempDir Path directory;
  private final ManualTime time = new ManualTime(AgentFixture.START);
  private final Map<String, InMemoryStorageSystem> systems = new ConcurrentHashMap<>();
  private final RecordingMonitoring watching = new RecordingMonitoring();
  private final ComponentSupervisor supervisor =
      new ComponentSupervisor(ComponentSupervisor.Timing.DEFAULT);
  private Path file;
  private String home;
  private Agent agent;
  private Thread running;
  private volatile CompletableFuture<String> secretGate = CompletableFuture.completedFuture("");

  /// A monitoring listener that records its calls.
  private static final class RecordingMonitoring implements MonitoringListener {
    final List<PollResult> looks = new CopyOnWriteArrayList<>();
    final List<Instant> broke = new CopyOnWriteArrayList<>();
    final List<Instant> performed = new CopyOnWriteArrayList<>();
    volatile boolean failing;
    volatile boolean breaking;
    volatile CountDownLatch hanging = new CountDownLatch(0);
    volatile long rate;

    @Override
    public void onPoll(PollResult look) {
      looks.add(look);
    }

    @Override
    public List<PeriodicJob> jobs() {
      return List.of(
          new PeriodicJob() {
            @Override
            public String name() {
              return "breaking";
            }

            @Override
            public Instant perform(Instant now) throws InterruptedException {
              hanging.await();
              broke.add(now);
              if (breaking) {
                throw new StackOverflowError("nobody thought of this");
              }
              return now.plusSeconds(60);
            }
          },
          new PeriodicJob() {
            @Override
            public String name() {
              return "counting";
            }

            @Override
            public Instant perform(Instant now) throws IOException {
              performed.add(now);
              if (failing) {
                throw new IOException("the disk is full");
              }
              return now.plusSeconds(60);
            }
          });
    }

    @Override
    public OptionalLong fillBytesPerHour(String system, String uuid, AutoExtendTargetKind target) {
      return rate == 0 ? OptionalLong.empty() : OptionalLong.of(rate);
    }

    @Override
    public Optional<Duration> timeToFull(String system, String uuid, AutoExtendTargetKind target) {
      return Optional.empty();
    }

    boolean hasSeen(String host) {
      return looks.stream()
          .anyMatch(look -> look instanceof PollResult.Success && look.host().name().equals(host));
    }
  }

  @BeforeEach
  void prepare() throws IOException {
    file = directory.resolve("lumeo.yaml");
    write("one", "");
    system("one");
    home = systems.get("one").contents().volume("vg0/home").orElseThrow().uuid();
  }

  /// Returns the database section of the configuration.
  String database() {
    return "";
  }

  private StateDatabaseLocation place() throws IOException {
    return AgentFixture.read(Files.readString(file)).stateLocation(parts().secrets());
  }

  private void write(String host, String more) throws IOException {
    Files.writeString(
        file,
        """
        state: %s
        %s
        audit:
          file: %s
        hosts:
          - name: %s
            kind: lvm
        policies:
          - id: nightly
            volumes:
              - name: home
            schedule: 0 1 * * *
        growth:
          - name: pools
            pool: vg0/*
            threshold: 80%%
            step: 20%%
        %s
        """
            .formatted(
                directory.resolve("state"),
                database(),
                directory.resolve("audit.jsonl"),
                host,
                more));
  }

  private InMemoryStorageSystem system(String name) {
    return systems.computeIfAbsent(
        name,
        made -> {
          var system = new InMemoryStorageSystem(made, time).group("vg0", 100 * GIB);
          system.thinPool("vg0", "thin", 10 * GIB, GIB);
          system.thinVolume("thin", "home", 20 * GIB);
          return system;
        });
  }

  private Agent.Dependencies parts() {
    return new Agent.Dependencies(
        time,
        new Random(1),
        (settings, _) ->
            new ManagedHost(
                settings,
                (StorageSystem) system(settings.name()),
                ScriptedCommandRunner.answering(_ -> ScriptedCommandRunner.success(""))),
        _ -> watching,
        new SecretReader(this::secret));
  }

  private Optional<String> secret(String name) {
    if (name.equals("HANGS")) {
      secretGate.join();
    }
    return Optional.of(name.equals("STATE") ? PostgresServer.PASSWORD : "secret of " + name)
        .filter(_ -> !name.matches(".*(CACHE|HOME).*"));
  }

  private void start() throws IOException {

    agent = Agent.open(file, parts());
    running =
        Thread.ofVirtual()
            .start(() -> {
              try {
                agent.run(supervisor, () -> {});
              } catch (IOException | InterruptedException e) {
                throw new AssertionError(e);
              }
            });
  }

  @AfterEach
  void stop() throws Exception {
    if (agent != null) {
      agent.stop();
      running.join();
      agent.close();
    }
    supervisor.close();
  }

  private List<AuditRecord> records(String verb) {
    return AuditIndex.view(agent.state().database())
        .find(AuditQuery.latest(10_000))
        .reversed()
        .stream()
        .filter(one -> one.entry().verb().equals(verb))
        .toList();
  }

  @Test
  void aRepositoryThatHangsDelaysNoOther() throws Exception {
    var good = directory.resolve("good").toString();
    var repository =
        ResticRepository.create(
            ObjectStores.open(good, _ -> Optional.empty(), RateLimiter.unlimited()),
            "secret of GOOD",
            time,
            new ScryptCost(2, 2, 1));
    Files.writeString(
        Files.createDirectory(directory.resolve("conf.d")).resolve("more.yaml"),
        """
        policies:
          - id: p
            volumes: [{name: home}]
            schedule: "@hourly"
            backups:
              - {name: hanging, repository: /nonexistent, password: "env:HANGS"}
              - {name: good, repository: %s, password: "env:GOOD"}
        """
            .formatted(good));
    start();
    secretGate = new CompletableFuture<>();
    try {
      await()
          .atMost(TestTimeouts.LONG_JOB)
          .until(() -> {
            time.pass(Duration.ofMinutes(5));
            return secretGate.getNumberOfDependents() > 0
                && !repository.snapshots().snapshots().isEmpty();
          });
    } finally {
      secretGate.complete("");
    }
  }

  @Test
  void pollsHostsAndRunsDueTasks() throws Exception {
    start();
    await().until(() -> watching.hasSeen("one") && !watching.performed.isEmpty());
    await()
        .until(() -> {
          time.pass(Duration.ofSeconds(2));
          return agent
              .state()
              .runs()
              .firstSeen(RecurringHostJob.snapshot("nightly"), "one")
              .isPresent();
        });
    var began = time.instant();
    await()
        .until(() -> {
          time.pass(Duration.ofMinutes(30));
          return agent
              .state()
              .runs()
              .lastSuccess(RecurringHostJob.snapshot("nightly"), "one")
              .isPresent();
        });

    assertThat(time.instant()).isAfter(began);
    assertThat(system("one").contents().snapshotsOf(home)).hasSize(1);
    await()
        .until(() -> shown().snapshotsOf(home).size() == 1); // although the clock does not advance
    await().until(() -> watching.performed.size() > 1);
    assertThat(watching.looks).allMatch(PollResult.Success.class::isInstance);
    assertThat(records("agent.start")).hasSize(1);
  }

  private Inventory shown() {
    return ((PollResult.Success) watching.looks.getLast()).inventory();
  }

  @Test
  void refreshPollsOnlyChangedHosts() throws Exception {
    start();
    await().until(() -> watching.hasSeen("one"));
    var before = shown();
    agent.refresh("one");
    assertThat(shown()).isSameAs(before);

    var author = ChangeAuthor.manual("uid:0", "anna", "local");
    agent.state().changes().change(system("one"), author, new Change.Rename(home, "house"));
    agent.refresh("one");

    assertThat(shown().volume(home).orElseThrow().name()).isEqualTo("house");
  }

  @Test
  void fillingStorageIsExtendedAtNextPoll() throws Exception {
    start();
    await().until(() -> watching.hasSeen("one"));
    system("one").write(home, 9 * GIB);
    await()
        .until(() -> {
          time.pass(Duration.ofSeconds(30));
          return !records("grow.pool-data").isEmpty();
        });

    assertThat(system("one").contents().pool("thin").orElseThrow().data().sizeBytes())
        .isEqualTo(12 * GIB);
    assertThat(watching.looks)
        .anySatisfy(look ->
            assertThat(((PollResult.Success) look).usage())
                .anyMatch(sample -> sample.data() != null && sample.data().usedBytes() == 9 * GIB));
  }

  @Test
  void unreachableHostIsReportedAndPolledAgain() throws Exception {
    system("one").unreliable(new Random(1), 1, EnumSet.of(InjectedFault.IS_NOT_REACHED));
    start();
    await().until(() -> watching.looks.stream().anyMatch(PollResult.Failure.class::isInstance));
    assertThat(((PollResult.Failure) watching.looks.getFirst()).reason())
        .contains("one does not answer");
    assertThat(((PollResult.Failure) watching.looks.getFirst()).last()).isNull();

    system("one").reliable();
    await()
        .until(() -> {
          time.pass(Duration.ofSeconds(15));
          return watching.hasSeen("one");
        });
  }

  @Test
  void aDriverThatBreaksEndsNoLane() throws Exception {
    system("one").unreliable(new Random(1), 1, EnumSet.of(InjectedFault.ANSWERS_GARBAGE));
    start();
    await().until(() -> watching.looks.stream().anyMatch(PollResult.Failure.class::isInstance));
    time.pass(Duration.ofMinutes(1));
    system("one").reliable();
    await()
        .until(() -> {
          time.pass(Duration.ofMinutes(1));
          return watching.hasSeen("one");
        });
  }

  @Test
  void aNewConfigurationComesIntoForceAndABadOneDoesNot() throws Exception {
    start();
    await().until(() -> watching.hasSeen("one"));
    write("two", "");
    agent.reload();
    await().until(() -> watching.hasSeen("two"));
    assertThat(agent.state().configuration().get().hosts().getFirst().name()).isEqualTo("two");
    var looks = watching.looks.size();

    Files.writeString(file, "nonsense: true\n");
    agent.reload();
    await().until(() -> records("config.reload").size() == 2);

    assertThat(records("config.reload"))
        .extracting(one -> one.entry().result())
        .containsExactly(AuditResult.DONE, AuditResult.REFUSED);
    assertThat(records("config.reload").getLast().entry().reason())
        .contains("keeping the previous configuration: lumeo.yaml:1:1");
    assertThat(agent.state().configuration().get().hosts().getFirst().name()).isEqualTo("two");
    time.pass(Duration.ofMinutes(1));
    await().until(() -> watching.looks.size() > looks);
    assertThat(watching.looks.subList(looks, watching.looks.size()))
        .allMatch(look -> look.host().name().equals("two"));
  }

  @Test
  void whereTheStateLiesChangesOnlyAtTheNextStart() throws Exception {
    start();
    await().until(() -> watching.hasSeen("one"));
    Files.writeString(file, Files.readString(file).replace("audit.jsonl", "other.jsonl"));
    agent.reload();
    await().until(() -> !records("config.reload").isEmpty());

    assertThat(records("config.reload").getFirst().entry().reason())
        .contains("take effect after a restart");
  }

  @Test
  void aSecondAgentOnTheSameStateRefusesToStart() throws Exception {
    start();
    await().until(() -> watching.hasSeen("one"));

    assertThatThrownBy(() -> Agent.open(file, parts()))
        .isInstanceOf(StateDatabaseException.class)
        .hasMessageContaining("is in use by process");
  }

  @Test
  void invalidConfigurationListsAllErrors() throws Exception {
    Files.writeString(file, "state: /x\nhosts: 7\nnonsense: 1\n");

    assertThatThrownBy(() -> Agent.open(file, parts()))
        .isInstanceOf(AgentStartupException.class)
        .hasMessageContaining("lumeo.yaml:2:")
        .hasMessageContaining("lumeo.yaml:3:");
  }

  @Test
  void itStopsCleanlyAndASecondOneCanStart() throws Exception {
    start();
    await().until(() -> watching.hasSeen("one"));
    agent.stop();
    running.join();
    assertThat(records("agent.stop")).hasSize(1);
    agent.close();
    watching.looks.clear();
    start();
    await().until(() -> watching.hasSeen("one"));
  }

  @Test
  void recoveryRunsFirst() throws Exception {
    var raw = system("one").thickVolume("vg0", "raw", GIB);
    var plan =
        system("one").plan(new Change.ExtendVolume(raw, 2 * GIB, Change.FileSystemResize.GROW));
    system("one").unreliable(new Random(1), 1, EnumSet.of(InjectedFault.HALF));
    assertThatThrownBy(() -> system("one").apply(plan, ProgressMonitor.none()))
        .isInstanceOf(StorageException.PartiallyApplied.class);
    system("one").reliable();
    start();
    await().until(() -> !records("plan.finish").isEmpty());

    var grown = system("one").contents().volume(raw).orElseThrow();
    assertThat(grown.fileSystem().usage().sizeBytes()).isEqualTo(2 * GIB);
  }

  @Test
  void failedJobIsRetriedAndReported() throws Exception {
    watching.failing = true;
    start();
    await()
        .until(() ->
            supervisor
                .faults()
                .contains(ComponentSupervisor.fault("job counting", "the disk is full")));
    watching.failing = false;
    var before = watching.performed.size();
    await()
        .until(() -> {
          time.pass(Duration.ofMinutes(1));
          return watching.performed.size() > before;
        });
    await().until(() -> supervisor.faults().isEmpty());
  }

  @Test
  void aDutyThatBreaksKeepsNoOtherFromBeingDoneAndIsTriedAgain() throws Exception {
    watching.breaking = true;
    start();
    await().until(() -> !watching.performed.isEmpty());
    await()
        .until(() -> {
          time.pass(Duration.ofMinutes(1));
          return watching.broke.size() > 2;
        });
  }

  @Test
  void aLoopThatHangsIsNamedUntilItContinues() throws Exception {
    watching.hanging = new CountDownLatch(1);
    start();
    await()
        .until(() -> {
          time.pass(Duration.ofMinutes(1));
          return supervisor.faults().stream()
              .anyMatch(fault -> fault.subject().equals("job breaking"));
        });

    watching.hanging.countDown();
    await().until(() -> supervisor.faults().isEmpty());
  }

  @Test
  void unstorableConfigurationIsRejectedAndAgentContinues() throws Exception {
    start();
    await().until(() -> watching.hasSeen("one"));
    fill("configuration_version");
    write("two", "");
    agent.reload();
    await().until(() -> !records("config.reload").isEmpty());
    assertThat(records("config.reload").getFirst().entry())
        .satisfies(entry -> {
          assertThat(entry.result()).isEqualTo(AuditResult.REFUSED);
          assertThat(entry.reason()).contains("disk is full");
        });

    free("configuration_version");
    fill("audit_record");
    agent.reload();
    await().until(() -> watching.hasSeen("two"));
    free("audit_record");
    write("three", "");
    agent.reload();
    await().until(() -> watching.hasSeen("three"));
    assertThat(records("config.reload"))
        .as("the reload on the full disk is audited later")
        .anyMatch(one -> one.entry().reason().startsWith("version 2 (at "));
  }

  @Test
  void snapshotAuditFailureIsNotClearedByPolls() throws Exception {
    start();
    await()
        .until(() -> {
          time.pass(Duration.ofSeconds(2));
          return agent
              .state()
              .runs()
              .firstSeen(RecurringHostJob.snapshot("nightly"), "one")
              .isPresent();
        });
    fill("ledger_open");
    await()
        .until(() -> {
          time.pass(Duration.ofMinutes(30));
          return cannotRecord();
        });
    var looks = watching.looks.size();
    await()
        .until(() -> {
          time.pass(Duration.ofSeconds(15));
          return watching.looks.size() > looks + 2;
        });
    assertThat(cannotRecord()).isTrue();

    free("ledger_open");
    await()
        .until(() -> {
          time.pass(Duration.ofMinutes(1));
          return !cannotRecord();
        });
  }

  /// Makes inserts into a table fail, as on a full disk.
  void fill(String table) {
    change(
        "CREATE TRIGGER full_disk BEFORE INSERT ON %s BEGIN SELECT RAISE(ABORT, 'disk is full'); END"
            .formatted(table));
  }

  void free(String table) {
    change("DROP TRIGGER full_disk");
  }

  final void change(String schema) {
    agent.state().database().write(handle -> handle.execute(schema));
  }

  private boolean cannotRecord() {
    return agent.state().problems().of("one").stream()
        .anyMatch(problem -> problem.code() == ProblemCode.AUDIT_LOG_BROKEN);
  }

  @Test
  void pollsMoreOftenWhileStorageFills() throws Exception {
    watching.rate = 100 * GIB;
    start();
    await().until(() -> watching.hasSeen("one"));
    await()
        .until(() -> {
          time.pass(Duration.ofSeconds(2));
          return watching.looks.size() > 5;
        });
    assertThat(Duration.between(AgentFixture.START, time.instant()).toMinutes()).isLessThan(30);
  }

  @Test
  void secretsOfTheConfigurationAreKnownToTheRecord() throws Exception {
    write(
        "one",
        """
        channels:
          - name: hook
            kind: webhook
            url: env:HOOK
            secret: env:KEY
          - name: mail
            kind: smtp
            server: mail.example.com
            user: lumeo
            password: env:PASSWORD
            from: a@example.com
            to: [b@example.com]
          - name: am
            kind: alertmanager
            url: https://alertmanager.example.com
            token: env:TOKEN
          - name: pager
            kind: command
            command: [/bin/page]
        """);
    start();
    await().until(() -> watching.hasSeen("one"));
    agent
        .state()
        .recorder()
        .recordEvent(
            AuditIntent.scheduled("agent", "test", "one", "x"),
            AuditResult.DONE,
            "secret of HOOK, secret of KEY, secret of PASSWORD, secret of TOKEN");

    assertThat(records("test").getFirst().entry().message()).isEqualTo("one: ***, ***, ***, ***");
  }

  @Test
  void stateIsReadableWhileAgentRuns() throws Exception {
    start();
    await().until(() -> watching.hasSeen("one"));
    var views = new ArrayList<Problem>();
    try (var database = StateDatabase.openReadOnly(place())) {
      views.addAll(ProblemStore.view(database).of("one"));
      assertThat(JobRunHistory.view(database).inProgress("one")).isEmpty();
    }
    assertThat(views).isEmpty();
  }
}
