package io.lumeo.cluster.backup;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.common.ProgressMonitor;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.zip.Deflater;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipException;

/// Reads and writes `tar.gz` backups of the masters' state. Unpacking one in a master's `data_dir`
/// restores it. The archive contains no certificate keys.
///
/// A tar header needs the size of the image, which is known only after it has been streamed. The
/// archive therefore consists of two gzip members (RFC 1952, section 2.2), of which the first is
/// written last. No temporary file ever holds the unencrypted image.
final class MasterMetadataArchive {
  private static final int RECORD_BYTES = 512;

  private static final int MAX_DESCRIPTION_BYTES = 1 << 20;

  /// Eleven octal digits end here. Larger sizes are binary and marked, as in GNU tar.
  private static final long OCTAL_SIZE_LIMIT = 8L << 30;

  private static final byte BINARY_SIZE = (byte) 0x80;

  // Field offsets in a POSIX ustar header.
  private static final int MODE = 100;
  private static final int OWNER = 108;
  private static final int GROUP = 116;
  private static final int SIZE = 124;
  private static final int TIME = 136;
  private static final int CHECKSUM = 148;
  private static final int TYPE = 156;
  private static final int MAGIC = 257;

  private MasterMetadataArchive() {}

  static ClusterBackupSummary create(
      ClusterAdminClient admin, RepositoryBackupStore store, ProgressMonitor progress)
      throws IOException {
    return write(
        MasterBackupContents.ofLeader(admin, UUID.randomUUID().toString(), false, progress),
        store,
        progress);
  }

  static ClusterBackupSummary write(
      MasterBackupContents saved, RepositoryBackupStore store, ProgressMonitor progress)
      throws IOException {
    var takenAt = saved.description().takenAt();
    var name = ClusterBackupKind.METADATA.nextName(store, takenAt);
    try (var pending = store.begin(progress)) {
      pending.writeWithHeader(name, out -> pack(saved, out));
      pending.commit(ClusterBackupKind.METADATA, name, takenAt);
    }
    return new ClusterBackupSummary(
        store.locationOf(name), takenAt, saved.state().volumeCount(), 0, 0, 0);
  }

  /// Entry names are never used as file system paths.
  static MasterBackupContents unpack(MasterBackupContents.ImageSource archive, String location)
      throws IOException {
    byte[] json;
    try (var entry =
        new EntryInputStream(archive.open(), MasterBackupContents.DESCRIPTION_PATH, location)) {
      json = entry.readAllBytes();
    }
    return new MasterBackupContents(
        MasterBackupContents.describe(json, location),
        () -> new EntryInputStream(archive.open(), MasterBackupContents.STATE_PATH, location),
        location);
  }

  /// Writes the second gzip member, and returns the first.
  static byte[] pack(MasterBackupContents saved, OutputStream rest) throws IOException {
    long imageBytes;
    try (var tar = new FastGzipOutputStream(rest)) {
      imageBytes = saved.copyTo(tar);
      tar.write(new byte[padding(imageBytes) + 2 * RECORD_BYTES]);
    }
    var first = new ByteArrayOutputStream();
    try (var tar = new FastGzipOutputStream(first)) {
      var json = saved.descriptionJson();
      var takenAt = saved.description().takenAt();
      tar.write(header(MasterBackupContents.DESCRIPTION_PATH, json.length, takenAt));
      tar.write(json);
      tar.write(new byte[padding(json.length)]);
      tar.write(header(MasterBackupContents.STATE_PATH, imageBytes, takenAt));
    }
    return first.toByteArray();
  }

  /// Returns the size in a header, which is negative if it is malformed.
  static long sizeBytes(byte[] header) {
    if (header[SIZE] == BINARY_SIZE) {
      return ByteBuffer.wrap(header).getLong(TIME - Long.BYTES);
    }
    var digits = text(header, SIZE, TIME);
    return digits.matches("[0-7]+") ? Long.parseLong(digits, 8) : -1;
  }

