package io.lumeo.host;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.stats.IoCounters;
import io.lumeo.block.stats.OperationCounters;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KernelIoCounterReaderTest {
  @Test
  void readsTheCountersOfAnExistingDevice(@TempDir Path directory) throws IOException {
    Files.writeString(
        Files.createDirectory(directory.resolve("nbd0")).resolve("stat"),
        "   10  1  80  7   20  2  160  9  0  12  16\n");
    var reader = new KernelIoCounterReader(directory);
    assertThat(reader.read("/dev/nbd0"))
        .contains(
            IoCounters.of(
                new OperationCounters(10, 40960, 7000L, List.of()),
                new OperationCounters(20, 81920, 9000L, List.of()),
                false));
    assertThat(reader.read("/dev/nbd1")).isEmpty();
  }
}
