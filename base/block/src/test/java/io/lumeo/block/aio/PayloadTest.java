package io.lumeo.block.aio;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PayloadTest {
  @ParameterizedTest
  @ValueSource(ints = {16, 1 << 20})
  void aSliceKeepsTheWholeAliveUntilItsLastOwnerReleasesIt(int lengthBytes) {
    var whole = Payload.copyOf(sevens(lengthBytes));
    var slice = whole.slice(4, 8).retain();

    whole.release();
    assertThat(slice.moveToHeap().toArray(ValueLayout.JAVA_BYTE)).hasSize(8).containsOnly(7);

    assertThat(whole.tryRetain()).isFalse();
    assertThatThrownBy(whole::segment).hasMessageContaining("a released payload is not used");
    assertThatThrownBy(slice::retain).hasMessageContaining("a released payload is not retained");
    assertThatThrownBy(slice::release).hasMessageContaining("released once");
  }

  @Test
  void aSegmentThatIsKeptAfterTheReleaseIsOverwrittenInTests() {
    var payload = Payload.copyOf(sevens(16));
    var kept = payload.segment();

    payload.release();

    assertThat(kept.toArray(ValueLayout.JAVA_BYTE)).doesNotContain(7);
  }

  @Test
  void wrappedMemoryOutlivesAnyRelease() {
    var bytes = sevens(16);
    var payload = Payload.of(bytes);

    payload.release();

    assertThat(payload.moveToHeap()).isSameAs(bytes);
    assertThat(payload.segment().toArray(ValueLayout.JAVA_BYTE)).containsOnly(7);
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 1, 4095, 1L << 40, -1})
  void aLargePayloadIsAlignedLikeItsPlaceOnTheDevice(long offset) {
    var bytes = Payload.allocate(1 << 20, offset).segment();

    assertThat(bytes.isNative()).isTrue();
    assertThat(bytes.byteSize()).isEqualTo(1 << 20);
    assertThat((bytes.address() - offset) % 4096).isZero();
  }

  private static MemorySegment sevens(int lengthBytes) {
    return MemorySegment.ofArray(new byte[lengthBytes]).fill((byte) 7);
  }
}
