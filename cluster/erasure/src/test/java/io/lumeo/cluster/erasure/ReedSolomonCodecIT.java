package io.lumeo.cluster.erasure;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The same contract with ISA-L beside the Java engine.
class ReedSolomonCodecIT extends ReedSolomonCodecTest {
  @Override
  List<ErasureEngine> engines() {
    return List.of(
        ErasureEngine.java(),
        ErasureEngine.isaL().orElseThrow(() -> new AssertionError("install Debian's libisal2")));
  }

  @Test
  void isaLRefusesAMatrixOfAnotherSize() {
    var fragment = List.of(MemorySegment.ofArray(new byte[8]));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> engines().getLast().multiply(new byte[2], fragment, fragment));
  }

  /// With the unit vectors as data, the fragments are the rows of the matrix.
  @ParameterizedTest
  @CsvSource({"6,3", "200,56"})
  @SuppressWarnings("restricted")
  void matrixMatchesIsaL(int data, int parity) throws Throwable {
    try (var arena = Arena.ofConfined()) {
      var theirs = arena.allocate((long) (data + parity) * data);
      Linker.nativeLinker()
          .downcallHandle(
              SymbolLookup.libraryLookup("libisal.so.2", arena)
                  .findOrThrow("gf_gen_cauchy1_matrix"),
              FunctionDescriptor.ofVoid(ADDRESS, JAVA_INT, JAVA_INT))
          .invokeExact(theirs, data + parity, data);
      var ours = arena.allocate(theirs.byteSize());
      var rows = new TreeMap<Integer, MemorySegment>();
      for (int number = 0; number < data + parity; number++) {
        rows.put(number, ours.asSlice((long) number * data, data));
      }
      rows.headMap(data).forEach((number, row) -> row.set(JAVA_BYTE, number, (byte) 1));
      new ReedSolomonCodec(data, parity, ErasureEngine.fastest())
          .compute(rows.headMap(data), rows.tailMap(data));
      assertThat(ours.toArray(JAVA_BYTE)).isEqualTo(theirs.toArray(JAVA_BYTE));
    }
  }
}
