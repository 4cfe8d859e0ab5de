package io.lumeo.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.compatibility.lvm.LvmGuest;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.plan.Change;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// A child process that gets SIGKILL while it changes a guest's storage. The parent relays its
/// commands to the guest, so a started command continues as it would on a remote host.
public final class KilledProcess {
  private KilledProcess() {}

  /// The time of the kill, relative to the command with a given prefix.
  public enum Moment {
    /// Before the guest receives the command.
    BEFORE,
    /// After the guest has run the command, before the result is delivered.
    AFTER
  }

  /// Starts applying a change and returns after the process is killed.
  public static void apply(LvmGuest guest, Change change, Moment moment, String command)
      throws IOException, HostCommandException, InterruptedException {
    run(guest, moment, command, Json.writeString(change));
  }

  /// Starts checking a snapshot's file system and returns after the process is killed.
  public static void inspect(LvmGuest guest, String snapshot, Moment moment, String command)
      throws IOException, HostCommandException, InterruptedException {
    run(guest, moment, command, "inspect", snapshot);
  }

  private static void run(LvmGuest guest, Moment moment, String command, String... what)
      throws IOException, HostCommandException, InterruptedException {
    var line =
        new ArrayList<>(
            List.of(
                ProcessHandle.current().info().command().orElseThrow(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                KilledProcess.class.getName(),
                guest.directory().toString()));
    line.addAll(List.of(what));
    var process = new ProcessBuilder(line).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    try (var from = new DataInputStream(process.getInputStream());
        var to = new DataOutputStream(process.getOutputStream())) {
      serve(guest.rig.commands(), from, to, moment, command);
      process.destroyForcibly().waitFor(); // before it can notice the missing response
    } finally {
      process.destroyForcibly();
    }
    assertThat(process.exitValue()).as("SIGKILL").isEqualTo(128 + 9);
  }

  /// Runs the child's commands until the kill point.
  private static void serve(
      CommandRunner guest, DataInputStream from, DataOutputStream to, Moment moment, String last)
      throws IOException, HostCommandException, InterruptedException {
    while (true) {
      var command = read(from);
      boolean isLast = String.join(" ", command.arguments()).startsWith(last);
      if (isLast && moment == Moment.BEFORE) {
        return;
      }
      var result = guest.run(command);
      if (isLast) {
        return;
      }
      write(to, result);
    }
  }

  private static HostCommand read(DataInputStream from) throws IOException {
    var arguments = new ArrayList<String>();
    for (int left = from.readInt(); left > 0; left--) {
      arguments.add(from.readUTF());
    }
    return HostCommand.of(arguments).withTimeout(Duration.ofSeconds(from.readLong()));
  }

  private static void write(DataOutputStream to, CommandResult result) throws IOException {
    to.writeInt(result.exitCode());
    for (var text : new String[] {result.stdout(), result.stderr()}) {
      var bytes = text.getBytes(UTF_8);
      to.writeInt(bytes.length);
      to.write(bytes);
    }
    to.flush();
  }

  /// The child's entry point. Applies a JSON-encoded change to the guest in the given directory, or
  /// inspects one of its snapshots.
  public static void main(String[] arguments) throws InvalidJsonException, StorageException {
    var system = LvmGuest.system(new Relayed(System.in, System.out), Path.of(arguments[0]), 0);
    if (arguments[1].equals("inspect")) {
      var all =
          new SnapshotInspectionRequest(arguments[2], true, List.of(), Map.of(), List.of(), null);
      system.data().inspect(all, ProgressMonitor.none());
      return;
    }
    var change =
        JsonRecordMapper.fromStoredTree(
            Json.read(arguments[1].getBytes(StandardCharsets.UTF_8)), Change.class);
    system.apply(system.plan(change), ProgressMonitor.none());
  }

  /// Relays commands to the parent process.
  private record Relayed(DataInputStream from, DataOutputStream to) implements CommandRunner {
    Relayed(InputStream from, OutputStream to) {
      this(new DataInputStream(from), new DataOutputStream(to));
    }

    @Override
    public String host() {
      return "guest";
    }

    @Override
    public synchronized CommandResult run(HostCommand command) {
      try {
        to.writeInt(command.arguments().size());
        for (var argument : command.arguments()) {
          to.writeUTF(argument);
        }
        to.writeLong(command.timeout().toSeconds());
        to.flush();
        return new CommandResult(from.readInt(), text(), text(), Duration.ZERO, false);
      } catch (IOException gone) {
        throw new UncheckedIOException(gone);
      }
    }

    private String text() throws IOException {
      return new String(from.readNBytes(from.readInt()), UTF_8);
    }
  }
}
