package io.lumeo.cluster.backup;

import io.lumeo.block.TrustedFolder;
import io.lumeo.cluster.network.AdminClient;
import io.lumeo.storage.DurableFiles;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.UUID;
import java.util.zip.GZIPOutputStream;

/// A backup of the masters' state as a `tar.gz` file, which restores them when it is unpacked in
/// their `data_dir`. It holds no key of the cluster's certificates.
public final class MetadataArchive {
  private static final int RECORD_BYTES = 512;

  // Fields of a header of POSIX ustar, by their offsets.
  private static final int MODE = 100;
  private static final int OWNER = 108;
  private static final int GROUP = 116;
  private static final int SIZE = 124;
  private static final int TIME = 136;
  private static final int CHECKSUM = 148;
  private static final int TYPE = 156;
  private static final int MAGIC = 257;

  private MetadataArchive() {}

  /// Takes one into `folder`, readable by its owner alone. It appears whole and durable, or not at
  /// all.
  public static BackupSummary take(AdminClient admin, Path folder) throws IOException {
    var names = BackupNames.ofMetadata(folder);
    Folders.makePrivate(folder);
    var saved = SavedMetadata.fetch(admin, UUID.randomUUID().toString(), false);
    var takenAt = saved.description().takenAt();
    var file = names.next(takenAt);
    try (var trusted = TrustedFolder.open(folder)) {
      trusted.write(String.valueOf(file.getFileName()), pack(saved), TrustedFolder.PRIVATE);
    }
    DurableFiles.forceName(file);
    return new BackupSummary(file.toString(), takenAt, saved.state().volumeCount(), 0, 0, 0);
  }

  private static byte[] pack(SavedMetadata saved) throws IOException {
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
    int sum = 0;
    for (byte each : header) {
      sum += each;
    }
    put(header, CHECKSUM, "%06o\0".formatted(sum));
    return header;
  }

  private static void put(byte[] header, int offset, String text) {
    var bytes = text.getBytes(StandardCharsets.US_ASCII);
    System.arraycopy(bytes, 0, header, offset, bytes.length);
  }
}
