package io.lumeo.simulation;

import static io.lumeo.simulation.HolderStorage.VOLUME;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.lumeo.block.holder.HolderLifetime;
import io.lumeo.block.holder.TcpEndpoints;
import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.nbd.NbdControlRequest.RequestedHolder;
import io.lumeo.nbd.NbdExport;
import io.lumeo.nbd.NbdExportName;
import io.lumeo.nbd.NbdExportProvider;
import io.lumeo.nbd.writer.ClientProgram;
import io.lumeo.nbd.writer.HolderConnection;
import io.lumeo.nbd.writer.HolderRegistry;
import io.lumeo.nbd.writer.NbdPeer;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Drives pools and clusters with random clients and faults, and checks the rules of
/// `docs/design/holders.md` after each step. The model knows what each client really did, and
/// nothing of the record's logic.
class HolderModelTest {
  private static final int STEPS = 120;

  private enum ClientType {
    LOCAL_GUEST,
    REMOTE_GUEST,
    LOCAL_MOUNT,
    REMOTE_MOUNT,
    READ_ONLY_MOUNT,
    PROGRAM
  }

  private enum PlantedFault {
    NONE,
    RESTART_FORGETS,
    LOST_CONNECTION_RELEASES,
    FORCE_DOES_NOT_BLOCK,
    FORCE_DOES_NOTHING
  }

  private record Server(NbdExportProvider exports, HolderRegistry registry) {}

  private record Link(NbdExport export, HolderConnection connection) {}

  private interface Action {
    void run() throws IOException;
  }

  @TempDir Path directory;

  private final List<String> history = new ArrayList<>();
  private final List<Client> clients = new ArrayList<>();
  private final Map<Integer, Server> servers = new TreeMap<>();
  private PlantedFault fault = PlantedFault.NONE;
  private HolderStorage storage;
  private Random random;
  private byte content;

  @SeededTest(seeds = 10)
  void pool(Random seeded) throws Exception {
    run(new HolderStorage.OnPool(directory), seeded);
  }

