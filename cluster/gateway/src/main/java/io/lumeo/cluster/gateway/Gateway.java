package io.lumeo.cluster.gateway;

import io.lumeo.block.IoLimits;
import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.GatewayRequest;
import io.lumeo.cluster.protocol.JoinRequest;
import io.lumeo.cluster.protocol.MasterClient;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.MasterRequest.GatewayStatus;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.RpcHandler;
import io.lumeo.cluster.protocol.RpcTransport;
import io.lumeo.cluster.protocol.VolumeLease;
import io.lumeo.cluster.protocol.status.NbdTlsListener;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A node that serves the volumes of a cluster. It acquires and renews their leases and handles the
/// requests of masters and standby gateways.
///
/// [#handle] is called on the loop; all other methods are thread-safe.
public final class Gateway implements RpcHandler {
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
      ExtentGeometry geometry,
      ClusterTimeouts timings) {}

  private final GatewayContext context;
  private final Settings settings;
  private final WriteAdmissionController.MemoryUsage memory =
      new WriteAdmissionController.MemoryUsage();

  /// The volumes whose leases are held or being released, by uuid.
  private final SortedMap<String, AttachedVolume> volumes = new TreeMap<>();

  /// The volumes that clients have opened with [#openAsync], by uuid.
  private final Map<String, MigratableVolume> opened = new HashMap<>();

  /// Completes when the latest attach attempt ends. Attempts are serialized because two names may
  /// refer to one volume, and a second `AcquireLease` would end the first lease.
  private CompletableFuture<Ack> lastAttach = ClusterFutures.done();

  private @Nullable GatewayStatus status;
  private CompletableFuture<Ack> renewal = ClusterFutures.done();
  private long attachments;
  private boolean stopped;

  public Gateway(EventLoop loop, RpcTransport network, Settings settings) {
    this.settings = settings;
    this.context =
        new GatewayContext(
            loop,
            network,
            new MasterClient(loop, network, settings.masters()),
            new DatanodeTracker(loop, settings.host(), settings.geometry(), settings.timings()),
            new SlowDatanodeDetector(settings.timings()),
            new SaturationDetector(settings.timings()),
            settings.geometry(),
            settings.timings());
  }

  /// Begins the heartbeats.
  public void start() {
    context.loop().execute(this::onHeartbeat);
  }

  /// Reports this NBD port to the masters from the next heartbeat on.
  public void advertise(NbdTlsListener listener) {
    context.loop().execute(() -> advertise(listener, status().s3()));
  }

  /// Reports this S3 endpoint to the masters from the next heartbeat on.
  public void advertiseS3(String url) {
    context.loop().execute(() -> advertise(status().tls(), url));
  }

  private void advertise(@Nullable NbdTlsListener listener, @Nullable String s3) {
    status =
        new GatewayStatus(
            settings.node(),
            settings.address(),
            settings.host(),
            status().incarnation(),
            settings.uri(),
            listener,
            s3);
  }

  /// Asks the leader for a certificate. Must not be called on the loop.
  ///
  /// @throws IOException if there is no leader, or it is too old
  public String requestCertificate(String publicKey, List<String> names) throws IOException {
    var request = new JoinRequest.IssueNbdServerCertificate(publicKey, names);
    return GatewayReplies.await(context.onLoop(() -> context.callMaster(request))).certificate();
  }

  /// The master client, which follows membership changes. Confined to the event loop.
  public MasterClient masters() {
    return context.masters();
  }

  /// Attaches a volume or snapshot for blocking I/O. Must not be called on the loop.
  ///
  /// @param volume a name or uuid
  /// @throws io.lumeo.block.StorageException.NotFound if there is none
  /// @throws io.lumeo.block.StorageException.Busy if another gateway still serves it after four
  ///   lease times
  public ReplicatedVolume attach(String volume) throws IOException {
    return await(retrying(() -> acquire(volume)).thenApply(found -> wrap(found, false)));
  }

  /// Like [#attach], but succeeds while another gateway serves the volume; see [MigratableVolume].
  ReplicatedVolume open(String volume) throws IOException {
    return await(openAsync(volume));
  }

  /// Like [#attach], for asynchronous I/O; fails with `NOT_FOUND` or `BUSY`. All callers get the
  /// same object for a volume, and each must detach it once.
  public CompletableFuture<AttachedVolume> attachAsync(String volume) {
    return retrying(() -> locate(volume, false))
        .thenApply(location -> ((LeaseLocation.Local) location).volume());
  }

  /// Like [#attachAsync], but succeeds while another gateway serves the volume. Each caller must
  /// close the result once.
  public CompletableFuture<MigratableVolume> openAsync(String volume) {
    return retrying(() -> context.then(locate(volume, true), this::probe).thenApply(this::share));
  }

  /// The volumes and snapshots that can be attached, as far as any master knows.
  public CompletableFuture<List<VolumeInfo>> list() {
    return context.onLoop(() -> list(true, null, new ArrayList<>()));
  }

  /// Lists the volumes from the leader, because a stale name could select the wrong snapshot.
  CompletableFuture<List<VolumeInfo>> listCurrent() {
    return context.onLoop(() -> list(false, null, new ArrayList<>()));
  }

  /// Reads those of the volumes that exist from the leader.
  CompletableFuture<ClusterAdminRequest.VolumePage> getCurrent(List<String> uuids) {
    return context.onLoop(() -> context.callMaster(new ClusterAdminRequest.GetVolumes(uuids)));
  }

  CompletableFuture<Ack> submit(ClusterVolumeChange.SetHolders change) {
    return context.onLoop(() -> {
      var random = context.loop().random();
      var request =
          new ClusterAdminRequest.Submit(
              new UUID(random.nextLong(), random.nextLong()).toString(), change);
      var timeout =
          settings
              .timings()
              .lease()
              .multipliedBy(4); // a forced change may wait for a lease to expire
      return change.forced()
          ? context.masters().call(request, timeout, timeout)
          : context.callMaster(request);
    });
  }

  String node() {
    return settings.node();
  }

  /// Flushes all volumes, releases their leases and stops the heartbeats. Does not complete while a
  /// flush waits for unavailable datanodes or masters.
  public CompletableFuture<Ack> stop() {
    return context.onLoop(() -> {
      stopped = true;
      return ClusterFutures.all(
          List.copyOf(volumes.values()).stream().map(AttachedVolume::drainAndRelease).toList());
    });
  }

  @Override
  public CompletableFuture<? extends Record> handle(PeerIdentity from, ClusterRequest<?> request) {
    if (!(request instanceof GatewayRequest<?> known)) {
      return ClusterException.failure(
          Code.INVALID,
          "%s is a gateway; send this request to another node".formatted(settings.node()));
    }
    return switch (known) {
      case GatewayRequest.DrainExtents(var lease, var pids) ->
          withLease(lease, volume -> volume.drain(pids));
      case GatewayRequest.RecallLease(var lease) -> withLease(lease, this::recall);
      case GatewayRequest.ReadVolume(var lease, long offset, int lengthBytes) ->
          withLease(lease, volume -> volume.readDurably(offset, lengthBytes))
              .thenApply(DatanodeRequest.DataReply::new);
      case GatewayRequest.HandOverLease(var lease, _) -> withLease(lease, AttachedVolume::handOver);
      case GatewayRequest.YieldLease(var lease) -> withLease(lease, this::yieldLease);
      case GatewayRequest.Echo(var payload) ->
          CompletableFuture.completedFuture(new DatanodeRequest.DataReply(payload));
    };
  }

  private ReplicatedVolume await(CompletableFuture<MigratableVolume> opening) throws IOException {
    try {
      return new ReplicatedVolume(
          GatewayReplies.await(opening), settings.geometry(), settings.timings());
    } catch (InterruptedIOException e) {
      var _ = opening.thenCompose(MigratableVolume::close);
      throw e;
    }
  }

  private <T> CompletableFuture<T> withLease(
      VolumeLease lease, Function<AttachedVolume, CompletableFuture<T>> work) {
    var volume = volumes.get(lease.volume());
    if (volume != null && volume.heldLease().isCurrent(lease)) {
      return work.apply(volume);
    }
    // The grant may be on its way here.
    return ClusterException.failure(
        lastAttach.isDone() && volume == null ? Code.LEASE_LOST : Code.BUSY,
        "gateway %s does not hold this lease".formatted(settings.node()));
  }

  /// Acquires a lease that is free, or that another gateway holds only for readers.
  private CompletableFuture<LeaseLocation> acquire(String volume) {
    return context.then(
        locate(volume, true),
        found ->
            found instanceof LeaseLocation.Local
                ? CompletableFuture.completedFuture(found)
                : context.then(
                    !found.holders().active().isEmpty()
                            && found.holders().select(VolumeHolder::mayWrite).isEmpty()
                        ? MigratableVolume.requestYield(context, found)
                        : ClusterFutures.done(),
                    _ -> locate(volume, false)));
  }

  private CompletableFuture<Ack> yieldLease(AttachedVolume volume) {
    var shared = opened.get(volume.lease().volume());
    return shared != null && shared.canStandBy(volume) && volume.canYield()
        ? volume.yieldLease()
        : recall(volume);
  }

  private CompletableFuture<Ack> recall(AttachedVolume volume) {
    if (volume.isDetaching()) {
      return volume.heldLease().released();
    }
    return ClusterException.failure(
        Code.BUSY,
        "volume %s is in use through gateway %s; disconnect its clients first"
            .formatted(volume.name(), settings.node()));
  }

  /// Repeats an attempt on the loop while it fails temporarily, for up to four lease times.
  private <T> CompletableFuture<T> retrying(Supplier<CompletableFuture<T>> attempt) {
    var result = new CompletableFuture<T>();
    context.loop().execute(() -> retry(attempt, 0, context.attachDeadline(), result));
    return result;
  }

  private <T> void retry(
      Supplier<CompletableFuture<T>> attempt,
      int attempts,
      long deadline,
      CompletableFuture<T> result) {
    context
        .loop()
        .onComplete(
            attempt.get(),
            result::complete,
            failure -> {
              if (GatewayContext.isTemporary(failure) && context.loop().nanos() - deadline < 0) {
                context.retryLater(
                    Math.min(attempts + 1, 4),
                    () -> retry(attempt, attempts + 1, deadline, result));
              } else {
                result.completeExceptionally(failure);
              }
            });
  }

  /// Fails unless the holder can serve a standby, so that a migration that cannot work fails before
  /// its switchover.
  private CompletableFuture<LeaseLocation> probe(LeaseLocation location) {
    if (!(location instanceof LeaseLocation.Remote holder)) {
      return CompletableFuture.completedFuture(location);
    }
    var request = new GatewayRequest.ReadVolume(holder.lease(), 0, 0);
    return context
        .network()
        .call(holder.address(), request, settings.timings().heartbeat())
        .thenApply(_ -> location)
        .exceptionallyCompose(failure ->
            ClusterException.failure(
                Code.BUSY,
                "volume %s is in use at the gateway on %s, which cannot share it: %s"
                    .formatted(
                        holder.name(),
                        holder.address(),
                        ClusterException.of(failure).getMessage())));
  }

  /// All connections to a volume share one object, so that they take the lease and lose it
  /// together.
  private MigratableVolume share(LeaseLocation location) {
    if (location.lease().epoch() == 0) {
      return wrap(location, false); // a snapshot
    }
    var uuid = location.lease().volume();
    var volume = opened.get(uuid);
    if (volume != null && volume.canShare(location)) {
      volume.retain(location);
      return volume;
    }
    var created = wrap(location, true);
    opened.put(uuid, created);
    context.loop().onComplete(created.closed(), _ -> opened.remove(uuid, created), _ -> {});
    return created;
  }

  private MigratableVolume wrap(LeaseLocation location, boolean mayStandBy) {
    var uuid = location.lease().volume();
    return new MigratableVolume(context, location, mayStandBy, () -> locate(uuid, true));
  }

  private CompletableFuture<LeaseLocation> locate(String volume, boolean standby) {
    var before = lastAttach;
    var turn = new CompletableFuture<Ack>();
    lastAttach = turn;
    return context
        .then(before, _ -> findOrAcquire(volume, standby))
        .whenComplete((_, _) -> turn.complete(Ack.OK));
  }

  /// Renews first, to learn of renames and lost leases. Clients can connect to attached volumes
  /// even without masters.
  private CompletableFuture<LeaseLocation> findOrAcquire(String name, boolean standby) {
    if (stopped) {
      return ClusterException.failure(
          Code.REFUSED,
          "gateway %s is stopping; connect to another gateway".formatted(settings.node()));
    }
    return context.then(
        volumes.isEmpty() ? ClusterFutures.done() : renew(),
        _ -> {
          for (var volume : volumes.values()) {
            if (volume.name().equals(name) || volume.lease().volume().equals(name)) {
              return join(volume);
            }
          }
          var request = new MasterRequest.AcquireLease(status(), name, ++attachments, 0, standby);
          return context.then(
              context.callMaster(request),
              reply -> {
                var address = reply.holderAddress();
                return address == null
                    ? onGranted(reply)
                    : CompletableFuture.completedFuture(
                        new LeaseLocation.Remote(
                            reply.lease(),
                            reply.name(),
                            reply.sizeBytes(),
                            Objects.requireNonNullElse(reply.ioLimits(), IoLimits.NONE),
                            reply.branch(),
                            address,
                            GatewayLease.holdersOf(reply)));
              });
        });
  }

  private CompletableFuture<LeaseLocation> join(AttachedVolume volume) {
    if (volume.isDetaching()) {
      return ClusterException.failure(
          Code.BUSY,
          "volume %s is still being flushed after its last client disconnected; try again"
              .formatted(volume.name()));
    }
    if (volume.heldLease().isResuming()) {
      return ClusterException.failure(
          Code.BUSY, "the lease of volume %s has expired; try again".formatted(volume.name()));
    }
    volume.retain();
    return CompletableFuture.completedFuture(new LeaseLocation.Local(volume));
  }

  private CompletableFuture<LeaseLocation> onGranted(MasterRequest.VolumeAttachment attachment) {
    var volume =
        new AttachedVolume(
            context,
            memory,
            attachment,
            first ->
                new MasterRequest.AcquireLease(
                    status(), first.volume(), ++attachments, first.epoch()));
    if (attachment.lease().epoch() != 0) {
      register(volume);
    }
    var result = new CompletableFuture<LeaseLocation>();
    context
        .loop()
        .onComplete(
            volume.update(attachment),
            _ -> context.forward(join(volume), result),
            failure -> {
              volume.heldLease().release(failure);
              result.completeExceptionally(failure);
            });
    return result;
  }

  private void register(AttachedVolume volume) {
    var uuid = volume.lease().volume();
    var earlier = volumes.put(uuid, volume);
    if (earlier != null) {
      earlier.heldLease().onLost();
    }
    context
        .loop()
        .onComplete(volume.heldLease().released(), _ -> volumes.remove(uuid, volume), _ -> {});
    var _ = renew(); // reads wait for it
  }

  private void onHeartbeat() {
    if (stopped && volumes.isEmpty()) {
      return;
    }
    if (renewal.isDone()) {
      renewal = renew();
    }
    List.copyOf(volumes.values()).forEach(AttachedVolume::onHeartbeat);
    context.slowDatanodes().onHeartbeat();
    context.saturation().onHeartbeat();
    context.loop().schedule(settings.timings().heartbeat(), this::onHeartbeat);
  }

  /// Completes on a reply or a timeout.
  private CompletableFuture<Ack> renew() {
    var held = new LinkedHashMap<VolumeLease, AttachedVolume>();
    volumes.values().forEach(volume -> held.put(volume.heldLease().id(), volume));
    held.entrySet().removeIf(each -> !each.getValue().heldLease().isCurrent(each.getKey()));
    var request =
        new MasterRequest.RenewLeases(
            status(), List.copyOf(held.keySet()), context.saturation().saturatedDatanodes());
    var timeout = settings.timings().lease().dividedBy(3);
    long sentNanos = context.loop().nanos();
    var ended = new CompletableFuture<Ack>();
    context
        .loop()
        .onComplete(
            context.masters().call(request, timeout, timeout),
            reply -> {
              onRenewed(held, reply, sentNanos);
              ended.complete(Ack.OK);
            },
            failure -> {
              LOG.log(Level.DEBUG, "cannot renew the leases: {0}", failure.getMessage());
              ended.complete(Ack.OK);
            });
    return ended;
  }

  private void onRenewed(
      Map<VolumeLease, AttachedVolume> held, MasterRequest.RenewLeasesReply reply, long sentNanos) {
    context.masters().updateAddresses(reply.masters());
    context.datanodes().update(reply);
    var renewed = new HashMap<VolumeLease, MasterRequest.VolumeAttachment>();
    reply.leases().forEach(attachment -> renewed.put(attachment.lease(), attachment));
    held.forEach((lease, volume) -> {
      var attachment = renewed.get(lease);
      if (attachment != null) {
        volume.heldLease().onRenewed(sentNanos, attachment);
        var _ = volume.update(attachment); // if it fails, the next renewal tries again
      } else {
        volume.heldLease().onExpired(lease);
      }
    });
  }

  private CompletableFuture<List<VolumeInfo>> list(
      boolean stale, @Nullable String after, List<VolumeInfo> found) {
    return context.then(
        context.callMaster(new ClusterAdminRequest.ListVolumes(after, PAGE_VOLUMES, stale)),
        page -> {
          if (page.stale() && !stale) {
            // A missing grant would look like a revocation.
            return ClusterException.failure(
                Code.BUSY,
                "the masters are in safe mode, and may not know all volumes; check the cluster's status");
          }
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
      long incarnation = context.loop().random().nextLong(1, Long.MAX_VALUE);
      status =
          new GatewayStatus(
              settings.node(), settings.address(), settings.host(), incarnation, settings.uri());
    }
    return status;
  }
}
