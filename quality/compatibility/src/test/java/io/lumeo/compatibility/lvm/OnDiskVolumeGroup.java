package io.lumeo.compatibility.lvm;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.lumeo.storage.naming.VolumeTags;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// A volume group's LVM metadata, read directly from its disk to spare the guest's single CPU.
/// Nothing is locked, so no change may be running.
///
/// @param values by path: `vg/logical_volumes/data/id`
record OnDiskVolumeGroup(String name, Map<String, String> values) {
  /// The offset of LVM's first metadata area, and the size of its header.
  private static final int AREA = 4096;

  private static final int HEADER_BYTES = 512;
  private static final String MAGIC = " LVM2 x[5A%r0N*>";

  /// The layout of lvm2's `mda_header`: checksum, 16-byte magic, version, area offset and size, and
  /// location of the current text.
  private static final int MAGIC_AT = 4;

  private static final int SIZE_AT = 32;
  private static final int TEXT_AT = 40;
  private static final int LENGTH_AT = 48;

  /// Reads the volume group that owns the disk.
  static OnDiskVolumeGroup read(Path disk) {
    try (var file = FileChannel.open(disk)) {
      var header = read(file, AREA, HEADER_BYTES);
      var magic = new byte[MAGIC.length()];
      header.get(MAGIC_AT, magic);
      if (!new String(magic, US_ASCII).equals(MAGIC)) {
        throw new AssertionError(disk + " has no metadata of LVM");
      }
      long begin = header.getLong(TEXT_AT);
      long length = header.getLong(LENGTH_AT);
      long beforeItsEnd = Math.min(length, header.getLong(SIZE_AT) - begin);
      // The text wraps around to just after the header.
      return parse(
          text(file, AREA + begin, beforeItsEnd)
              + text(file, AREA + HEADER_BYTES, length - beforeItsEnd));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String text(FileChannel file, long at, long length) throws IOException {
    return new String(read(file, at, Math.toIntExact(length)).array(), US_ASCII);
  }

  private static ByteBuffer read(FileChannel file, long at, int length) throws IOException {
    var bytes = ByteBuffer.allocate(length).order(ByteOrder.LITTLE_ENDIAN);
    while (bytes.hasRemaining()) {
      if (file.read(bytes, at + bytes.position()) < 0) {
        throw new IOException("the disk ends before its metadata");
      }
    }
    return bytes;
  }

  private static OnDiskVolumeGroup parse(String text) {
    var values = new HashMap<String, String>();
    var path = new ArrayList<String>();
    var name = "";
    for (var line : text.lines().map(String::strip).toList()) {
      var equals = line.indexOf(" = ");
      if (line.endsWith("{")) {
        path.add(line.substring(0, line.length() - 1).strip());
        name = name.isEmpty() ? path.getFirst() : name;
      } else if (line.equals("}")) {
        path.removeLast();
      } else if (equals > 0) {
        values.put(
            String.join("/", path) + "/" + line.substring(0, equals),
            line.substring(equals + 3).replaceFirst("\\s*#.*", "").replace("\"", ""));
      }
    }
    return new OnDiskVolumeGroup(name, values);
  }

  private String value(String path) {
    var value = values.get(name + "/" + path);
    if (value == null) {
      throw new AssertionError("there is no %s in group %s: %s".formatted(path, name, values));
    }
    return value;
  }

  String uuid() {
    return value("id");
  }

  /// Returns Lumeo's UUID for a volume, which may be hidden.
  String uuid(String volume) {
    var tags = values.getOrDefault("%s/logical_volumes/%s/tags".formatted(name, volume), "");
    return VolumeTags.identityIn(List.of(tags.split("[\\[\\], ]+")))
        .orElseGet(() -> value("logical_volumes/%s/id".formatted(volume)));
  }

  long mib(String volume) {
    var extents = 0L;
    var segments = Integer.parseInt(value("logical_volumes/%s/segment_count".formatted(volume)));
    for (var segment = 1; segment <= segments; segment++) {
      extents +=
          Long.parseLong(
              value("logical_volumes/%s/segment%d/extent_count".formatted(volume, segment)));
    }
    long sectors = extents * Long.parseLong(value("extent_size"));
    return sectors / 2048;
  }
}
