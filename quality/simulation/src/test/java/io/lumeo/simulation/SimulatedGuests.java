package io.lumeo.simulation;

import io.lumeo.cluster.gateway.AttachedVolume;
import io.lumeo.cluster.gateway.MigratableVolume;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.testing.SimulatedEventLoop;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Virtual machines that migrate between gateways, and an orchestrator that restricts their volumes
/// to one gateway. Some migrations are canceled, and some sources keep writing by mistake.
final class SimulatedGuests {
  private static final int MOST_CONNECTIONS = 4;

  /// One hypervisor's connection to a volume.
  private static final class Connection {
    final String name;
    final String uuid;
    final String gateway;
    final SimulatedEventLoop loop;
    final MigratableVolume volume;

    /// The model's [VolumeModel#branch] when the volume was opened.
    final long branch;

    /// A paused guest only reads, as a destination does before the switchover.
    boolean paused;

    /// The attachment through which it has written; 0 if it has not.
    long epoch;

    Connection(
        String name,
        String uuid,
        String gateway,
        SimulatedEventLoop loop,
        MigratableVolume volume,
        long branch) {
      this.name = name;
      this.uuid = uuid;
      this.gateway = gateway;
      this.loop = loop;
      this.volume = volume;
      this.branch = branch;
    }
  }

  /// The latest change of a volume's tag.
  private static final class Restriction {
    final @Nullable String node;
    boolean acknowledged;

    Restriction(@Nullable String node) {
      this.node = node;
    }
  }

  private final SimulatedCluster cluster;
  private final Random random;
  private final SimulationTrace trace;
  private final VolumeModelRegistry models;
  private final AllowedFailures allowedFailures;
  private final List<Connection> connections = new ArrayList<>();
  private final List<BooleanSupplier> pending = new ArrayList<>();
  private final Map<String, Restriction> restrictions = new HashMap<>();
  private boolean stopped;
  private int names;
  private int writes;
  private int answered;

  SimulatedGuests(
      SimulatedCluster cluster,
      Random random,
      SimulationTrace trace,
      VolumeModelRegistry models,
      AllowedFailures allowedFailures) {
    this.cluster = cluster;
    this.random = random;
    this.trace = trace;
    this.models = models;
    this.allowedFailures = allowedFailures;
  }

  /// Begins one random action.
  void step() {
    connections.removeIf(connection -> connection.loop.isDead());
    var volumes = cluster.state().volumes(null, 100).stream().filter(it -> !it.snapshot()).toList();
    int dice = random.nextInt(100);
    if (volumes.isEmpty()) {
      return;
    }
    if (dice < 3) {
      restrict(pick(volumes).uuid());
    } else if (connections.isEmpty() || dice < 5) {
      open(pick(gateways()), pick(volumes).uuid(), _ -> {});
    } else {
      var connection = pick(connections);
      if (connections.size() > MOST_CONNECTIONS) {
        close(connection);
      } else if (dice < 50 || connection.paused) {
        read(connection);
      } else if (dice < 60) {
        migrate(connection);
      } else if (dice < 72) {
        flush(connection, () -> {});
      } else {
        write(connection);
      }
    }
  }

  /// Closes all connections and lifts the restrictions. Returns whether that is complete.
  boolean stop() {
    stopped = true;
    pending.removeIf(isPending -> !isPending.getAsBoolean());
    if (pending.isEmpty()) {
      List.copyOf(connections).forEach(this::close);
      for (var volume : cluster.state().volumes(null, 100)) {
        if (VolumeTags.attachedToIn(volume.tags()).isPresent()) {
          setTag(volume.uuid(), null);
        }
      }
    }
    return pending.isEmpty();
  }

  /// How many reads and writes have succeeded.
  int answered() {
    return answered;
  }

  private void migrate(Connection source) {
    var others = gateways().stream().filter(name -> !name.equals(source.gateway)).toList();
    open(
        pick(others),
        source.uuid,
        destination -> {
          destination.paused = true;
          read(destination);
          later(destination, () -> switchOver(source, destination));
        });
  }

  private void switchOver(Connection source, Connection destination) {
    if (!connections.contains(source) || random.nextInt(5) == 0) {
      close(destination);
      return;
    }
    source.paused = true;
    flush(
        source,
        () -> {
          source.paused = random.nextInt(4) > 0;
          destination.paused = false;
          if (connections.contains(destination)) {
            write(destination);
          }
          if (source.paused) {
            later(source, () -> close(source));
          }
        });
  }

  private void open(String gateway, String uuid, Consumer<Connection> then) {
    var loop = cluster.loop(gateway);
    var name = "guest-%d of %s at %s".formatted(++names, uuid, gateway);
    track(
        loop,
        name + ": open",
        cluster.gateway(gateway).openAsync(uuid),
        volume -> {
          var connection =
              new Connection(name, uuid, gateway, loop, volume, models.of(uuid).branch());
          connections.add(connection);
          then.accept(connection);
        },
        _ -> {});
  }

  private void close(Connection connection) {
    if (connections.remove(connection)) {
      track(
          connection.loop,
          connection.name + ": close",
          connection.volume.close(),
          _ -> {},
          _ -> {});
    }
  }

