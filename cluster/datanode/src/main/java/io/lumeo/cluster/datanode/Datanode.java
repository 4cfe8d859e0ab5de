package io.lumeo.cluster.datanode;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.DatanodeRequest.Allocation;
import io.lumeo.cluster.protocol.DatanodeRequest.Delete;
import io.lumeo.cluster.protocol.DatanodeRequest.Difference;
import io.lumeo.cluster.protocol.DatanodeRequest.Fetch;
import io.lumeo.cluster.protocol.DatanodeRequest.Flush;
import io.lumeo.cluster.protocol.DatanodeRequest.Inspect;
import io.lumeo.cluster.protocol.DatanodeRequest.ListReplicas;
import io.lumeo.cluster.protocol.DatanodeRequest.Mutation;
import io.lumeo.cluster.protocol.DatanodeRequest.Ping;
import io.lumeo.cluster.protocol.DatanodeRequest.Prepare;
import io.lumeo.cluster.protocol.DatanodeRequest.Provision;
import io.lumeo.cluster.protocol.DatanodeRequest.Read;
import io.lumeo.cluster.protocol.DatanodeRequest.Scrub;
import io.lumeo.cluster.protocol.DatanodeRequest.Survey;
import io.lumeo.cluster.protocol.DatanodeRequest.Sync;
import io.lumeo.cluster.protocol.DatanodeRequest.Write;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.Network;
import io.lumeo.cluster.protocol.Peer;
import io.lumeo.cluster.protocol.ReplicaState;
import io.lumeo.cluster.protocol.Request;
import io.lumeo.cluster.protocol.Service;
import io.lumeo.cluster.protocol.Timings;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.cluster.store.ExtentStore;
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
public final class Datanode implements Service {
  /// The nightly scrub starts at a random time in the hour after this local time, to stagger
  /// datanodes.
  private static final LocalTime NIGHT = LocalTime.of(2, 0);

