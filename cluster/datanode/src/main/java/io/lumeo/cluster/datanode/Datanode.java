package io.lumeo.cluster.datanode;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.DatanodeRequest.DeleteReplicas;
import io.lumeo.cluster.protocol.DatanodeRequest.DiffExtents;
import io.lumeo.cluster.protocol.DatanodeRequest.FetchBlock;
import io.lumeo.cluster.protocol.DatanodeRequest.Flush;
import io.lumeo.cluster.protocol.DatanodeRequest.GetAllocation;
import io.lumeo.cluster.protocol.DatanodeRequest.GetChangedBlocks;
import io.lumeo.cluster.protocol.DatanodeRequest.InspectReplicas;
import io.lumeo.cluster.protocol.DatanodeRequest.ListReplicas;
import io.lumeo.cluster.protocol.DatanodeRequest.Mutation;
import io.lumeo.cluster.protocol.DatanodeRequest.Ping;
import io.lumeo.cluster.protocol.DatanodeRequest.PrepareReplicas;
import io.lumeo.cluster.protocol.DatanodeRequest.Read;
import io.lumeo.cluster.protocol.DatanodeRequest.Resync;
import io.lumeo.cluster.protocol.DatanodeRequest.Scrub;
import io.lumeo.cluster.protocol.DatanodeRequest.SetProvisioning;
import io.lumeo.cluster.protocol.DatanodeRequest.Write;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.ReplicaState;
import io.lumeo.cluster.protocol.RpcHandler;
import io.lumeo.cluster.protocol.RpcTransport;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.cluster.store.ExtentStore;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;

/// A storage node that keeps replicas on the disks of one machine and handles every
/// [DatanodeRequest].
///
/// Confined to its [EventLoop] unless a method states otherwise. Store calls run on worker threads.
public final class Datanode implements RpcHandler {
  /// The nightly scrub starts at a random time in the hour after this local time, to stagger
  /// datanodes.
  private static final LocalTime SCRUB_TIME = LocalTime.of(2, 0);

  /// The configuration of a datanode.
  ///
  /// @param address the advertised `host:port`
  /// @param host the machine it runs on
  /// @param masters at least one master address
  /// @param maxConcurrentWrites the maximum number of concurrent changes per disk
  /// @param readThreads the maximum number of concurrent reads per disk
  @RecordBuilder
  public record Settings(
      String node,
      String address,
      String host,
      String zone,
      List<String> masters,
      ExtentGeometry geometry,
      ClusterTimeouts timings,
      int maxConcurrentWrites,
      int readThreads)
      implements DatanodeSettingsRecordBuilder.With {
    /// The default for both concurrency limits.
    public static final int DEFAULT_LIMIT = 16;

    public Settings {
      masters = List.copyOf(masters);
      if (masters.isEmpty() || maxConcurrentWrites < 1 || readThreads < 1) {
        throw new IllegalArgumentException(
            "invalid datanode settings: a master is required, and every limit needs a"
                + " value of at least 1");
      }
    }

    /// Settings with the default limits.
    public Settings(
        String node,
        String address,
        String host,
        String zone,
        List<String> masters,
        ExtentGeometry geometry,
        ClusterTimeouts timings) {
      this(node, address, host, zone, masters, geometry, timings, DEFAULT_LIMIT, DEFAULT_LIMIT);
    }

    public Settings withLimits(int writes, int reads) {
      return with().maxConcurrentWrites(writes).readThreads(reads).build();
    }
  }

  /// A disk of the datanode. The caller closes its store, after [#stop].
  ///
  /// @param performance whether it belongs to the performance tier
  public record Disk(String name, boolean performance, ExtentStore store) {}

  /// Datanode metrics. All but the first two are cumulative since the start.
  ///
  /// @param readBytes bytes read by gateways
  /// @param writtenBytes bytes written by gateways
  /// @param syncedBytes bytes copied from other datanodes
  /// @param requests successful read, write, zero and flush requests
  /// @param requestNanos the total latency of those requests
  /// @param heartbeats heartbeats that succeeded or failed
  public record Counters(
      long replicas,
      long damagedReplicas,
      long readBytes,
      long writtenBytes,
      long syncedBytes,
      long requests,
      long requestNanos,
      long heartbeats,
      long failedHeartbeats) {}

