package io.lumeo.compatibility.containers;

import io.lumeo.compatibility.LumeoUpProcess;
import io.lumeo.testing.ExternalTool;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/// A real `lumeo csi`, `docker-plugin` or `snapshotter` process that can be killed and restarted.
public final class PluginProcess implements AutoCloseable {
  private final Object[] arguments;
  private ExternalTool.Background process;

  public PluginProcess(Object... arguments) {
    this.arguments = arguments;
    start();
  }

  public void start() {
    var started = LumeoUpProcess.brief().start(arguments);
    process = started;
    started.await(() -> started.output().contains("listening on"));
  }

  /// Kills it with SIGKILL.
  public void kill() {
    process.close();
  }

  public void awaitLogged(String text) {
    process.await(() -> process.output().contains(text));
  }

  public void restart() {
    kill();
    start();
  }

  /// The attachments' daemons that are connected to a server in `directory`.
  public static List<ProcessHandle> proxies(Path directory) {
    return ProcessHandle.allProcesses()
        .filter(process ->
            process
                .info()
                .commandLine()
                .orElse("")
                .matches(
                    ".*qemu-storage-daemon.*lumeo-attachments.*"
                        + Pattern.quote(directory.toString())
                        + ".*"))
        .toList();
  }

  @Override
  public void close() {
    kill();
  }
}
