package io.lumeo.cluster.erasure;

import io.lumeo.block.linux.IsalMatrixMultiplier;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.Optional;

/// The matrix arithmetic of a [ReedSolomon] code. All implementations are thread-safe and produce
/// identical output.
public interface Engine {
  /// The pure Java engine.
  static Engine java() {
    return WordEngine::multiply;
  }

  /// Intel's ISA-L, if it is installed.
  static Optional<Engine> isaL() {
    return IsalMatrixMultiplier.load().map(library -> library::multiply);
  }

  /// ISA-L if it is installed, otherwise the Java engine.
  static Engine fastest() {
    final class Chosen {
      static final Engine ENGINE = isaL().orElseGet(Engine::java);
    }
    return Chosen.ENGINE;
  }

  /// Makes each target the sum of the sources, multiplied in GF(2^8) by its row of the matrix.
  ///
  /// @param matrix row after row: one for each target, with a coefficient for each source
  /// @param targets at least one, each as long as every source
  void multiply(byte[] matrix, List<MemorySegment> sources, List<MemorySegment> targets);
}
