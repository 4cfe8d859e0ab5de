package io.lumeo.block;

import static io.lumeo.block.WritebackPacer.STEP_BYTES;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WritebackPacerTest {

  @TempDir Path directory;

  @Test
  void theFileIsUsedOnceForEachStep() throws IOException {
    var file = Files.write(directory.resolve("image"), new byte[STEP_BYTES]);
    var pacer = new WritebackPacer(file);
    pacer.onWritten(STEP_BYTES);
    Files.delete(file);

    pacer.onWritten(STEP_BYTES - 1);

    assertThatThrownBy(() -> pacer.onWritten(1)).isInstanceOf(StorageException.NotFound.class);
  }

  /// `sync_file_range` rejects a character device.
  @Test
  void aFailedWritebackIsReported() {
    var pacer = new WritebackPacer(Path.of("/dev/null"));

    assertThatThrownBy(() -> pacer.onWritten(STEP_BYTES))
        .isInstanceOf(IOException.class)
        .hasMessageStartingWith("cannot write /dev/null");
  }
}
