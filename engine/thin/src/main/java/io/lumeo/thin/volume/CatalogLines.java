package io.lumeo.thin.volume;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.zip.CRC32C;

/// The lines of a [VolumeCatalog]: a record after its CRC-32C.
final class CatalogLines {
  /// The offset of the record in a line, after the checksum and a space.
  static final int RECORD_OFFSET = 9;

  private static final char[] HEX_DIGITS = "0123456789abcdef".toCharArray();

  private CatalogLines() {}

  static String line(String record) {
    var crc = new CRC32C();
    crc.update(record.getBytes(StandardCharsets.UTF_8));
    return HexFormat.of().toHexDigits(crc.getValue(), RECORD_OFFSET - 1) + ' ' + record + '\n';
  }

  static int endOfLine(byte[] content, int begin) {
    int end = begin;
    while (end < content.length && content[end] != '\n') {
      end++;
    }
    return end;
  }

  static boolean hasValidChecksum(byte[] content, int begin, int end) {
    if (end - begin <= RECORD_OFFSET || content[begin + RECORD_OFFSET - 1] != ' ') {
      return false;
    }
    var crc = new CRC32C();
    crc.update(content, begin + RECORD_OFFSET, end - begin - RECORD_OFFSET);
    long checksum = crc.getValue();
    for (int i = begin + RECORD_OFFSET - 2; i >= begin; i--, checksum >>= 4) {
      if (content[i] != HEX_DIGITS[(int) checksum & 0xf]) {
        return false;
      }
    }
    return true;
  }
}
