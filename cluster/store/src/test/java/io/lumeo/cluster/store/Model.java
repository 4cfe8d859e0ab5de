package io.lumeo.cluster.store;

import static io.lumeo.cluster.store.Disks.BLOCK;
import static io.lumeo.cluster.store.Disks.GEOMETRY;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/// An immutable reference model of a store's content.
record Model(Map<Long, Model.Replica> replicas) {
  static final Model EMPTY = new Model(Map.of());

  /// @param blocks the content of those that are mapped
  record Replica(ByteBuffer header, Map<Integer, ByteBuffer> blocks) {}

  /// Reads all of a store.
  static Model of(ExtentStore store) throws IOException {
    var replicas = new TreeMap<Long, Replica>();
    for (var entry : store.headers().entrySet()) {
      long pid = entry.getKey();
      var mapped = store.mappedBlocks(pid);
      var blocks = new TreeMap<Integer, ByteBuffer>();
      for (int block = 0; block < GEOMETRY.extentBlocks(); block++) {
        var content = MemorySegment.ofArray(new byte[BLOCK]);
        store.read(pid, (long) block * BLOCK, content);
        if (mapped.get(block) || !Bytes.isZero(content)) {
          blocks.put(block, content.asByteBuffer());
        }
      }
      replicas.put(pid, new Replica(ByteBuffer.wrap(entry.getValue()), blocks));
    }
    return new Model(replicas);
  }

  Model create(long pid, long parent, byte[] header) {
    return with(
        pid, new Replica(ByteBuffer.wrap(header), parent == 0 ? Map.of() : get(parent).blocks));
  }

  Model setHeader(long pid, byte[] header) {
    return with(pid, new Replica(ByteBuffer.wrap(header), get(pid).blocks));
  }

  Model delete(long pid) {
    var rest = new TreeMap<>(replicas);
    rest.remove(pid);
    return new Model(rest);
  }

  /// Within one block; `punch` is for bytes that are zeroes.
  Model write(long pid, int offset, byte[] bytes, boolean punch) {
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

  private Model with(long pid, Replica replica) {
    var all = new TreeMap<>(replicas);
    all.put(pid, replica);
    return new Model(all);
  }
}
