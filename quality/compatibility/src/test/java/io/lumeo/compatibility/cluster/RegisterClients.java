package io.lumeo.compatibility.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/// NBD clients that access one volume through all gateways concurrently and record a
/// [RegisterHistory]. Each keeps reconnecting to the same gateway, so a replaced gateway still gets
/// requests and a standby takes over as early as possible.
///
/// Unflushed writes may be lost, so a write in the history means a durable write. All clients write
/// *shared* blocks with FUA. Every other block has one owner, which writes several and then
/// flushes; this gives gateways writes to resend. Each gateway also has a client that occasionally
/// changes its own [CrossExtentRange] and reads all probes.
final class RegisterClients implements AutoCloseable {
  static final int BLOCK_BYTES = 4096;
  static final int EXTENTS = 3;

  /// Up to this many writes may be acknowledged before a given instant and counted after it.
  private static final int WRITERS = 4;

  /// The number of individually written blocks. The probes of the large ranges are numbered after
  /// them.
  private static final int SMALL_BLOCKS = 48;

  /// The value of a block whose contents match no write.
  private static final long GARBAGE = -1;

  private static final int SHARED_BLOCKS = 24;
  private static final int OWNED_BLOCKS = 12;
  private static final Duration PACE = Duration.ofMillis(60);

  /// Longer than a takeover, so that some reads begin on the old gateway after it.
  private static final Duration LAZY_PACE = Duration.ofSeconds(8);

  /// About one large write in a round: its TLS costs as much as hundreds of small ones.
  private static final Duration LARGE_PACE = Duration.ofSeconds(7);

  private interface Step {
    void on(NbdClient volume, Random random) throws IOException;
  }

  private final RegisterHistory history;
  private final String volume;
  private final AtomicLong values = new AtomicLong();
  private final AtomicLongArray durableWritesByExtent = new AtomicLongArray(EXTENTS);
  private final List<CrossExtentRange> ranges;
  private final List<Thread> threads = new ArrayList<>();
  private final Set<NbdClient> connections = ConcurrentHashMap.newKeySet();
  private final List<Throwable> bugs = new CopyOnWriteArrayList<>();
  private volatile boolean stopping;

  RegisterClients(
      RegisterHistory history, String volume, List<SocketAddress> gateways, Random random) {
    this.history = history;
    this.volume = volume;
    this.ranges =
        IntStream.range(0, gateways.size())
            .mapToObj(at ->
                new CrossExtentRange(history, SMALL_BLOCKS + at * CrossExtentRange.PROBES, at + 1))
            .toList();
    for (int number = 0; number < gateways.size(); number++) {
      var gateway = gateways.get(number);
      int owned = SHARED_BLOCKS + number * OWNED_BLOCKS;
      start(gateway, random, PACE, this::writeShared);
      start(gateway, random, PACE, this::writeShared);
      start(gateway, random, PACE.dividedBy(2), this::readShared);
      start(gateway, random, LAZY_PACE, this::readShared);
      start(gateway, random, PACE.multipliedBy(2), (client, own) -> useOwned(client, own, owned));
      var range = ranges.get(number);
      start(gateway, random, LARGE_PACE, (client, own) -> useLarge(client, own, range));
    }
  }

  /// The blocks of the history that lie in an extent.
  int[] blocksIn(int extent) {
    return IntStream.range(0, SMALL_BLOCKS + probes())
        .filter(block -> offset(block) / ExtentGeometry.STANDARD.extentBytes() == extent)
        .toArray();
  }

  /// Returns a block's offset. Small blocks rotate through the extents; some are adjacent and some
  /// are in other data blocks.
  long offset(int block) {
    if (block >= SMALL_BLOCKS) {
      return rangeOf(block).offset(block);
    }
    int place = block / EXTENTS;
    return block % EXTENTS * ExtentGeometry.STANDARD.extentBytes()
        + (1 + place % 4) * (1L << 20)
        + place / 4 * (long) BLOCK_BYTES;
  }

  /// Decodes the value from a block's contents.
  static long value(int block, MemorySegment bytes) {
    long value = bytes.get(ValueLayout.JAVA_LONG_UNALIGNED, 0);
    return bytes.mismatch(content(block, value)) < 0 ? value : GARBAGE;
  }

  /// Records a read whose value becomes known later, for example from a snapshot.
  void readBetween(long invoked, long completed, int block, long value) {
    if (block >= SMALL_BLOCKS) {
      rangeOf(block).readBetween(invoked, completed, block, value);
    } else {
      history.readBetween(invoked, completed, block, value);
    }
  }

  /// Becomes true when a write that was sent after this call is durable.
  BooleanSupplier writeFromNow() {
    long before = durableWrites();
    return () -> durableWrites() > before + WRITERS;
  }

  /// Becomes true when each extent has a durable write that was sent after this call.
  BooleanSupplier writeToEachExtentFromNow() {
    var before = IntStream.range(0, EXTENTS).mapToLong(durableWritesByExtent::get).toArray();
    return () ->
        IntStream.range(0, EXTENTS)
            .allMatch(extent -> durableWritesByExtent.get(extent) > before[extent] + WRITERS);
  }

