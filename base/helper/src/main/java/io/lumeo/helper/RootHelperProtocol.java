package io.lumeo.helper;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.commands.CommandResult;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommand.Streams;
import io.lumeo.commands.HostCommandException;
import io.lumeo.common.text.Utf8Text;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Map;

/// The helper's wire protocol: one command and one reply per connection. Numbers are big-endian;
/// strings are a byte length followed by UTF-8.
final class RootHelperProtocol {
  private static final int MAGIC = 0x4c554d32; // LUM2
  private static final int MAX_ARGUMENTS = 65_536;
  private static final int MAX_REQUEST_BYTES = 16 << 20;
  private static final int MAX_INPUT_BYTES = 64 << 10;

  private static final byte EXITED = 0;
  private static final byte NOT_STARTED = 1;
  private static final byte TIMED_OUT = 2;
  private static final byte STUCK = 3;

  private RootHelperProtocol() {}

  static void writeRequest(DataOutputStream out, HostCommand command) throws IOException {
    out.writeInt(MAGIC);
    out.writeInt(command.arguments().size());
    for (var argument : command.arguments()) {
      write(out, argument.getBytes(UTF_8));
    }
    out.writeLong(command.timeout().toMillis());
    out.writeInt(command.outputLimitBytes());
    var input = command.input();
    out.writeBoolean(input != null);
    if (input != null) {
      var bytes = new byte[input.remaining()];
      input.duplicate().get(bytes);
      write(out, bytes);
    }
    out.writeBoolean(command.binary());
    out.flush();
  }

  /// @throws IOException if the request is malformed or too large
  static HostCommand readRequest(DataInputStream in) throws IOException {
    if (in.readInt() != MAGIC) {
      throw new IOException("the client uses a different helper protocol version");
    }
    int count = checkLength(in.readInt(), MAX_ARGUMENTS);
    int left = MAX_REQUEST_BYTES;
    var arguments = new ArrayList<String>();
    for (int i = 0; i < count; i++) {
      var bytes = read(in, left);
      left -= bytes.length;
      arguments.add(
          Utf8Text.decode(bytes)
              .orElseThrow(() -> new IOException("an argument is not valid UTF-8")));
    }
    var timeout = Duration.ofMillis(in.readLong());
    int outputLimitBytes = in.readInt();
    var input = in.readBoolean() ? ByteBuffer.wrap(read(in, MAX_INPUT_BYTES)) : null;
    boolean binary = in.readBoolean();
    try {
      return new HostCommand(
          arguments, timeout, outputLimitBytes, input, Map.of(), binary, Streams.NONE);
    } catch (IllegalArgumentException e) {
      throw new IOException("invalid command: " + e.getMessage(), e);
    }
  }

  static void writeResponse(DataOutputStream out, CommandResult result) throws IOException {
    out.writeByte(EXITED);
    out.writeInt(result.exitCode());
    write(out, result.stdout().getBytes(UTF_8));
    write(out, result.stderr().getBytes(UTF_8));
    out.writeLong(result.duration().toNanos());
    out.writeBoolean(result.truncated());
    out.flush();
  }

  static void writeResponse(DataOutputStream out, HostCommandException failure) throws IOException {
    out.writeByte(
        switch (failure) {
          case HostCommandException.NotStarted _ -> NOT_STARTED;
          case HostCommandException.TimedOut _ -> TIMED_OUT;
          case HostCommandException.Stuck _, HostCommandException.Unreachable _ -> STUCK;
        });
    write(out, String.valueOf(failure.getMessage()).getBytes(UTF_8));
    out.flush();
  }

  /// @param maxBytes the limit for each output stream
  static CommandResult readResponse(DataInputStream in, int maxBytes)
      throws IOException, HostCommandException {
    byte kind = in.readByte();
    if (kind == EXITED) {
      // A malformed byte becomes U+FFFD, which takes three bytes in UTF-8.
      long limit = 3L * maxBytes + 3;
      return new CommandResult(
          in.readInt(),
          new String(read(in, limit), UTF_8),
          new String(read(in, limit), UTF_8),
          Duration.ofNanos(in.readLong()),
          in.readBoolean());
    }
    var message = new String(read(in, MAX_INPUT_BYTES), UTF_8);
    throw failure(kind, message);
  }

  private static HostCommandException failure(byte kind, String message) throws IOException {
    return switch (kind) {
      case NOT_STARTED -> new HostCommandException.NotStarted(message);
      case TIMED_OUT -> new HostCommandException.TimedOut(message);
      case STUCK -> new HostCommandException.Stuck(message);
      default -> throw new IOException("the root helper uses a different protocol version");
    };
  }

  private static void write(DataOutputStream out, byte[] bytes) throws IOException {
    out.writeInt(bytes.length);
    out.write(bytes);
  }

  private static byte[] read(DataInputStream in, long maxBytes) throws IOException {
    var bytes = new byte[checkLength(in.readInt(), maxBytes)];
    in.readFully(bytes);
    return bytes;
  }

  private static int checkLength(int length, long limit) throws IOException {
    if (length < 0 || length > limit) {
      throw new IOException(
          "a length of %d in a root helper message exceeds the limit of %d"
              .formatted(length, limit));
    }
    return length;
  }
}
