package io.lumeo.compatibility;

import io.lumeo.server.InProcessCli;
import io.lumeo.service.client.RunningServerInfo;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.rig.Launcher;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/// `lumeo up` in another process, and in its own directory. Other commands run in the test's
/// process, because JVM startup costs more than most of them. Closing unmounts remaining mounts,
/// and then stops a server whose JVM can be reused, or kills another.
public final class LumeoUpProcess implements AutoCloseable {
  /// A server that takes longer to stop at the end of a test only loses its JVM.
  private static final Duration STOP_AT_CLOSE = Duration.ofSeconds(15);

  private final Path directory;

  /// The process that the test has started, which ends with the server.
  private final ExternalTool.Background server;

  private final long jvm;
  private final List<String> mounted = new ArrayList<>();
  private boolean isRunning = true;

  private LumeoUpProcess(Path directory, ExternalTool.Background server, long jvm) {
    this.directory = directory;
    this.server = server;
    this.jvm = jvm;
  }

  /// Starts the server and waits until it is ready. NBD listens only on the Unix socket. Its JVM
  /// may be that of an earlier server which was stopped; see [ScriptLauncher].
  public static LumeoUpProcess in(Path directory) {
    try {
      Files.deleteIfExists(directory.resolve("server.json"));
      var server = start(directory, ReusedServers.LUMEO);
      return new LumeoUpProcess(
          directory, server, RunningServerInfo.recorded(directory).orElseThrow().pid());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Starts the server with the given variant of [#brief], in a new JVM.
  public static LumeoUpProcess in(Path directory, ExternalTool lumeo) {
    var server = start(directory, lumeo);
    return new LumeoUpProcess(directory, server, server.pid());
  }

  private static ExternalTool.Background start(Path directory, ExternalTool lumeo) {
    var server = lumeo.start("up", directory, "--nbd", "unix", "--rest", "0", "--verbose");
    try {
      return server.await(() -> Files.exists(directory.resolve("server.json")));
    } catch (AssertionError e) {
      server.close();
      throw e;
    }
  }

  private static final class ReusedServers {
    static final ExternalTool LUMEO =
        ExternalTool.of(List.of(ScriptLauncher.untilExit().toString()))
            .with(Launcher.OPTIONS_VARIABLE, Launcher.SHORT_LIVED)
            .with("REUSE_SERVER", "true");
  }

  /// Returns `lumeo` tuned for a short-lived server, for which C2 compilation does not pay off.
  public static ExternalTool brief() {
    return ExternalTool.of(command()).with(Launcher.OPTIONS_VARIABLE, Launcher.SHORT_LIVED);
  }

  /// Returns the command line of the locally built `lumeo`, which starts quickly.
  public static List<String> command() {
    return List.of(Launcher.path());
  }

  /// Runs a command, such as `volume create v 1G`, on the directory.
  public ExternalTool.Result run(Object... arguments) {
    var all = new ArrayList<Object>(List.of(arguments));
    all.addAll(List.of("--dir", directory));
    return InProcessCli.run(all.toArray());
  }

  /// Mounts a volume or snapshot until this object is closed.
  public void mount(String name, Path mountPoint, Object... options) {
    var arguments = new ArrayList<Object>(List.of("volume", "mount", name, mountPoint));
    arguments.addAll(List.of(options));
    mounted.add(name);
    run(arguments.toArray()).expectSuccess();
  }

  public void umount(String name, Object... options) {
    run(Stream.concat(Stream.of("volume", "umount", name), Stream.of(options)).toArray())
        .expectSuccess();
    mounted.remove(name);
  }

  /// Stops the server with SIGTERM, and waits until it has closed its pool.
  public void stop() {
    ProcessHandle.of(server.pid()).ifPresent(ProcessHandle::destroy);
    server.awaitEnd();
    isRunning = false;
  }

  /// Sends the server a signal, such as `STOP`.
  public void signal(String name) {
    ExternalTool.named("kill").run("-" + name, jvm).expectSuccess();
  }

  /// Kills the server with SIGKILL.
  public void kill() {
    if (isRunning) {
      isRunning = false;
      ProcessHandle.of(jvm).ifPresent(ProcessHandle::destroyForcibly);
      server.awaitEnd();
      Awaitility.await().pollDelay(Duration.ZERO).until(this::hasReleasedItsFiles);
    }
  }

  /// A reused JVM is nobody's child, and may stay a zombie.
  private boolean hasReleasedItsFiles() {
    var states = ExternalTool.named("ps").run("-Lo", "state=", jvm).stdout();
    return states.lines().allMatch("Z"::equals);
  }

  /// Starts a new server in place of a killed one. It takes over the mounts.
  public LumeoUpProcess restart() throws IOException {
    kill();
    server.close();
    var next = in(directory);
    next.mounted.addAll(mounted);
    mounted.clear();
    return next;
  }

  /// Unmounts all remaining mounts.
  public void umountAll() {
    for (var name : List.copyOf(mounted).reversed()) {
      umount(name);
    }
  }

  /// Waits until the server log contains `text`.
  public void awaitLogged(String text) {
    server.await(() -> server.output().contains(text));
  }

  @Override
  public void close() {
    try (server) {
      try {
        umountAll();
      } finally {
        if (isRunning && jvm != server.pid()) {
          stopOrKill();
        }
        isRunning = false;
      }
    }
  }

  private void stopOrKill() {
    ProcessHandle.of(server.pid()).ifPresent(ProcessHandle::destroy);
    if (!server.endsWithin(STOP_AT_CLOSE)) {
      kill();
    }
  }
}
