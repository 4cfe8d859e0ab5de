package io.lumeo.cluster.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.files.FileSpan;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class FileSpanHeaderTest {
  private final FileSpanHeader note =
      new FileSpanHeader(
          Instant.EPOCH,
          new UploadedFileOrPart("a/文件", new TreeMap<>(Map.of("k", "v")), 3, 4),
          "etag",
          List.of(new FileSpan(0, 0, 100, List.of(42))));
  private final byte[] bytes = note.encode(7, 64);

  @Test
  void isValidOnlyWhereItWasWritten() {
    assertThat(FileSpanHeader.decode(bytes, 7, 64, ExtentGeometry.STANDARD)).contains(note);
    assertThat(FileSpanHeader.decode(bytes, 8, 64, ExtentGeometry.STANDARD)).isEmpty();
    assertThat(FileSpanHeader.decode(bytes, 7, 72, ExtentGeometry.STANDARD)).isEmpty();
  }

  @Test
  void corruptionAndTruncationAreDetectedAtEveryByte() {
    for (int at = 0; at < bytes.length; at++) {
      var corrupt = bytes.clone();
      corrupt[at] ^= 1;
      assertThat(FileSpanHeader.decode(corrupt, 7, 64, ExtentGeometry.STANDARD)).isEmpty();
      assertThat(FileSpanHeader.decode(Arrays.copyOf(bytes, at), 7, 64, ExtentGeometry.STANDARD))
          .isEmpty();
    }
  }
}
