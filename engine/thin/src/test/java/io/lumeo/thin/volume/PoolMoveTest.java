package io.lumeo.thin.volume;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.FileDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.testing.SeededTest;
import io.lumeo.thin.PoolClock;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.PoolProgressMonitor;
import io.lumeo.thin.disk.DiskErrorCounts;
import io.lumeo.thin.disk.MirrorTarget;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A move loses no write, leaves exactly one pool at every step, and turns no error into zeroes.
class PoolMoveTest {
  private static final int BLOCK = 64 << 10;
  private static final int VOLUME_BYTES = 96 * BLOCK;

  @TempDir Path directory;

  private final Map<String, byte[]> model = new TreeMap<>();
  private Path source;
  private Path target;
  private ThinVolumeManager pool;

  /// The byte of the data file that cannot be read, if it is not negative.
  private volatile long badOffset = -1;

  private static final class Crash extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  private interface Fault {
    void after(String operation, Object[] arguments) throws IOException;
  }

  /// Blocks one kind of operation on the target. Time passes only once it blocks.
  private static class Hang implements PoolMove.Hooks {
    final CompletableFuture<MemorySegment> buffer = new CompletableFuture<>();
    final CompletableFuture<Boolean> end = new CompletableFuture<>();
    volatile boolean isArmed;
    private final String operation;

    Hang(String operation) {
      this.operation = operation;
    }

    @Override
    public BlockDevice wrap(BlockDevice device) {
      return faulty(
          device,
          (name, arguments) -> {
            if (isArmed && name.equals(operation)) {
              buffer.complete(
                  arguments != null && arguments[1] instanceof MemorySegment segment
                      ? segment
                      : MemorySegment.ofArray(new byte[0]));
              end.join();
            }
          });
    }

    @Override
    public MirrorTarget.Ticker ticker() {
      return call -> {
        while (!call.isDone() && !buffer.isDone()) {
          MirrorTarget.Ticker.SYSTEM.await(call);
        }
      };
    }
  }

  @BeforeEach
  void createPool() throws IOException {
    source = Files.createDirectory(directory.resolve("old")).toRealPath();
    target = Files.createDirectory(directory.resolve("new")).toRealPath();
    var files = PoolFiles.in(source);
    ThinVolumeManager.create(
            files,
            new ThinVolumeManager.FormatOptions(BLOCK, 256L << 20, 4 << 20, PoolOptions.DEFAULT))
        .close();
    var data =
        faulty(
            FileDevice.open(files.data(), FileDevice.AccessMode.READ_WRITE),
            (operation, arguments) -> {
              if (operation.startsWith("read")
                  && (long) arguments[0] <= badOffset
                  && badOffset < (long) arguments[0] + ((MemorySegment) arguments[1]).byteSize()) {
                throw new IOException("bad sector");
              }
            });
    pool =
        ThinVolumeManager.open(
            files,
            FileDevice.open(files.metadata(), FileDevice.AccessMode.READ_WRITE),
            data,
            null,
            PoolClock.system());
    pool.createVolume("v", VOLUME_BYTES, Set.of(), null, null);
    model.put("v", new byte[VOLUME_BYTES]);
    write(0, VOLUME_BYTES, new Random(0));
  }

  @AfterEach
  void closePool() throws IOException {
    pool.close();
  }

