package io.lumeo.cluster.gateway;

import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.GatewayRequest;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.Lease;
import io.lumeo.cluster.protocol.MasterClient;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.MasterRequest.GatewayStatus;
import io.lumeo.cluster.protocol.Network;
import io.lumeo.cluster.protocol.Peer;
import io.lumeo.cluster.protocol.Request;
import io.lumeo.cluster.protocol.Service;
import io.lumeo.cluster.protocol.Timings;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A node that serves the volumes of a cluster. It acquires and renews their leases and handles the
/// masters' requests.
///
/// [#handle] is called on the loop; all other methods are thread-safe.
public final class Gateway implements Service {
  private static final System.Logger LOG = System.getLogger(Gateway.class.getName());
  private static final int PAGE_VOLUMES = 1000;

  /// The configuration of a gateway.
  ///
  /// @param address the `host:port` for requests from the masters
  /// @param host the machine it runs on; replicas there are read first
  /// @param uri the client URI, with `{name}` as a placeholder for the volume name
  /// @param masters at least one master address
  public record Settings(
      String node,
      String address,
      String host,
      String uri,
      List<String> masters,
      Geometry geometry,
      Timings timings) {}

  private final Surroundings around;
  private final Settings settings;
  private final WriteAdmission.Memory memory = new WriteAdmission.Memory();

  /// The volumes whose leases are held or being released, by uuid.
  private final SortedMap<String, AttachedVolume> volumes = new TreeMap<>();

  /// Completes when the latest attach attempt ends. Attempts are serialized because two names may
  /// refer to one volume, and a second `AcquireLease` would end the first lease.
  private CompletableFuture<Done> lastTurn = Surroundings.done();

  private @Nullable GatewayStatus status;
  private CompletableFuture<Done> renewal = Surroundings.done();
  private long attachments;
  private boolean stopped;

  public Gateway(EventLoop loop, Network network, Settings settings) {
    this.settings = settings;
    this.around =
        new Surroundings(
            loop,
            network,
            new MasterClient(loop, network, settings.masters()),
            new Datanodes(loop, settings.host(), settings.geometry(), settings.timings()),
            new Stragglers(settings.timings()),
            settings.geometry(),
            settings.timings());
  }

  /// Begins the heartbeats.
  public void start() {
    around.loop().execute(this::beat);
  }

  /// The master client, which follows membership changes. Confined to the event loop.
  public MasterClient masters() {
    return around.masters();
  }

  /// Attaches a volume or snapshot for blocking I/O. Must not be called on the loop.
  ///
  /// @param volume a name or uuid
  /// @throws StorageException.NotFound if there is none
  /// @throws StorageException.Busy if another gateway still serves it after four lease times
  public ReplicatedVolume attach(String volume) throws IOException {
    var attached = attachAsync(volume);
    try {
      return new ReplicatedVolume(Blocking.await(attached), settings.timings());
    } catch (InterruptedIOException e) {
      var _ = attached.thenCompose(AttachedVolume::detach);
      throw e;
    }
  }

  /// Like [#attach], for asynchronous I/O; fails with `NOT_FOUND` or `BUSY`. All callers get the
  /// same object for a volume, and each must detach it once.
  public CompletableFuture<AttachedVolume> attachAsync(String volume) {
    var result = new CompletableFuture<AttachedVolume>();
    long patienceNanos = 4 * settings.timings().lease().toNanos();
    around
        .loop()
        .execute(() -> attachInTurn(volume, 0, around.loop().nanos() + patienceNanos, result));
    return result;
  }

  /// The volumes and snapshots that can be attached, as far as any master knows.
  public CompletableFuture<List<VolumeInfo>> list() {
    return around.onLoop(() -> list(true, null, new ArrayList<>()));
  }

  /// Lists the volumes from the leader, because a stale name could select the wrong snapshot.
  CompletableFuture<List<VolumeInfo>> listCurrent() {
    return around.onLoop(() -> list(false, null, new ArrayList<>()));
  }

