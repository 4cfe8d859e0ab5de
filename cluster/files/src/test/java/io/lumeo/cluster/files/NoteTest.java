package io.lumeo.cluster.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.files.Span;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class NoteTest {
  private final Note note =
      new Note(
          Instant.EPOCH,
          new FileName("a/文件", new TreeMap<>(Map.of("k", "v")), 3, 4),
          "etag",
          List.of(new Span(0, 0, 100, List.of(42))));
  private final byte[] bytes = note.encode(7, 64);

  @Test
  void isValidOnlyWhereItWasWritten() {
    assertThat(Note.decode(bytes, 7, 64, Geometry.STANDARD)).contains(note);
    assertThat(Note.decode(bytes, 8, 64, Geometry.STANDARD)).isEmpty();
    assertThat(Note.decode(bytes, 7, 72, Geometry.STANDARD)).isEmpty();
  }

  @Test
  void corruptionAndTruncationAreDetectedAtEveryByte() {
    for (int at = 0; at < bytes.length; at++) {
      var corrupt = bytes.clone();
      corrupt[at] ^= 1;
      assertThat(Note.decode(corrupt, 7, 64, Geometry.STANDARD)).isEmpty();
      assertThat(Note.decode(Arrays.copyOf(bytes, at), 7, 64, Geometry.STANDARD)).isEmpty();
    }
  }
}
