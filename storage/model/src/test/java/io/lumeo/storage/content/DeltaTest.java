package io.lumeo.storage.content;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class DeltaTest {
  @Test
  void aSectorThatHasChangedInPartIsWritten() {
    var written = List.of(new Extent(100, 512), new Extent(700, 10), new Extent(8000, 10));
    var emptied = List.of(new Extent(1000, 2100), new Extent(4100, 10), new Extent(5120, 512));

    assertThat(new Delta(written, emptied).inWholeSectors(8100))
        .isEqualTo(
            new Delta(
                List.of(
                    new Extent(0, 1024),
                    new Extent(3072, 512),
                    new Extent(4096, 512),
                    new Extent(7680, 420)),
                List.of(new Extent(1024, 2048), new Extent(5120, 512))));
  }

  @Test
  void wholeSectorsStayAsTheyAre() {
    var delta = new Delta(List.of(new Extent(512, 1024)), List.of(new Extent(1536, 512)));

    assertThat(delta.inWholeSectors(4096)).isEqualTo(delta);
  }
}
