package io.lumeo.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class RecordCopyTest {
  private record Disk(String name, String zone, long bytes) {}

  private final RecordCopy<Disk> copy = RecordCopy.of(new Disk("a", "b", 1));

  @Test
  void replacesOnlyTheSelectedComponents() {
    assertThat(copy.set(Disk::zone).to(null).set(Disk::bytes).to(2L).build())
        .isEqualTo(new Disk("a", null, 2));
  }

  @Test
  void rejectsOtherMethods() {
    assertThatThrownBy(() -> copy.set(Disk::toString)).hasMessageContaining("not a component");
  }
}
