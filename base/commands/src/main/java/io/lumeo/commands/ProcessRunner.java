package io.lumeo.commands;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Set;

/// Runs one process to completion.
///
/// @param timeout the time after which it is killed: the command's timeout, or longer if a wrapper
///   enforces that
record ProcessRunner(
    HostCommand command, String host, Duration timeout, ProcessTerminator terminator) {

  /// The time that a process has to exit after a signal.
  private static final Duration GRACE = Duration.ofSeconds(2);

  CommandResult run(ProcessBuilder builder) throws HostCommandException, InterruptedException {
    long startNanos = System.nanoTime();
    return awaitResult(start(builder), startNanos);
  }

  /// Waits for a started process. The timeout counts from this call.
  CommandResult awaitResult(Process process, long startNanos)
      throws HostCommandException, InterruptedException {
    var sink = command.streams().sink();
    var streamed = sink == null ? null : ProcessOutputPump.start(sink, process.getInputStream());
    var stdout = sink == null ? capture(process, process.getInputStream()) : null;
    var stderr = capture(process, process.getErrorStream());
    try {
      feed(process);
      if (!process.waitFor(timeout)) {
        throw onTimeout(process);
      }
      boolean truncated = streamed != null && !streamed.awaitEnd(timeout);
      var bytes = new byte[0];
      if (stdout != null) {
        stdout.awaitEnd();
        bytes = stdout.bytes();
        truncated = stdout.isTruncated();
      }
      stderr.awaitEnd();
      return new CommandResult(
          process.exitValue(),
          new String(bytes, command.binary() ? ISO_8859_1 : UTF_8),
          new String(stderr.bytes(), UTF_8),
          Duration.ofNanos(System.nanoTime() - startNanos),
          truncated || stderr.isTruncated());
    } catch (InterruptedException interrupted) {
      terminateTree(process);
      throw interrupted;
    }
  }

  private BoundedOutputCapture capture(Process process, InputStream output) {
    return BoundedOutputCapture.start(output, command.outputLimitBytes(), process::isAlive);
  }

  private Process start(ProcessBuilder builder) throws HostCommandException {
    if (command.input() == null && command.streams().source() == null) {
      builder.redirectInput(new File("/dev/null"));
    }
    try {
      return builder.start();
    } catch (IOException e) {
      throw new HostCommandException.NotStarted(
          "%s could not be started on %s: %s"
              .formatted(command.toShortString(), host, e.getMessage()),
          e);
    }
  }

  /// Writes the input on its own thread: a program may write before it has read all.
  private void feed(Process process) {
    var source = command.streams().source();
    var input = command.input();
    if (source != null) {
      feed(process, channel -> forward(source, channel));
    } else if (input != null) {
      var rest = input.duplicate();
      feed(process, channel -> write(rest, channel));
    }
  }

  @FunctionalInterface
  private interface InputWriter {
    void writeTo(WritableByteChannel channel) throws IOException;
  }

  private void feed(Process process, InputWriter writer) {
    Thread.ofPlatform()
        .daemon()
        .name("input of " + command.program())
        .start(() -> {
          try (var channel = Channels.newChannel(process.getOutputStream())) {
            writer.writeTo(channel);
          } catch (IOException closed) {
            // A program need not read all of its input.
            return;
          }
        });
  }

  private static void write(ByteBuffer bytes, WritableByteChannel channel) throws IOException {
    while (bytes.hasRemaining()) {
      channel.write(bytes);
    }
  }

  private static void forward(ReadableByteChannel source, WritableByteChannel channel)
      throws IOException {
    var buffer = ByteBuffer.allocate(ProcessOutputPump.BUFFER_BYTES);
    while (source.read(buffer) >= 0) {
      write(buffer.flip(), channel);
      buffer.clear();
    }
  }

  private HostCommandException onTimeout(Process process) {
    return terminateTree(process)
        ? new HostCommandException.TimedOut(
            "%s on %s timed out after %s; check its effects before retrying"
                .formatted(command.toShortString(), host, formatDuration(timeout)))
        : new HostCommandException.Stuck(
            ("%s on %s timed out after %s and cannot be killed (process %d is blocked in"
                    + " the kernel); check for a suspended or missing device before changing"
                    + " anything on that host")
                .formatted(command.toShortString(), host, formatDuration(timeout), process.pid()));
  }

  private static String formatDuration(Duration duration) {
    return duration.compareTo(Duration.ofSeconds(1)) < 0
        ? duration.toMillis() + " ms"
        : duration.toSeconds() + " s";
  }

  /// Terminates a process and its descendants, and returns whether all have exited.
  private boolean terminateTree(Process process) {
    var tree = new LinkedHashSet<ProcessHandle>();
    collectDescendants(process, tree);
    tree.forEach(terminator::terminate);
    if (!awaitExit(tree)) {
      // Survivors may have forked again, and their children may have been reparented.
      collectDescendants(process, tree);
      tree.forEach(terminator::kill);
    }
    return awaitExit(tree);
  }

  private static void collectDescendants(Process process, Set<ProcessHandle> tree) {
    tree.add(process.toHandle());
    for (var known : Set.copyOf(tree)) {
      known.descendants().forEach(tree::add);
    }
  }

  /// Waits for the grace period. A second interrupt cancels the wait, but not the termination.
  private static boolean awaitExit(Set<ProcessHandle> tree) {
    long end = System.nanoTime() + GRACE.toNanos();
    for (var process : tree) {
      if (!ProcessExitWaiter.awaitExit(process, Duration.ofNanos(end - System.nanoTime()))) {
        return false;
      }
    }
    return true;
  }
}
