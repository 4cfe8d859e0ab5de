package io.lumeo.thin.volume;

import static java.lang.foreign.ValueLayout.JAVA_INT_UNALIGNED;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.aio.IoQueue;
import io.lumeo.block.aio.IoQueue.Direction;
import io.lumeo.block.aio.IoResult;
import io.lumeo.testing.DiskFault;
import io.lumeo.testing.SeededTest;
import io.lumeo.thin.SimulatedPoolClock;
import io.lumeo.thin.ThinDevice;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Asynchronous reads and writes, which the disk performs and completes in any order, among
/// snapshots, flushes, failures and power cuts. Each page holds the number of its last write.
class SubmittedIoCrashTest {
  private static final int PAGE = 4096;
  private static final int BLOCK = 64 << 10;
  private static final int PAGES = 320;

  private final ShuffledQueue queue = new ShuffledQueue();
  private final SimulatedPoolClock clock = new SimulatedPoolClock();
  private final List<Request> inFlight = new ArrayList<>();
  private final List<Request> toRepeat = new ArrayList<>();
  private final Map<String, int[]> snapshots = new HashMap<>();

  /// The values that each page may have now, and after a power cut.
  private final List<Set<Integer>> visible = zeroes();

  private List<Set<Integer>> durable = zeroes();
  private SimulatedPool disks;
  private ThinVolumeManager volumes;
  private ThinDevice device;
  private int writes;
  private int completedWrites;

  private static class ShuffledQueue implements IoQueue {
    private final List<Runnable> tasks = new ArrayList<>();

    @Override
    public void execute(Runnable task) {
      tasks.add(task);
    }

    @Override
    public void submit(
        Direction direction, int descriptor, long offset, MemorySegment pages, LongConsumer done) {
      throw new AssertionError("a simulated disk has no descriptor");
    }

    boolean runOne(Random random) {
      if (tasks.isEmpty()) {
        return false;
      }
      tasks.remove(random.nextInt(tasks.size())).run();
      return true;
    }
  }

  /// @param value 0 for a read
  /// @param allowed for a read, what it may return; for a write, what it may leave
  private record Request(int first, int value, MemorySegment buffer, List<Set<Integer>> allowed) {}

  @BeforeEach
  void createVolume() throws IOException {
    disks = SimulatedPool.format(BLOCK, 600);
    disks.data().enableAsynchronousIo();
    volumes = disks.open(null, clock, false);
    volumes.createVolume("v", (long) PAGES * PAGE, Set.of(), null, null);
    device = volumes.open("v");
  }

  @AfterEach
  void close() throws IOException {
    drain(new Random(0));
    device.close();
    volumes.close();
  }

  @SeededTest(seeds = 6, nightly = 60)
  void everyOrderOfCompletionsKeepsDataAndChecksums(Random random) throws IOException {
    for (int step = 0; step < 1500; step++) {
      int kind = random.nextInt(200);
      if (kind < 70) {
        int pages = random.nextInt(10) == 0 ? random.nextInt(1, PAGES) : random.nextInt(1, 20);
        submit(random.nextInt(PAGES - pages + 1), pages, kind < 45 ? ++writes : 0);
      } else if (kind < 180) {
        queue.runOne(random);
      } else if (kind < 183) {
        device.flush();
        durable = copy(visible, 0, PAGES);
      } else if (kind < 186) {
        checkPowerCut(random);
      } else if (kind < 188) {
        clock.advance(ChecksumManager.CHECKPOINT_INTERVAL);
      } else if (kind < 189) {
        disks.data().inject(DiskFault.atNth(DiskFault.Operation.WRITE, 1));
        drain(random);
        disks.data().inject(DiskFault.NONE);
      } else {
        var content = settle(random);
        if (kind == 199 && snapshots.size() < 10) {
          snapshots.put(volumes.createSnapshot("s" + step, "v", Set.of()).name(), content);
        }
      }
    }
    assertThat(completedWrites).as("writes without a blocking call").isGreaterThan(20);
  }

