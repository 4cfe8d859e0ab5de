package io.lumeo.simulation;

import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.gateway.AttachedVolume;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.testing.SimulatedEventLoop;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// The programs that use volumes: they attach them through any gateway, keep many requests in
/// flight, and go on using a gateway that has been replaced. Every answer is put to the model.
final class SimulatedVolumeClients {
  /// One attachment, through the run of a gateway that has this loop.
  private static final class Client {
    final String gateway;
    final SimulatedEventLoop loop;
    final AttachedVolume volume;
    int pending;

    Client(String gateway, SimulatedEventLoop loop, AttachedVolume volume) {
      this.gateway = gateway;
      this.loop = loop;
      this.volume = volume;
    }

    long epoch() {
      return volume.lease().epoch();
    }

    String uuid() {
      return volume.lease().volume();
    }

    @Override
    public String toString() {
      return "%s@%d at %s".formatted(uuid(), epoch(), gateway);
    }
  }

  private final SimulatedCluster cluster;
  private final Random random;
  private final SimulationTrace trace;
  private final VolumeModelRegistry models;
  private final AllowedFailures allowedFailures;
  private final ClusterInvariantChecker inspector;
  private final List<Client> clients = new ArrayList<>();
  private final List<Client> leaving = new ArrayList<>();
  private final List<BooleanSupplier> attaching = new ArrayList<>();
  private int writes;
  private int answered;

  SimulatedVolumeClients(
      SimulatedCluster cluster,
      Random random,
      SimulationTrace trace,
      VolumeModelRegistry models,
      AllowedFailures allowedFailures,
      ClusterInvariantChecker inspector) {
    this.cluster = cluster;
    this.random = random;
    this.trace = trace;
    this.models = models;
    this.allowedFailures = allowedFailures;
    this.inspector = inspector;
  }

  /// Begins one random request.
  void step() {
    clients.removeIf(c -> c.loop.isDead() || (c.volume.hasEnded() && c.pending == 0));
    int dice = random.nextInt(100);
    if (clients.isEmpty() || dice < 8) {
      attachAny();
      return;
    }
    var client = clients.get(random.nextInt(clients.size()));
    int size = (int) client.volume.sizeBytes();
    int offset = random.nextInt(random.nextBoolean() ? size : Math.min(size, blockBytes() * 3));
    int length = 1 + random.nextInt(Math.min(size - offset, blockBytes() << random.nextInt(4)));
    if (dice < (client.volume.isReadOnly() ? 30 : 10)) {
      detach(client);
    } else if (dice < 30 || client.volume.isReadOnly()) {
      var _ = read(client, offset, length);
    } else if (dice < 42) {
      var _ = read(client, 0, size);
    } else if (dice < 52) {
      flush(client);
    } else if (dice < 60) {
      zero(client, offset, length);
    } else {
      var _ = write(client, offset, length, dice < 68);
    }
  }

  /// Has every attachment read all of its volume, now.
  void readEverywhere() {
    for (var client : clients) {
      var _ = read(client, 0, (int) client.volume.sizeBytes());
    }
  }

  /// Has the clients of an extent write to it and go, so that it is closed again at once.
  void writeBriefly(long pid) {
    int extentBytes = (int) cluster.shape.geometry().extentBytes();
    for (var client : List.copyOf(clients)) {
      for (var slot :
          cluster.state().slots(client.uuid(), 0, (int) client.volume.sizeBytes() / extentBytes)) {
        if (slot.pid() == pid && !client.volume.isReadOnly()) {
          client.loop.onComplete(
              write(client, slot.index() * extentBytes, extentBytes, true),
              _ -> detachFrom(client.uuid()),
              _ -> {});
        }
      }
    }
  }

  /// Attaches, through another gateway, a volume that this one serves.
  void takeOverFrom(String gateway) {
    var others = new ArrayList<>(cluster.names(PeerIdentity.Role.GATEWAY));
    others.remove(gateway);
    for (var client : clients) {
      if (client.gateway.equals(gateway) && !client.volume.isReadOnly()) {
        attach(others.get(random.nextInt(others.size())), client.uuid());
      }
    }
  }

  void attach(String gateway, String uuid) {
    var loop = cluster.loop(gateway);
    trace.add(() -> "attach %s at %s".formatted(uuid, gateway));
    var attached = cluster.gateway(gateway).attachAsync(uuid);
    attaching.add(() -> !attached.isDone() && !loop.isDead());
    loop.onComplete(
        attached,
        volume -> {
          var client = new Client(gateway, loop, volume);
          trace.add(() -> "attached " + client);
          tryPredecessors(client);
          clients.add(client);
          var _ = read(client, 0, (int) volume.sizeBytes());
        },
        failure ->
            trace.add(
                () -> "attach %s: %s".formatted(uuid, SimulationTrace.outcome(null, failure))));
  }

