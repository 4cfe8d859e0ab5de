package io.lumeo.nbd.writer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.MemoryDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.nbd.ForwardingDevice;
import io.lumeo.nbd.NbdAttachmentStore;
import io.lumeo.nbd.NbdContentId;
import io.lumeo.nbd.NbdExport;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class NbdWriterSessionTest {
  private static final String ONE = "/1:m:rw:one/v";
  private static final String TWO = "/2:n:rw:two/v";
  private static final MemorySegment DATA = MemorySegment.ofArray(new byte[512]);

  private final List<String> recorded = new CopyOnWriteArrayList<>();
  private final List<NbdWriterSession> sessions = new ArrayList<>();
  private final CompletableFuture<String> disconnected = new CompletableFuture<>();
  private final CompletableFuture<Boolean> writing = new CompletableFuture<>();
  private final AtomicInteger durableWrites = new AtomicInteger();
  private volatile CompletableFuture<Boolean> gate = CompletableFuture.completedFuture(true);
  private Optional<String> localWriter = Optional.empty();
  private NbdWriterRegistry registry;
  private boolean readOnly;
  private boolean full;

  private final BlockDevice disk =
      new ForwardingDevice(new MemoryDevice(4096)) {
        @Override
        public void write(long offset, MemorySegment source) throws IOException {
          writing.complete(true);
          gate.join();
          super.write(offset, source);
        }

        @Override
        public void writeThrough(long offset, MemorySegment source) {
          durableWrites.incrementAndGet();
        }
      };

  @BeforeEach
  @AfterEach
  void restart() {
    sessions.forEach(NbdWriterSession::close);
    registry = new NbdWriterRegistry(Duration.ofMillis(1), (_, _) -> localWriter);
  }

  @Test
  void connectionsOfOneClientWriteTogetherAndOthersOnlyRead() throws IOException {
    open("a", "v").write(0, DATA);
    open("a", "v").write(0, DATA);
    var other = open("b", "v");

    assertRefused(other, "'v' is being written by client web at a");
    other.read(0, DATA);
    other.extents(0, other.sizeBytes(), (_, _, _) -> true);
    assertRefused(open("b", "reconnect/v"), "at a");
    open("b", "shared/v").write(0, DATA);

    sessions.subList(0, 2).forEach(NbdWriterSession::close);
    assertRefused(other, "at a");
    open("b", "v").write(0, DATA);
  }

  @Test
  void localMountHoldsBeforeItsFirstWriteAndWhileItIsDisconnected() throws IOException {
    open("", "exclusive/1/v");
    assertRefused(open("", "v"), "a program on the server");
    assertThatThrownBy(() -> open("", "exclusive/2/v")).hasMessageContaining("being written");
    assertThatThrownBy(() -> open("a", "exclusive/1/v")).hasMessageContaining("only for local");

    restart();
    localWriter = Optional.of("'v' is mounted at /mnt");
    assertRefused(open("", "reconnect/v"), "mounted at /mnt");
    assertThatThrownBy(() -> open("a", "take-over" + ONE))
        .hasMessageContaining("attached on its server");
    open("", "exclusive/1/v").write(0, DATA);
  }

  @Test
  void guestMigratesOnlyAfterItsSourceHasFlushed() throws IOException {
    var source = open("", "reconnect/v");
    source.write(0, DATA);
    assertRefused(open("", "reconnect/v"), "being written");

    source.flush();
    var destination = open("", "reconnect/v");
    destination.read(0, DATA); // QEMU guesses the geometry
    destination.write(0, DATA);
    assertRefused(source, "taken over");
    assertThat(sessions).extracting(NbdWriterSession::isFenced).containsExactly(true, true, false);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "a"})
  void secondGuestDoesNotDisplaceAnIdleOne(String host) throws IOException {
    var first = boot(host);
    first.write(0, DATA);
    first.flush();

    assertRefused(boot(host), "being written");
    first.write(0, DATA);
  }

  /// The destination of a migration looks like a second guest if it happens to scan its disk first.
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void waitingGuestSucceedsOnlyOneThatLeavesWithoutWriting(boolean writes) throws Exception {
    registry = new NbdWriterRegistry(TestTimeouts.HANG, (_, _) -> localWriter);
    var first = boot("");
    first.write(0, DATA);
    first.flush();
    var second = boot("");
    var failure = new FutureTask<>(() -> catchThrowable(() -> second.write(0, DATA)));
    var thread = Thread.ofPlatform().start(failure);
    Awaitility.await()
        .atMost(TestTimeouts.HANG)
        .until(() -> thread.getState() == Thread.State.TIMED_WAITING);

    if (writes) {
      first.write(0, DATA);
    }
    sessions.getFirst().close();

    assertThat(failure.get() != null).as("refused").isEqualTo(writes);
  }

  private BlockDevice boot(String host) throws IOException {
    var device = open(host, "reconnect/v");
    device.read(0, MemorySegment.ofArray(new byte[4096]));
    return device;
  }

  @Test
  void remoteGuestWritesDurablyAndReplacesItsHalfOpenConnection() throws IOException {
    var old = open("a", "reconnect/v");
    old.write(0, DATA);
    open("a", "reconnect/v").write(0, DATA);

    assertRefused(old, "taken over");
    assertThat(durableWrites).hasValue(2);
  }

  @Test
  void lateWriteOnAnEarlierConnectionOfAnAttachmentIsRefused() throws IOException {
    open("a", "attach" + ONE);
    var old = open("a", "attached" + ONE);
    var current = open("a", "attached" + ONE);
    old.discard(0, 512);
    current.writeZeroes(0, 512, WriteZeroesMode.MAY_PUNCH);

    assertRefused(old, "has reconnected");
  }

  /// As in Kubernetes' issue 10462.
  @Test
  void attachmentSurvivesARestartUntilItIsDetached() throws IOException {
    open("a", "attach" + ONE);
    restart();

    assertRefused(open("", "v"), "attached by web@one");
    assertThatThrownBy(() -> open("b", "attach" + TWO)).hasMessageContaining("--take-over");
    open("", "detach" + ONE); // another client
    open("a", "attached" + ONE).write(0, DATA);

    open("a", "detach" + ONE);
    assertThat(disconnected).succeedsWithin(TestTimeouts.HANG);
    open("", "v").write(0, DATA);
  }

  /// As in Rook's issue 1507 and Ceph's pull request 30955.
  @Test
  void displacedMachineNeverWritesAgain() throws IOException {
    open("a", "attach" + ONE);
    var first = open("a", "attached" + ONE);
    open("b", "take-over" + TWO);
    open("b", "attached" + TWO).write(0, DATA);
    assertRefused(first, "'v'");

    open("b", "detach" + TWO);
    restart();
    assertRefused(open("a", "attached" + ONE), "taken over");
  }

  @Test
  void successorWaitsForAWriteInFlight() throws Exception {
    var first = open("a", "v");
    gate = new CompletableFuture<>();
    Thread.ofPlatform()
        .start(
            new FutureTask<>(() -> {
              first.write(0, DATA);
              return true;
            }));
    writing.join();
    open("b", "take-over" + TWO);
    var successor = new FutureTask<>(() -> open("b", "attached" + TWO));
    var thread = Thread.ofPlatform().start(successor);

    Awaitility.await()
        .atMost(TestTimeouts.HANG)
        .until(() -> thread.getState() == Thread.State.TIMED_WAITING);
    gate.complete(true);
    successor.get().write(0, DATA);
  }

  @Test
  void rebootedMachineReplacesItsAttachmentButItsCloneDoesNot() throws IOException {
    open("a", "attach" + ONE);
    open("a", "attached" + ONE);

    assertThatThrownBy(() -> open("b", "attach/3:m:rw:one/v")).hasMessageContaining("web@one");
    open("a", "attach/4:m:rw:one/v");
    assertThat(recorded).containsExactly("4:m:rw:web@one");
  }

  @Test
  void readerIsRecordedButDisplacesNobody() throws IOException {
    open("a", "attach" + ONE);
    readOnly = true;

    assertThatThrownBy(() -> open("b", "take-over" + TWO)).hasMessageContaining("read-only");
    assertThatThrownBy(() -> open("b", "attach/x/v")).hasMessageContaining("malformed");
    open("b", "take-over/2:n:ro:two/v");
    assertRefused(open("b", "attached/2:n:ro:two/v"), "read-only");
    full = true;
    open("c", "attach/3:o:ro:three/v");
    assertThat(recorded).containsExactly("1:m:rw:web@one", "2:n:ro:web@two");
  }

  @Test
  void readOnlyMountOfACloneEvictsNobody() throws IOException {
    open("a", "attach" + ONE);
    open("b", "attach/2:m:ro:one/v");
    open("b", "attached/2:m:ro:one/v");
    open("c", "attach/3:m:ro:one/v");

    assertThat(recorded).hasSize(3);
  }

  @Test
  void readerCannotFillAllSlots() throws IOException {
    for (int i = 0; i < 8; i++) {
      open("a", "attach/1:m%d:ro:one/v".formatted(i));
    }

    assertThatThrownBy(() -> open("a", "attach/1:n:ro:one/v"))
        .hasMessageContaining("8 of them by this client");
    open("a", "attach/2:m0:ro:one/v"); // after a reboot
    open("", "attach/1:n:ro:one/v");
  }

  @Test
  void readerCannotAttachInALoop() throws IOException {
    assertThatThrownBy(
            () -> {
              for (int i = 0; i < 1000; i++) {
                open("a", "attach/%d:m:ro:one/v".formatted(i));
                sessions.getLast().close();
              }
            })
        .hasMessageContaining("too often");
    open("", "attach/1:n:ro:one/v");
  }

  private static void assertRefused(BlockDevice device, String reason) {
    assertThatThrownBy(() -> device.write(0, DATA)).hasMessageContaining(reason);
    assertThatThrownBy(() -> device.writeThrough(0, DATA)).hasMessageContaining(reason);
    assertThatThrownBy(() -> device.discard(0, 512)).hasMessageContaining(reason);
    assertThatThrownBy(() -> device.writeZeroes(0, 512, WriteZeroesMode.MAY_PUNCH))
        .hasMessageContaining(reason);
  }

  /// @param host empty for a local client
  private BlockDevice open(String host, String name) throws IOException {
    var session = new NbdWriterSession(registry, List.of());
    sessions.add(session);
    if (!host.isEmpty()) {
      session.onConnected(
          InetSocketAddress.createUnresolved(host, 1), () -> disconnected.complete(name));
      session.onGranted("client web");
    }
    return session.device(session.open(name, _ -> new Export()));
  }

  private final class Export implements NbdExport, NbdAttachmentStore {
    @Override
    public String name() {
      return "v";
    }

    @Override
    public BlockDevice device() {
      return disk;
    }

    @Override
    public boolean readOnly() {
      return readOnly;
    }

    @Override
    public Optional<NbdContentId> contentId() {
      return Optional.of(new NbdContentId("uuid", 0));
    }

    @Override
    public NbdAttachmentStore attachmentStore() {
      return this;
    }

    @Override
    public List<String> attachments() {
      return recorded;
    }

    @Override
    public void update(List<String> added, List<String> removed) throws IOException {
      if (full) {
        throw new StorageException.OutOfSpace("full");
      }
      recorded.removeAll(removed);
      recorded.addAll(added);
    }

    @Override
    public void close() {}
  }
}
