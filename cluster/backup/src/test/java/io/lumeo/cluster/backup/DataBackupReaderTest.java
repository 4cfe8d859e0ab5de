package io.lumeo.cluster.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.Sha256;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DataBackupReaderTest {
  private static final BackupExtent PARENT = new BackupExtent(1, 1, 0, null);
  private static final BackupExtent CHILD = new BackupExtent(2, 1, 1, null);

  @TempDir Path directory;
  private DataBackupReader backup;

  @BeforeEach
  void write() throws IOException {
    var files =
        Map.of(
            PARENT.file(),
            blocks(1, 1, 1),
            CHILD.file(),
            blocks(2, 0),
            DataBackupReader.MANIFEST,
            Json.write(JsonRecordMapper.toTree(List.of(PARENT, CHILD))));
    var checksums = new StringBuilder();
    Files.createDirectories(directory.resolve("backup", BackupExtent.DIRECTORY));
    for (var file : files.entrySet()) {
      Files.write(directory.resolve("backup", file.getKey()), file.getValue());
      checksums.append(Sha256.hex(file.getValue()) + "  " + file.getKey() + "\n");
    }
    Files.writeString(directory.resolve("backup", DataBackupReader.CHECKSUM_FILE), checksums);
    backup = new DataBackupReader(new LocalBackupStore(directory), "backup");
  }

  @Test
  void aChildOverwritesDiscardsOrInheritsEachBlock() throws Exception {
    var read = new TreeMap<Integer, Integer>();
    backup.readAll(CHILD, (block, bytes) -> read.put(block, (int) bytes[0]));
    assertThat(read).isEqualTo(Map.of(0, 2, 2, 1));
  }

  @Test
  void verificationFindsAChangedExtent() throws Exception {
    backup.verify(ProgressMonitor.none());
    Files.write(directory.resolve("backup", CHILD.file()), blocks(3, 0));
    assertThatThrownBy(() -> backup.verify(ProgressMonitor.none()))
        .isInstanceOf(StorageException.Damaged.class);
  }

  @Test
  void aTruncatedBlockIsNotReturned() throws Exception {
    Files.write(directory.resolve("backup", CHILD.file()), Arrays.copyOf(blocks(2), 100));
    assertThatThrownBy(() -> backup.readDelta(CHILD, (_, _) -> {}))
        .isInstanceOf(StorageException.Damaged.class);
  }

  /// An extent file whose blocks begin with these values; 0 is a hole.
  private static byte[] blocks(int... values) {
    var file = new ByteArrayOutputStream();
    for (int block = 0; block < values.length; block++) {
      int length = values[block] == 0 ? 0 : ExtentGeometry.STANDARD.blockBytes();
      file.writeBytes(ByteBuffer.allocate(8).putInt(block).putInt(length).array());
      file.writeBytes(Arrays.copyOf(new byte[] {(byte) values[block]}, length));
    }
    return file.toByteArray();
  }
}