  /// Whether no request waits at a gateway that lives.
  boolean areIdle() {
    return attaching.stream().noneMatch(BooleanSupplier::getAsBoolean)
        && Stream.concat(clients.stream(), leaving.stream())
            .allMatch(client -> client.pending == 0 || client.loop.isDead());
  }

  void detachAll() {
    List.copyOf(clients).forEach(this::detach);
  }

  void detachFrom(String uuid) {
    clients.stream().filter(client -> client.uuid().equals(uuid)).toList().forEach(this::detach);
  }

  /// How many reads, changes and flushes have succeeded.
  int answered() {
    return answered;
  }

  /// Reads all of a volume, and writes and flushes it once more; nothing of that may fail.
  void verify(String gateway, String uuid) throws ClusterException {
    var client = new Client(gateway, cluster.loop(gateway), cluster.attach(gateway, uuid));
    int size = (int) client.volume.sizeBytes();
    cluster.await(read(client, 0, size));
    if (!client.volume.isReadOnly()) {
      cluster.await(write(client, random.nextInt(size), 1, true));
    }
    cluster.await(client.volume.detach());
  }

  private void attachAny() {
    var volumes = cluster.state().volumes(null, 100);
    var gateways = cluster.names(PeerIdentity.Role.GATEWAY);
    if (!volumes.isEmpty()) {
      attach(
          gateways.get(random.nextInt(gateways.size())),
          volumes.get(random.nextInt(volumes.size())).uuid());
    }
  }

  private void detach(Client client) {
    clients.remove(client);
    leaving.add(client);
    track(client, () -> "detach", client.volume.detach(), _ -> {}, () -> {});
  }

  private CompletableFuture<?> read(Client client, int offset, int length) {
    var read = models.of(client.uuid()).read(client.epoch(), offset, length);
    var result = client.volume.read(offset, length);
    track(
        client,
        () -> "read %d+%d".formatted(offset, length),
        result,
        bytes -> read.succeeded(bytes.toArray(ValueLayout.JAVA_BYTE)),
        read::failed);
    return result;
  }

  private CompletableFuture<?> write(Client client, int offset, int length, boolean through) {
    byte value = (byte) (1 + writes++ % 255);
    var write = models.of(client.uuid()).write(client.epoch(), offset, length, value);
    var data = Payload.copyOf(MemorySegment.ofArray(SimulatedCluster.filled(length, value)));
    var result = client.volume.write(offset, data, through);
    track(
        client,
        () -> "write %d to %d+%d%s".formatted(value, offset, length, through ? " through" : ""),
        result,
        _ -> {
          data.release();
          write.succeeded(through);
          if (through) {
            checkDurable(client);
          }
        },
        write::failed);
    return result;
  }

  /// A trim zeroes the whole blocks in its range, and must leave the rest.
  private void zero(Client client, int offset, int length) {
    boolean trims = random.nextBoolean();
    int begin = trims ? Math.ceilDiv(offset, blockBytes()) * blockBytes() : offset;
    int end = trims ? (offset + length) / blockBytes() * blockBytes() : offset + length;
    var zeroing = models.of(client.uuid()).write(client.epoch(), begin, end - begin, (byte) 0);
    track(
        client,
        () -> "%s %d+%d".formatted(trims ? "trim" : "zero", offset, length),
        trims
            ? client.volume.trim(offset, length)
            : client.volume.zero(offset, length, random.nextBoolean()),
        _ -> {
          if (end > begin) {
            zeroing.succeeded(false);
          }
        },
        zeroing::failed);
  }

  private void flush(Client client) {
    var flush = models.of(client.uuid()).flush(client.epoch());
    track(
        client,
        () -> "flush",
        client.volume.flush(),
        _ -> {
          flush.succeeded();
          checkDurable(client);
        },
        () -> {});
  }

  private void checkDurable(Client client) {
    inspector.checkDurable(client.uuid(), models.of(client.uuid()));
  }

  /// The moment at which a fence that has a hole is most likely to show it.
  private void tryPredecessors(Client successor) {
    for (var client : clients) {
      if (client.uuid().equals(successor.uuid()) && client.epoch() < successor.epoch()) {
        var _ = read(client, 0, 1);
        var _ = write(client, random.nextInt((int) client.volume.sizeBytes()), 1, false);
      }
    }
  }

  private <T> void track(
      Client client,
      Supplier<String> what,
      CompletableFuture<T> result,
      Consumer<T> success,
      Runnable failure) {
    trace.add(() -> "%s: %s".formatted(client, what.get()));
    client.pending++;
    client.loop.onComplete(
        result,
        value -> {
          trace.add(() ->
              "%s: %s = %s".formatted(client, what.get(), SimulationTrace.outcome(value, null)));
          client.pending--;
          answered++;
          success.accept(value);
        },
        why -> {
          trace.add(() ->
              "%s: %s = %s".formatted(client, what.get(), SimulationTrace.outcome(null, why)));
          client.pending--;
          failure.run();
          allowedFailures.check(client.uuid(), why);
        });
  }

  private int blockBytes() {
    return cluster.shape.geometry().blockBytes();
  }
}
