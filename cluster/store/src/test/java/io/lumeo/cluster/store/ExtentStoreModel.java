package io.lumeo.cluster.store;

import static io.lumeo.cluster.store.SimulatedStoreFiles.BLOCK;
import static io.lumeo.cluster.store.SimulatedStoreFiles.GEOMETRY;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/// An immutable reference model of a store's content.
record ExtentStoreModel(Map<Long, ExtentStoreModel.Replica> replicas) {
  static final ExtentStoreModel EMPTY = new ExtentStoreModel(Map.of());

  /// @param blocks the content of those that are mapped
  record Replica(ByteBuffer header, Map<Integer, ByteBuffer> blocks) {}

  /// Reads all of a store.
  static ExtentStoreModel of(ExtentStore store) throws IOException {
    var replicas = new TreeMap<Long, Replica>();
    for (var entry : store.headers().entrySet()) {
      long pid = entry.getKey();
      var mapped = store.mappedBlocks(pid);
      var blocks = new TreeMap<Integer, ByteBuffer>();
      for (int block = 0; block < GEOMETRY.extentBlocks(); block++) {
        var content = MemorySegment.ofArray(new byte[BLOCK]);
        store.read(pid, (long) block * BLOCK, content);
        var cached = MemorySegment.ofArray(new byte[BLOCK]);
        if (store.tryRead(pid, (long) block * BLOCK, cached)) {
          assertThat(cached.mismatch(content))
              .as("first byte that tryRead gets wrong")
              .isEqualTo(-1);
        }
        if (mapped.get(block) || !ExtentStoreEncoding.isZero(content)) {
          blocks.put(block, content.asByteBuffer());
        }
      }
      replicas.put(pid, new Replica(ByteBuffer.wrap(entry.getValue()), blocks));
    }
    return new ExtentStoreModel(replicas);
  }

  ExtentStoreModel create(long pid, long parent, byte[] header) {
    return with(
        pid, new Replica(ByteBuffer.wrap(header), parent == 0 ? Map.of() : get(parent).blocks));
  }

  ExtentStoreModel setHeader(long pid, byte[] header) {
    return with(pid, new Replica(ByteBuffer.wrap(header), get(pid).blocks));
  }

  ExtentStoreModel delete(long pid) {
    var rest = new TreeMap<>(replicas);
    rest.remove(pid);
    return new ExtentStoreModel(rest);
  }

  /// Within one block; `punch` is for bytes that are zeroes.
  ExtentStoreModel write(long pid, int offset, byte[] bytes, boolean punch) {
    var blocks = new TreeMap<>(get(pid).blocks);
    var old = blocks.remove(offset / BLOCK);
    if (!punch || (old != null && bytes.length < BLOCK)) {
      var content = ByteBuffer.allocate(BLOCK);
      if (old != null) {
        content.put(0, old, 0, BLOCK);
      }
      blocks.put(offset / BLOCK, content.put(offset % BLOCK, bytes));
    }
    return with(pid, new Replica(get(pid).header, blocks));
  }

  private Replica get(long pid) {
    return Objects.requireNonNull(replicas.get(pid));
  }

  private ExtentStoreModel with(long pid, Replica replica) {
    var all = new TreeMap<>(replicas);
    all.put(pid, replica);
    return new ExtentStoreModel(all);
  }
}
