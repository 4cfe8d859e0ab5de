package io.lumeo.compatibility.containers;

import io.lumeo.compatibility.LumeoUpProcess;
import io.lumeo.testing.ExternalTool;
import java.io.IOException;
import java.nio.file.Files;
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

  /// The proxies and bridges that are connected to a server in `directory`.
  public static List<ProcessHandle> proxies(Path directory) {
    return ProcessHandle.allProcesses()
        .filter(process -> addressOf(process).contains(directory.toString()))
        .toList();
  }

  /// A proxy has it in its command line, and a bridge in the file that this names.
  private static String addressOf(ProcessHandle process) {
    var command = process.info().commandLine().orElse("");
    var bridge = Pattern.compile("BridgeServer (/run/lumeo-attachments/\\S+)").matcher(command);
    try {
      if (bridge.find()) {
        return Files.readString(Path.of(bridge.group(1)));
      }
    } catch (IOException _) {
      return ""; // it has exited, or has another /run
    }
    return command.matches(".*qemu-storage-daemon.*lumeo-attachments.*") ? command : "";
  }

  @Override
  public void close() {
    kill();
  }
}
