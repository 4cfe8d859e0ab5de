package io.lumeo.fuse;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.linux.Errno;
import io.lumeo.block.linux.FuseOpcode;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.CharacterCodingException;

/// A FUSE request: `fuse_in_header` of `linux/fuse.h` and the body. Not thread-safe.
///
/// @param thread the calling thread, or 0 if it is in another PID namespace
record FuseRequest(
    FuseOpcode opcode, long unique, long node, int user, int group, int thread, ByteBuffer body) {
  private static final int HEADER_BYTES = 40;

  static FuseRequest parse(byte[] bytes) {
    var in = ByteBuffer.wrap(bytes).order(ByteOrder.nativeOrder());
    var _ = in.getInt(); // the length
    var opcode = FuseOpcode.of(in.getInt());
    long unique = in.getLong();
    long node = in.getLong();
    int user = in.getInt();
    int group = in.getInt();
    int thread = in.getInt();
    var _ = in.getInt(); // extensions: none negotiated
    return new FuseRequest(opcode, unique, node, user, group, thread, in);
  }

  /// Returns the body from its start. Unlike the other methods, any thread may call it.
  ByteBuffer arguments() {
    return body.slice(HEADER_BYTES, body.limit() - HEADER_BYTES).order(ByteOrder.nativeOrder());
  }

  int u32() {
    return body.getInt();
  }

  long u64() {
    return body.getLong();
  }

  FuseRequest skip(int bytes) {
    body.position(body.position() + bytes);
    return this;
  }

  /// The next name, which ends with NUL.
  String name() throws FuseException {
    int length = 0;
    while (body.get(body.position() + length) != 0) {
      length++;
    }
    var bytes = body.slice(body.position(), length);
    skip(length + 1);
    try {
      return UTF_8.newDecoder().decode(bytes).toString();
    } catch (CharacterCodingException _) {
      throw new FuseException(Errno.EILSEQ);
    }
  }
}
