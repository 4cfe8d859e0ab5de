package io.lumeo.commands;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// A program invocation with its limits. It is never parsed by a shell.
///
/// ```
/// HostCommand.of("lvm", "lvs", "--reportformat", "json").withTimeout(Duration.ofSeconds(30))
/// ```
///
/// @param arguments the program and its arguments; not empty, and without NUL characters
/// @param timeout the positive time after which it is killed
/// @param outputLimitBytes the capture limit for each of stdout and stderr; the excess is dropped
/// @param input the content of stdin, or null to close stdin
/// @param environment variables in addition to the defaults of [CommandRunner]
/// @param binary whether stdout is binary rather than text
/// @param streams channels for large input or output
@RecordBuilder
public record HostCommand(
    List<String> arguments,
    Duration timeout,
    int outputLimitBytes,
    @Nullable ByteBuffer input,
    Map<String, String> environment,
    boolean binary,
    Streams streams)
    implements HostCommandRecordBuilder.With {

  /// Channels for large data.
  ///
  /// @param source streamed to stdin instead of a fixed input; may be null
  /// @param sink receives stdout instead of a buffer; may be null. If it fails, the command's pipe
  ///   is closed. The sink itself is never closed
  public record Streams(@Nullable ReadableByteChannel source, @Nullable WritableByteChannel sink) {
    /// No streaming; the output is buffered.
    public static final Streams NONE = new Streams(null, null);
  }

  private static final int MAX_DISPLAY_LENGTH = 400;

  private static final Map<String, String> BASE_ENVIRONMENT =
      Map.of(
          "PATH", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
          "LC_ALL", "C",
          "TZ", "UTC",
          "LVM_SUPPRESS_FD_WARNINGS", "1");

  /// The default time limit of a command.
  public static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(1);

  /// The default output limit, enough for a report of 20,000 volumes.
  public static final int DEFAULT_OUTPUT_LIMIT_BYTES = 64 << 20;

  public HostCommand {
    arguments = List.copyOf(arguments);
    environment = Map.copyOf(environment);
    input = input == null ? null : input.asReadOnlyBuffer();
    if (arguments.isEmpty()) {
      throw new IllegalArgumentException("a command must name a program");
    }
    if (arguments.stream().anyMatch(HostCommand::containsNul)
        || environment.values().stream().anyMatch(HostCommand::containsNul)) {
      throw new IllegalArgumentException("an argument must not contain NUL: " + quoted(arguments));
    }
    if (!environment.keySet().stream().allMatch(name -> name.matches("[A-Za-z_][A-Za-z0-9_]*"))) {
      throw new IllegalArgumentException(
          "invalid environment variable names: " + environment.keySet());
    }
    if (timeout.isNegative() || timeout.isZero() || outputLimitBytes < 0) {
      throw new IllegalArgumentException(
          "the command's timeout (%s) or output limit (%d) is invalid"
              .formatted(timeout, outputLimitBytes));
    }
  }

  /// A program with its arguments, the default limits and no input.
  public static HostCommand of(List<String> arguments) {
    return new HostCommand(
        arguments,
        DEFAULT_TIMEOUT,
        DEFAULT_OUTPUT_LIMIT_BYTES,
        null,
        Map.of(),
        false,
        Streams.NONE);
  }

  /// A program with its arguments, the default limits and no input.
  public static HostCommand of(String program, String... arguments) {
    var all = new ArrayList<String>();
    all.add(program);
    all.addAll(List.of(arguments));
    return of(all);
  }

  /// A copy with another limit for each output stream.
  public HostCommand withOutputLimit(int newOutputLimitBytes) {
    return withOutputLimitBytes(newOutputLimitBytes);
  }

  /// A copy that gets `text` on stdin, in UTF-8.
  public HostCommand withInput(String text) {
    return withInput(ByteBuffer.wrap(text.getBytes(UTF_8)));
  }

  /// A copy with an additional environment variable.
  public HostCommand with(String variable, String value) {
    var more = new TreeMap<>(environment);
    more.put(variable, value);
    return withEnvironment(more);
  }

  /// A copy with binary output: each byte becomes one character, U+0000 to U+00FF.
  public HostCommand withBinaryOutput() {
    return withBinary(true);
  }

  /// A copy that streams all of `source` to stdin.
  public HostCommand withSource(ReadableByteChannel source) {
    return with(new Streams(source, streams.sink()));
  }

  /// A copy that streams stdout to `sink`.
  public HostCommand withSink(WritableByteChannel sink) {
    return with(new Streams(streams.source(), sink));
  }

  private HostCommand with(Streams newStreams) {
    return withStreams(newStreams);
  }

  /// The complete environment: the defaults and the command's own variables.
  public Map<String, String> effectiveEnvironment() {
    var variables = new TreeMap<>(BASE_ENVIRONMENT);
    variables.putAll(environment);
    return variables;
  }

  /// The program's name.
  public String program() {
    return arguments.getFirst();
  }

  /// The command line for display; never execute it.
  @Override
  public String toString() {
    return quoted(arguments);
  }

  /// Like [#toString], but shortens a very long command, such as LVM's full report, for error
  /// messages.
  public String toShortString() {
    var full = toString();
    return full.length() <= MAX_DISPLAY_LENGTH
        ? full
        : quoted(arguments.subList(0, Math.min(2, arguments.size()))) + " …";
  }

  private static String quoted(List<String> arguments) {
    return arguments.stream().map(ShellQuoter::quoteIfNeeded).collect(Collectors.joining(" "));
  }

  private static boolean containsNul(String argument) {
    return argument.indexOf('\0') >= 0;
  }
}