  @Test
  void aReadOfDamageIsLeftToTheBlockingPath() throws IOException {
    device.write(0, filled(PAGES, 1));
    disks.data().write(dataOffsetOfFirstBlock() + 7, MemorySegment.ofArray(new byte[] {9}));

    assertThat(run(device, Direction.READ, 0, 1)).isEqualTo(IoResult.DECLINED);
    assertThat(run(device, Direction.READ, 5, 1)).isEqualTo(IoResult.DONE);
  }

  @Test
  void aDiskThatThrowsLeavesNothingLocked() throws IOException {
    device.write(0, filled(PAGES, 1));
    var broken =
        new ShuffledQueue() {
          @Override
          public void execute(Runnable task) {
            throw new OutOfMemoryError("none left for the test");
          }
        };
    var results = new ArrayList<IoResult>();

    device.submit(Direction.WRITE, 0, filled(PAGES, 2), broken, results::add);

    assertThat(results).containsExactly(IoResult.DECLINED);
    device.write(0, filled(PAGES, 3));
    volumes.createSnapshot("s", "v", Set.of());
    assertThat(read(device)).containsOnly(3);
  }

  @Test
  void onlyClonesAndStreamsOfSmallReadsUseThePageCache() throws IOException {
    device.write(0, filled(PAGES, 1));
    volumes.createSnapshot("s", "v", Set.of());
    volumes.createClone("c", "s", Set.of());

    try (var snapshot = volumes.open("s");
        var clone = volumes.open("c")) {
      assertThat(readsDisk(device, 100, 1)).as("a scattered read").isTrue();
      assertThat(readsDisk(device, 101, 1)).as("the next one of a stream").isFalse();
      assertThat(readsDisk(device, 0, 256)).as("a bulk read").isTrue();
      assertThat(readsDisk(snapshot, 0, 256)).as("of a snapshot").isTrue();
      assertThat(readsDisk(clone, 0, 256)).as("of a clone").isFalse();
    }
  }

  @Test
  void bulkReadsGetReadaheadOnlyIfTheyComeOneAtATime() throws IOException {
    device.write(0, filled(PAGES, 1));
    for (int first = 0; first < PAGES; first += 64) {
      int before = queue.tasks.size();
      device.submit(Direction.READ, (long) first * PAGE, filled(64, 0), queue, _ -> {});
      assertThat(queue.tasks).hasSizeGreaterThan(before);
    }
    drain(new Random(0));

    assertThat(IntStream.range(0, 5).mapToObj(i -> readsDisk(device, i * 64, 64)))
        .containsExactly(true, true, true, true, false);
  }

  private long dataOffsetOfFirstBlock() throws IOException {
    var found = new ArrayList<Long>();
    device.mappings(0, 1, (_, dataOffset) -> found.add(dataOffset));
    return found.getFirst();
  }

  private boolean readsDisk(BlockDevice volume, int first, int pages) {
    volume.submit(Direction.READ, (long) first * PAGE, filled(pages, 0), queue, _ -> {});
    boolean isQueued = !queue.tasks.isEmpty();
    drain(new Random(0));
    return isQueued;
  }

  private IoResult run(BlockDevice volume, Direction direction, int first, int pages) {
    var results = new ArrayList<IoResult>();
    volume.submit(direction, (long) first * PAGE, filled(pages, 0), queue, results::add);
    drain(new Random(0));
    assertThat(results).hasSize(1);
    return results.getFirst();
  }

  private void submit(int first, int pages, int value) {
    var allowed = value == 0 ? copy(visible, first, pages) : valuesInFlight(first, pages);
    var request = new Request(first, value, filled(pages, value), allowed);
    inFlight.add(request);
    if (value != 0) {
      announce(request);
    }
    var direction = value == 0 ? Direction.READ : Direction.WRITE;
    device.submit(
        direction,
        (long) first * PAGE,
        request.buffer(),
        queue,
        result -> complete(request, result));
  }

