package io.lumeo.cluster.store;

import static io.lumeo.cluster.store.SimulatedStoreFiles.BLOCK;
import static io.lumeo.cluster.store.SimulatedStoreFiles.GEOMETRY;

import io.lumeo.block.StorageException;
import io.lumeo.block.aio.Payload;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;

/// Random changes to a store and to a model, which remembers the states that a crash may leave.
final class RandomStoreWorkload {
  private static final int EXTENT = (int) GEOMETRY.extentBytes();
  private static final int MOST_EXTENTS = 4;

  private final ExtentStore store;
  private final Random random;

  /// The last flush, and each state since; a write passes through one for each of its blocks.
  private final List<ExtentStoreModel> possible = new ArrayList<>();

  private int refusals;

  RandomStoreWorkload(ExtentStore store, ExtentStoreModel start, Random random) {
    this.store = store;
    this.random = random;
    possible.add(start);
  }

  ExtentStoreModel now() {
    return possible.getLast();
  }

  boolean mayBeLeft(ExtentStoreModel found) {
    return possible.contains(found);
  }

  /// How often the store was out of space.
  int refusals() {
    return refusals;
  }

  void steps(int count) throws IOException {
    for (int i = 0; i < count; i++) {
      step();
    }
  }

  void step() throws IOException {
    unlessRefused(this::changeOrFlush);
  }

  private void unlessRefused(GroupCommitter.Action action) throws IOException {
    int before = possible.size();
    try {
      action.run();
    } catch (StorageException.OutOfSpace _) {
      possible.subList(before, possible.size()).clear();
      refusals++;
    }
  }

  void flush() throws IOException {
    store.flush();
    possible.subList(0, possible.size() - 1).clear();
  }

  private void changeOrFlush() throws IOException {
    var pids = List.copyOf(now().replicas().keySet());
    if (pids.isEmpty()) {
      create(0);
      return;
    }
    long pid = pids.get(random.nextInt(pids.size()));
    switch (random.nextInt(20)) {
      case 0, 1, 2 -> {
        if (pids.size() == MOST_EXTENTS) {
          possible.add(now().delete(pid));
          store.delete(pid);
        } else {
          create(random.nextInt(4) == 0 ? 0 : pid);
        }
      }
      case 3 -> {
        var header = bytes(random.nextInt(ExtentStore.MAX_HEADER_BYTES + 1));
        possible.add(now().setHeader(pid, header));
        store.setHeader(pid, header);
      }
      case 4, 5, 6, 7, 8 -> flush();
      case 9, 10, 11 -> change(pid, true);
      case 12, 13 -> stream(pid);
      default -> change(pid, false);
    }
  }

  private void create(long parent) throws IOException {
    long pid = random.nextLong(1, Long.MAX_VALUE);
    var header = bytes(ExtentStore.MAX_HEADER_BYTES);
    possible.add(now().create(pid, parent, header));
    store.create(pid, parent, header);
  }

  private void change(long pid, boolean zero) throws IOException {
    int unit = List.of(1, 512, 4096, 4096, BLOCK / 2, BLOCK).get(random.nextInt(6));
    int offset = random.nextInt(EXTENT / unit) * unit;
    int most = unit == BLOCK ? EXTENT : random.nextInt(3) == 0 ? 2 * BLOCK : Math.max(8192, unit);
    int length = (1 + random.nextInt(Math.min(most, EXTENT - offset) / unit)) * unit;
    var bytes = zero ? new byte[length] : bytes(length);
    boolean punch = zero && random.nextInt(4) > 0;
    expect(pid, offset, bytes, punch);
    if (zero) {
      store.zero(pid, offset, length, punch);
    } else if (random.nextBoolean()) {
      store.write(pid, offset, MemorySegment.ofArray(bytes));
    } else {
      var pooled = Payload.copyOf(MemorySegment.ofArray(bytes)); // may bypass the page cache
      store.write(pid, offset, pooled.segment());
      pooled.release();
    }
  }

  /// Covers at least one block with adjacent writes that are smaller than a block.
  private void stream(long pid) throws IOException {
    int length = List.of(BLOCK / 4, BLOCK / 2, 25_000).get(random.nextInt(3));
    int start = random.nextInt(2 * BLOCK / length) * length;
    for (int at = start; at < start + 2 * BLOCK && at + length <= EXTENT; at += length) {
      int offset = at;
      var bytes = bytes(length);
      unlessRefused(() -> {
        expect(pid, offset, bytes, false);
        store.write(pid, offset, MemorySegment.ofArray(bytes));
      });
    }
  }

  private void expect(long pid, int offset, byte[] bytes, boolean punch) {
    int length = bytes.length;
    for (int at = offset; at < offset + length; at += BLOCK - at % BLOCK) {
      int end = Math.min(offset + length, at + BLOCK - at % BLOCK);
      possible.add(
          now().write(pid, at, Arrays.copyOfRange(bytes, at - offset, end - offset), punch));
    }
  }

  private byte[] bytes(int length) {
    var bytes = new byte[length];
    new SplittableRandom(random.nextLong()).nextBytes(bytes);
    return bytes;
  }
}