  /// The model judges a read only within one attachment, because a takeover may undo writes.
  private void read(Connection connection) {
    var model = models.of(connection.uuid);
    boolean rolledBack = isRolledBack(connection);
    int size = (int) connection.volume.sizeBytes();
    long epoch = model.epoch();
    var read = rolledBack ? null : model.read(epoch, 0, size);
    track(
        connection.loop,
        connection.name + ": read",
        connection.volume.read(0, size),
        bytes -> {
          answered++;
          if (read == null) {
            throw new AssertionError(connection.name + " was read after a rollback");
          } else if (model.holds(epoch)) {
            read.succeeded(bytes.toArray(ValueLayout.JAVA_BYTE));
          } else {
            read.failed();
          }
        },
        failure -> {
          if (read != null) {
            read.failed();
          }
          onFailure(connection, failure);
        });
  }

  private void write(Connection connection) {
    int size = (int) connection.volume.sizeBytes();
    int offset = random.nextInt(size);
    int length = 1 + random.nextInt(size - offset);
    byte value = (byte) (1 + writes++ % 255);
    var data = MemorySegment.ofArray(SimulatedCluster.filled(length, value));
    var excluding = excluding(connection);
    var result =
        connection.volume.change(attached -> {
          long epoch = attached.lease().epoch();
          var write = models.of(connection.uuid).write(epoch, offset, length, value);
          var written = attached.write(offset, data, false);
          connection.loop.onComplete(
              written,
              _ -> {
                write.succeeded(false);
                checkOneAttachment(connection, epoch);
              },
              _ -> write.failed());
          return written;
        });
    track(
        connection.loop,
        "%s: write %d to %d+%d".formatted(connection.name, value, offset, length),
        result,
        _ -> {
          answered++;
          if (excluding != null && excluding.equals(excluding(connection))) {
            throw new AssertionError(
                "%s wrote although the volume is attached to %s"
                    .formatted(connection.name, excluding.node));
          }
        },
        failure -> onFailure(connection, failure));
  }

  private void flush(Connection connection, Runnable then) {
    track(
        connection.loop,
        connection.name + ": flush",
        connection.volume.flush(attached -> flush(connection, attached)),
        _ -> then.run(),
        failure -> onFailure(connection, failure));
  }

  private CompletableFuture<Ack> flush(Connection connection, AttachedVolume attached) {
    var flush = models.of(connection.uuid).flush(attached.lease().epoch());
    var flushed = attached.flush();
    connection.loop.onComplete(flushed, _ -> flush.succeeded(), _ -> {});
    return flushed;
  }

  /// Attachments never overlap, so no other gateway has written between two writes of one.
  private static void checkOneAttachment(Connection connection, long epoch) {
    if (connection.epoch != 0 && connection.epoch != epoch) {
      throw new AssertionError(
          "interleaved writers: %s wrote under leases %d and %d"
              .formatted(connection.name, connection.epoch, epoch));
    }
    connection.epoch = epoch;
  }

  /// Half of the guests ignore errors and keep trying.
  private void onFailure(Connection connection, ClusterException failure) {
    switch (failure.code()) {
      case BUSY, REFUSED -> {} // another guest or the tag is in the way
      default -> allowedFailures.check(connection.uuid, failure);
    }
    if (random.nextBoolean()) {
      close(connection);
    }
  }

  /// Waits for the previous change, which could otherwise be committed later.
  private void restrict(String uuid) {
    var previous = restrictions.get(uuid);
    if (previous == null || previous.acknowledged) {
      boolean lifts = previous != null && previous.node != null && random.nextInt(4) > 0;
      setTag(uuid, lifts ? null : random.nextInt(4) == 0 ? "none" : pick(gateways()));
    }
  }

  private void setTag(String uuid, @Nullable String node) {
    var restriction = new Restriction(node);
    restrictions.put(uuid, restriction);
    var result =
        cluster.send(
            new ClusterAdminRequest.Submit("tag-" + ++names, cluster.restriction(uuid, node)));
    pending.add(() -> !result.isDone());
    var _ =
        result.whenComplete((value, failure) -> {
          trace.add(() ->
              "attach %s to %s = %s"
                  .formatted(uuid, node, SimulationTrace.outcome(value, failure)));
          restriction.acknowledged = failure == null;
        });
  }

  /// The acknowledged restriction that excludes a connection's gateway, if any.
  private @Nullable Restriction excluding(Connection connection) {
    var it = restrictions.get(connection.uuid);
    return it != null && it.acknowledged && it.node != null && !it.node.equals(connection.gateway)
        ? it
        : null;
  }

  private boolean isRolledBack(Connection connection) {
    return models.of(connection.uuid).branch() > connection.branch;
  }

  private void later(Connection connection, Runnable action) {
    connection.loop.schedule(
        Duration.ofMillis(random.nextInt(1500)),
        () -> {
          if (!stopped) {
            action.run();
          }
        });
  }

  private <T> void track(
      SimulatedEventLoop loop,
      String what,
      CompletableFuture<T> result,
      Consumer<T> success,
      Consumer<ClusterException> failure) {
    trace.add(() -> what);
    pending.add(() -> !result.isDone() && !loop.isDead());
    loop.onComplete(
        result,
        value -> {
          trace.add(() -> "%s = %s".formatted(what, SimulationTrace.outcome(value, null)));
          success.accept(value);
        },
        why -> {
          trace.add(() -> "%s = %s".formatted(what, SimulationTrace.outcome(null, why)));
          failure.accept(why);
        });
  }

  private List<String> gateways() {
    return cluster.names(PeerIdentity.Role.GATEWAY);
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
