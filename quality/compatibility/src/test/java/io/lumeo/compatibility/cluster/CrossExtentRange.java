package io.lumeo.compatibility.cluster;

import io.lumeo.block.ZeroMode;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.nbd.client.NbdClient;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/// Two whole data blocks on both sides of the border between two extents, which one client writes
/// in one request and then trims or zeroes, in turn. So its writes are cut into pieces, need space,
/// and go past the stores' logs.
///
/// A large change is atomic for 4 KiB at best. Some such blocks, the *probes*, are therefore each a
/// register of the [RegisterHistory]. A zeroing has a value of its own there, and zeroes that are
/// read count as the value of the last one. That demands of a zeroing that has failed what a disk
/// promises too: it does not take effect after a later write.
///
/// Only the owner may change it; any thread may tell what it has read.
final class CrossExtentRange {
  static final int PROBES = 6;

  private static final int BYTES = 2 * ExtentGeometry.STANDARD.blockBytes();

  private final RegisterHistory history;
  private final int firstProbe;
  private final long start;

  /// Their values, by a time between their invocation and their request.
  private final NavigableMap<Long, Long> zeroings = new ConcurrentSkipListMap<>(Map.of(0L, 0L));

  private final AtomicLong durableChanges = new AtomicLong();

  /// @param firstProbe the number of the first of its blocks in the history
  /// @param extent the one that has its second half
  CrossExtentRange(RegisterHistory history, int firstProbe, int extent) {
    this.history = history;
    this.firstProbe = firstProbe;
    this.start = extent * ExtentGeometry.STANDARD.extentBytes() - BYTES / 2;
  }

  /// Where a probe lies in the volume: they are spread from the first 4 KiB to the last.
  long offset(int probe) {
    int last = BYTES / RegisterClients.BLOCK_BYTES - 1;
    return start + (probe - firstProbe) * last / (PROBES - 1) * (long) RegisterClients.BLOCK_BYTES;
  }

  /// Writes and zeroings.
  long durableChanges() {
    return durableChanges.get();
  }

  /// Writes it or zeroes it, whichever is due, and flushes.
  ///
  /// @param value one that was never used
  void change(NbdClient client, long value, Random random) throws IOException {
    var pending = probes().mapToObj(probe -> history.write(probe, value)).toList();
    try {
      if (durableChanges() % 2 == 0) {
        client.write(start, content(value));
      } else {
        zeroings.put(history.now(), value);
        zero(client, random);
      }
      client.flush();
    } catch (IOException e) {
      pending.forEach(RegisterHistory.Pending::failed);
      throw e;
    }
    pending.forEach(RegisterHistory.Pending::wrote);
    durableChanges.incrementAndGet();
  }

  /// Adds a read to the history, unless it shows zeroes and a zeroing has begun meanwhile: nobody
  /// can tell which one it has seen.
  void readBetween(long invoked, long completed, int probe, long value) {
    var zeroing = zeroings.floorEntry(completed);
    if (value != 0) {
      history.readBetween(invoked, completed, probe, value);
    } else if (zeroing.getKey() < invoked) {
      history.readBetween(invoked, completed, probe, zeroing.getValue());
    }
  }

  /// NBD promises nothing of a trim, but a cluster zeroes the whole data blocks in it.
  private void zero(NbdClient client, Random random) throws IOException {
    switch (random.nextInt(4)) {
      case 0 -> client.writeZeroes(start, BYTES, ZeroMode.KEEP_ALLOCATED);
      case 1 -> client.writeZeroes(start, BYTES, ZeroMode.MAY_PUNCH);
      default -> client.discard(start, BYTES);
    }
  }

  private MemorySegment content(long value) {
    var bytes = new byte[BYTES];
    new SplittableRandom(value).nextBytes(bytes);
    var content = MemorySegment.ofArray(bytes);
    probes()
        .forEach(probe ->
            content.asSlice(offset(probe) - start).copyFrom(RegisterClients.content(probe, value)));
    return content;
  }

  private IntStream probes() {
    return IntStream.range(firstProbe, firstProbe + PROBES);
  }
}
