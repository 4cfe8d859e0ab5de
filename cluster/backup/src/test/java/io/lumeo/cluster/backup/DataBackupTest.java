package io.lumeo.cluster.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.Geometry;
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

class DataBackupTest {
  private static final SavedExtent PARENT = new SavedExtent(1, 1, 0, null);
  private static final SavedExtent CHILD = new SavedExtent(2, 1, 1, null);

  @TempDir Path directory;
  private DataBackup backup;

  @BeforeEach
  void write() throws IOException {
    var files =
        Map.of(
            PARENT.file(),
            blocks(1, 1, 1),
            CHILD.file(),
            blocks(2, 0),
            DataBackup.MANIFEST,
            Json.write(JsonRecordMapper.toTree(List.of(PARENT, CHILD))));
    var store = new DirectoryStore(directory);
    var sums = new StringBuilder();
    try (var draft = store.begin(ProgressMonitor.none())) {
      for (var file : files.entrySet()) {
        draft.write(file.getKey(), out -> out.write(file.getValue()));
        sums.append(Sha256.hex(file.getValue()) + "  " + file.getKey() + "\n");
      }
      draft.write(DataBackup.SUMS, out -> out.write(sums.toString().getBytes(UTF_8)));
      draft.publish("backup");
    }
    backup = new DataBackup(store, "backup");
  }

  @Test
  void aChildOverwritesDiscardsOrInheritsEachBlock() throws Exception {
    var read = new TreeMap<Integer, Integer>();
    backup.readAll(CHILD, (block, bytes) -> read.put(block, (int) bytes[0]));
    assertThat(read).isEqualTo(Map.of(0, 2, 2, 1));
  }

  @Test
  void verificationFindsAChangedExtent() throws Exception {
    backup.prove(ProgressMonitor.none());
    Files.write(directory.resolve("backup", CHILD.file()), blocks(3, 0));
    assertThatThrownBy(() -> backup.prove(ProgressMonitor.none()))
        .isInstanceOf(StorageException.Damaged.class);
  }

  @Test
  void aTruncatedBlockIsNotReturned() throws Exception {
    Files.write(directory.resolve("backup", CHILD.file()), Arrays.copyOf(blocks(2), 100));
    assertThatThrownBy(() -> backup.readOwn(CHILD, (_, _) -> {}))
        .isInstanceOf(StorageException.Damaged.class);
  }

  /// An extent file whose blocks begin with these values; 0 is a hole.
  private static byte[] blocks(int... values) {
    var file = new ByteArrayOutputStream();
    for (int block = 0; block < values.length; block++) {
      int length = values[block] == 0 ? 0 : Geometry.STANDARD.blockBytes();
      file.writeBytes(ByteBuffer.allocate(8).putInt(block).putInt(length).array());
      file.writeBytes(Arrays.copyOf(new byte[] {(byte) values[block]}, length));
    }
    return file.toByteArray();
  }
}