  /// The work of tiering since the start.
  ///
  /// @param promotedBytes bytes copied to the performance tier
  /// @param demotedBytes bytes copied to the capacity tier
  /// @param throttledNanos the time during which writers have waited for a demotion
  /// @param throttled whether one has waited within the last minute
  public record TierCounters(
      long promotedBytes, long demotedBytes, long throttledNanos, boolean throttled) {}

  /// Cumulative timings of one disk.
  ///
  /// @param calls reads, changes and flushes
  /// @param readWaitNanos queueing time caused by [Settings#readThreads]
  /// @param writeWaitNanos queueing time caused by [Settings#maxConcurrentWrites]
  public record DiskTimes(
      long calls,
      long callNanos,
      long reads,
      long readWaitNanos,
      long writes,
      long writeWaitNanos) {}

  private final EventLoop loop;
  private final RpcTransport network;
  private final Settings settings;
  private final DatanodeRollbackMarkerStore markers;
  private final ReplicaTable table;
  private final BackgroundIoThrottle background;
  private final ReplicaScrubber scrubber;
  private final ReplicaReadHandler readHandler;
  private final ReplicaCommandHandler commandHandler;
  private final LongAdder syncedBytes = new LongAdder();
  private final ResyncHandler resyncHandler;
  private final ErasureFragmentHandler fragments;
  private final ReplicaBlockCounter counts;
  private final TierThrottle tierThrottle;
  private final TierMigrator tierMigrator;
  private final DatanodeHeartbeatSender reporter;
  private final CompletableFuture<Ack> loaded = new CompletableFuture<>();
  private boolean stopped;
  private long readBytes;
  private long writtenBytes;
  private long requests;
  private long requestNanos;

  /// Creates a datanode that does nothing until [#start]. May be called from any thread.
  public Datanode(
      EventLoop loop,
      RpcTransport network,
      Settings settings,
      DatanodeRollbackMarkerStore markers,
      List<Disk> disks) {
    this(loop, network, settings, markers, disks, List.of());
  }

  /// Creates a datanode that also reports the `unopened` disks as failed.
  public Datanode(
      EventLoop loop,
      RpcTransport network,
      Settings settings,
      DatanodeRollbackMarkerStore markers,
      List<Disk> disks,
      List<DatanodeStatus.DiskStatus> unopened) {
    this.markers = markers;
    this.loop = loop;
    this.network = network;
    this.settings = settings;
    var geometry = settings.geometry();
    table = new ReplicaTable(loop, settings, disks);
    background = new BackgroundIoThrottle(loop, geometry, settings.timings());
    scrubber = new ReplicaScrubber(loop, geometry, table, background);
    readHandler = new ReplicaReadHandler(loop, geometry, table, scrubber);
    counts = new ReplicaBlockCounter(loop, table);
    var reservations = new ThickSpaceReserver(geometry, table, counts);
    var placement = new DiskSelector(geometry, table, reservations);
    var mover = new ReplicaMover(loop, geometry, table, placement, reservations);
    tierThrottle = new TierThrottle(loop, placement, settings.timings());
    var gapTimeout = settings.timings().replica().dividedBy(8);
    commandHandler =
        new ReplicaCommandHandler(
            table,
            mover,
            new ReplicaWriteSession.Context(
                loop, geometry, table, mover, reservations, scrubber, tierThrottle, gapTimeout));
    var limit = new AsyncRateLimiter(loop);
    var resyncContext =
        new ResyncRound.Context(
            loop,
            network.bulk(),
            settings,
            table,
            mover,
            reservations,
            limit,
            background,
            syncedBytes);
    resyncHandler = new ResyncHandler(resyncContext);
    fragments = new ErasureFragmentHandler(resyncContext);
    tierMigrator =
        new TierMigrator(
            loop,
            settings,
            new TierMigrator.Context(
                table, placement, mover, counts, scrubber, background, tierThrottle));
    reporter =
        new DatanodeHeartbeatSender(
            loop, network, settings, table, placement, counts, reservations, unopened);
  }

  /// Loads the replicas, then starts serving requests and sending heartbeats. Earlier requests
  /// wait. May be called once, from any thread.
  public void start() {
    loop.execute(() -> {
      reporter.newIncarnation();
      var heartbeat = settings.timings().heartbeat();
      schedulePeriodic(heartbeat, heartbeat, () -> table.disks().forEach(AsyncDisk::onHeartbeat));
      loop.onComplete(ReplicaLoader.load(table, settings.geometry()), _ -> serve(), loop::fatal);
    });
  }

