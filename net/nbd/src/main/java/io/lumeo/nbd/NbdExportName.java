package io.lumeo.nbd;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// An export name: `[shared/][trim-zeroes/][writeback/][reconnect/]VOLUME[#HOLDER]`. QEMU and the
/// kernel can set nothing but the name, so it has the options of a connection.
///
/// @param holder the ID of a recorded attachment, or empty. All I/O fails without that record
public record NbdExportName(
    boolean shared,
    boolean trimZeroes,
    boolean writeback,
    boolean reconnects,
    String volume,
    String holder) {
  /// Writes beside other connections.
  public static final String SHARED = "shared/";

  /// For a guest: a client that reconnects, and then assumes that nobody else has written.
  public static final String RECONNECT = "reconnect/";

  /// Makes a trimmed range read as zeroes.
  private static final String TRIM_ZEROES = "trim-zeroes/";

  /// For a client that never reconnects: its writes need to survive a crash only once it flushes.
  private static final String WRITEBACK = "writeback/";

  private static final Pattern SYNTAX =
      Pattern.compile(
          "(?s)(%s)?(%s)?(%s)?(%s)?([^#]*)#?(.*)"
              .formatted(SHARED, TRIM_ZEROES, WRITEBACK, RECONNECT));

  /// Parses any text.
  public static NbdExportName parse(String text) {
    var parts = SYNTAX.matcher(text).results().findFirst().orElseThrow();
    return new NbdExportName(
        parts.group(1) != null,
        parts.group(2) != null,
        parts.group(3) != null,
        parts.group(4) != null,
        parts.group(5),
        parts.group(6));
  }

  /// Returns an NBD URI with another export name, which must need no encoding. Any other address is
  /// returned as it is.
  public static String replaceIn(String address, String export) {
    return address.replaceFirst(
        "^(nbd[^:]*://[^/]*/)[^?]*", "$1" + Matcher.quoteReplacement(export));
  }

  /// Returns this name with [#RECONNECT], unless it asks for `writeback/`.
  public NbdExportName reconnecting() {
    return writeback ? this : new NbdExportName(shared, trimZeroes, false, true, volume, holder);
  }

  /// Whether the client is a guest: it reconnects, and has neither an attachment nor `shared/`.
  public boolean isGuest() {
    return reconnects && !shared && holder.isEmpty();
  }

  @Override
  public String toString() {
    return (shared ? SHARED : "")
        + (trimZeroes ? TRIM_ZEROES : "")
        + (writeback ? WRITEBACK : "")
        + (reconnects ? RECONNECT : "")
        + volume
        + (holder.isEmpty() ? "" : "#" + holder);
  }
}