  @SeededTest(seeds = 8)
  void concurrentChangesAllArrive(Random random) throws Exception {

    var changes = new Semaphore(0);
    var isDone = new AtomicBoolean();
    try (var client = Executors.newSingleThreadExecutor()) {
      var load =
          client.submit(() -> {
            try {
              while (!isDone.get()) {
                change(random);
                changes.release();
              }
              return true;
            } finally {
              changes.release(1 << 20);
            }
          });
      try {
        move(
            new PoolMove.Hooks() {},
            (_, _) -> {
              changes.acquireUninterruptibly(10);
              return true;
            });
      } finally {
        isDone.set(true);
      }
      load.get();
    }
    change(random);

    expectOnlyPoolIn(target);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8, 9})
  void aCrashAtAnyStepLeavesExactlyOnePool(int step) throws IOException {
    var steps = new AtomicInteger();
    var hooks =
        new PoolMove.Hooks() {
          @Override
          public void afterStep() {
            if (steps.incrementAndGet() == step) {
              throw new Crash();
            }
          }
        };

    assertThatThrownBy(() -> move(hooks, PoolProgressMonitor.NONE)).isInstanceOf(Crash.class);

    expectOnlyPoolIn(step < 8 ? source : target);
  }

  @Test
  void aPowerFailureAfterTheCommitKeepsEveryFlushedWrite() throws IOException {
    var unflushed = ConcurrentHashMap.<BlockDevice>newKeySet();
    var hooks =
        new PoolMove.Hooks() {
          @Override
          public BlockDevice wrap(BlockDevice device) {
            return faulty(
                device,
                (operation, _) -> {
                  if (operation.equals("write")) {
                    unflushed.add(device);
                  } else if (operation.equals("flush")) {
                    unflushed.remove(device);
                  }
                });
          }
        };
    pool.flush();

    try (var move = new PoolMove(pool, new PoolMoveRecord("1", source, target), hooks)) {
      move.copy(PoolProgressMonitor.NONE);
      move.commit();
      assertThat(unflushed).as("after the copy").isEmpty();
      write(0, 512, new Random(1));
      assertThat(unflushed).isNotEmpty();
      pool.flush();
      assertThat(unflushed).as("after a client's flush").isEmpty();
    }
  }

  @Test
  void aFullTargetFailsTheMoveButNoClient() throws IOException {
    var isFull = new AtomicBoolean();
    var hooks =
        onTarget((operation, _) -> {
          if (isFull.get() && operation.equals("write")) {
            throw new StorageException.OutOfSpace("full");
          }
        });

    try (var move = new PoolMove(pool, new PoolMoveRecord("1", source, target), hooks)) {
      move.copy(PoolProgressMonitor.NONE);
      isFull.set(true);
      write(0, BLOCK, new Random(1));
      isFull.set(false);
      assertThatThrownBy(move::commit).isInstanceOf(StorageException.OutOfSpace.class);
    }

    expectOnlyPoolIn(source);
  }

  @Test
  void aHangingTargetFailsTheMoveButNoClient() throws IOException {
    var hang = new Hang("write");
    try (var move = new PoolMove(pool, new PoolMoveRecord("1", source, target), hang)) {
      move.copy(PoolProgressMonitor.NONE);
      hang.isArmed = true;
      try (var arena = Arena.ofConfined();
          var device = pool.open("v")) {
        var buffer = arena.allocate(BLOCK).fill((byte) 5);
        device.write(0, buffer);
        device.flush();
        buffer.fill((byte) 6);
      }
      Arrays.fill(content("v"), 0, BLOCK, (byte) 5);
      assertThatThrownBy(move::commit).hasMessageContaining(target + ": it does not answer");
    }
    assertThatThrownBy(() -> move(new PoolMove.Hooks() {}, PoolProgressMonitor.NONE))
        .as("an abandoned call could damage a new copy")
        .hasMessageContaining("does not answer");

    expectOnlyPoolIn(source);
    assertThat(hang.buffer.join().toArray(ValueLayout.JAVA_BYTE)).containsOnly(5);
    hang.end.complete(true);
  }

  @ParameterizedTest
  @ValueSource(strings = {"allocate", "write", "readUncached", "flush"})
  void aTargetThatHangsUnderTheMoveItselfFailsIt(String operation) throws IOException {
    var hang = new Hang(operation);
    hang.isArmed = true;

    assertThatThrownBy(() -> move(hang, PoolProgressMonitor.NONE))
        .hasMessageContaining("does not answer");

    write(0, BLOCK, new Random(1));
    expectOnlyPoolIn(source);
    hang.buffer.join().fill((byte) 0); // an abandoned call still has its buffer
    hang.end.complete(true);
  }

  @Test
  void thePoolClosesWhileItsTargetHangs() throws IOException {
    var hang = new Hang("close");
    try (var move = new PoolMove(pool, new PoolMoveRecord("1", source, target), hang)) {
      move.copy(PoolProgressMonitor.NONE);
      hang.isArmed = true;
      expectOnlyPoolIn(source);
    } finally {
      hang.end.complete(true);
    }
  }

  /// Once the copy is flushed, a client's flush that misses it must prevent the switch.
  @Test
  void aTargetThatHangsJustBeforeTheSwitchPreventsIt() throws IOException {
    var steps = new AtomicInteger();
    var hang =
        new Hang("flush") {
          @Override
          public void afterStep() {
            if (steps.incrementAndGet() == 6) {
              isArmed = true;
              assertThatCode(pool.dataFile::flush).doesNotThrowAnyException();
            }
          }
        };

    assertThatThrownBy(() -> move(hang, PoolProgressMonitor.NONE))
        .hasMessageContaining("does not answer");

    expectOnlyPoolIn(source);
    hang.end.complete(true);
  }

  @Test
  void aTargetThatReturnsOtherDataIsRejected() throws IOException {
    var hooks =
        onTarget((operation, arguments) -> {
          if (operation.equals("readUncached")) {
            ((MemorySegment) arguments[1]).fill((byte) 7);
          }
        });

    assertThatThrownBy(() -> move(hooks, PoolProgressMonitor.NONE))
        .isInstanceOf(StorageException.Damaged.class);

    expectOnlyPoolIn(source);
  }

  @Test
  void anAbandonedCopyStaysClosedWhenThePoolMovesElsewhere() throws IOException {
    assertThatThrownBy(() -> move(new PoolMove.Hooks() {}, (_, _) -> false))
        .isInstanceOf(InterruptedIOException.class);
    var abandoned = target;
    target = Files.createDirectory(directory.resolve("third")).toRealPath();

    move(new PoolMove.Hooks() {}, PoolProgressMonitor.NONE);

    expectOnlyPoolIn(target);
    assertThatThrownBy(() -> ThinVolumeManager.open(PoolFiles.in(abandoned), null))
        .hasMessageContaining("unfinished copy");
  }

  @Test
  void anUnreadablePageFailsOnTheNewDiskUntilItIsRewritten() throws IOException {
    badOffset = 3L * BLOCK + 5000;

    move(new PoolMove.Hooks() {}, PoolProgressMonitor.NONE);
    reopen(target);
    pool.damage().errors().clear();

    assertThat(unreadable("v")).containsExactly(3L * BLOCK + 4096);
    assertThatThrownBy(() -> read("v")).hasMessageContaining("unreadable when the pool was moved");
    write(3 * BLOCK + 4096, 4096, new Random(1));
    expectOnlyPoolIn(target);
    assertThat(PoolFiles.in(target).errorLog()).doesNotExist();
  }

  @Test
  void aDiskThatReturnsBeforeTheEndLosesNothing() throws IOException {
    badOffset = 3L * BLOCK;

    move(
        new PoolMove.Hooks() {},
        (_, _) -> {
          if (pool.damage().errors().counts().reads() > 0) {
            badOffset = -1;
          }
          return true;
        });

    expectOnlyPoolIn(target);
  }

  /// Compare OpenZFS#840, where each read error restarts a resilver.
  @Test
  void aReadErrorDoesNotRestartTheCopy() throws IOException {
    badOffset = 90L * BLOCK;
    var copied = new ArrayList<Long>();
    move(new PoolMove.Hooks() {}, (done, _) -> copied.add(done));

    assertThat(copied).isSorted();
    assertThat(copied.getLast()).isBetween((long) VOLUME_BYTES, VOLUME_BYTES + (5L << 20));
    assertThat(unreadable("v")).containsExactly(90L * BLOCK);
  }

  /// Compare Longhorn#7103, where a trim during a rebuild frees nothing.
  @Test
  void aTrimDuringTheMoveFreesSpace() throws IOException {
    try (var move = new PoolMove(pool, new PoolMoveRecord("1", source, target));
        var device = pool.open("v")) {
      move.copy(PoolProgressMonitor.NONE);
      device.discard(0, VOLUME_BYTES);
      move.commit();
    }
    model.put("v", new byte[VOLUME_BYTES]);

    expectOnlyPoolIn(target);
    assertThat(pool.status().dataUsedBytes()).isZero();
  }

  @Test
  void aReadErrorSurvivesARestartAndFollowsTheBlock() throws IOException {
    badOffset = 3L * BLOCK;
    assertThatThrownBy(() -> read("v")).hasMessage("bad sector");
    pool.createSnapshot("s", "v", Set.of());

    reopen(source);

    assertThat(pool.damage().errors().counts())
        .isEqualTo(new DiskErrorCounts(1, 0, 0, "bad sector"));
    assertThat(unreadable("v")).containsExactly(3L * BLOCK);
    write(3 * BLOCK, BLOCK, new Random(1));
    assertThat(unreadable("v")).isEmpty();
    assertThat(unreadable("s")).containsExactly(3L * BLOCK);
  }

  private List<Long> unreadable(String name) throws IOException {
    return pool.damage().unreadable(pool.get(name)).stream()
        .map(VolumeDamageManager.UnreadableRange::offset)
        .toList();
  }

  private void move(PoolMove.Hooks hooks, PoolProgressMonitor progress) throws IOException {
    try (var move =
        new PoolMove(
            pool, new PoolMoveRecord(UUID.randomUUID().toString(), source, target), hooks)) {
      move.copy(progress);
      move.commit();
    }
  }

  private void change(Random random) throws IOException {
    int offset = random.nextInt(VOLUME_BYTES - 4 * BLOCK);
    int length = random.nextInt(1, 4 * BLOCK);
    var snapshot = "s" + random.nextInt(3);
    switch (random.nextInt(10)) {
      case 0 -> {
        if (model.remove(snapshot) != null) {
          pool.delete(snapshot, PoolProgressMonitor.NONE);
        }
      }
      case 1 -> {
        if (model.putIfAbsent(snapshot, content("v").clone()) == null) {
          pool.createSnapshot(snapshot, "v", Set.of());
        } else {
          pool.rollback("v", snapshot);
          model.put("v", content(snapshot).clone());
        }
      }
      case 2 -> pool.extendData(pool.status().dataTotalBytes() + BLOCK);
      case 3, 4 -> {
        try (var device = pool.open("v")) {
          device.writeZeroes(offset, length, WriteZeroesMode.MAY_PUNCH);
          Arrays.fill(content("v"), offset, offset + length, (byte) 0);
        }
      }
      default -> write(offset, length, random);
    }
  }

  private void write(int offset, int length, Random random) throws IOException {
    var bytes = new byte[length];
    random.nextBytes(bytes);
    try (var device = pool.open("v")) {
      device.write(offset, MemorySegment.ofArray(bytes));
    }
    System.arraycopy(bytes, 0, content("v"), offset, length);
  }

  private byte[] content(String name) {
    return Objects.requireNonNull(model.get(name));
  }

  private byte[] read(String name) throws IOException {
    var bytes = new byte[VOLUME_BYTES];
    try (var device = pool.open(name)) {
      device.read(0, MemorySegment.ofArray(bytes));
    }
    return bytes;
  }

  private void reopen(Path home) throws IOException {
    pool.close();
    assertThat(ThinVolumeManager.check(PoolFiles.in(home), PoolProgressMonitor.NONE).isClean())
        .isTrue();
    pool = ThinVolumeManager.open(PoolFiles.in(home), null);
  }

  private void expectOnlyPoolIn(Path home) throws IOException {
    var volumes = pool.list();
    var uuid = pool.uuid();
    reopen(home);

    assertThatThrownBy(
            () -> ThinVolumeManager.open(PoolFiles.in(home.equals(source) ? target : source), null))
        .isInstanceOf(StorageException.NotFound.class);
    assertThat(pool.uuid()).isEqualTo(uuid);
    assertThat(pool.list()).isEqualTo(volumes);
    for (var name : model.keySet()) {
      assertThat(Arrays.mismatch(read(name), content(name))).as(name).isEqualTo(-1);
    }
  }

  private static PoolMove.Hooks onTarget(Fault fault) {
    return new PoolMove.Hooks() {
      @Override
      public BlockDevice wrap(BlockDevice device) {
        return faulty(device, fault);
      }
    };
  }

  private static BlockDevice faulty(BlockDevice device, Fault fault) {
    return (BlockDevice)
        Proxy.newProxyInstance(
            BlockDevice.class.getClassLoader(),
            new Class<?>[] {BlockDevice.class},
            (_, method, arguments) -> {
              var result = method.invoke(device, arguments);
              fault.after(method.getName(), arguments);
              return result;
            });
  }
}
