package io.lumeo.nbd.writer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.MemoryDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.holder.HolderLifetime;
import io.lumeo.block.holder.HolderRequest.RequestState;
import io.lumeo.block.holder.TcpEndpoints;
import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.block.holder.VolumeHolder.Access;
import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.nbd.ForwardingDevice;
import io.lumeo.nbd.GatedDevice;
import io.lumeo.nbd.NbdControlRequest.RequestedHolder;
import io.lumeo.nbd.NbdExport;
import io.lumeo.nbd.NbdExportName;
import io.lumeo.nbd.NbdHolderStore;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The cases with concurrent requests or timing, which the sequential `HolderModelTest` cannot
/// reach.
class HolderRegistryTest {
  private static final String VOLUME = "v";
  private static final int UNGATED_OFFSET = 4096;

  private final AtomicInteger durableWrites = new AtomicInteger();
  private final MemoryDevice memory = new MemoryDevice(8192);
  private final GatedDevice gated = new GatedDevice(memory);
  private final BlockDevice counting =
      new ForwardingDevice(gated) {
        @Override
        public void writeThrough(long offset, MemorySegment source) throws IOException {
          durableWrites.incrementAndGet();
          gated.write(offset, source);
        }
      };
  private final AtomicReference<VolumeHolders> stored = new AtomicReference<>(VolumeHolders.NONE);
  private final List<String> disconnected = new ArrayList<>();
  private final Storage storage = new Storage();
  private final HolderRegistry registry = new HolderRegistry(storage, Duration.ofMillis(100));

  private final class Storage implements NbdHolderStore, NbdExport {
    int failingChanges;
    int busyLeases;
    boolean isCluster;
    boolean expectsReconnects;

    @Override
    public String gateway() {
      return "";
    }

    @Override
    public Map<String, VolumeHolders> list() {
      return Map.of(VOLUME, holders());
    }

    @Override
    public VolumeHolders read(String uuid) {
      return holders();
    }

    @Override
    public boolean replace(String uuid, VolumeHolders expected, VolumeHolders next, boolean forced)
        throws IOException {
      if (failingChanges-- > 0) {
        throw new StoreUnavailableException(new IOException("no leader"));
      }
      return stored.compareAndSet(expected, next);
    }

    @Override
    public void acquireLease() throws IOException {
      if (busyLeases-- > 0) {
        throw new StorageException.Busy("another gateway has the lease");
      }
    }

    @Override
    public String name() {
      return VOLUME;
    }

    @Override
    public BlockDevice device() {
      return counting;
    }

    @Override
    public Optional<String> uuid() {
      return Optional.of(VOLUME);
    }

    @Override
    public VolumeHolders holders() {
      return stored.get();
    }

    @Override
    public void expectReconnects() {
      expectsReconnects = true;
    }

    @Override
    public boolean needsFlushToSurviveKills() {
      return isCluster;
    }

    @Override
    public void close() {}
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void retryOrSuccessorWaitsForTheWriteInFlight(boolean isRetry) throws Exception {
    attach("old", "one", Access.WRITER);
    var late = new FutureTask<>(() -> write(connect("one", "#old"), 0, 1));
    Thread.startVirtualThread(late);
    gated.awaitWaiting(1);
    if (!isRetry) {
      registry.attach(storage, holder("new", Access.WRITER, null), peer("two"), true);
    }

    var next =
        new FutureTask<>(() ->
            write(isRetry ? connect("one", "#old") : connect("two", "#new"), UNGATED_OFFSET, 2));
    var successor = Thread.ofPlatform().start(next);
    await().until(() -> next.isDone() || successor.getState() == Thread.State.TIMED_WAITING);
    assertThat(next).isNotDone();

    gated.release(1);
    assertThat(List.of(late.get(), next.get())).containsOnly(true);
  }