  static byte[] header(String name, long sizeBytes, Instant time) {
    var header = new byte[RECORD_BYTES];
    put(header, 0, name);
    put(header, MODE, "0000600");
    put(header, OWNER, "0000000");
    put(header, GROUP, "0000000");
    if (sizeBytes < OCTAL_SIZE_LIMIT) {
      put(header, SIZE, "%011o".formatted(sizeBytes));
    } else {
      ByteBuffer.wrap(header).put(SIZE, BINARY_SIZE).putLong(TIME - Long.BYTES, sizeBytes);
    }
    put(header, TIME, "%011o".formatted(time.getEpochSecond()));
    put(header, CHECKSUM, " ".repeat(8));
    put(header, TYPE, "0");
    put(header, MAGIC, "ustar\0" + "00");
    int checksum = 0;
    for (byte each : header) {
      checksum += Byte.toUnsignedInt(each);
    }
    put(header, CHECKSUM, "%06o\0".formatted(checksum));
    return header;
  }

  private static void put(byte[] header, int offset, String text) {
    var bytes = text.getBytes(StandardCharsets.US_ASCII);
    System.arraycopy(bytes, 0, header, offset, bytes.length);
  }

  private static String text(byte[] header, int from, int to) {
    return new String(header, from, to - from, StandardCharsets.US_ASCII).trim();
  }

  private static int padding(long sizeBytes) {
    return Math.floorMod(-sizeBytes, RECORD_BYTES);
  }

  private static final class FastGzipOutputStream extends GZIPOutputStream {
    FastGzipOutputStream(OutputStream out) throws IOException {
      super(out, MasterBackupContents.BUFFER_BYTES);
      def.setLevel(Deflater.BEST_SPEED);
    }
  }

  /// One of the two files of an archive. The end of the image also verifies the gzip checksum.
  private static final class EntryInputStream extends ChunkSequenceInputStream {
    private final String name;
    private final String location;
    private InputStream in;
    private long leftBytes = -1;

    EntryInputStream(InputStream archive, String name, String location) {
      this.in = archive;
      this.name = name;
      this.location = location;
    }

    @Override
    byte[] nextChunk() throws IOException {
      try {
        if (leftBytes < 0) {
          in = new GZIPInputStream(in, MasterBackupContents.BUFFER_BYTES);
          leftBytes = findEntry();
        }
        var chunk = readFully((int) Math.min(leftBytes, MasterBackupContents.BUFFER_BYTES));
        leftBytes -= chunk.length;
        if (leftBytes == 0 && name.equals(MasterBackupContents.STATE_PATH)) {
          in.transferTo(OutputStream.nullOutputStream());
        }
        return chunk;
      } catch (ZipException | EOFException e) {
        throw new StorageException.Damaged(
            "%s is damaged or is not a metadata backup; use another backup".formatted(location), e);
      }
    }

    @Override
    public void close() throws IOException {
      in.close();
    }

    private long findEntry() throws IOException {
      var maxBytes =
          new HashMap<>(
              Map.of(
                  MasterBackupContents.DESCRIPTION_PATH,
                  (long) MAX_DESCRIPTION_BYTES,
                  MasterBackupContents.STATE_PATH,
                  Long.MAX_VALUE));
      while (true) {
        var header = readFully(RECORD_BYTES);
        var found = text(header, 0, MODE);
        long sizeBytes = sizeBytes(header);
        var limit = maxBytes.remove(found);
        if (limit == null || sizeBytes < 0 || sizeBytes > limit) {
          throw new ZipException("unexpected archive entry");
        }
        if (found.equals(name)) {
          return sizeBytes;
        }
        in.skipNBytes(sizeBytes + padding(sizeBytes));
      }
    }

    private byte[] readFully(int length) throws IOException {
      var bytes = new byte[length];
      if (in.readNBytes(bytes, 0, length) < length) {
        throw new EOFException();
      }
      return bytes;
    }
  }
}
