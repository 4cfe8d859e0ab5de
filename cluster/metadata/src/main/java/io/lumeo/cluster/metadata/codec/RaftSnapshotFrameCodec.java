package io.lumeo.cluster.metadata.codec;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.common.binary.BinaryEncoder;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collection;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/// A codec for checksummed frames. Each frame has a length, a payload, and a running CRC32C over
/// all frames so far, which also detects missing or reordered frames. A frame is verified before it
/// is decoded.
public final class RaftSnapshotFrameCodec {
  private static final int FRAME_BYTES = 64 << 10;

  /// Far above the largest row. A corrupt length in a large image must not exhaust the heap.
  private static final int MAX_FRAME_BYTES = 512 << 20;

  private final CRC32C crc = new CRC32C();

  /// Starts a sequence of frames.
  public RaftSnapshotFrameCodec() {}

  /// Writes a frame.
  public void write(OutputStream out, byte[] frame) throws IOException {
    var length = bytesOf(frame.length);
    crc.update(length);
    crc.update(frame);
    out.write(length);
    out.write(frame);
    out.write(bytesOf((int) crc.getValue()));
  }

  /// Encodes a count and the rows, writing each frame as it fills. The last partial frame remains
  /// in `out`.
  <T> void writeRows(OutputStream stream, BinaryEncoder out, Collection<T> rows, Consumer<T> encode)
      throws IOException {
    out.number(rows.size());
    for (var row : rows) {
      if (out.size() >= FRAME_BYTES) {
        write(stream, out.drain());
      }
      encode.accept(row);
    }
  }

  /// Reads a frame.
  ///
  /// @throws ClusterException `DAMAGED` if it is corrupt
  public byte[] read(InputStream in) throws IOException {
    var length = readFully(in, Integer.BYTES);
    var frame = readFully(in, ByteBuffer.wrap(length).getInt());
    crc.update(length);
    crc.update(frame);
    if (!Arrays.equals(readFully(in, Integer.BYTES), bytesOf((int) crc.getValue()))) {
      throw damaged("checksum mismatch");
    }
    return frame;
  }

  public static ClusterException damaged(String reason) {
    return new ClusterException(
        Code.DAMAGED,
        "the master's metadata snapshot is damaged: "
            + reason
            + "; remove this master and add it again so that it copies the state from"
            + " the others");
  }

  /// Allocates no more than the stream contains, even if the length is corrupt.
  private static byte[] readFully(InputStream in, int length) throws IOException {
    if (length > MAX_FRAME_BYTES) {
      throw damaged("invalid frame length");
    }
    var bytes = in.readNBytes(Math.max(length, 0));
    if (bytes.length != length) {
      throw damaged("unexpected end of input");
    }
    return bytes;
  }

  private static byte[] bytesOf(int value) {
    return ByteBuffer.allocate(Integer.BYTES).putInt(value).array();
  }
}
