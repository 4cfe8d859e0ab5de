package io.lumeo.server;

import static io.lumeo.server.ApiClient.object;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.helper.RootHelperServer;
import io.lumeo.lvm.SimulatedHost;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.testing.Nightly;
import java.lang.foreign.Arena;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/// Kills a server during tasks of every kind. The next server must complete each task, roll it back
/// or report why it failed, leaving nothing behind.
@Nightly
@Execution(ExecutionMode.CONCURRENT)
class KilledTasksIT {
  private static final String BEGIN = "begin.";
  private static final long MIB = 1 << 20;
  private static final Pattern ADDRESS = Pattern.compile("http://127\\.0\\.0\\.1:\\d+");

  @TempDir Path directory;

  /// The directory of the server's token.
  private Path tokenDirectory = Path.of("");

  private Optional<LumeoProcess> server = Optional.empty();
  private Optional<ApiClient> client = Optional.empty();

  /// Replaces the previous server.
  private void serve(LumeoProcess next) throws Exception {
    end();
    server = Optional.of(next);
    var address = ADDRESS.matcher(next.log());
    assertThat(address.find()).as(next.log()).isTrue();
    client = Optional.of(new ApiClient(address.group(), tokenDirectory));
    next.awaitTrue(
        () -> api().list("/systems").stream().allMatch(system -> "ok".equals(system.get("state"))));
  }

  @AfterEach
  void end() {
    client.ifPresent(ApiClient::close);
    server.ifPresent(LumeoProcess::close);
  }

  private ApiClient api() {
    return client.orElseThrow();
  }

  /// Starts an asynchronous task and returns its ID.
  private String begin(String method, String path, String body) throws Exception {
    return String.valueOf(api().ask(method, path, body, "Prefer", "respond-async").get("id"));
  }

  private Map<String, Object> awaitEnd(String task) throws Exception {
    server
        .orElseThrow()
        .awaitTrue(() -> !"running".equals(api().ask("GET", "/tasks/" + task, "").get("state")));
    return api().ask("GET", "/tasks/" + task, "");
  }

  private static String reason(Map<String, Object> task) {
    return String.valueOf(object(task.get("problem")).get("detail"));
  }

  /// Asserts that every started operation has a completion record in the audit log, from any
  /// process.
  private void expectNothingOpen() throws Exception {
    server.orElseThrow().awaitTrue(() -> open().isEmpty());
  }

  private List<String> open() throws Exception {
    var verbs =
        api().list("/audit?limit=1000").stream().map(line -> (String) line.get("verb")).toList();
    var open = new ArrayList<String>();
    for (var verb : verbs) {
      if (verb.startsWith(BEGIN)) {
        open.add(verb.substring(BEGIN.length()));
      }
    }
    verbs.forEach(open::remove);
    return open;
  }

  // --- a host with LVM

  /// A change during which the server is killed.
  ///
  /// @param done the number of commands that have modified the host; the next one has been issued
  /// @param isLate whether that command completes after the server has died
  /// @param state the final task state
  /// @param isSo the expected final state of the host
  private record KillPoint(
      String method,
      String path,
      String body,
      int done,
      boolean isLate,
      String state,
      Predicate<SimulatedHost> isSo) {}