  /// The configuration of a datanode.
  ///
  /// @param address the advertised `host:port`
  /// @param host the machine it runs on
  /// @param masters at least one master address
  /// @param maxConcurrentWrites the maximum number of concurrent changes per disk
  /// @param readThreads the maximum number of concurrent reads per disk
  public record Settings(
      String node,
      String address,
      String host,
      String zone,
      List<String> masters,
      Geometry geometry,
      Timings timings,
      int maxConcurrentWrites,
      int readThreads) {
    /// The default for both concurrency limits.
    public static final int DEFAULT_LIMIT = 16;

    public Settings {
      masters = List.copyOf(masters);
      if (masters.isEmpty() || maxConcurrentWrites < 1 || readThreads < 1) {
        throw new IllegalArgumentException("a datanode needs a master, and limits of at least 1");
      }
    }

    /// Settings with the default limits.
    public Settings(
        String node,
        String address,
        String host,
        String zone,
        List<String> masters,
        Geometry geometry,
        Timings timings) {
      this(node, address, host, zone, masters, geometry, timings, DEFAULT_LIMIT, DEFAULT_LIMIT);
    }

    public Settings withLimits(int writes, int reads) {
      return new Settings(node, address, host, zone, masters, geometry, timings, writes, reads);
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
  private final Network network;
  private final Settings settings;
  private final MarkerStore markers;
  private final ReplicaTable table;
  private final Scrubber scrubber;
  private final Reads reads;
  private final Decisions decisions;
  private final LongAdder syncedBytes = new LongAdder();
  private final Syncs syncs;
  private final Fragments fragments;
  private final Tiering tiering;
  private final Reporter reporter;
  private final CompletableFuture<Done> loaded = new CompletableFuture<>();
  private boolean stopped;
  private long readBytes;
  private long writtenBytes;
  private long requests;
  private long requestNanos;

  /// Creates a datanode that does nothing until [#start]. May be called from any thread.
  public Datanode(
      EventLoop loop, Network network, Settings settings, MarkerStore markers, List<Disk> disks) {
    this(loop, network, settings, markers, disks, List.of());
  }

  /// Creates a datanode that also reports the `unopened` disks as failed.
  public Datanode(
      EventLoop loop,
      Network network,
      Settings settings,
      MarkerStore markers,
      List<Disk> disks,
      List<DatanodeStatus.Disk> unopened) {
    this.markers = markers;
    this.loop = loop;
    this.network = network;
    this.settings = settings;
    var geometry = settings.geometry();
    table = new ReplicaTable(loop, settings, disks);
    scrubber = new Scrubber(loop, geometry, table);
    reads = new Reads(loop, geometry, table, scrubber);
    var counts = new BlockCounts(loop, table);
    var reservations = new Reservations(geometry, table, counts);
    var placement = new Placement(geometry, table, reservations);
    var mover = new Mover(loop, geometry, table, placement, reservations);
    var patience = settings.timings().replica().dividedBy(8);
    decisions =
        new Decisions(
            table,
            mover,
            new WriteSession.Context(loop, table, mover, reservations, scrubber, patience));
    var limit = new RateLimit(loop);
    var syncing =
        new SyncRound.Context(
            loop, network, settings, table, mover, reservations, limit, syncedBytes);
    syncs = new Syncs(syncing);
    fragments = new Fragments(syncing);
    tiering = new Tiering(loop, geometry, table, placement, mover, scrubber);
    reporter =
        new Reporter(loop, network, settings, table, placement, counts, reservations, unopened);
  }

  /// Loads the replicas, then starts serving requests and sending heartbeats. Earlier requests
  /// wait. May be called once, from any thread.
  public void start() {
    loop.execute(() -> {
      reporter.reincarnate();
      var heartbeat = settings.timings().heartbeat();
      every(heartbeat, heartbeat, () -> table.disks().forEach(ActiveDisk::watch));
      loop.when(Inventory.load(table, settings.geometry()), _ -> serve(), loop::fatal);
    });
  }

  /// Stops answering, waits for the disks and flushes them. May be called from any thread.
  ///
  /// @return fails if a flush does
  public CompletableFuture<Done> stop() {
    return Steps.done()
        .thenComposeAsync(
            _ -> {
              stopped = true;
              table.present().forEach(replica -> replica.fence(stopping()));
              return Steps.forAll(table.disks(), ActiveDisk::stop);
            },
            loop)
        .thenApply(_ -> Done.DONE);
  }

  @Override
  public CompletableFuture<? extends Record> handle(Peer from, Request<?> request) {
    if (stopped) {
      return failedFuture(stopping());
    } else if (!loaded.isDone()) {
      return loaded.thenCompose(_ -> handle(from, request).thenApply(Record.class::cast));
    }
    try {
      if (request instanceof DatanodeRequest<?> known) {
        return answer(known);
      }
      throw new ClusterException(
          Code.INVALID,
          "%s is a datanode; send %s to a master or gateway"
              .formatted(settings.address(), request.getClass().getSimpleName()));
    } catch (ClusterException refusal) {
      return failedFuture(refusal);
    }
  }

  /// Adds a disk with an empty store. The next heartbeat reports it to the masters.
  public CompletableFuture<Done> add(Disk disk) {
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
    var working = table.disks().stream().filter(ActiveDisk::works).toList();
    return Steps.forAll(working, disk -> disk.apply(ExtentStore::checkpoint))
        .thenApply(_ -> status());
  }

  static ClusterException stopping() {
    return new ClusterException(Code.UNREACHABLE, "the datanode is stopping; use another replica");
  }

  private void serve() {
    var heartbeat = settings.timings().heartbeat();
    every(Duration.ZERO, heartbeat, reporter::beat);
    startTiering();
    every(ReplicaTable.MEMORY, ReplicaTable.MEMORY.dividedBy(10), table::forget);
    var day = Duration.ofDays(1);
    var now = LocalTime.ofInstant(loop.now(), ZoneId.systemDefault());
    long untilNight = Math.floorMod(NIGHT.toSecondOfDay() - now.toSecondOfDay(), day.toSeconds());
    every(
        Duration.ofSeconds(untilNight + loop.random().nextInt(3600)), day, scrubber::startNightly);
    loaded.complete(Done.DONE);
  }

  private void startTiering() {
    if (isTiered()) {
      every(settings.timings().heartbeat(), settings.timings().heartbeat(), tiering::step);
    }
  }

  private boolean isTiered() {
    return table.disks().stream().anyMatch(ActiveDisk::isPerformance);
  }

  private void every(Duration first, Duration period, Runnable task) {
    loop.schedule(
        first,
        () -> {
          if (!stopped) {
            every(period, period, task);
            task.run();
          }
        });
  }

  private CompletableFuture<? extends Record> answer(DatanodeRequest<?> request)
      throws ClusterException {
    return switch (request) {
      case Mutation change -> {
        long length = WriteSession.lengthBytes(change);
        checkRange(change.offset(), length);
        var session = table.session(change.pid(), change.generation());
        yield counted(() -> session.submit(change), 0, change instanceof Write ? length : 0);
      }
      case Flush flush ->
          counted(
              () -> table.session(flush.pid(), flush.generation()).flush(flush.sequence()), 0, 0);
      case Read read -> {
        checkRange(read.offset(), read.lengthBytes());
        yield counted(() -> reads.read(read), read.lengthBytes(), 0);
      }
      case Allocation allocation -> reads.allocation(allocation);
      case Difference difference -> reads.difference(difference);
      case Survey survey -> reads.survey(survey);
      case Fetch fetch -> {
        long blockBytes = settings.geometry().blockBytes();
        checkRange(fetch.block() * blockBytes, blockBytes);
        yield reads.fetch(fetch);
      }
      case Prepare prepare -> decisions.prepare(prepare);
      case Delete delete -> decisions.delete(delete);
      case Provision provision -> decisions.provision(provision);
      case Sync sync -> syncs.sync(sync);
      case DatanodeRequest.SyncFragment order -> fragments.sync(order);
      case DatanodeRequest.CheckRows order -> fragments.check(order);
      case ListReplicas list -> reporter.list(list);
      case Inspect inspect -> reporter.inspect(inspect);
      case DatanodeRequest.Verify(var pid) -> scrubber.verify(table.holding(pid, 0));
      case DatanodeRequest.AskHighest _ -> completedFuture(highest());
      case DatanodeRequest.CheckHistory check -> checkHistory(check);
      case Scrub scrub -> completedFuture(scrubber.scrub(scrub));
      case Ping(var other) ->
          other == null
              ? Steps.done()
              : network.call(other, new Ping(null), settings.timings().heartbeat());
    };
  }

  private DatanodeRequest.Highest highest() {
    var ofReplicas = table.highest();
    return new DatanodeRequest.Highest(
        Math.max(ofReplicas.decision(), markers.marker()), ofReplicas.pid());
  }

  private CompletableFuture<DatanodeRequest.SeenHistory> checkHistory(
      DatanodeRequest.CheckHistory check) throws ClusterException {
    if (!check.node().equals(settings.node())) {
      throw new ClusterException(
          Code.NOT_FOUND,
          "%s is the address of datanode %s".formatted(settings.address(), settings.node()));
    }
    var stored =
        check.marker() <= markers.marker()
            ? Steps.done()
            : loop.blocking(() -> {
              markers.raise(check.marker());
              return Done.DONE;
            });
    return stored.thenApply(_ ->
        new DatanodeRequest.SeenHistory(
            status().incarnation(), markers.marker(), table.highest().decision()));
  }

  /// An invalid range would otherwise be treated as a disk failure.
  private void checkRange(long offset, long lengthBytes) throws ClusterException {
    long extentBytes = settings.geometry().extentBytes();
    if (offset < 0 || lengthBytes < 0 || offset > extentBytes - lengthBytes) {
      throw new ClusterException(
          Code.INVALID,
          "range %d+%d is outside an extent of %d bytes"
              .formatted(offset, lengthBytes, extentBytes));
    }
  }

  private <T> CompletableFuture<T> counted(Steps.Step<T> request, long read, long written)
      throws ClusterException {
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
