package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cli.CliConsole;
import io.lumeo.cli.LumeoCommand;
import io.lumeo.cli.SubcommandDefinition;
import io.lumeo.common.supervisor.ComponentSupervisor;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.service.StopSignal;
import io.lumeo.service.client.PoolServerClient;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.testing.RecordCopy;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.SmallTmpfs;
import java.io.BufferedReader;
import java.io.Closeable;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Reader;
import java.io.StringWriter;
import java.lang.foreign.Arena;
import java.net.UnixDomainSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/// Runs the cells of [ServerDependency] for [DependencyFaultsIT], several at a time, each with its
/// own `lumeo up --config` in this process. It writes one file for each, which is empty if it has
/// passed.
final class DependencyFaultRunner {
  private static final ComponentSupervisor.Timing TIMING =
      new ComponentSupervisor.Timing(Duration.ofMillis(300), Duration.ofSeconds(3));

  /// The components that depend on nothing in the table. `DegradedServerIT` breaks the log.
  private static final Set<String> INTERNAL =
      Set.of("supervisor", "alerts without state", "log", "host daemon", "server.json");

  private final ServerDependency.Cell cell;
  private final DependencyFaultRig rig;
  private final SkippingTime time = new SkippingTime(Instant.now());
  private final ProcessEnvironment environment;

  private DependencyFaultRunner(ServerDependency.Cell cell, DependencyFaultRig rig) {
    this.cell = cell;
    this.rig = rig;
    var variables =
        Map.of(
            "LUMEO_CACHE_DIR",
            rig.directory.resolve("cache").toString(),
            "RESTIC_PASSWORD",
            LumeoInProcess.PASSWORD);
    Function<String, Optional<String>> lookup = name -> Optional.ofNullable(variables.get(name));
    this.environment =
        RecordCopy.of(ProcessEnvironment.real())
            .set(ProcessEnvironment::environment)
            .to(lookup)
            .set(ProcessEnvironment::time)
            .to(time)
            .build();
  }

  /// The argument is the directory for the results.
  public static void main(String[] arguments) throws Exception {
    var results = Path.of(arguments[0]);
    var work = SmallTmpfs.mount(results.resolve("work"), 4096).directory();
    var runs = new ArrayList<Callable<Path>>();
    for (var cell : ServerDependency.cells()) {
      var directory = work.resolve(String.valueOf(runs.size()));
      runs.add(() -> Files.writeString(results.resolve(cell.toString()), run(cell, directory)));
    }
    try (var threads = Executors.newFixedThreadPool(6)) {
      for (var run : threads.invokeAll(runs)) {
        run.get();
      }
    }
    System.exit(0);
  }

  private static String run(ServerDependency.Cell cell, Path directory) {
    var failure = new StringWriter();
    try (var rig = new DependencyFaultRig(directory, cell.dependency())) {
      new DependencyFaultRunner(cell, rig).run();
    } catch (Exception | AssertionError e) {
      e.printStackTrace(new PrintWriter(failure));
    }
    return failure.toString();
  }

  private void run() throws Exception {
    try (var server = new Server()) {
      server.expectHealthy();
      assertThat(server.supervisor.names())
          .as("components that are missing in the table")
          .allMatch(name -> INTERNAL.contains(name) || ServerDependency.covers(name));
      if (!cell.atStart()) {
        if (cell.dependency() == ServerDependency.POSTGRESQL) {
          // A draft that would stop the snapshots if the outage activated it.
          Files.writeString(
              rig.file(), Files.readString(rig.file()).replace("name: db", "name: none"));
        }
        expectFault(server, rig.inject(cell));
        if (cell.fault() == ServerDependency.Fault.HANGING) {
          try (var _ = rig.inject(cell)) {
            server.expectNamed();
            server.stop();
          }
        }
        return;
      }
    }
    var fault = rig.inject(cell);
    try (var server = new Server()) {
      expectFault(server, fault);
    }
  }

  private void expectFault(Server server, Closeable fault) throws IOException {
    try (fault) {
      server.expectNamed();
      server.expectFlushes();
      if (!cell.dependency().isAuditTrail()) {
        server.expectSnapshot();
      } else if (cell.outcome().equals("state") && cell.atStart()) {
        server.expectChangesRejected();
      }
    }
    if (!cell.outcome().endsWith("!")) {
      server.expectHealthy();
    }
  }

  /// One run of `lumeo up`, with a client that writes and flushes on one connection throughout.
  private final class Server implements StopSignal, AutoCloseable {
    final ComponentSupervisor supervisor = new ComponentSupervisor(TIMING);
    private final CompletableFuture<Boolean> ready = new CompletableFuture<>();
    private final CompletableFuture<Boolean> stopping = new CompletableFuture<>();
    private final StringWriter output = new StringWriter();
    private final AtomicLong flushes = new AtomicLong();
    private final CountDownLatch clientStop = new CountDownLatch(1);
    private final FutureTask<Integer> command;
    private final FutureTask<Long> client = new FutureTask<>(this::writeAndFlush);