  /// Lets every request in flight, and the disk, see a write's value.
  private void announce(Request write) {
    for (int page = write.first(); page < write.first() + write.allowed().size(); page++) {
      visible.get(page).add(write.value());
      durable.get(page).add(write.value());
      for (var other : inFlight) {
        if (page >= other.first() && page < other.first() + other.allowed().size()) {
          other.allowed().get(page - other.first()).add(write.value());
        }
      }
    }
  }

  private List<Set<Integer>> valuesInFlight(int first, int pages) {
    var values = new ArrayList<Set<Integer>>();
    for (int page = first; page < first + pages; page++) {
      values.add(new HashSet<>());
      for (var other : inFlight) {
        if (other.value() != 0
            && page >= other.first()
            && page < other.first() + other.allowed().size()) {
          values.getLast().add(other.value());
        }
      }
    }
    return values;
  }

  private void complete(Request request, IoResult result) {
    assertThat(inFlight.removeIf(it -> it.buffer().equals(request.buffer()))).as("once").isTrue();
    if (request.value() == 0) {
      if (result.isDone()) {
        assertAmong(values(request.buffer()), request.allowed());
      }
    } else if (result.isDone()) {
      completedWrites++;
      for (int i = 0; i < request.allowed().size(); i++) {
        visible.set(request.first() + i, request.allowed().get(i));
      }
    } else {
      toRepeat.add(request);
    }
  }

  /// Ends all requests, and returns the content.
  private int[] settle(Random random) throws IOException {
    drain(random);
    for (var write : toRepeat) {
      announce(write);
      device.write((long) write.first() * PAGE, write.buffer());
      for (int i = 0; i < write.allowed().size(); i++) {
        visible.set(write.first() + i, new HashSet<>(Set.of(write.value())));
      }
    }
    toRepeat.clear();
    var content = read(device);
    assertAmong(content, visible);
    return content;
  }

  private void drain(Random random) {
    while (queue.runOne(random)) {}
    assertThat(inFlight).isEmpty();
  }

  private void checkPowerCut(Random random) throws IOException {
    try (var recovered = disks.crash(random).open(null, new SimulatedPoolClock(), false)) {
      try (var volume = recovered.open("v")) {
        assertAmong(read(volume), durable);
      }
      for (var expected : snapshots.entrySet()) {
        try (var snapshot = recovered.open(expected.getKey())) {
          assertThat(read(snapshot)).isEqualTo(expected.getValue());
        }
      }
    }
  }

  private static void assertAmong(int[] values, List<Set<Integer>> allowed) {
    assertThat(IntStream.range(0, values.length).filter(i -> !allowed.get(i).contains(values[i])))
        .as("pages with other values")
        .isEmpty();
  }

  private static int[] read(BlockDevice volume) throws IOException {
    var buffer = filled(PAGES, 0);
    volume.read(0, buffer);
    return values(buffer);
  }

  private static int[] values(MemorySegment pages) {
    return IntStream.range(0, (int) (pages.byteSize() / PAGE))
        .map(page -> pages.get(JAVA_INT_UNALIGNED, (long) page * PAGE))
        .toArray();
  }

  private static MemorySegment filled(int pages, int value) {
    var buffer = MemorySegment.ofArray(new byte[pages * PAGE]);
    for (long at = 0; at < buffer.byteSize(); at += BlockDevice.SECTOR_BYTES) {
      buffer.set(JAVA_INT_UNALIGNED, at, value);
    }
    return buffer;
  }

  private static List<Set<Integer>> zeroes() {
    return copy(Collections.nCopies(PAGES, Set.of(0)), 0, PAGES);
  }

  private static List<Set<Integer>> copy(List<Set<Integer>> sets, int first, int count) {
    var copies = new ArrayList<Set<Integer>>();
    sets.subList(first, first + count).forEach(set -> copies.add(new HashSet<>(set)));
    return copies;
  }
}
