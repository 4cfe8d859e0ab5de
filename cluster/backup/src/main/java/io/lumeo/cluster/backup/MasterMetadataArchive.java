package io.lumeo.cluster.backup;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.network.ClusterAdminClient;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/// Reads and writes `tar.gz` backups of the masters' state. Unpacking one in a master's `data_dir`
/// restores it. The archive contains no certificate keys.
final class MasterMetadataArchive {
  private static final int RECORD_BYTES = 512;

  /// Two files plus the end-of-archive records; reading past those verifies the gzip checksum.
  private static final int MAX_FILES = 5;

  /// The maximum size of each file, bounded by a master's heap.
  private static final Map<String, Integer> MAX_FILE_BYTES =
      Map.of(
          MasterBackupContents.DIRECTORY + "/" + MasterBackupContents.DESCRIPTION, 1 << 20,
          MasterBackupContents.DIRECTORY + "/" + MasterBackupContents.STATE, 1 << 30);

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

  static ClusterBackupSummary create(ClusterAdminClient admin, RepositoryBackupStore store)
      throws IOException {
    return write(MasterBackupContents.fetch(admin, UUID.randomUUID().toString(), false), store);
  }

  static ClusterBackupSummary write(MasterBackupContents saved, RepositoryBackupStore store)
      throws IOException {
    var takenAt = saved.description().takenAt();
    var name = ClusterBackupKind.METADATA.nextName(store, takenAt);
    store.putArchive(name, pack(saved), takenAt);
    return new ClusterBackupSummary(
        store.locationOf(name), takenAt, saved.state().volumeCount(), 0, 0, 0);
  }

  /// Entry names are never used as file system paths.
  static MasterBackupContents unpack(byte[] archive, String location) throws IOException {
    var damaged =
        "%s is damaged or is not a metadata backup; use another backup".formatted(location);
    var files = new HashMap<String, byte[]>();
    try (var tar = new GZIPInputStream(new ByteArrayInputStream(archive))) {
      for (int left = MAX_FILES; left > 0; left--) {
        var header = Arrays.copyOf(tar.readNBytes(RECORD_BYTES), RECORD_BYTES);
        if (header[0] != 0) {
          int length = Integer.parseInt(text(header, SIZE, TIME), 8);
          var name = text(header, 0, MODE);
          if (length > MAX_FILE_BYTES.getOrDefault(name, -1) || files.containsKey(name)) {
            throw new IOException("unexpected archive entry");
          }
          files.put(name, tar.readNBytes(length));
          tar.skipNBytes(Math.floorMod(-length, RECORD_BYTES));
        }
      }
    } catch (IOException | IllegalArgumentException e) {
      throw new StorageException.Damaged(damaged, e);
    }
    return MasterBackupContents.of(
        file ->
            Optional.ofNullable(files.get(file))
                .orElseThrow(() -> new StorageException.Damaged(damaged)),
        location);
  }

  private static String text(byte[] header, int from, int to) {
    return new String(header, from, to - from, StandardCharsets.US_ASCII).trim();
  }

  static byte[] pack(MasterBackupContents saved) throws IOException {
    var packed = new ByteArrayOutputStream();
    try (var tar = new GZIPOutputStream(packed)) {
      for (var file : saved.files().entrySet()) {
        int length = file.getValue().length;
        tar.write(header(file.getKey(), length, saved.description().takenAt()));
        tar.write(file.getValue());
        tar.write(new byte[Math.floorMod(-length, RECORD_BYTES)]);
      }
      tar.write(new byte[2 * RECORD_BYTES]);
    }
    return packed.toByteArray();
  }

  private static byte[] header(String name, int sizeBytes, Instant time) {
    var header = new byte[RECORD_BYTES];
    put(header, 0, name);
    put(header, MODE, "0000600");
    put(header, OWNER, "0000000");
    put(header, GROUP, "0000000");
    put(header, SIZE, "%011o".formatted(sizeBytes));
    put(header, TIME, "%011o".formatted(time.getEpochSecond()));
    put(header, CHECKSUM, " ".repeat(8));
    put(header, TYPE, "0");
    put(header, MAGIC, "ustar\0" + "00");
    int checksum = 0;
    for (byte each : header) {
      checksum += each;
    }
    put(header, CHECKSUM, "%06o\0".formatted(checksum));
    return header;
  }

  private static void put(byte[] header, int offset, String text) {
    var bytes = text.getBytes(StandardCharsets.US_ASCII);
    System.arraycopy(bytes, 0, header, offset, bytes.length);
  }
}
