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
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/// The matrix product over GF(2^8) of Intel's Storage Acceleration Library. Thread-safe.
///
/// The library takes arrays of pointers, which cannot point into the heap. So the bytes pass
/// through a native buffer that is small enough to stay in the processor's cache.
@SuppressWarnings("restricted")
public final class IsaL {
  private static final String LIBRARY = "libisal.so.2";
  private static final int BUFFER_BYTES = 256 << 10;
  private static final int TABLE_BYTES_PER_COEFFICIENT = 32;
  private static final int CACHE_LINE_BYTES = 64;

  private static final MethodHandle INIT_TABLES =
      Linker.nativeLinker()
          .downcallHandle(FunctionDescriptor.ofVoid(JAVA_INT, JAVA_INT, ADDRESS, ADDRESS));
  private static final MethodHandle ENCODE_DATA =
      Linker.nativeLinker()
          .downcallHandle(
              FunctionDescriptor.ofVoid(JAVA_INT, JAVA_INT, JAVA_INT, ADDRESS, ADDRESS, ADDRESS));

  private final MemorySegment initTables;
  private final MemorySegment encodeData;

  /// As many as have been in use at once. A new one for each call would cost a fifth of the time.
  private final Queue<MemorySegment> buffers = new ConcurrentLinkedQueue<>();

  private IsaL(SymbolLookup library) {
    initTables = library.findOrThrow("ec_init_tables");
    encodeData = library.findOrThrow("ec_encode_data");
  }

  /// The library, if it is installed.
  public static Optional<IsaL> load() {
    try {
      return Optional.of(new IsaL(SymbolLookup.libraryLookup(LIBRARY, Arena.global())));
    } catch (IllegalArgumentException notInstalled) {
      return Optional.empty();
    }
  }

  /// Makes each target the sum of the sources, multiplied by its row of the matrix.
  ///
  /// @param matrix row after row: one for each target, with a coefficient for each source
  /// @param targets at least one, each as long as every source; at most 512 with the sources
  /// @throws IllegalArgumentException if the matrix has another size
  public void multiply(byte[] matrix, List<MemorySegment> sources, List<MemorySegment> targets) {
    int columns = sources.size();
    int rows = targets.size();
    if (matrix.length == 0 || matrix.length != rows * columns) {
      throw new IllegalArgumentException(
          "%d coefficients are not %d rows of %d".formatted(matrix.length, rows, columns));
    }
    var buffer =
        Objects.requireNonNullElseGet(
            buffers.poll(), () -> Arena.ofAuto().allocate(BUFFER_BYTES, CACHE_LINE_BYTES));
    long pieceBytes = (BUFFER_BYTES / (columns + rows)) & -CACHE_LINE_BYTES;
    try (var arena = Arena.ofConfined()) {
      var tables = arena.allocate((long) matrix.length * TABLE_BYTES_PER_COEFFICIENT);
      INIT_TABLES.invokeExact(
          initTables, columns, rows, arena.allocateFrom(JAVA_BYTE, matrix), tables);
      var pieces = new MemorySegment[columns + rows];
      var pointers = arena.allocate(ADDRESS, pieces.length);
      for (int i = 0; i < pieces.length; i++) {
        pieces[i] = buffer.asSlice(i * pieceBytes, pieceBytes);
        pointers.setAtIndex(ADDRESS, i, pieces[i]);
      }
      var outputs = pointers.asSlice(columns * ADDRESS.byteSize());
      long lengthBytes = targets.getFirst().byteSize();
      for (long at = 0; at < lengthBytes; at += pieceBytes) {
        int bytes = (int) Math.min(pieceBytes, lengthBytes - at);
        for (int column = 0; column < columns; column++) {
          MemorySegment.copy(sources.get(column), at, pieces[column], 0, bytes);
        }
        ENCODE_DATA.invokeExact(encodeData, bytes, columns, rows, tables, pointers, outputs);
        for (int row = 0; row < rows; row++) {
          MemorySegment.copy(pieces[columns + row], 0, targets.get(row), at, bytes);
        }
      }
    } catch (Throwable failure) {
      throw Linux.impossible(failure);
    } finally {
      buffers.add(buffer);
    }
  }
}