  /// Stops answering, waits for the disks and flushes them. May be called from any thread.
  ///
  /// @return fails if a flush does
  public CompletableFuture<Ack> stop() {
    return ClusterFutures.done()
        .thenComposeAsync(
            _ -> {
              stopped = true;
              table.present().forEach(replica -> replica.fence(stoppingError()));
              return ClusterFutures.mapConcurrently(table.disks(), AsyncDisk::stop);
            },
            loop)
        .thenApply(_ -> Ack.OK);
  }

  @Override
  public CompletableFuture<? extends Record> handle(PeerIdentity from, ClusterRequest<?> request) {
    if (stopped) {
      return failedFuture(stoppingError());
    } else if (!loaded.isDone()) {
      return loaded.thenCompose(_ -> handle(from, request).thenApply(Record.class::cast));
    }
    try {
      if (request instanceof DatanodeRequest<?> known) {
        return dispatch(known);
      }
      throw new ClusterException(
          Code.INVALID,
          "the node at %s is a datanode; send %s requests to a master or gateway"
              .formatted(settings.address(), request.getClass().getSimpleName()));
    } catch (ClusterException refusal) {
      return failedFuture(refusal);
    }
  }

  /// Adds a disk with an empty store. The next heartbeat reports it to the masters.
  public CompletableFuture<Ack> add(Disk disk) {
    return loaded.thenApply(done -> {
      boolean wasTiered = isTiered();
      table.add(disk);
      if (!wasTiered) {
        startTiering();
      }
      return done;
    });
  }

  /// The status that the next heartbeat would report, including disk usage.
  public DatanodeStatus status() {
    return reporter.status();
  }

  public Counters counters() {
    var replicas = table.present();
    return new Counters(
        replicas.size(),
        replicas.stream()
            .filter(replica -> replica.header().state() == ReplicaState.DAMAGED)
            .count(),
        readBytes,
        writtenBytes,
        syncedBytes.sum(),
        requests,
        requestNanos,
        reporter.heartbeats(),
        reporter.failedHeartbeats());
  }

  public TierCounters tierCounters() {
    return new TierCounters(
        tierMigrator.promotedBytes(),
        tierMigrator.demotedBytes(),
        tierThrottle.waitedNanos(),
        tierThrottle.hasThrottledRecently());
  }

  /// The bytes that the running or the last scrub has read.
  public long scrubbedBytes() {
    return scrubber.checkedBytes();
  }

  /// The timings of the named disk.
  public DiskTimes times(String disk) {
    return table.disks().stream()
        .filter(it -> it.name().equals(disk))
        .findFirst()
        .orElseThrow()
        .times();
  }

  /// Empties the write-ahead log of each online disk and releases freed space.
  public CompletableFuture<DatanodeStatus> checkpoint() {
    var working = table.disks().stream().filter(AsyncDisk::isOnline).toList();
    return ClusterFutures.mapConcurrently(working, disk -> disk.apply(ExtentStore::checkpoint))
        .thenApply(_ -> status());
  }

  static ClusterException stoppingError() {
    return new ClusterException(Code.UNREACHABLE, "the datanode is stopping; use another replica");
  }

  private void serve() {
    var heartbeat = settings.timings().heartbeat();
    schedulePeriodic(Duration.ZERO, heartbeat, reporter::sendHeartbeat);
    startTiering();
    schedulePeriodic(
        ReplicaTable.RETENTION, ReplicaTable.RETENTION.dividedBy(10), table::expireOld);
    var day = Duration.ofDays(1);
    var now = LocalTime.ofInstant(loop.now(), ZoneId.systemDefault());
    long untilNight =
        Math.floorMod(SCRUB_TIME.toSecondOfDay() - now.toSecondOfDay(), day.toSeconds());
    schedulePeriodic(
        Duration.ofSeconds(untilNight + loop.random().nextInt(3600)), day, scrubber::startNightly);
    loaded.complete(Ack.OK);
  }

  /// Waits for the block counts, without which every replica would seem full.
  private void startTiering() {
    if (isTiered()) {
      var heartbeat = settings.timings().heartbeat();
      loop.onComplete(
          counts.refreshAll(),
          _ -> schedulePeriodic(heartbeat, heartbeat, tierMigrator::step),
          loop::fatal);
    }
  }

  private boolean isTiered() {
    return table.disks().stream().anyMatch(AsyncDisk::isPerformance);
  }

  private void schedulePeriodic(Duration first, Duration period, Runnable task) {
    loop.schedule(
        first,
        () -> {
          if (!stopped) {
            schedulePeriodic(period, period, task);
            task.run();
          }
        });
  }

