package io.lumeo.cluster.erasure;

import io.lumeo.block.linux.IsalMatrixMultiplier;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.Optional;

/// The matrix arithmetic of a [ReedSolomonCodec] code. All implementations are thread-safe and
/// produce identical output.
public interface ErasureEngine {
  /// The pure Java engine.
  static ErasureEngine java() {
    return JavaErasureEngine::multiply;
  }

  /// Intel's ISA-L, if it is installed.
  static Optional<ErasureEngine> isaL() {
    return IsalMatrixMultiplier.load().map(library -> library::multiply);
  }

  /// ISA-L if it is installed, otherwise the Java engine.
  static ErasureEngine fastest() {
    final class Holder {
      static final ErasureEngine ENGINE = isaL().orElseGet(ErasureEngine::java);
    }
    return Holder.ENGINE;
  }

  /// Makes each target the sum of the sources, multiplied in GF(2^8) by its row of the matrix.
  ///
  /// @param matrix row after row: one for each target, with a coefficient for each source
  /// @param targets at least one, each as long as every source
  void multiply(byte[] matrix, List<MemorySegment> sources, List<MemorySegment> targets);
}
