package io.lumeo.compatibility.cluster;

import io.lumeo.block.WriteZeroesMode;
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

/// Two full data blocks that straddle an extent boundary. One client alternately writes them in a
/// single request and trims or zeroes them, so the writes are split, allocate space and bypass the
/// store logs.
///
/// A large change is atomic only per 4 KiB at best, so selected 4 KiB blocks, the *probes*, are
/// separate registers in the [RegisterHistory]. Each zeroing has its own value there, and a read of
/// zeroes counts as the latest zeroing. As on a disk, a failed zeroing must therefore not take
/// effect after a later write.
///
/// Only the owner may modify the range; any thread may record reads.
final class CrossExtentRange {
  static final int PROBES = 6;

  private static final int BYTES = 2 * ExtentGeometry.STANDARD.blockBytes();

  private final RegisterHistory history;
  private final int firstProbe;
  private final long start;

  /// The values of the zeroings, keyed by a time between invocation and sending.
  private final NavigableMap<Long, Long> zeroings = new ConcurrentSkipListMap<>(Map.of(0L, 0L));

  private final AtomicLong durableChanges = new AtomicLong();

  /// @param firstProbe the history index of the first probe
  /// @param extent the extent that contains the second half
  CrossExtentRange(RegisterHistory history, int firstProbe, int extent) {
    this.history = history;
    this.firstProbe = firstProbe;
    this.start = extent * ExtentGeometry.STANDARD.extentBytes() - BYTES / 2;
  }

  /// Returns a probe's volume offset. Probes are spread from the first 4 KiB to the last.
  long offset(int probe) {
    int last = BYTES / RegisterClients.BLOCK_BYTES - 1;
    return start + (probe - firstProbe) * last / (PROBES - 1) * (long) RegisterClients.BLOCK_BYTES;
  }

  /// Returns the number of durable writes and zeroings.
  long durableChanges() {
    return durableChanges.get();
  }

  /// Writes or zeroes the range, whichever is next, and flushes.
  ///
  /// @param value a previously unused value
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

  /// Records a read, unless it returned zeroes while a new zeroing started, which makes its value
  /// ambiguous.
  void readBetween(long invoked, long completed, int probe, long value) {
    var zeroing = zeroings.floorEntry(completed);
    if (value != 0) {
      history.readBetween(invoked, completed, probe, value);
    } else if (zeroing.getKey() < invoked) {
      history.readBetween(invoked, completed, probe, zeroing.getValue());
    }
  }

  /// NBD guarantees nothing after a trim, but a cluster zeroes the fully covered data blocks.
  private void zero(NbdClient client, Random random) throws IOException {
    switch (random.nextInt(4)) {
      case 0 -> client.writeZeroes(start, BYTES, WriteZeroesMode.KEEP_ALLOCATED);
      case 1 -> client.writeZeroes(start, BYTES, WriteZeroesMode.MAY_PUNCH);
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