  /// Flushes all volumes, releases their leases and stops the heartbeats. Does not complete while a
  /// flush waits for unavailable datanodes or masters.
  public CompletableFuture<Done> stop() {
    return around.onLoop(() -> {
      stopped = true;
      return around.all(List.copyOf(volumes.values()).stream().map(AttachedVolume::leave).toList());
    });
  }

  @Override
  public CompletableFuture<? extends Record> handle(Peer from, Request<?> request) {
    if (!(request instanceof GatewayRequest<?> known)) {
      return ClusterException.failure(
          Code.INVALID, "%s is a gateway; send this to another node".formatted(settings.node()));
    }
    return switch (known) {
      case GatewayRequest.Drain(var lease, var pids) -> under(lease, volume -> volume.drain(pids));
      case GatewayRequest.Recall(var lease) -> under(lease, this::recall);
    };
  }

  private CompletableFuture<Done> under(
      Lease lease, Function<AttachedVolume, CompletableFuture<Done>> work) {
    var volume = volumes.get(lease.volume());
    if (volume != null && volume.held().is(lease)) {
      return work.apply(volume);
    }
    // The grant may be on its way here.
    return ClusterException.failure(
        lastTurn.isDone() && volume == null ? Code.LEASE_LOST : Code.BUSY,
        "gateway %s does not hold this lease".formatted(settings.node()));
  }

  private CompletableFuture<Done> recall(AttachedVolume volume) {
    if (volume.isLeaving()) {
      return volume.held().released();
    }
    return ClusterException.failure(
        Code.BUSY,
        "volume %s is in use through gateway %s; disconnect its clients first"
            .formatted(volume.name(), settings.node()));
  }

  private void attachInTurn(
      String volume, int attempts, long deadline, CompletableFuture<AttachedVolume> result) {
    var before = lastTurn;
    var turn = new CompletableFuture<Done>();
    lastTurn = turn;
    around
        .loop()
        .when(
            around.then(before, _ -> find(volume)),
            attached -> {
              turn.complete(Done.DONE);
              result.complete(attached);
            },
            failure -> {
              turn.complete(Done.DONE);
              boolean passing =
                  switch (failure.code()) {
                    case BUSY, UNREACHABLE, NOT_LEADER, LEASE_LOST -> true;
                    default -> false;
                  };
              if (passing && around.loop().nanos() - deadline < 0) {
                around.later(
                    Math.min(attempts + 1, 4),
                    () -> attachInTurn(volume, attempts + 1, deadline, result));
              } else {
                result.completeExceptionally(failure);
              }
            });
  }

  /// Renews first, to learn of renames and lost leases. Clients can connect to attached volumes
  /// even without masters.
  private CompletableFuture<AttachedVolume> find(String name) {
    if (stopped) {
      return ClusterException.failure(
          Code.REFUSED, "gateway %s is stopping; connect to another".formatted(settings.node()));
    }
    return around.then(
        volumes.isEmpty() ? Surroundings.done() : renew(),
        _ -> {
          for (var volume : volumes.values()) {
            if (volume.name().equals(name) || volume.lease().volume().equals(name)) {
              return join(volume);
            }
          }
          var request = new MasterRequest.Acquire(status(), name, ++attachments);
          return around.then(around.askMaster(request), this::granted);
        });
  }

  private CompletableFuture<AttachedVolume> join(AttachedVolume volume) {
    if (volume.isLeaving()) {
      return ClusterException.failure(
          Code.BUSY,
          "volume %s is still being flushed after its last client disconnected; try again"
              .formatted(volume.name()));
    }
    if (volume.held().isResuming()) {
      return ClusterException.failure(
          Code.BUSY, "the lease of volume %s has expired; try again".formatted(volume.name()));
    }
    volume.use();
    return CompletableFuture.completedFuture(volume);
  }

