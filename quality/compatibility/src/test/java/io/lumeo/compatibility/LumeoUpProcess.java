package io.lumeo.compatibility;

import io.lumeo.server.InProcessCli;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.rig.Launcher;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// A real `lumeo up` in a directory of its own, and the commands that people give beside it: those
/// in the test's own process, since to start one costs more than most of them do. Closing unmounts
/// what is still mounted and stops the server.
public final class LumeoUpProcess implements AutoCloseable {
  private final Path directory;
  private final ExternalTool.Background server;
  private final List<String> mounted = new ArrayList<>();

  private LumeoUpProcess(Path directory, ExternalTool.Background server) {
    this.directory = directory;
    this.server = server;
  }

  /// Starts it and returns when it serves. NBD is on the Unix socket only.
  public static LumeoUpProcess in(Path directory) {
    return in(directory, brief());
  }

  /// The same, started by this variant of [#brief].
  static LumeoUpProcess in(Path directory, ExternalTool lumeo) {
    var server = lumeo.start("up", directory, "--nbd", "unix", "--rest", "0", "--verbose");
    try {
      return new LumeoUpProcess(
          directory, server.await(() -> Files.exists(directory.resolve("server.json"))));
    } catch (AssertionError e) {
      server.close();
      throw e;
    }
  }

  /// `lumeo` for a server that is soon over, so that what the second compiler makes would not pay.
  public static ExternalTool brief() {
    return ExternalTool.of(command()).with(Launcher.OPTIONS_VARIABLE, Launcher.SHORT_LIVED);
  }

  /// How `lumeo` is run, as words: what is built here, which starts fast.
  public static List<String> command() {
    return List.of(Launcher.path());
  }

  /// Runs a command, such as `volume create v 1G`, on the directory.
  public ExternalTool.Result run(Object... words) {
    var all = new ArrayList<Object>(List.of(words));
    all.addAll(List.of("--dir", directory));
    return InProcessCli.run(all.toArray());
  }

  /// Mounts a volume or snapshot, to be unmounted in the end.
  public void mount(String name, Path mountPoint, Object... options) {
    var words = new ArrayList<Object>(List.of("volume", "mount", name, mountPoint));
    words.addAll(List.of(options));
    mounted.add(name);
    run(words.toArray()).expectSuccess();
  }

  public void umount(String name) {
    run("volume", "umount", name).expectSuccess();
    mounted.remove(name);
  }

  /// Ends the server without a word.
  public void kill() {
    server.kill();
  }

  /// Unmounts what is still mounted.
  public void umountAll() {
    for (var name : List.copyOf(mounted).reversed()) {
      umount(name);
    }
  }

  /// Waits until the server's log says this.
  public void awaitLogged(String text) {
    server.await(() -> server.output().contains(text));
  }

  @Override
  public void close() {
    try {
      umountAll();
    } finally {
      server.close();
    }
  }
}
