package io.lumeo.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.s3.S3Exception.Code;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.HexFormat;

/// The percent-encoding of RFC 3986, in the one form that signatures are made of.
final class PercentCoding {
  private static final HexFormat HEX = HexFormat.of().withUpperCase();

  private PercentCoding() {}

  /// Encodes all but letters, digits and `-._~`.
  static String encode(String text) {
    var encoded = new StringBuilder();
    for (byte octet : text.getBytes(UTF_8)) {
      if (octet > 0 && (Character.isLetterOrDigit(octet) || "-._~".indexOf(octet) >= 0)) {
        encoded.append((char) octet);
      } else {
        encoded.append('%').append(HEX.toHexDigits(octet));
      }
    }
    return encoded.toString();
  }

  /// The same, but leaves slashes.
  static String encodePath(String path) {
    return encode(path).replace("%2F", "/");
  }

  /// Refuses what is not UTF-8, so that two different names never become one.
  static String decode(String text) throws S3Exception {
    var bytes = ByteBuffer.allocate(text.length());
    try {
      int at = 0;
      while (at < text.length()) {
        char next = text.charAt(at);
        if (next > '~') {
          throw malformed();
        }
        bytes.put((byte) (next == '%' ? HexFormat.fromHexDigits(text, at + 1, at + 3) : next));
        at += next == '%' ? 3 : 1;
      }
      return UTF_8.newDecoder().decode(bytes.flip()).toString();
    } catch (CharacterCodingException | IllegalArgumentException | IndexOutOfBoundsException _) {
      throw malformed();
    }
  }

  private static S3Exception malformed() {
    return Code.INVALID_URI.because("the address is not percent-encoded UTF-8");
  }
}