  private CompletableFuture<? extends Record> dispatch(DatanodeRequest<?> request)
      throws ClusterException {
    return switch (request) {
      case Mutation change -> {
        long length = ReplicaWriteSession.lengthBytes(change);
        checkRange(change.offset(), length);
        var session = table.session(change.pid(), change.generation());
        yield withMetrics(() -> session.submit(change), 0, change instanceof Write ? length : 0);
      }
      case Flush flush ->
          withMetrics(
              () -> table.session(flush.pid(), flush.generation()).flush(flush.sequence()), 0, 0);
      case Read read -> {
        checkRange(read.offset(), read.lengthBytes());
        yield withMetrics(() -> readHandler.read(read), read.lengthBytes(), 0);
      }
      case DatanodeRequest.GetDiskActivity(var pid) ->
          completedFuture(table.requireComplete(pid, 0).disk().activity().recent());
      case DatanodeRequest.Echo(var payload) ->
          completedFuture(new DatanodeRequest.DataReply(payload));
      case GetAllocation allocation -> readHandler.allocation(allocation);
      case DiffExtents difference -> readHandler.difference(difference);
      case GetChangedBlocks survey -> readHandler.changedBlocks(survey);
      case FetchBlock fetch -> {
        long blockBytes = settings.geometry().blockBytes();
        checkRange(fetch.block() * blockBytes, fetch.count() * blockBytes);
        yield readHandler.fetch(fetch);
      }
      case PrepareReplicas prepare -> commandHandler.prepare(prepare);
      case DeleteReplicas delete -> commandHandler.delete(delete);
      case SetProvisioning provision -> commandHandler.provision(provision);
      case Resync sync -> resyncHandler.resync(sync);
      case DatanodeRequest.ResyncFragment order -> fragments.resync(order);
      case DatanodeRequest.VerifyStripe order -> fragments.check(order);
      case ListReplicas list -> reporter.list(list);
      case InspectReplicas inspect -> reporter.inspect(inspect);
      case DatanodeRequest.VerifyReplica(var pid) -> scrubber.verify(table.requireComplete(pid, 0));
      case DatanodeRequest.GetHighWaterMarks _ -> completedFuture(highWaterMarks());
      case DatanodeRequest.CheckHistory check -> checkHistory(check);
      case Scrub scrub -> completedFuture(scrubber.scrub(scrub));
      case Ping(var other) ->
          other == null
              ? ClusterFutures.done()
              : network.call(other, new Ping(null), settings.timings().heartbeat());
    };
  }

  private DatanodeRequest.HighWaterMarks highWaterMarks() {
    var ofReplicas = table.highWaterMarks();
    return new DatanodeRequest.HighWaterMarks(
        Math.max(ofReplicas.commandIndex(), markers.marker()), ofReplicas.pid());
  }

  private CompletableFuture<DatanodeRequest.HistoryReply> checkHistory(
      DatanodeRequest.CheckHistory check) throws ClusterException {
    if (!check.node().equals(settings.node())) {
      throw new ClusterException(
          Code.NOT_FOUND,
          "the request reached the wrong node: %s is the address of datanode %s"
              .formatted(settings.address(), settings.node()));
    }
    var stored =
        check.marker() <= markers.marker()
            ? ClusterFutures.done()
            : loop.runBlocking(() -> {
              markers.raise(check.marker());
              return Ack.OK;
            });
    return stored.thenApply(_ ->
        new DatanodeRequest.HistoryReply(
            status().incarnation(), markers.marker(), table.highWaterMarks().commandIndex()));
  }

  /// An invalid range would otherwise be treated as a disk failure.
  private void checkRange(long offset, long lengthBytes) throws ClusterException {
    long extentBytes = settings.geometry().extentBytes();
    if (offset < 0 || lengthBytes < 0 || offset > extentBytes - lengthBytes) {
      throw new ClusterException(
          Code.INVALID,
          "the range at offset %d with length %d is outside an extent of %d bytes"
              .formatted(offset, lengthBytes, extentBytes));
    }
  }

  private <T> CompletableFuture<T> withMetrics(
      ClusterFutures.AsyncSupplier<T> request, long read, long written) throws ClusterException {
    background.onClientRequest();
    long began = loop.nanos();
    return request
        .begin()
        .thenApply(reply -> {
          requests++;
          requestNanos += loop.nanos() - began;
          readBytes += read;
          writtenBytes += written;
          return reply;
        });
  }
}
