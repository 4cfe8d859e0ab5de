package io.lumeo.cluster.erasure;

import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.SortedMap;
import java.util.stream.Stream;

/// A systematic Reed-Solomon code over GF(2^8): fragments 0 to k-1 are the data, the next m are
/// parity, and any k give all the others. Immutable.
///
/// Parity fragment i is the sum of each data fragment j times 1 / (i XOR j). That is the Cauchy
/// matrix of ISA-L's `gf_gen_cauchy1_matrix`, and part of the format of what is stored.
public final class ReedSolomonCodec {
  private static final int MAX_FRAGMENTS = 256;

  private final int data;
  private final int parity;
  private final ErasureEngine engine;

  /// Creates the code k+m.
  ///
  /// @throws IllegalArgumentException unless both are positive, and at most 256 together
  public ReedSolomonCodec(int data, int parity, ErasureEngine engine) {
    if (data < 1 || parity < 1 || data > MAX_FRAGMENTS - parity) {
      throw new IllegalArgumentException("invalid erasure code %d+%d".formatted(data, parity));
    }
    this.data = data;
    this.parity = parity;
    this.engine = engine;
  }

  /// Computes fragments from others: parity from data, or what is lost from what is left. Each byte
  /// depends only on those at the same offset, so equal ranges of the fragments will do.
  ///
  /// @param known exactly k, by their numbers
  /// @param wanted those to be filled, by their numbers; they must not overlap the known ones
  /// @throws IllegalArgumentException if there are not k, a number is none of this code, or the
  ///   lengths differ
  public void compute(
      SortedMap<Integer, MemorySegment> known, SortedMap<Integer, MemorySegment> wanted) {
    if (known.size() != data) {
      throw new IllegalArgumentException(
          "erasure code %s needs %d fragments, not the given set %s"
              .formatted(this, data, known.keySet()));
    }
    var lengths =
        Stream.concat(known.values().stream(), wanted.values().stream())
            .map(MemorySegment::byteSize)
            .distinct()
            .toList();
    if (lengths.size() > 1) {
      throw new IllegalArgumentException("fragments have different lengths: " + lengths);
    }
    if (!wanted.isEmpty()) {
      engine.multiply(
          matrix(List.copyOf(known.keySet()), List.copyOf(wanted.keySet())),
          List.copyOf(known.values()),
          List.copyOf(wanted.values()));
    }
  }

  @Override
  public String toString() {
    return data + "+" + parity;
  }

  /// Multiplies each wanted row by the inverse of the known rows.
  private byte[] matrix(List<Integer> known, List<Integer> wanted) {
    var toData = GaloisField.invert(known.stream().map(this::row).toArray(int[][]::new));
    var matrix = new byte[wanted.size() * data];
    for (int target = 0; target < wanted.size(); target++) {
      var fromData = row(wanted.get(target));
      var fromKnown = new int[data];
      for (int column = 0; column < data; column++) {
        GaloisField.add(fromKnown, fromData[column], toData[column]);
      }
      for (int column = 0; column < data; column++) {
        matrix[target * data + column] = (byte) fromKnown[column];
      }
    }
    return matrix;
  }

  /// The generator matrix row of a fragment.
  private int[] row(int fragment) {
    if (fragment < 0 || fragment >= data + parity) {
      throw new IllegalArgumentException(
          "erasure code %s has no fragment %d".formatted(this, fragment));
    }
    var row = new int[data];
    if (fragment < data) {
      row[fragment] = 1;
    } else {
      for (int column = 0; column < data; column++) {
        row[column] = GaloisField.inverse(fragment ^ column);
      }
    }
    return row;
  }
}