  private static final List<KillPoint> BLOWS =
      List.of(
          new KillPoint(
              "PATCH",
              "/volumes/data",
              "{\"sizeBytes\": %d}".formatted(240 * MIB),
              1,
              false,
              "done",
              host -> host.named("data").extents() == 60 && !host.isHalfGrown()),
          new KillPoint(
              "POST",
              "/volumes",
              "{\"name\": \"never\", \"pool\": \"vg/pool\", \"sizeBytes\": %d}".formatted(40 * MIB),
              0,
              false,
              "failed",
              host -> host.find("never").isEmpty()),
          new KillPoint(
              "POST",
              "/snapshots",
              "{\"name\": \"home-now\", \"origin\": \"home\"}",
              0,
              true,
              "done",
              host -> host.find("home-now").isPresent()),
          new KillPoint(
              "POST",
              "/volumes/home/rollback",
              "{\"snapshot\": \"home-monday\"}",
              2,
              false,
              "failed", // otherwise it would overwrite later writes
              host -> host.find("home-monday").isPresent()),
          new KillPoint(
              "DELETE",
              "/snapshots/home-now",
              "",
              1,
              false,
              "done",
              host -> host.find("home-now").isEmpty()),
          new KillPoint(
              "POST",
              "/trash/home-now/restore",
              "",
              1,
              true,
              "done",
              host -> host.find("home-now").isPresent()),
          new KillPoint(
              "PATCH",
              "/pools/pool",
              "{\"dataSizeBytes\": %d}".formatted(900 * MIB),
              0,
              true,
              "done",
              host -> host.named("pool").extents() == 225));

  @Test
  void interruptedHostChangeIsResumedOrRolledBack() throws Exception {
    var host = new SimulatedHost();
    host.thick("data", 50).with("ext4", "/srv");
    host.pool("pool", 200);
    host.thin("home", "pool", 100).with("xfs", "");
    host.thin("home-monday", "pool", 100).tagged("lumeo.managed").of("home");
    tokenDirectory = directory.resolve("state");
    var file = directory.resolve("lumeo.yaml");
    Files.writeString(
        file,
        """
        state: %1$s/state
        audit: {file: %1$s/audit.jsonl}
        metrics: {port: 0}
        hosts: [{name: db1, kind: lvm}]
        server: {listen: '127.0.0.1:0'}
        """
            .formatted(directory));
    var socket = directory.resolve("helper");
    var me = Set.of(System.getProperty("user.name"));
    try (var _ = RootHelperServer.start(socket, new DetachedHost(host), me)) {
      serve(LumeoProcess.helped(file, directory.resolve("log"), socket));
      for (var blow : BLOWS) {
        var left = killDuring(host, blow);
        serve(LumeoProcess.helped(file, directory.resolve("log"), socket));

        var task = awaitEnd(left);
        var seen = "%s%n%s%n%s".formatted(blow, task, host.shape());
        assertThat(task.get("state")).as(seen).isEqualTo(blow.state());
        if (blow.state().equals("failed")) {
          assertThat(reason(task)).contains("the server stopped during this task: ");
        }
        assertThat(blow.isSo().test(host)).as(seen).isTrue();
        assertThat(host.shape())
            .doesNotContainPattern("(?m)^lumeo-(merge|rollback)-|lumeo\\.verify");
        expectNothingOpen();
      }
    }
  }

  /// Kills the server while a command runs on the host.
  private String killDuring(SimulatedHost host, KillPoint blow) throws Exception {
    var reached = new CountDownLatch(1);
    var killed = new CountDownLatch(1);
    var changes = new AtomicInteger();
    host.beforeEachChange(arguments -> {
      if (changes.getAndIncrement() == blow.done()) {
        reached.countDown();
        awaitInAnyCase(killed);
        if (!blow.isLate()) {
          throw new DetachedHost.Ended();
        }
      }
    });
    var task = begin(blow.method(), "/systems/db1" + blow.path(), blow.body());
    reached.await();
    server.orElseThrow().kill();
    host.beforeEachChange(_ -> {});
    killed.countDown();
    return task;
  }

  /// The helper interrupts a command when its client disconnects; here the test controls when it
  /// ends.
  private static void awaitInAnyCase(CountDownLatch latch) {
    while (true) {
      try {
        latch.await();
        return;
      } catch (InterruptedException hungUp) {
        assertThat(latch.getCount()).isNotNegative();
      }
    }
  }

  /// A host on which commands complete even after their caller has died.
  private record DetachedHost(SimulatedHost simulated) implements CommandRunner {
    private static final class Ended extends RuntimeException {
      private static final long serialVersionUID = 1;
    }

    @Override
    public String host() {
      return simulated.host();
    }