    Server() {
      var out = new PrintWriter(output);
      var console =
          new CliConsole(new BufferedReader(Reader.nullReader()), out, out, () -> false, "lumeo");
      var up =
          new SubcommandDefinition(
              "up", "Serve.", () -> new UpCommand(environment, console, this, () -> supervisor));
      String[] arguments = {"up", "--config", rig.file().toString()};
      command =
          new FutureTask<>(
              () -> LumeoCommand.commandLine(console, List.of(up), arguments).execute(arguments));
      Thread.ofPlatform().daemon().start(command);
      Awaitility.await().atMost(TestTimeouts.HANG).until(() -> ready.isDone() || command.isDone());
      assertThat(ready).as("%s", output).isDone();
      Thread.ofPlatform().daemon().start(client);
    }

    void expectHealthy() throws IOException {
      expectSnapshot();
      until(
          "no fault",
          () ->
              supervisor.faults().isEmpty()
                  && PoolServerClient.find(rig.pool()).orElseThrow().faults().isEmpty());
      expectFlushes();
    }

    void expectNamed() {
      if (cell.outcome().equals("ok")) {
        return;
      }
      var name = "(%s)".formatted(cell.outcome().replace("!", ""));
      until(
          "the fault",
          () ->
              supervisor.faults().stream().anyMatch(fault -> fault.subject().matches(name + ".*")));
      until(
          "an alert",
          () ->
              rig.notifications.stream()
                  .anyMatch(
                      Pattern.compile(
                              "\"component\":\""
                                  + name
                                  + "|BackupFailed|HostDown|ChannelFailing|AuditLogBroken")
                          .asPredicate()));
      until("a warning by status", () -> prints("pool list", name + ".* is failing"));
      until(
          "a failing status",
          () -> LumeoInProcess.run("status --dir DIR", rig.pool()).exitCode() != 0);
      until("a problem in doctor", () -> prints("doctor", "(CRITICAL|WARNING) +" + name));
    }

    /// Without a valid token, a command can report only that.
    private boolean prints(String command, String pattern) {
      return Pattern.compile(pattern + "|valid token")
          .matcher(LumeoInProcess.run(command + " --dir DIR", rig.pool()).output())
          .find();
    }

    void expectFlushes() {
      long before = flushes.get();
      until("flushes", () -> flushes.get() > before + 3 || client.isDone());
    }

    void expectSnapshot() throws IOException {
      long before = snapshots();
      until("a snapshot of the policy", () -> snapshots() > before);
    }

    void expectChangesRejected() {
      assertThat(LumeoInProcess.run("volume create new 1M --dir DIR", rig.pool()).output())
          .contains("cannot be audited");
    }

    void stop() {
      clientStop.countDown();
      try {
        assertThat(client).succeedsWithin(TestTimeouts.HANG);
      } finally {
        stopping.complete(true);
      }
      assertThat(command).as("%s", output).succeedsWithin(TestTimeouts.HANG).isEqualTo(0);
    }

    @Override
    public void close() {
      stop();
    }

    @Override
    public void arm() {}

    @Override
    public boolean isRequested() {
      return stopping.isDone();
    }

    @Override
    public void await() {
      ready.complete(true);
      stopping.join();
    }

    private long snapshots() throws IOException {
      var log = rig.directory.resolve(ServerDependency.AUDIT_LOG.file);
      return Files.notExists(log)
          ? 0
          : Files.readAllLines(log, StandardCharsets.ISO_8859_1).stream()
              .filter(line -> line.contains("\"snapshot.create\"") && line.contains("\"done\""))
              .count();
    }

    /// The agent's clock runs ahead meanwhile.
    private void until(String event, Callable<Boolean> condition) {
      try {
        Awaitility.await()
            .dontCatchUncaughtExceptions()
            .atMost(TestTimeouts.HANG)
            .pollDelay(Duration.ZERO)
            .pollInterval(TIMING.interval())
            .ignoreExceptions()
            .until(() -> {
              if (condition.call()) {
                return true;
              }
              time.skip(Duration.ofMinutes(1));
              return false;
            });
      } catch (ConditionTimeoutException e) {
        throw new AssertionError(
            "waited for %s; faults: %s"
                .formatted(
                    event,
                    supervisor.faults().stream().map(ComponentSupervisor::describe).toList()),
            e);
      }
    }

    private long writeAndFlush() throws IOException, InterruptedException {
      try (var volume =
          NbdClient.connect(UnixDomainSocketAddress.of(rig.pool().resolve("nbd.sock")), "db")) {
        volume.write(0, Arena.ofAuto().allocate(1 << 20).fill((byte) 1));
        var block = Arena.ofAuto().allocate(4096);
        do {
          volume.write(0, block.fill((byte) flushes.get()));
          volume.flush();
          flushes.incrementAndGet();
        } while (!clientStop.await(20, TimeUnit.MILLISECONDS));
      }
      return flushes.get();
    }
  }
}
