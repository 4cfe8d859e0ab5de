package io.lumeo.cluster.files;

import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.files.FileSpan;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/// A header that precedes a span in a segment and identifies its file. It is used only to recover
/// files after the masters have lost metadata. Specified in `docs/design/cluster-files.md`.
///
/// @param at the time by the writer's clock
/// @param spans the spans of the file or part; the last one follows this header and has no location
record FileSpanHeader(Instant at, UploadedFileOrPart name, String etag, List<FileSpan> spans) {
  /// The alignment of headers in bytes.
  static final int ALIGNMENT = Long.BYTES;

  /// The magic number and the header length.
  static final int HEAD_BYTES = Long.BYTES + Integer.BYTES;

  /// The length again, and the checksum.
  static final int TAIL_BYTES = 2 * Integer.BYTES;

  /// `LumeoNt1`.
  static final long MAGIC = 0x4c756d656f4e7431L;

  private static final long MAGIC_IN_MEMORY =
      ByteOrder.nativeOrder().equals(ByteOrder.BIG_ENDIAN) ? MAGIC : Long.reverseBytes(MAGIC);

  /// A header that records only the span's length and checksums, so that a scan does not parse its
  /// data as a header.
  static FileSpanHeader unnamed(int lengthBytes, List<Integer> checksums) {
    return new FileSpanHeader(
        Instant.EPOCH,
        UploadedFileOrPart.NONE,
        "",
        List.of(new FileSpan(0, 0, lengthBytes, checksums)));
  }

  /// Whether segments of this geometry have span headers.
  static boolean isEnabled(ExtentGeometry geometry) {
    return FileSpan.headerBytes(geometry) > 0;
  }

  /// Whether these bytes, if block-aligned, contain something that resembles a header.
  static boolean containsMagic(MemorySegment bytes) {
    for (long i = 0, count = bytes.byteSize() / Long.BYTES; i < count; i++) {
      if (bytes.getAtIndex(ValueLayout.JAVA_LONG_UNALIGNED, i) == MAGIC_IN_MEMORY) {
        return true;
      }
    }
    return false;
  }

  FileSpan ownSpan() {
    return spans.getLast();
  }

  long fileBytes() {
    return spans.stream().mapToLong(FileSpan::lengthBytes).sum();
  }

  /// Encodes the header, which is valid only at this location.
  ///
  /// @param segmentKey the [io.lumeo.cluster.protocol.ReplicaLabel#key] of the segment's volume
  byte[] encode(long segmentKey, int offset) {
    var body = body();
    int length = HEAD_BYTES + body.length + TAIL_BYTES;
    var header = ByteBuffer.allocate(length).putLong(MAGIC).putInt(length).put(body).putInt(length);
    return header.putInt(checksum(header.array(), segmentKey, offset)).array();
  }

  int sizeBytes() {
    return HEAD_BYTES + body().length + TAIL_BYTES;
  }

  /// Empty unless `bytes` are exactly one header that was written at this location.
  static Optional<FileSpanHeader> decode(
      byte[] bytes, long segmentKey, int offset, ExtentGeometry geometry) {
    var in = ByteBuffer.wrap(bytes);
    if (bytes.length < HEAD_BYTES + TAIL_BYTES
        || in.getLong(0) != MAGIC
        || in.getInt(bytes.length - Integer.BYTES) != checksum(bytes, segmentKey, offset)) {
      return Optional.empty();
    }
    try {
      return Optional.of(read(in.position(HEAD_BYTES), geometry));
    } catch (BufferUnderflowException | IllegalArgumentException _) {
      // The checksum matched by chance.
      return Optional.empty();
    }
  }

  private byte[] body() {
    var bytes = new ByteArrayOutputStream();
    try (var out = new DataOutputStream(bytes)) {
      out.writeLong(at.toEpochMilli());
      write(out, name.path());
      write(out, etag);
      out.writeLong(name.upload());
      out.writeInt(name.part());
      out.writeInt(name.metadata().size());
      for (var each : name.metadata().entrySet()) {
        write(out, each.getKey());
        write(out, each.getValue());
      }
      out.writeInt(spans.size());
      for (var span : spans) {
        out.writeLong(span.segment());
        out.writeInt(span.offset());
        out.writeInt(span.lengthBytes());
        for (int checksum : span.checksums()) {
          out.writeInt(checksum);
        }
      }
    } catch (IOException e) {
      throw new AssertionError("in-memory write failed", e);
    }
    return bytes.toByteArray();
  }

  private static void write(DataOutputStream out, String text) throws IOException {
    var bytes = text.getBytes(StandardCharsets.UTF_8);
    out.writeInt(bytes.length);
    out.write(bytes);
  }

  private static FileSpanHeader read(ByteBuffer in, ExtentGeometry geometry) {
    var at = Instant.ofEpochMilli(in.getLong());
    var path = readString(in);
    var etag = readString(in);
    var name = new UploadedFileOrPart(path, new TreeMap<>(), in.getLong(), in.getInt());
    for (int left = in.getInt(); left > 0; left--) {
      name.metadata().put(readString(in), readString(in));
    }
    var spans = new ArrayList<FileSpan>();
    for (int left = readInt(in, 1, in.remaining()); left > 0; left--) {
      var span =
          new FileSpan(
              in.getLong(),
              readInt(in, 0, geometry.extentBytes()),
              readInt(in, 1, FileSpan.maxBytes(geometry)),
              new ArrayList<>());
      for (int done = 0; done < span.lengthBytes(); done += FileSpan.chunkBytes(geometry)) {
        span.checksums().add(in.getInt());
      }
      spans.add(span);
    }
    return new FileSpanHeader(at, name, etag, spans);
  }

  private static String readString(ByteBuffer in) {
    var bytes = new byte[readInt(in, 0, in.remaining())];
    in.get(bytes);
    return new String(bytes, StandardCharsets.UTF_8);
  }

  private static int readInt(ByteBuffer in, int min, long max) {
    int number = in.getInt();
    if (number < min || number > max) {
      throw new IllegalArgumentException(number + " is out of range");
    }
    return number;
  }

  private static int checksum(byte[] header, long segmentKey, int offset) {
    var crc = new CRC32C();
    crc.update(
        ByteBuffer.allocate(Long.BYTES + Integer.BYTES).putLong(segmentKey).putInt(offset).flip());
    crc.update(header, 0, header.length - Integer.BYTES);
    return (int) crc.getValue();
  }
}
