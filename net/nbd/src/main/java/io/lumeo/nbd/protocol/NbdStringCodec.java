package io.lumeo.nbd.protocol;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/// Encodes and decodes NBD protocol strings: UTF-8 without NUL, at most 4096 bytes.
public final class NbdStringCodec {
  private NbdStringCodec() {}

  /// Decodes all remaining bytes, or returns null if they are not a valid string.
  public static @Nullable String decode(ByteBuffer bytes) {
    if (bytes.remaining() > NbdProtocol.MAX_STRING_BYTES) {
      return null;
    }
    try {
      var text = StandardCharsets.UTF_8.newDecoder().decode(bytes).toString();
      return text.indexOf('\0') < 0 ? text : null;
    } catch (CharacterCodingException _) {
      return null; // not UTF-8
    }
  }

  /// Encodes `text`, truncated to the maximum length at a character boundary.
  public static byte[] encodeTruncated(String text) {
    var bytes = ByteBuffer.allocate(NbdProtocol.MAX_STRING_BYTES);
    StandardCharsets.UTF_8.newEncoder().encode(CharBuffer.wrap(text), bytes, true);
    byte[] encoded = new byte[bytes.position()];
    bytes.flip().get(encoded);
    return encoded;
  }
}
