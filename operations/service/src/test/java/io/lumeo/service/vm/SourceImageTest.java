package io.lumeo.service.vm;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.service.volume.ImportFormat;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SourceImageTest {
  @Test
  void aWriteAfterTheCheckIsNoticedDespiteAnOldModificationTime(@TempDir Path directory)
      throws IOException {
    var file = Files.write(directory.resolve("disk.raw"), new byte[4096]);
    var modified = Files.getLastModifiedTime(file);
    try (var pinned = TrustedDirectory.pin(file)) {
      var image =
          SourceImage.of(pinned, file, new ImportOptions(ImportFormat.RAW, false, false, null));
      image.requireUnchanged();

      do { // until the kernel's clock has ticked
        Files.write(file, new byte[] {1}, StandardOpenOption.WRITE);
        Files.setLastModifiedTime(file, modified);
      } while (Files.getAttribute(file, "unix:ctime").equals(image.changedAt()));

      assertThatThrownBy(image::requireUnchanged)
          .isInstanceOf(StorageException.Busy.class)
          .hasMessageContaining("modified during the import");
    }
  }
}
