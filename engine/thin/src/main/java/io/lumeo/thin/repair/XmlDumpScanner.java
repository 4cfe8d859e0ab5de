package io.lumeo.thin.repair;

import io.lumeo.block.StorageException;
import io.lumeo.problem.RemedyAction;
import io.lumeo.thin.PoolProgressMonitor;
import io.lumeo.thin.ThinPool;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.Map;

/// A scanner for the XML subset that metadata dumps use: tags with attributes, comments and a
/// declaration. It supports no entities, so a dump cannot reference other files.
final class XmlDumpScanner {
  private static final int MAX_TOKEN_CHARS = 256;
  private static final int MAX_ATTRIBUTES = 16;
  private static final int END = -1;

  private final InputStream in;
  private final long sizeBytes;
  private final PoolProgressMonitor progress;
  private final byte[] buffer = new byte[64 << 10];
  private final Map<String, String> attributes = new HashMap<>();
  private int position;
  private int limit;
  private long readBytes;
  private long line = 1;
  private String tag = "";
  private boolean selfClosing;

  /// @param sizeBytes the size of the dump, for progress reports; 0 if unknown
  XmlDumpScanner(InputStream in, long sizeBytes, PoolProgressMonitor progress) {
    this.in = in;
    this.sizeBytes = sizeBytes;
    this.progress = progress;
  }

  /// Returns the name of the next tag, such as `device` or `/device`. `<device/>` yields both in
  /// turn.
  String next() throws IOException {
    attributes.clear();
    if (selfClosing) {
      selfClosing = false;
      return "/" + tag;
    }
    expect('<');
    while (peek() == '?' || peek() == '!') {
      skipPast(take() == '?' ? "?>" : "-->");
      expect('<');
    }
    tag = accept('/') ? "/" + name() : name();
    while (skipSpace() != '/' && peek() != '>') {
      readAttribute();
    }
    selfClosing = accept('/');
    expect('>');
    return tag;
  }

  void requireNext(String expected) throws IOException {
    var found = next();
    if (!found.equals(expected)) {
      throw parseError("unexpected <%s>, expected <%s>".formatted(found, expected));
    }
  }

  void requireEnd() throws IOException {
    if (skipSpace() != END) {
      throw parseError("unexpected content after the closing tag");
    }
  }

  boolean has(String attribute) {
    return attributes.containsKey(attribute);
  }

  String text(String attribute) throws StorageException {
    var value = attributes.get(attribute);
    if (value == null) {
      throw parseError("element <%s> has no %s attribute".formatted(tag, attribute));
    }
    return value;
  }

  /// Parses an attribute as an unsigned number from 0 to `max`.
  long number(String attribute, long max) throws StorageException {
    try {
      long value = Long.parseUnsignedLong(text(attribute));
      if (Long.compareUnsigned(value, max) <= 0) {
        return value;
      }
    } catch (NumberFormatException _) {
      // reported below, like an out-of-range value
    }
    throw parseError(
        "%s is not a number from 0 to %s".formatted(attribute, Long.toUnsignedString(max)));
  }

  StorageException parseError(String message) {
    return new StorageException.InvalidArgument(
        "line %d of the dump: %s".formatted(line, message),
        RemedyAction.DUMP_POOL
            .of()
            .withInstruction("use a complete dump of this pool from '{command}' or thin_dump"));
  }

  private void readAttribute() throws IOException {
    var name = name();
    expect('=');
    char quote = skipSpace() == '\'' ? '\'' : '"';
    expect(quote);
    var value = new StringBuilder();
    while (peek() != quote && value.length() < MAX_TOKEN_CHARS) {
      value.append(take());
    }
    expect(quote);
    if (attributes.put(name, value.toString()) != null || attributes.size() > MAX_ATTRIBUTES) {
      throw parseError(
          "attribute %s is a duplicate, or the element has too many attributes".formatted(name));
    }
  }

  private String name() throws IOException {
    var name = new StringBuilder();
    for (int c = peek();
        (c == '_' || (c >= 'a' && c <= 'z')) && name.length() < MAX_TOKEN_CHARS;
        c = peek()) {
      name.append(take());
    }
    return name.toString();
  }

  private void skipPast(String end) throws IOException {
    var last = " ".repeat(end.length());
    while (!last.equals(end)) {
      last = last.substring(1) + take();
    }
  }

  private void expect(char expected) throws IOException {
    skipSpace();
    if (take() != expected) {
      throw parseError("expected '%c'".formatted(expected));
    }
  }

  private boolean accept(char expected) throws IOException {
    boolean found = peek() == expected;
    if (found) {
      take();
    }
    return found;
  }

  /// Skips whitespace and returns the next character without consuming it.
  private int skipSpace() throws IOException {
    while (Character.isWhitespace(peek())) {
      take();
    }
    return peek();
  }

  private char take() throws IOException {
    int c = peek();
    if (c == END) {
      throw parseError("unexpected end of file");
    }
    position++;
    if (c == '\n') {
      line++;
    }
    return (char) c;
  }

  private int peek() throws IOException {
    if (position == limit) {
      ThinPool.reportProgress(progress, readBytes, sizeBytes, "restoring the metadata");
      position = 0;
      limit = in.readNBytes(buffer, 0, buffer.length);
      readBytes += limit;
    }
    return limit == 0 ? END : Byte.toUnsignedInt(buffer[position]);
  }
}
