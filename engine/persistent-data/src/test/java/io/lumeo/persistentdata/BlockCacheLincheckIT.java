package io.lumeo.persistentdata;

import static org.jetbrains.lincheck.datastructures.ManagedStrategyGuaranteeKt.forClasses;

import io.lumeo.testing.Nightly;
import io.lumeo.testing.TestRepetitions;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jetbrains.lincheck.datastructures.IntGen;
import org.jetbrains.lincheck.datastructures.ModelCheckingOptions;
import org.jetbrains.lincheck.datastructures.Operation;
import org.jetbrains.lincheck.datastructures.Param;
import org.jetbrains.lincheck.datastructures.StressOptions;
import org.junit.jupiter.api.Test;

/// Tests readers concurrent with the single writer. In any interleaving, a read returns bytes that
/// were current at some point during the read, whether dirty, sealed, cached or on the device.
@Param(name = "block", gen = IntGen.class, conf = "1:3")
public final class BlockCacheLincheckIT {
  private static final int VALUE = MetadataBlockHeader.BYTES;

  private final Map<Long, Integer> device = new ConcurrentHashMap<>();
  private final MetadataBlockCache cache = new MetadataBlockCache(this::readDevice, 0);

  /// Fills the cache's only set with other blocks, so that every block evicts another.
  public BlockCacheLincheckIT() throws IOException {
    for (int block = 10; block < 10 + MetadataBlockCache.WAYS; block++) {
      read(block);
    }
  }

  private MetadataCacheFrame readDevice(long block, MetadataBlockKind kind) {
    return frame(block, device.getOrDefault(block, 0));
  }

  private static MetadataCacheFrame frame(long block, int value) {
    var bytes = new byte[VALUE + Integer.BYTES];
    MetadataBlockHeader.setBlockNumber(bytes, block);
    LittleEndian.setInt(bytes, VALUE, value);
    return new MetadataCacheFrame(
        block, MetadataBlockKind.BITMAP, bytes, MetadataCacheFrame.COMMITTED);
  }

  @Operation
  public int read(@Param(name = "block") int block) throws IOException {
    return LittleEndian.getInt(cache.bytes(block, MetadataBlockKind.BITMAP), VALUE);
  }

  @Operation(nonParallelGroup = "mutator")
  public int readAsMutator(@Param(name = "block") int block) throws IOException {
    return LittleEndian.getInt(cache.frame(block, MetadataBlockKind.BITMAP).bytes(), VALUE);
  }

  @Operation(nonParallelGroup = "mutator")
  public void write(@Param(name = "block") int block, int value) {
    cache.add(frame(block, value));
  }

  @Operation(nonParallelGroup = "mutator")
  public void drop(@Param(name = "block") int block) {
    cache.drop(block);
  }

  @Operation(nonParallelGroup = "mutator")
  public void commit() {
    for (var frame : cache.seal()) {
      device.put(frame.block(), LittleEndian.getInt(frame.bytes(), VALUE));
    }
    cache.complete();
  }

  /// The sequential specification.
  public static final class Sequential {
    private final Map<Integer, Integer> device = new HashMap<>();
    private final Map<Integer, Integer> dirty = new HashMap<>();

    public Sequential() {}

    public int read(int block) {
      return dirty.getOrDefault(block, device.getOrDefault(block, 0));
    }

    public int readAsMutator(int block) {
      return read(block);
    }

    public void write(int block, int value) {
      dirty.put(block, value);
    }

    public void drop(int block) {
      dirty.remove(block);
    }

    public void commit() {
      device.putAll(dirty);
      dirty.clear();
    }
  }

  @Test
  @Nightly
  void everyInterleavingReadsCurrentBytes() {
    new ModelCheckingOptions()
        .invocationTimeout$lincheck(TestTimeouts.HANG.toMillis()) // the default is 20 s
        .iterations(12)
        .invocationsPerIteration(300)
        .threads(3)
        .actorsBefore(2)
        .actorsPerThread(2)
        .actorsAfter(2)
        .addGuarantee(forClasses(LittleEndian.class.getName()).allMethods().ignore())
        .sequentialSpecification(Sequential.class)
        .check(BlockCacheLincheckIT.class);
  }

  @Test
  void manyThreadsReadCurrentBytes() {
    new StressOptions()
        .invocationTimeout$lincheck(TestTimeouts.HANG.toMillis()) // the default is 20 s
        .iterations(TestRepetitions.of(2, 5))
        .invocationsPerIteration(500)
        .threads(3)
        .actorsPerThread(4)
        .sequentialSpecification(Sequential.class)
        .check(BlockCacheLincheckIT.class);
  }
}
