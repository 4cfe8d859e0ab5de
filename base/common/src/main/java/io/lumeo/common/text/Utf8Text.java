package io.lumeo.common.text;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Optional;
import java.util.StringJoiner;

/// Decodes UTF-8 without replacing malformed bytes with U+FFFD, which would give different names
/// the same text. Thread-safe.
public final class Utf8Text {
  private static final char REPLACEMENT = '\uFFFD';

  private Utf8Text() {}

  /// Returns the text, or nothing if the bytes are not UTF-8.
  public static Optional<String> decode(byte[] bytes) {
    return Optional.of(new String(bytes, UTF_8))
        .filter(text -> Arrays.equals(text.getBytes(UTF_8), bytes));
  }

  /// Returns whether text contains U+FFFD, so that a lenient decoder may have lost bytes of it.
  public static boolean hasReplacement(String text) {
    return text.indexOf(REPLACEMENT) >= 0;
  }

  /// Returns the text for display, with each malformed byte as `\xff`.
  public static String display(byte[] bytes) {
    var in = ByteBuffer.wrap(bytes);
    var out = CharBuffer.allocate(4 * bytes.length);
    var decoder = UTF_8.newDecoder();
    while (decoder.decode(in, out, true).isError()) {
      out.put("\\x" + HexFormat.of().toHexDigits(in.get()));
    }
    return out.flip().toString();
  }

  /// Returns a path for display, with each malformed byte as `\xff`.
  public static String display(Path path) {
    if (!hasReplacement(path.toString())) {
      return path.toString();
    }
    var names = new StringJoiner("/", path.isAbsolute() ? "/" : "", "");
    path.forEach(name -> names.add(display(bytesOf(name))));
    return names.toString();
  }

  /// Only a URI exposes a name's bytes. The name is put under a file, because `toUri` would follow
  /// a link.
  private static byte[] bytesOf(Path name) {
    var uri = Path.of("/dev/null").resolve(name).toUri().getRawPath();
    var bytes = new ByteArrayOutputStream();
    int at = uri.lastIndexOf('/') + 1;
    while (at < uri.length()) {
      boolean isEscape = uri.charAt(at) == '%';
      bytes.write(isEscape ? HexFormat.fromHexDigits(uri, at + 1, at + 3) : uri.charAt(at));
      at += isEscape ? 3 : 1;
    }
    return bytes.toByteArray();
  }
}
