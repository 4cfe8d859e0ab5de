package io.lumeo.cluster.erasure;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ReedSolomonCodecTest {
  private final Random random = new Random(1);

  List<ErasureEngine> engines() {
    return List.of(ErasureEngine.java());
  }

  @ParameterizedTest
  @CsvSource({"1,1", "2,1", "2,2", "3,2", "4,2", "6,3", "10,4"})
  void anyKFragmentsGiveAllOthersWithEveryEngine(int data, int parity) {
    var fragments = encoded(data, parity, 77, ErasureEngine.java());
    for (int present = 0; present < 1 << (data + parity); present++) {
      if (Integer.bitCount(present) == data) {
        for (var engine : engines()) {
          var known = new TreeMap<Integer, MemorySegment>();
          var wanted = new TreeMap<Integer, MemorySegment>();
          for (int number = 0; number < data + parity; number++) {
            if ((present >> number & 1) != 0) {
              known.put(number, fragments.get(number));
            } else {
              wanted.put(number, noise(77));
            }
          }
          new ReedSolomonCodec(data, parity, engine).compute(known, wanted);
          wanted.forEach((number, bytes) ->
              assertThat(bytes.mismatch(fragments.get(number)))
                  .as("fragment %d from %s", number, known.keySet())
                  .isEqualTo(-1));
        }
      }
    }
  }

  /// Around the widths of words and vectors, and around the engines' pieces.
  @ParameterizedTest
  @ValueSource(
      ints = {0, 1, 7, 8, 9, 31, 63, 64, 65, 4079, 4080, 4081, 16_383, 16_384, 16_385, 80_001})
  void allEnginesGiveTheSameBytesAtAnyLengthAndTouchNoOthers(int lengthBytes) {
    var fragments = encoded(6, 3, lengthBytes, engines().getLast());
    for (var engine : engines()) {
      for (int number = 6; number < 9; number++) {
        var frame = noise(lengthBytes + 6);
        var expected = MemorySegment.ofArray(frame.toArray(JAVA_BYTE));
        expected.asSlice(3).copyFrom(fragments.get(number));
        var wanted = new TreeMap<Integer, MemorySegment>();
        wanted.put(number, frame.asSlice(3, lengthBytes));
        new ReedSolomonCodec(6, 3, engine).compute(fragments.headMap(6), wanted);
        assertThat(frame.mismatch(expected)).isEqualTo(-1);
      }
    }
  }

  @Test
  void invalidArgumentsAreRejected() {
    var code = new ReedSolomonCodec(2, 1, ErasureEngine.java());
    var fragments = encoded(2, 2, 8, ErasureEngine.java());
    assertThatIllegalArgumentException()
        .isThrownBy(() -> code.compute(fragments.headMap(1), fragments.subMap(2, 3)))
        .withMessage("erasure code 2+1 needs 2 fragments, not the given set [0]");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> code.compute(fragments.headMap(2), fragments.tailMap(3)))
        .withMessage("erasure code 2+1 has no fragment 3");
    fragments.put(2, noise(9));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> code.compute(fragments.headMap(2), fragments.subMap(2, 3)))
        .withMessageContaining("[8, 9]");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> new ReedSolomonCodec(200, 57, ErasureEngine.java()));
  }

  private SortedMap<Integer, MemorySegment> encoded(
      int data, int parity, int lengthBytes, ErasureEngine engine) {
    var fragments = new TreeMap<Integer, MemorySegment>();
    for (int number = 0; number < data + parity; number++) {
      fragments.put(number, noise(lengthBytes));
    }
    new ReedSolomonCodec(data, parity, engine)
        .compute(fragments.headMap(data), fragments.tailMap(data));
    return fragments;
  }

  private MemorySegment noise(int lengthBytes) {
    var bytes = new byte[lengthBytes];
    random.nextBytes(bytes);
    return MemorySegment.ofArray(bytes);
  }
}