  @Test
  void lateWriteOnAnOlderConnectionIsRefused() throws IOException {
    attach("id", "one", Access.WRITER);
    var older = connect("one", "#id");

    assertThat(write(connect("one", "#id"))).isTrue();
    assertThat(write(older)).isFalse();
  }

  @Test
  void onlyItsOwnerDisconnectsAnAttachment() throws IOException {
    attach("id", "one", Access.WRITER);
    try (var _ = connect("one", "#id")) {
      registry.disconnect(
          VOLUME,
          "id",
          new NbdPeer(
              "database",
              "one",
              NbdPeer.Trust.REMOTE,
              ClientProgram.UNKNOWN,
              null,
              null,
              () -> {}));
      assertThat(disconnected).isEmpty();

      registry.disconnect(VOLUME, "id", peer("one"));
      assertThat(disconnected).containsExactly("one");
    }
  }

  @Test
  void rebootedMachineReplacesItsAttachmentButACloneDoesNot() throws IOException {
    attach("first", "one", Access.WRITER);

    assertThatThrownBy(() -> attach("clone", "two", Access.WRITER))
        .isInstanceOf(StorageException.Busy.class);
    var halfOpen = connect("one", "#first");
    attach("rebooted", "one", Access.WRITER);

    assertThat(write(halfOpen)).isFalse();
    assertThat(write(connect("one", "#rebooted"))).isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    // cluster, trust, program, export name, survives a kill, durable
    "false, REMOTE, UNKNOWN,        reconnect/v, true,  true",
    "false, REMOTE, UNKNOWN,        v,           true,  true",
    "false, REMOTE, UNKNOWN,        writeback/v, false, false",
    "false, OWNER,  UNKNOWN,        reconnect/v, true,  true",
    "false, OWNER,  QEMU_SERVER,    shared/v,    true,  true",
    "false, OWNER,  LOCAL_CONSUMER, reconnect/v, true,  false",
    "false, OWNER,  LOCAL_CONSUMER, v,           true,  false",
    "false, OWNER,  COPY_TOOL,      v,           false, false",
    "true,  OWNER,  LOCAL_CONSUMER, v,           true,  true",
    "true,  OWNER,  COPY_TOOL,      reconnect/v, true,  true",
    "true,  OWNER,  COPY_TOOL,      v,           false, false"
  })
  void writeSurvivesWhateverItsClientSurvives(
      boolean isCluster,
      NbdPeer.Trust trust,
      ClientProgram program,
      String name,
      boolean survivesKill,
      boolean isDurable)
      throws IOException {
    storage.isCluster = isCluster;
    var peer = new NbdPeer("web", "one", trust, program, null, peer("one").endpoints(), () -> {});

    assertThat(write(registry.connect(storage, NbdExportName.parse(name), peer))).isTrue();

    assertThat(storage.expectsReconnects).isEqualTo(survivesKill);
    assertThat(durableWrites).hasValue(isDurable ? 1 : 0);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void poolFlushesEachWriteOfAMountOnlyIfItIsOnAnotherMachine(boolean isTunneled)
      throws IOException {
    var peer =
        new NbdPeer(
            VolumeHolder.LOCAL,
            "here",
            NbdPeer.Trust.OWNER,
            ClientProgram.UNKNOWN,
            null,
            null,
            () -> {});
    var lifetime =
        isTunneled
            ? new HolderLifetime("another boot", 1, 0, 0, "/run")
            : HolderLifetime.ofPath(Path.of("/proc"));
    registry.attach(storage, holder("id", Access.WRITER, lifetime), peer, false);

    assertThat(write(registry.connect(storage, NbdExportName.parse("reconnect/v#id"), peer)))
        .isTrue();

    assertThat(durableWrites).hasValue(isTunneled ? 1 : 0);
  }

  @Test
  void readersAreLimited() throws IOException {
    assertThatThrownBy(
            () -> {
              for (int i = 0; i < 100; i++) {
                attach("r" + i, "one", Access.READER);
              }
            })
        .hasMessageContaining("too often");
  }

  @Test
  void firstWriteAtAnotherGatewayWaitsForTheLeaseAndTheMasters() throws IOException {
    stored.set(
        VolumeHolders.NONE.open(VOLUME, peer("one").asGuest(Access.WRITER, "other"), Set.of()));
    var guest = connect("one", "");
    storage.busyLeases = 1;
    storage.failingChanges = 2;

    assertThat(write(guest)).isTrue();
    assertThat(storage.failingChanges).isNegative();
  }

  @Test
  void attachmentThroughATunnelDoesNotEndWithTheBootOfAnotherMachine() throws IOException {
    var loopback =
        new NbdPeer(
            VolumeHolder.LOCAL,
            "here",
            NbdPeer.Trust.OWNER,
            ClientProgram.UNKNOWN,
            null,
            null,
            () -> {});
    registry.attach(
        storage,
        holder("id", Access.WRITER, new HolderLifetime("another boot", 1, 0, 0, "/gone")),
        loopback,
        false);

    registry.sweep();

    assertThat(stored.get().find("id")).isPresent();
  }

  /// A gateway may learn of the request before it learns the size.
  @Test
  void guestIsDisconnectedOnlyOnRequestAndForALargerSize() throws IOException {
    try (var _ = connect("one", "")) {
      request(RequestState.RECONNECT);
      request(RequestState.NONE);
      memory.extend(16384);
      registry.sweep();
      assertThat(disconnected).isEmpty();
      request(RequestState.RECONNECT);
    }
    try (var _ = connect("one", "")) {
      registry.sweep();
    }
    assertThat(disconnected).containsExactly("one");
  }

  @Test
  void onlyTheHolderConfirmsAFreezeAndOnlyWhileItIsWanted() throws IOException {
    attach("id", "one", Access.WRITER);
    registry.answer(VOLUME, "id", peer("one"), RequestState.FROZEN);
    assertThat(stored.get().entries())
        .map(it -> it.request().state())
        .containsExactly(RequestState.NONE);

    request(RequestState.FREEZE);
    registry.answer(
        VOLUME,
        "id",
        new NbdPeer(
            "database", "one", NbdPeer.Trust.REMOTE, ClientProgram.UNKNOWN, null, null, () -> {}),
        RequestState.NONE);
    registry.answer(VOLUME, "id", peer("one"), RequestState.FROZEN);

    assertThat(stored.get().entries())
        .map(it -> it.request().state())
        .containsExactly(RequestState.FROZEN);
  }

  private void request(RequestState request) {
    stored.updateAndGet(holders -> holders.request(_ -> true, it -> it.ask(request, "1")));
    registry.sweep();
  }

  private void attach(String id, String address, Access access) throws IOException {
    registry.attach(storage, holder(id, access, null), peer(address), false);
  }

  private static RequestedHolder holder(String id, Access access, HolderLifetime lifetime) {
    return new RequestedHolder(id, access == Access.WRITER, "host", "machine", lifetime);
  }

  private NbdPeer peer(String address) {
    return new NbdPeer(
        "web",
        address,
        NbdPeer.Trust.REMOTE,
        ClientProgram.UNKNOWN,
        null,
        new TcpEndpoints("192.0.2.1", 10809, 40000),
        () -> disconnected.add(address));
  }

  /// @param suffix empty for a guest
  private HolderConnection connect(String address, String suffix) throws IOException {
    return registry.connect(storage, NbdExportName.parse("reconnect/v" + suffix), peer(address));
  }

  private static boolean write(BlockDevice device) throws IOException {
    return write(device, UNGATED_OFFSET, 1);
  }

  private static boolean write(BlockDevice device, long offset, int value) throws IOException {
    try {
      device.write(offset, MemorySegment.ofArray(new byte[] {(byte) value}));
      return true;
    } catch (StorageException.Denied _) {
      return false;
    }
  }
}
