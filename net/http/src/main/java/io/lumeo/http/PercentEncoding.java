package io.lumeo.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.StorageException;
import io.lumeo.problem.ProblemCode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;

/// RFC 3986 percent-encoding, in the canonical form that S3 signatures use.
public final class PercentEncoding {
  public static final HexFormat HEX = HexFormat.of().withUpperCase();

  private PercentEncoding() {}

  /// Encodes all but letters, digits and `-._~`.
  public static String encode(String text) {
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

  /// Like [#encode], but keeps slashes.
  public static String encodePath(String path) {
    return encode(path).replace("%2F", "/");
  }

  /// Decodes strictly, so that two different names never decode to the same one.
  ///
  /// @throws HttpProblemException if the text is not percent-encoded UTF-8
  public static String decode(String text) throws HttpProblemException {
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

  /// Decodes a query string.
  ///
  /// @throws HttpProblemException if it is malformed
  /// @throws StorageException.InvalidArgument if a parameter is repeated
  public static Map<String, String> parameters(String query) throws IOException {
    var parameters = new HashMap<String, String>();
    for (var pair : query.replace('+', ' ').split("&", -1)) {
      var sides = pair.split("=", 2);
      var value = sides.length == 2 ? decode(sides[1]) : "";
      if (!pair.isEmpty() && parameters.put(decode(sides[0]), value) != null) {
        throw new StorageException.InvalidArgument("duplicate query parameter");
      }
    }
    return parameters;
  }

  public static HttpProblemException malformed() {
    return new HttpProblemException(
        ProblemCode.INVALID_ARGUMENT, "the URL is not percent-encoded UTF-8");
  }
}