  private CompletableFuture<AttachedVolume> granted(MasterRequest.Attachment attachment) {
    var volume =
        new AttachedVolume(
            around,
            memory,
            attachment,
            first ->
                new MasterRequest.Acquire(status(), first.volume(), ++attachments, first.epoch()));
    if (attachment.lease().epoch() != 0) {
      hold(volume);
    }
    var result = new CompletableFuture<AttachedVolume>();
    around
        .loop()
        .when(
            volume.update(attachment),
            _ -> around.forward(join(volume), result),
            failure -> {
              volume.held().giveUp(failure);
              result.completeExceptionally(failure);
            });
    return result;
  }

  private void hold(AttachedVolume volume) {
    var uuid = volume.lease().volume();
    var earlier = volumes.put(uuid, volume);
    if (earlier != null) {
      earlier.held().lost();
    }
    around.loop().when(volume.held().released(), _ -> volumes.remove(uuid, volume), _ -> {});
    var _ = renew(); // reads wait for it
  }

  private void beat() {
    if (stopped && volumes.isEmpty()) {
      return;
    }
    if (renewal.isDone()) {
      renewal = renew();
    }
    List.copyOf(volumes.values()).forEach(AttachedVolume::beat);
    around.stragglers().beat();
    around.loop().schedule(settings.timings().heartbeat(), this::beat);
  }

  /// Completes on a reply or a timeout.
  private CompletableFuture<Done> renew() {
    var held = new LinkedHashMap<Lease, AttachedVolume>();
    volumes.values().forEach(volume -> held.put(volume.held().id(), volume));
    held.entrySet().removeIf(each -> !each.getValue().held().is(each.getKey()));
    var request = new MasterRequest.Renew(status(), List.copyOf(held.keySet()));
    var patience = settings.timings().lease().dividedBy(3);
    long sentNanos = around.loop().nanos();
    var ended = new CompletableFuture<Done>();
    around
        .loop()
        .when(
            around.masters().call(request, patience, patience),
            news -> {
              renewed(held, news, sentNanos);
              ended.complete(Done.DONE);
            },
            failure -> {
              LOG.log(Level.DEBUG, "cannot renew the leases: {0}", failure.getMessage());
              ended.complete(Done.DONE);
            });
    return ended;
  }

  private void renewed(
      Map<Lease, AttachedVolume> held, MasterRequest.Renewed news, long sentNanos) {
    around.masters().update(news.masters());
    around.datanodes().update(news);
    var renewed = new HashMap<Lease, MasterRequest.Attachment>();
    news.leases().forEach(attachment -> renewed.put(attachment.lease(), attachment));
    held.forEach((lease, volume) -> {
      var attachment = renewed.get(lease);
      if (attachment != null) {
        volume.held().renewed(sentNanos, attachment);
        var _ = volume.update(attachment); // if it fails, the next renewal tries again
      } else {
        volume.held().ranOut(lease);
      }
    });
  }

  private CompletableFuture<List<VolumeInfo>> list(
      boolean stale, @Nullable String after, List<VolumeInfo> found) {
    return around.then(
        around.askMaster(new AdminRequest.ListVolumes(after, PAGE_VOLUMES, stale)),
        page -> {
          page.volumes().stream()
              .filter(volume -> !volume.trashed() && !VolumeInfo.isIncompleteCopy(volume.tags()))
              .forEach(found::add);
          return page.volumes().isEmpty()
              ? CompletableFuture.completedFuture(found)
              : list(stale, page.volumes().getLast().uuid(), found);
        });
  }

  private GatewayStatus status() {
    if (status == null) {
      long incarnation = around.loop().random().nextLong(1, Long.MAX_VALUE);
      status =
          new GatewayStatus(
              settings.node(), settings.address(), settings.host(), incarnation, settings.uri());
    }
    return status;
  }
}
