package io.lumeo.cluster.metadata.codec;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collection;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/// A stream of pieces, each proved before it is read: its length, its bytes, and a CRC32C over all
/// lengths and bytes so far, so that pieces cannot be lost or exchanged either.
final class Frames {
  private static final int FRAME_BYTES = 64 << 10;

  private final CRC32C crc = new CRC32C();

  void write(OutputStream out, byte[] piece) throws IOException {
    var length = bytesOf(piece.length);
    crc.update(length);
    crc.update(piece);
    out.write(length);
    out.write(piece);
    out.write(bytesOf((int) crc.getValue()));
  }

  /// Encodes a count and the rows, and writes a piece whenever one is full. The last stays in
  /// `out`.
  <T> void writeRows(OutputStream stream, Encoder out, Collection<T> rows, Consumer<T> encode)
      throws IOException {
    out.number(rows.size());
    for (var row : rows) {
      if (out.size() >= FRAME_BYTES) {
        write(stream, out.take());
      }
      encode.accept(row);
    }
  }

  /// Fails with `DAMAGED` if the piece is not what was written.
  byte[] read(InputStream in) throws IOException {
    var length = take(in, Integer.BYTES);
    var piece = take(in, ByteBuffer.wrap(length).getInt());
    crc.update(length);
    crc.update(piece);
    if (!Arrays.equals(take(in, Integer.BYTES), bytesOf((int) crc.getValue()))) {
      throw damaged("it fails its checksum");
    }
    return piece;
  }

  static ClusterException damaged(String why) {
    return new ClusterException(
        Code.DAMAGED,
        "the saved state of a master is damaged: "
            + why
            + "; remove this master and add it anew, so that it gets the state of the others");
  }

  /// Allocates only as much as is there, whatever a damaged length says.
  private static byte[] take(InputStream in, int length) throws IOException {
    var bytes = in.readNBytes(Math.max(length, 0));
    if (bytes.length != length) {
      throw damaged("it is cut short");
    }
    return bytes;
  }

  private static byte[] bytesOf(int value) {
    return ByteBuffer.allocate(Integer.BYTES).putInt(value).array();
  }
}
