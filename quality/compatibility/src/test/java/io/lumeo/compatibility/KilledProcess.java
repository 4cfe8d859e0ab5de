package io.lumeo.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.compatibility.lvm.LvmGuest;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.content.InspectionRequest;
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

/// A process of its own that changes a guest's storage, and gets SIGKILL in the middle of that. Its
/// commands are run in the guest by the process that started it, so one that has begun goes on as
/// it would on another host.
public final class KilledProcess {
  private KilledProcess() {}

  /// When it is killed: at the command whose words begin so.
  public enum Moment {
    /// Before the guest hears of it.
    BEFORE,
    /// When the guest has done it and nobody has heard that.
    AFTER
  }

  /// Begins to apply a change, and is dead when this returns.
  public static void apply(LvmGuest guest, Change change, Moment moment, String command)
      throws IOException, HostCommandException, InterruptedException {
    run(guest, moment, command, Json.writeString(change));
  }

  /// Begins to check the file system of a snapshot, and is dead when this returns.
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
      process.destroyForcibly().waitFor(); // before it could see that nobody answers
    } finally {
      process.destroyForcibly();
    }
    assertThat(process.exitValue()).as("SIGKILL").isEqualTo(128 + 9);
  }

  /// Runs what it asks for until its time has come.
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

  /// The process: applies the change, in JSON, to the guest whose directory it is given, or looks
  /// into one of its snapshots.
  public static void main(String[] arguments) throws InvalidJsonException, StorageSystemException {
    var system = LvmGuest.system(new Relayed(System.in, System.out), Path.of(arguments[0]), 0);
    if (arguments[1].equals("inspect")) {
      var all = new InspectionRequest(arguments[2], true, List.of(), Map.of(), List.of(), null);
      system.inspect(all, ProgressMonitor.none());
      return;
    }
    var change =
        JsonRecordMapper.fromStoredTree(
            Json.read(arguments[1].getBytes(StandardCharsets.UTF_8)), Change.class);
    system.apply(system.plan(change), ProgressMonitor.none());
  }

  /// Commands that the process which started this one runs.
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
