package io.lumeo.cluster.metadata.files;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/// The tables in the key-value store, and the encoding of their keys. A key begins with its table's
/// letter. Paths are UTF-8, and numbers have eight big-endian bytes. This is an on-disk format.
enum FileTable {
  /// path → the latest [FileVersionRow] of a file that is not deleted.
  CURRENT('c'),
  /// path, NUL, inverted ID → every other version and delete marker, the newest first. Without a
  /// current version, the newest is a marker.
  HISTORY('h'),
  /// ID of a version or part, end position → up to 128 of its [FileSpanRef]s.
  SPAN_LISTS('l'),
  /// segment, end offset → span ID.
  SEGMENT_SPANS('o'),
  /// upload ID, part number → the part.
  PARTS('p'),
  /// span ID → [FileSpanRow].
  SPANS('s'),

  /// ID of a removed version that still has its span list → the index of the removing command, and
  /// its size.
  UNLINKED('u'),
  /// version ID → path.
  VERSION_PATHS('v'),
  /// time in milliseconds, version ID → path.
  EXPIRY('x');

  /// Occurs neither in UTF-8 nor at the start of a positive number.
  private static final byte ABOVE_ALL = (byte) 0xff;

  private final byte letter;

  FileTable(char letter) {
    this.letter = (byte) letter;
  }

  byte[] key(long... numbers) {
    var key = ByteBuffer.allocate(1 + numbers.length * Long.BYTES).put(letter);
    for (long number : numbers) {
      key.putLong(number);
    }
    return key.array();
  }

  byte[] key(String path) {
    var text = path.getBytes(StandardCharsets.UTF_8);
    return ByteBuffer.allocate(1 + text.length).put(letter).put(text).array();
  }

  /// The exclusive upper bound of the keys that begin with these numbers.
  byte[] end(long... numbers) {
    return withSuffix(key(numbers));
  }

  /// The exclusive upper bound of the paths with this prefix.
  byte[] end(String prefix) {
    return withSuffix(key(prefix));
  }

  /// The lower bound of the paths that follow `path`. No path contains NUL.
  byte[] after(String path) {
    return key((path.indexOf(0) < 0 ? path : path.substring(0, path.indexOf(0))) + '\1');
  }

  static byte[] historyKey(String path, long id) {
    var prefix = HISTORY.key(path + '\0');
    return ByteBuffer.allocate(prefix.length + Long.BYTES).put(prefix).putLong(~id).array();
  }

  /// The path in a key of [#CURRENT] or [#HISTORY].
  static String path(byte[] key) {
    int suffixBytes = key[0] == HISTORY.letter ? 1 + Long.BYTES : 0;
    return new String(key, 1, key.length - 1 - suffixBytes, StandardCharsets.UTF_8);
  }

  static long number(byte[] key, int index) {
    return ByteBuffer.wrap(key).getLong(1 + index * Long.BYTES);
  }

  private static byte[] withSuffix(byte[] key) {
    return ByteBuffer.allocate(key.length + 1).put(key).put(ABOVE_ALL).array();
  }
}