  /// The durable writes and zeroings of large ranges.
  long largeChanges() {
    return ranges.stream().mapToLong(CrossExtentRange::durableChanges).sum();
  }

  @Override
  public void close() throws IOException {
    stopping = true;
    threads.forEach(LockSupport::unpark);
    for (var connection : connections) {
      connection.close();
    }
    assertThat(threads).allSatisfy(thread -> assertThat(thread.join(TestTimeouts.HANG)).isTrue());
    assertThat(bugs).isEmpty();
  }

  private void start(SocketAddress gateway, Random seeds, Duration pace, Step step) {
    var random = new Random(seeds.nextLong());
    threads.add(
        Thread.ofPlatform()
            .daemon()
            .uncaughtExceptionHandler((_, bug) -> bugs.add(bug))
            .start(() -> {
              while (!stopping) {
                useConnection(gateway, random, pace, step);
                pause(random, Duration.ofSeconds(1));
              }
            }));
  }

  private void useConnection(SocketAddress gateway, Random random, Duration pace, Step step) {
    try (var client = NbdClient.connect(gateway, volume)) {
      connections.add(client);
      try {
        while (!stopping) {
          step.on(client, random);
          pause(random, pace);
        }
      } finally {
        connections.remove(client);
      }
    } catch (IOException _) {
      // The gateway is down or lacks the lease. In-flight operations are already in the history.
    }
  }

  private void writeShared(NbdClient client, Random random) throws IOException {
    int block = random.nextInt(SHARED_BLOCKS);
    long value = values.incrementAndGet();
    var write = history.write(block, value);
    try {
      client.writeThrough(offset(block), content(block, value));
    } catch (IOException e) {
      write.failed();
      throw e;
    }
    write.wrote();
    durableWritesByExtent.incrementAndGet(block % EXTENTS);
  }

  private void readShared(NbdClient client, Random random) throws IOException {
    int block = random.nextInt(SHARED_BLOCKS);
    var read = history.read(block);
    try {
      read.read(read(client, block));
    } catch (IOException e) {
      read.failed();
      throw e;
    }
  }

  /// Reads count only once they are flushed too: they may show an earlier write that was not.
  private void useOwned(NbdClient client, Random random, int first) throws IOException {
    var pending = new ArrayList<RegisterHistory.Pending>();
    var completions = new ArrayList<Runnable>();
    try {
      for (int block : random.ints(first, first + OWNED_BLOCKS).distinct().limit(4).toArray()) {
        if (random.nextBoolean()) {
          long value = values.incrementAndGet();
          pending.add(history.write(block, value));
          client.write(offset(block), content(block, value));
          completions.add(pending.getLast()::wrote);
        } else {
          var read = history.read(block);
          pending.add(read);
          long value = read(client, block);
          completions.add(() -> read.read(value));
        }
      }
      pause(random, PACE.multipliedBy(4));
      client.flush();
    } catch (IOException e) {
      pending.forEach(RegisterHistory.Pending::failed);
      throw e;
    }
    completions.forEach(Runnable::run);
  }

  /// Reads first, to verify that the last change survived the faults since.
  private void useLarge(NbdClient client, Random random, CrossExtentRange own) throws IOException {
    long invoked = history.now();
    var seen = new long[probes()];
    for (int at = 0; at < seen.length; at++) {
      seen[at] = read(client, SMALL_BLOCKS + at);
    }
    client.flush();
    long completed = history.now();
    for (int at = 0; at < seen.length; at++) {
      readBetween(invoked, completed, SMALL_BLOCKS + at, seen[at]);
    }
    own.change(client, values.incrementAndGet(), random);
  }

  private long durableWrites() {
    return IntStream.range(0, EXTENTS).mapToLong(durableWritesByExtent::get).sum();
  }

  private int probes() {
    return ranges.size() * CrossExtentRange.PROBES;
  }

  private CrossExtentRange rangeOf(int probe) {
    return ranges.get((probe - SMALL_BLOCKS) / CrossExtentRange.PROBES);
  }

  private long read(NbdClient client, int block) throws IOException {
    var bytes = MemorySegment.ofArray(new byte[BLOCK_BYTES]);
    client.read(offset(block), bytes);
    return value(block, bytes);
  }

  /// Returns the block contents for a value; zeroes for 0.
  static MemorySegment content(int block, long value) {
    var bytes = new byte[BLOCK_BYTES];
    if (value != 0) {
      new SplittableRandom(value * SMALL_BLOCKS + block).nextBytes(bytes);
    }
    var content = MemorySegment.ofArray(bytes);
    content.set(ValueLayout.JAVA_LONG_UNALIGNED, 0, value);
    return content;
  }

  /// Paces the load, which shares two cores with nine processes.
  private void pause(Random random, Duration atMost) {
    if (!stopping) {
      LockSupport.parkNanos(random.nextLong(atMost.toNanos()));
    }
  }
}
