package io.lumeo.block.linux;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.lang.invoke.MethodHandle;
import java.util.List;
import java.util.Optional;

/// Multiplies matrices over GF(2^8) with Intel's Storage Acceleration Library (ISA-L). Thread-safe.
///
/// The library's main entry point takes an array of source pointers, which cannot point into the
/// heap, and copying the sources costs as much as the multiplication. So each source is read in
/// place and added to native accumulators that stay in the CPU cache. Only those are copied.
@SuppressWarnings("restricted")
public final class IsalMatrixMultiplier {
  private static final String LIBRARY = "libisal.so.2";

  /// Also limits a call to microseconds: garbage collection is blocked while it reads the heap.
  private static final int CHUNK_BYTES = 16 << 10;

  /// The distance between accumulators. A multiple of 4 KiB would stall loads through 4K aliasing
  /// with the preceding stores.
  private static final long STRIDE_BYTES = CHUNK_BYTES + 21 * 64;

  /// Copying them is faster than `fill`.
  private static final byte[] ZEROES = new byte[CHUNK_BYTES];

  private static final int TABLE_BYTES_PER_COEFFICIENT = 32;
  private static final int CACHE_LINE_BYTES = 64;

  private static final MethodHandle INIT_TABLES =
      Linker.nativeLinker()
          .downcallHandle(FunctionDescriptor.ofVoid(JAVA_INT, JAVA_INT, ADDRESS, ADDRESS));
  private static final MethodHandle ADD_SOURCE =
      Linker.nativeLinker()
          .downcallHandle(
              FunctionDescriptor.ofVoid(
                  JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT, ADDRESS, ADDRESS, ADDRESS),
              Linker.Option.critical(true));

  private final MemorySegment initTables;
  private final MemorySegment addSource;

  private IsalMatrixMultiplier(SymbolLookup library) {
    initTables = library.findOrThrow("ec_init_tables");
    addSource = library.findOrThrow("ec_encode_data_update");
  }

  /// Loads the library; empty if it is not installed.
  public static Optional<IsalMatrixMultiplier> load() {
    try {
      return Optional.of(
          new IsalMatrixMultiplier(SymbolLookup.libraryLookup(LIBRARY, Arena.global())));
    } catch (IllegalArgumentException notInstalled) {
      return Optional.empty();
    }
  }

  /// Sets each target to the linear combination of the sources given by its row of the matrix.
  ///
  /// @param matrix in row-major order: one row per target, one coefficient per source
  /// @param targets at least one, each as long as every source
  /// @throws IllegalArgumentException if the matrix has the wrong size
  public void multiply(byte[] matrix, List<MemorySegment> sources, List<MemorySegment> targets) {
    int columns = sources.size();
    int rows = targets.size();
    if (matrix.length == 0 || matrix.length != rows * columns) {
      throw new IllegalArgumentException(
          "the matrix has %d coefficients, expected %d rows of %d"
              .formatted(matrix.length, rows, columns));
    }
    try (var arena = Arena.ofConfined()) {
      var tables = arena.allocate((long) matrix.length * TABLE_BYTES_PER_COEFFICIENT);
      INIT_TABLES.invokeExact(
          initTables, columns, rows, arena.allocateFrom(JAVA_BYTE, matrix), tables);
      var accumulators = arena.allocate(rows * STRIDE_BYTES, CACHE_LINE_BYTES);
      var pointers = arena.allocate(ADDRESS, rows);
      for (int row = 0; row < rows; row++) {
        pointers.setAtIndex(ADDRESS, row, accumulators.asSlice(row * STRIDE_BYTES));
      }
      long lengthBytes = targets.getFirst().byteSize();
      for (long at = 0; at < lengthBytes; at += CHUNK_BYTES) {
        int bytes = (int) Math.min(CHUNK_BYTES, lengthBytes - at);
        for (int row = 0; row < rows; row++) {
          MemorySegment.copy(ZEROES, 0, accumulators, JAVA_BYTE, row * STRIDE_BYTES, bytes);
        }
        for (int column = 0; column < columns; column++) {
          var chunk = sources.get(column).asSlice(at, bytes);
          ADD_SOURCE.invokeExact(addSource, bytes, columns, rows, column, tables, chunk, pointers);
        }
        for (int row = 0; row < rows; row++) {
          MemorySegment.copy(accumulators, row * STRIDE_BYTES, targets.get(row), at, bytes);
        }
      }
    } catch (Throwable failure) {
      throw LinuxSyscalls.propagate(failure);
    }
  }
}
