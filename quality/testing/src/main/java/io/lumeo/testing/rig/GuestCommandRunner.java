package io.lumeo.testing.rig;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.testing.rig.UserModeLinuxGuest.GuestExitedError;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.WritableByteChannel;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Runs host commands in a [UserModeLinuxGuest] with the same contract as local and SSH runners,
/// including deadlines. A powered-off guest is unreachable.
///
/// @param directories program directories searched before the host's
record GuestCommandRunner(UserModeLinuxGuest guest, List<Path> directories)
    implements CommandRunner {

  /// The grace period for termination, sized for the guest's single slow CPU.
  private static final Duration GRACE = Duration.ofSeconds(4);

  @Override
  public String host() {
    return "guest";
  }

  @Override
  public CommandResult run(HostCommand command) throws HostCommandException, InterruptedException {
    long began = System.nanoTime();
    try {
      var environment = environment(command);
      var request =
          guest.begin(
              settingAll(environment),
              environment.getOrDefault("PATH", ""),
              command.arguments(),
              input(command));
      try {
        request.await(command.timeout());
      } catch (TimeoutException overdue) {
        throw overdue(command, request);
      } catch (InterruptedException interrupted) {
        end(request);
        throw interrupted;
      }
      var result = result(command, request, Duration.ofNanos(System.nanoTime() - began));
      hand(request.bytes("stdout"), command.streams().sink());
      return result;
    } catch (GuestExitedError gone) {
      throw new HostCommandException.Unreachable(
          "%s could not be run in the guest: it is gone".formatted(command), gone);
    }
  }

  /// The guest reads input from a file, so all input is buffered first.
  private static @Nullable ByteBuffer input(HostCommand command) {
    var source = command.streams().source();
    if (source == null) {
      return command.input();
    }
    try (var all = Channels.newInputStream(source)) {
      return ByteBuffer.wrap(all.readAllBytes());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void hand(byte[] output, @Nullable WritableByteChannel sink) {
    var bytes = ByteBuffer.wrap(output);
    try {
      while (sink != null && bytes.hasRemaining()) {
        sink.write(bytes);
      }
    } catch (IOException readerClosed) {
      return;
    }
  }

  private SortedMap<String, String> environment(HostCommand command) {
    var variables = new TreeMap<>(command.effectiveEnvironment());
    variables.merge(
        "PATH",
        directories.stream().map(Path::toString).collect(Collectors.joining(":")),
        (path, more) -> more.isEmpty() ? path : more + ":" + path);
    variables.put("LD_PRELOAD", UserModeLinuxGuest.AHEAD.toString());
    variables.put("LVM_SYSTEM_DIR", "/run/lvm-system");
    return variables;
  }

  /// Returns shell code that replaces the environment with the given variables.
  private static String settingAll(SortedMap<String, String> environment) {
    return environment.entrySet().stream()
        .map(entry -> entry.getKey() + "=" + UserModeLinuxGuest.quoted(entry.getValue()))
        .collect(Collectors.joining(" ", "unset HOME LC_ALL OLDPWD PWD TERM\nexport ", ""));
  }

  private CommandResult result(
      HostCommand command, UserModeLinuxGuest.Request request, Duration duration)
      throws HostCommandException {
    int limit = command.outputLimitBytes();
    var stdout = command.streams().sink() == null ? request.bytes("stdout") : new byte[0];
    var stderr = request.bytes("stderr");
    var said = text(stderr, limit, UTF_8);
    if (request.status() == 127 && said.startsWith("setsid: ")) {
      throw new HostCommandException.NotStarted(
          "%s could not be started in the guest: %s".formatted(command, said.strip()));
    }
    return new CommandResult(
        request.status(),
        text(stdout, limit, command.binary() ? ISO_8859_1 : UTF_8),
        said,
        duration,
        stdout.length > limit || stderr.length > limit);
  }

  private static String text(byte[] bytes, int limit, Charset charset) {
    return new String(Arrays.copyOf(bytes, Math.min(bytes.length, limit)), charset);
  }

  private HostCommandException overdue(HostCommand command, UserModeLinuxGuest.Request request)
      throws GuestExitedError, InterruptedException {
    return end(request)
        ? new HostCommandException.TimedOut(
            "%s in the guest was ended after %s".formatted(command, command.timeout()))
        : new HostCommandException.Stuck(
            "%s in the guest did not end in %s and cannot be killed"
                .formatted(command, command.timeout()));
  }

  private static boolean end(UserModeLinuxGuest.Request request)
      throws GuestExitedError, InterruptedException {
    request.ask();
    if (hasEnded(request)) {
      return true;
    }
    request.kill();
    return hasEnded(request);
  }

  private static boolean hasEnded(UserModeLinuxGuest.Request request)
      throws GuestExitedError, InterruptedException {
    try {
      request.await(GRACE);
      return true;
    } catch (TimeoutException stillThere) {
      return false;
    }
  }
}
