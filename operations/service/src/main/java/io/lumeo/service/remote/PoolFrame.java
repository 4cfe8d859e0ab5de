package io.lumeo.service.remote;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import io.lumeo.common.json.Json;
import io.lumeo.storage.content.JobMemory;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/// One request or reply: its number, a JSON section and a data section. Immutable.
///
/// @param id that of the request
record PoolFrame(int id, Section json, Section data) {
  /// The most data in one frame.
  static final int MAX_DATA_BYTES = 1 << 20;

  /// Each side sends this line first. Its number changes if a release cannot talk to earlier ones.
  private static final String GREETING = "LUMEO-POOL/1\n";

  /// The most output of a login shell that may precede the greeting.
  private static final int MAX_NOISE_BYTES = 64 << 10;

  /// Compresses the content. That takes time, so call it outside any lock.
  ///
  /// @param json a record or a JSON tree
  static PoolFrame of(int id, @Nullable Object json, ByteBuffer data) {
    return new PoolFrame(id, Section.of(ByteBuffer.wrap(Json.write(json))), Section.of(data));
  }

  static void greet(OutputStream out) throws IOException {
    out.write(GREETING.getBytes(US_ASCII));
    out.flush();
  }

  /// Reads up to the end of the other side's greeting.
  static void awaitGreeting(InputStream in) throws IOException {
    var line = new StringBuilder();
    for (int count = 0; count < MAX_NOISE_BYTES; count++) {
      int octet = in.read();
      if (octet < 0) {
        throw new EOFException("the other side did not start Lumeo's protocol");
      }
      line.append((char) octet);
      if (octet == '\n') {
        if (line.toString().endsWith(GREETING)) {
          return;
        }
        line.setLength(0);
      }
    }
    throw new ProtocolException("the other side does not speak Lumeo's protocol");
  }

  /// Reads the next frame.
  ///
  /// @throws EOFException if the stream has ended
  static PoolFrame read(DataInputStream in, int maxJsonBytes) throws IOException {
    return new PoolFrame(
        in.readInt(), Section.read(in, maxJsonBytes), Section.read(in, MAX_DATA_BYTES));
  }

  void write(DataOutputStream out) throws IOException {
    out.writeInt(id);
    json.write(out);
    data.write(out);
    out.flush();
  }

  @Nullable Object tree() throws IOException {
    return Json.read(json.content().array());
  }

  /// What it takes on the link.
  int wireBytes() {
    return 5 * Integer.BYTES + json.stored.remaining() + data.stored.remaining();
  }

  /// Bytes that are compressed with Zstandard if that makes them shorter.
  ///
  /// @param lengthBytes before the compression
  /// @param stored backed by an array
  record Section(int lengthBytes, ByteBuffer stored) {
    private static final int LEVEL = 1;
    private static final int MIN_COMPRESSED_BYTES = 512;

    private static Section of(ByteBuffer content) {
      int length = content.remaining();
      var plain =
          content.hasArray()
              ? content.slice()
              : ByteBuffer.allocate(length).put(content.duplicate()).flip();
      if (length < MIN_COMPRESSED_BYTES) {
        return new Section(length, plain);
      }
      var packed = new byte[Math.toIntExact(Zstd.compressBound(length))];
      long size =
          Zstd.compressByteArray(
              packed, 0, packed.length, plain.array(), plain.arrayOffset(), length, LEVEL);
      return new Section(length, size < length ? ByteBuffer.wrap(packed, 0, (int) size) : plain);
    }

    private static Section read(DataInputStream in, int maxBytes) throws IOException {
      int length = in.readInt();
      int storedBytes = in.readInt();
      if (storedBytes < 0 || storedBytes > length || length > maxBytes) {
        throw new ProtocolException(
            "the other side announced %d bytes, and the limit is %d".formatted(length, maxBytes));
      }
      // A JSON tree takes several times the space of its text.
      JobMemory.require(8L * length, "the message of the other machine");
      var stored = new byte[storedBytes];
      in.readFully(stored);
      return new Section(length, ByteBuffer.wrap(stored));
    }

    private void write(DataOutputStream out) throws IOException {
      out.writeInt(lengthBytes);
      out.writeInt(stored.remaining());
      out.write(stored.array(), stored.arrayOffset(), stored.remaining());
    }

    /// Returns the content of a section that was received.
    ByteBuffer content() throws ProtocolException {
      if (stored.remaining() == lengthBytes) {
        return stored.duplicate();
      }
      var plain = new byte[lengthBytes];
      try {
        if (Zstd.decompress(plain, stored.array()) == lengthBytes) {
          return ByteBuffer.wrap(plain);
        }
      } catch (ZstdException e) {
        throw new ProtocolException("the other side sent corrupt data: " + e.getMessage());
      }
      throw new ProtocolException("the other side sent less data than it announced");
    }
  }
}
