package io.lumeo.commands.helper;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.commands.Command;
import io.lumeo.commands.Command.Streams;
import io.lumeo.commands.CommandFailure;
import io.lumeo.commands.CommandResult;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Map;

/// The helper's wire protocol: one command and one reply per connection. Numbers are big-endian;
/// strings are a byte length followed by UTF-8.
final class HelperProtocol {
  private static final int MAGIC = 0x4c554d32; // LUM2
  private static final int MOST_WORDS = 65_536;
  private static final int MOST_REQUEST_BYTES = 16 << 20;
  private static final int MOST_INPUT_BYTES = 64 << 10;

  private static final byte ENDED = 0;
  private static final byte NOT_STARTED = 1;
  private static final byte TIMED_OUT = 2;
  private static final byte STUCK = 3;

  private HelperProtocol() {}

  static void send(DataOutputStream out, Command command) throws IOException {
    out.writeInt(MAGIC);
    out.writeInt(command.arguments().size());
    for (var word : command.arguments()) {
      write(out, word.getBytes(UTF_8));
    }
    out.writeLong(command.deadline().toMillis());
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
  static Command receive(DataInputStream in) throws IOException {
    if (in.readInt() != MAGIC) {
      throw new IOException("the client uses a different helper protocol version");
    }
    int count = bounded(in.readInt(), MOST_WORDS);
    int left = MOST_REQUEST_BYTES;
    var words = new ArrayList<String>();
    for (int i = 0; i < count; i++) {
      var bytes = read(in, left);
      left -= bytes.length;
      words.add(new String(bytes, UTF_8));
    }
    var deadline = Duration.ofMillis(in.readLong());
    int outputLimitBytes = in.readInt();
    var input = in.readBoolean() ? ByteBuffer.wrap(read(in, MOST_INPUT_BYTES)) : null;
    boolean binary = in.readBoolean();
    try {
      return new Command(words, deadline, outputLimitBytes, input, Map.of(), binary, Streams.NONE);
    } catch (IllegalArgumentException e) {
      throw new IOException("invalid command: " + e.getMessage(), e);
    }
  }

  static void answer(DataOutputStream out, CommandResult result) throws IOException {
    out.writeByte(ENDED);
    out.writeInt(result.exit());
    write(out, result.stdout().getBytes(UTF_8));
    write(out, result.stderr().getBytes(UTF_8));
    out.writeLong(result.duration().toNanos());
    out.writeBoolean(result.truncated());
    out.flush();
  }

  static void answer(DataOutputStream out, CommandFailure failure) throws IOException {
    out.writeByte(
        switch (failure) {
          case CommandFailure.NotStarted _ -> NOT_STARTED;
          case CommandFailure.TimedOut _ -> TIMED_OUT;
          case CommandFailure.Stuck _, CommandFailure.Unreachable _ -> STUCK;
        });
    write(out, String.valueOf(failure.getMessage()).getBytes(UTF_8));
    out.flush();
  }

  /// @param mostBytes the limit for each output stream
  static CommandResult result(DataInputStream in, int mostBytes)
      throws IOException, CommandFailure {
    byte kind = in.readByte();
    if (kind == ENDED) {
      // A malformed byte becomes U+FFFD, which takes three bytes in UTF-8.
      long most = 3L * mostBytes + 3;
      return new CommandResult(
          in.readInt(),
          new String(read(in, most), UTF_8),
          new String(read(in, most), UTF_8),
          Duration.ofNanos(in.readLong()),
          in.readBoolean());
    }
    var message = new String(read(in, MOST_INPUT_BYTES), UTF_8);
    throw failure(kind, message);
  }

  private static CommandFailure failure(byte kind, String message) throws IOException {
    return switch (kind) {
      case NOT_STARTED -> new CommandFailure.NotStarted(message);
      case TIMED_OUT -> new CommandFailure.TimedOut(message);
      case STUCK -> new CommandFailure.Stuck(message);
      default -> throw new IOException("the helper uses a different protocol version");
    };
  }

  private static void write(DataOutputStream out, byte[] bytes) throws IOException {
    out.writeInt(bytes.length);
    out.write(bytes);
  }

  private static byte[] read(DataInputStream in, long mostBytes) throws IOException {
    var bytes = new byte[bounded(in.readInt(), mostBytes)];
    in.readFully(bytes);
    return bytes;
  }

  private static int bounded(int length, long most) throws IOException {
    if (length < 0 || length > most) {
      throw new IOException("length %d exceeds the limit of %d".formatted(length, most));
    }
    return length;
  }
}