  @SeededTest(seeds = 4)
  void cluster(Random seeded) throws Exception {
    run(new HolderStorage.OnCluster(seeded), seeded);
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void plantedFaultIsFound(PlantedFault planted) {
    fault = planted;
    assertThatThrownBy(
            () -> {
              for (int seed = 0; seed < 20; seed++) {
                run(new HolderStorage.OnPool(directory), new Random(seed));
              }
            })
        .hasMessageContaining("[rule ");
  }

  private void run(HolderStorage tested, Random seeded) throws Exception {
    storage = tested;
    random = seeded;
    clients.clear();
    content = 0;
    try (tested) {
      IntStream.range(0, tested.servers()).forEach(this::startServer);
      for (int step = 0; step < STEPS; step++) {
        step();
        succeeds("sweep", () -> servers.values().forEach(it -> it.registry.sweep()));
        assertThat(storage.holders().active())
            .as("rule 2: the record names exactly the holders")
            .extracting(VolumeHolder::host)
            .containsExactlyInAnyOrderElementsOf(holders().stream().map(it -> it.host).toList());
      }
    } catch (AssertionError e) {
      throw new AssertionError(
          e.getMessage()
              + "\nafter "
              + String.join(
                  "\n", history.subList(Math.max(0, history.size() - 20), history.size())),
          e);
    }
  }

  private void step() throws Exception {
    if (clients.size() <= random.nextInt(3) || random.nextInt(20) == 0) {
      start(ClientType.values()[random.nextInt(ClientType.values().length)]);
      return;
    }
    var client = clients.get(random.nextInt(clients.size()));
    switch (random.nextInt(15)) {
      case 0, 1 -> stop(client);
      case 2, 3 -> partition(client);
      case 4 -> crash(client);
      case 5 -> force(client);
      case 6 -> restart(client.server, random.nextInt(3) == 0);
      case 7 -> rollBack();
      case 8, 9 -> migrate(client);
      default -> write(client);
    }
  }

  private Client start(ClientType type) throws Exception {
    var client = new Client(type);
    boolean isFree = clients.stream().allMatch(it -> it.isForced);
    if (succeeds("start " + client, client::start)) {
      clients.add(client);
      client.isEntitled = !client.isReadOnly() && (isFree || client.isMount());
      if (type == ClientType.PROGRAM && !write(client)) {
        stop(client);
      }
    } else {
      assertThat(clients).as("rule 2: a free volume can be attached").isNotEmpty();
    }
    return client;
  }

  private boolean write(Client client) throws Exception {
    client.hasTriedToWrite = false;
    byte value = (byte) (content + 1);
    boolean written =
        succeeds(
            "write " + client,
            () -> {
              var device = client.device();
              var block = new byte[512];
              device.read(0, MemorySegment.ofArray(block));
              assertThat(block).as("rule 1: no write is lost").containsOnly(content);
              client.hasTriedToWrite = true;
              device.writeThrough(0, MemorySegment.ofArray(block).fill(value));
            });
    if (written) {
      assertThat(client.isForced).as("rule 3: a displaced holder never writes").isFalse();
      assertThat(client.isRefused).as("rule 1: a refused guest never writes").isFalse();
      assertThat(clients)
          .as("rule 1: one writer")
          .noneMatch(it -> !it.equals(client) && it.isEntitled);
      assertThat(holders())
          .as("rule 1: nothing changes under a read-only mount")
          .noneMatch(Client::isReadOnly);
      client.isEntitled = true;
      content = value;
    } else {
      assertThat(client.isEntitled).as("rule 2: a holder keeps its volume").isFalse();
      client.isRefused |= client.hasTriedToWrite;
    }
    return written;
  }

  /// The destination opens the volume while the source still writes. Then either of them exits.
  private void migrate(Client source) throws Exception {
    if (source.isGuest() && source.isEntitled) {
      var destination = start(source.type);
      write(source);
      boolean isCanceled = random.nextInt(3) == 0;
      stop(isCanceled ? destination : source);
      assertThat(write(isCanceled ? source : destination))
          .as("rule 2: a release frees the volume")
          .isTrue();
    }
  }

  private void stop(Client client) throws Exception {
    assertThat(succeeds("stop " + client, client::stop)).isTrue();
    clients.remove(client);
  }

  /// The server may notice the lost connection only after the client has made a new one.
  private void partition(Client client) throws Exception {
    boolean isHalfOpen = client.isRemote() && client.isEntitled && random.nextBoolean();
    if (!isHalfOpen && client.type != ClientType.REMOTE_GUEST) {
      client.server = random.nextInt(storage.servers()); // it fails over to any gateway
    }
    succeeds(
        (isHalfOpen ? "reconnect " : "cut off ") + client,
        () -> {
          var old = client.link;
          client.link = null;
          if (isHalfOpen) {
            var _ = client.device();
          }
          close(old, fault == PlantedFault.LOST_CONNECTION_RELEASES);
        });
    clients.removeIf(it -> it.type == ClientType.PROGRAM && it.link == null);
  }

  /// No server can prove the end of a remote client.
  private void crash(Client client) throws Exception {
    if (!client.isRemote()) {
      succeeds(
          "crash " + client,
          () -> {
            client.disconnect(false);
            Files.delete(client.lifetime);
          });
      clients.remove(client);
    }
  }

  private void force(Client client) throws Exception {
    if (!holders().contains(client)) {
      return;
    }
    history.add("force " + client);
    Predicate<VolumeHolder> selected =
        it -> it.host().equals(client.host) && fault != PlantedFault.FORCE_DOES_NOTHING;
    storage.force(
        fault == PlantedFault.FORCE_DOES_NOT_BLOCK
            ? storage.holders().release(selected)
            : storage.holders().detach(selected));
    client.isForced = true;
    client.isEntitled = false;
    if (random.nextBoolean()) {
      write(client);
    }
  }

  private void restart(int server, boolean reboots) throws Exception {
    history.add((reboots ? "reboot " : "restart ") + server);
    for (var client : List.copyOf(clients)) {
      if (client.server == server) {
        client.link = null;
        if (client.type == ClientType.PROGRAM || (reboots && !client.isRemote())) {
          Files.delete(client.lifetime);
          clients.remove(client);
        }
      }
    }
    storage.restart(server);
    if (fault == PlantedFault.RESTART_FORGETS) {
      storage.force(storage.holders().release(_ -> true));
    }
    startServer(server);
  }

  /// Connections are closed first, so that only the record protects the volume.
  private void rollBack() throws Exception {
    for (var client : clients) {
      succeeds("cut off " + client, () -> client.disconnect(false));
    }
    clients.removeIf(it -> it.type == ClientType.PROGRAM);
    var refusal = catchThrowable(storage::rollBack);
    assertThat(refusal == null)
        .as("rule 4: a rollback succeeds exactly without holders (%s)", refusal)
        .isEqualTo(holders().isEmpty());
    content = refusal == null ? 0 : content;
  }

  private List<Client> holders() {
    return clients.stream().filter(it -> !it.isForced && it.type != ClientType.PROGRAM).toList();
  }

  private void startServer(int index) {
    var exports = storage.exports(index);
    servers.put(
        index,
        new Server(
            exports,
            new HolderRegistry(Objects.requireNonNull(exports.holderStore()), Duration.ZERO)));
  }

  private boolean succeeds(String what, Action action) throws Exception {
    var failure =
        storage.call(() -> {
          try {
            action.run();
            return "";
          } catch (IOException e) {
            return ": " + e.getMessage();
          }
        });
    if (!what.equals("sweep")) {
      history.add(what + failure);
    }
    return failure.isEmpty();
  }

  private static void close(@Nullable Link link, boolean isClean) throws IOException {
    if (link != null) {
      if (isClean) {
        link.connection.onDisconnectRequest();
      }
      link.connection.close();
      link.export.close();
    }
  }

  private final class Client {
    final ClientType type;
    int server = random.nextInt(storage.servers());
    final String host = "host" + history.size();

    /// Stands for its process, or for the record file of its mount.
    final Path lifetime = directory.resolve(host);

    final NbdPeer peer;
    @Nullable Link link;
    String uuid = "";
    boolean isEntitled;
    boolean isForced;
    boolean isRefused;
    boolean hasTriedToWrite;

    Client(ClientType type) throws IOException {
      this.type = type;
      Files.createDirectory(lifetime);
      peer =
          new NbdPeer(
              "client",
              host,
              isRemote() ? NbdPeer.Trust.REMOTE : NbdPeer.Trust.OWNER,
              type == ClientType.PROGRAM
                  ? ClientProgram.COPY_TOOL
                  : isRemote() ? ClientProgram.UNKNOWN : ClientProgram.LOCAL_CONSUMER,
              isRemote() ? null : HolderLifetime.ofPath(lifetime),
              isRemote() ? new TcpEndpoints("192.0.2.1", 10809, 40000) : null,
              () -> {});
    }

    void start() throws IOException {
      if (isMount()) {
        try (var export = server().exports.openReconnecting(VOLUME)) {
          uuid = export.uuid().orElseThrow();
          server()
              .registry
              .attach(
                  export,
                  new RequestedHolder(host, !isReadOnly(), host, host, peer.lifetime()),
                  peer,
                  false);
        }
      }
      var _ = device();
    }

    void stop() throws IOException {
      if (isGuest() && isRemote()) {
        var _ = device();
      }
      disconnect(true);
      Files.delete(lifetime);
      if (isMount() && isRemote()) {
        server().registry.release(uuid, host, peer);
      }
    }

    /// Reconnects if necessary.
    HolderConnection device() throws IOException {
      if (link == null) {
        var name =
            new NbdExportName(
                false, false, false, type != ClientType.PROGRAM, VOLUME, isMount() ? host : "");
        var export =
            name.reconnects()
                ? server().exports.openReconnecting(VOLUME)
                : server().exports.open(VOLUME);
        link = new Link(export, server().registry.connect(export, name, peer));
      }
      return link.connection;
    }

    void disconnect(boolean isClean) throws IOException {
      close(link, isClean);
      link = null;
    }

    Server server() {
      return Objects.requireNonNull(servers.get(server));
    }

    boolean isGuest() {
      return type == ClientType.LOCAL_GUEST || type == ClientType.REMOTE_GUEST;
    }

    boolean isMount() {
      return type == ClientType.LOCAL_MOUNT || type == ClientType.REMOTE_MOUNT || isReadOnly();
    }

    boolean isReadOnly() {
      return type == ClientType.READ_ONLY_MOUNT;
    }

    boolean isRemote() {
      return type == ClientType.REMOTE_GUEST || type == ClientType.REMOTE_MOUNT;
    }

    @Override
    public String toString() {
      return "%s %s at %d".formatted(type, host, server);
    }
  }
}