    @Override
    public CommandResult run(HostCommand command)
        throws HostCommandException, InterruptedException {
      try {
        return simulated.run(command);
      } catch (Ended ended) {
        throw new InterruptedException(command + " was ended");
      }
    }
  }

  // --- the server's own pool

  private static final String POLICY =
      """
      policies:
        - id: nightly
          volumes: [{name: "db*"}]
          schedule: 0 3 * * *
          retention: {daily: 2, weekly: 0, monthly: 0, minKeep: 1}
      """;

  /// A task of each kind. `N` is the number of the round.
  private static final String TASKS =
      """
      POST /systems/local/snapshots {"name": "before-N", "origin": "db"}
      POST /systems/local/volumes {"name": "clone-N", "origin": "monday"}
      PATCH /systems/local/volumes/old-N {"sizeBytes": 67108864}
      POST /systems/local/volumes/db/rollback {"snapshot": "monday", "safetySnapshot": false}
      POST /systems/local/volumes/db/trim
      DELETE /systems/local/volumes/old-N?now=true
      POST /policies/nightly/run
      POST /systems/local/snapshots {"name": "looked-after-N", "origin": "db"}
      POST /systems/local/volumes/db/rollback {"snapshot": "monday"}
      POST /systems/local/snapshots/monday/verify
      POST /reports {}
      PATCH /systems/local/pools/pool {"dataSizeBytes": 1099511627776}
      """;

  @Test
  void interruptedPoolChangeIsAtomic() throws Exception {
    var pool = Files.createDirectory(directory.resolve("pool"));
    tokenDirectory = pool;
    var own = new PoolDirectoryConfig(pool);
    own.read();
    Files.writeString(own.file(), Files.readString(own.file()) + POLICY);
    serve(LumeoProcess.up(pool));
    api()
        .ask(
            "POST",
            "/systems/local/volumes",
            "{\"name\": \"db\", \"sizeBytes\": %d}".formatted(64 * MIB));
    write("db");
    api().ask("POST", "/systems/local/snapshots", "{\"name\": \"monday\", \"origin\": \"db\"}");

    for (var round = 0; round < 4; round++) {
      api()
          .ask(
              "POST",
              "/systems/local/volumes",
              "{\"name\": \"old-%d\", \"sizeBytes\": %d}".formatted(round, 32 * MIB));
      write("old-" + round);
      var tasks = new ArrayList<String>();
      for (var line : TASKS.replace("N", String.valueOf(round)).lines().toList()) {
        var words = line.split(" ", 3);
        tasks.add(begin(words[0], words[1], words.length == 3 ? words[2] : ""));
      }
      awaitEnded(tasks, 4 * round);
      server.orElseThrow().kill();
      serve(LumeoProcess.up(pool));

      for (var id : tasks) {
        var task = awaitEnd(id);
        if (!"done".equals(task.get("state"))) {
          assertThat(reason(task)).as("%s", task).isNotBlank();
        }
      }
      expectNothingOpen();
    }
    assertThat(server.orElseThrow().signal("TERM")).isZero();
    var check = LumeoProcess.run("pool", "check", "--dir", pool.toString());
    assertThat(check.exitCode()).as(check.output()).isZero();
  }

  /// Waits until `count` tasks have ended, so that the timing differs in each round.
  private void awaitEnded(List<String> tasks, int count) throws Exception {
    server
        .orElseThrow()
        .awaitTrue(() ->
            api().list("/tasks").stream()
                    .filter(task -> tasks.contains(task.get("id")))
                    .filter(task -> !"running".equals(task.get("state")))
                    .count()
                >= count);
  }

  private void write(String volume) throws Exception {
    try (var nbd = NbdClient.connect(server.orElseThrow().socket(), volume);
        var arena = Arena.ofConfined()) {
      var piece = arena.allocate(MIB).fill((byte) 7);
      for (var at = 0; at < 32; at++) {
        nbd.write(at * MIB, piece);
      }
      nbd.flush();
    }
  }
}
