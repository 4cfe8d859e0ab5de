package io.lumeo.service.remote;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.service.client.InventoryPage;
import io.lumeo.service.client.RemoteDriverMessages.RecordedDigest;
import io.lumeo.service.client.RemoteDriverMessages.UnmodifiedExtents;
import io.lumeo.service.remote.PoolRequest.ApplyPlan;
import io.lumeo.service.remote.PoolRequest.CloseRanges;
import io.lumeo.service.remote.PoolRequest.CreatePool;
import io.lumeo.service.remote.PoolRequest.DigestRanges;
import io.lumeo.service.remote.PoolRequest.Hello;
import io.lumeo.service.remote.PoolRequest.Inspect;
import io.lumeo.service.remote.PoolRequest.MeasureSets;
import io.lumeo.service.remote.PoolRequest.OnChannel;
import io.lumeo.service.remote.PoolRequest.OpenRanges;
import io.lumeo.service.remote.PoolRequest.Ping;
import io.lumeo.service.remote.PoolRequest.PlanChange;
import io.lumeo.service.remote.PoolRequest.PoolStatus;
import io.lumeo.service.remote.PoolRequest.ReadData;
import io.lumeo.service.remote.PoolRequest.ReadDelta;
import io.lumeo.service.remote.PoolRequest.ReadInventory;
import io.lumeo.service.remote.PoolRequest.ReadRecordedDigest;
import io.lumeo.service.remote.PoolRequest.ReadUnmodified;
import io.lumeo.service.remote.PoolRequest.SetSizes;
import io.lumeo.service.remote.PoolRequest.WriteData;
import io.lumeo.service.remote.PoolRequest.ZeroRanges;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.content.VolumeRangeChannel;
import io.lumeo.storage.plan.Plan;
import java.io.Closeable;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// Runs the requests of one session on its [PoolEndpoint], and keeps the session's plans and open
/// volumes. Thread-safe, if the requests of each channel come one at a time.
final class PoolRequestHandler implements Closeable {
  private static final int MAX_CHANNELS = 16;

  /// Plans that were never applied, as in a dry run, are evicted beyond this.
  private static final int MAX_PLANS = 64;

  private final PoolEndpoint.Opener opener;
  private final Map<Integer, VolumeRangeChannel> channels = new ConcurrentHashMap<>();

  /// By ID, oldest first. Guarded by itself.
  private final LinkedHashMap<String, Plan> plans = new LinkedHashMap<>();

  // Guarded by this.
  private @Nullable PoolEndpoint endpoint;
  private @Nullable Closeable keptOpen;
  private long usedNanos;

  /// @param result a record, or null
  record Response(@Nullable Object result, ByteBuffer data) {
    private static final Response EMPTY = of(null);

    private static Response of(@Nullable Object result) {
      return new Response(result, PoolSession.NO_DATA);
    }
  }

  PoolRequestHandler(PoolEndpoint.Opener opener) {
    this.opener = opener;
  }

  Response handle(PoolRequest request, ByteBuffer data) throws IOException {
    return switch (request) {
      case Hello(var directory) -> Response.of(hello(directory));
      case Ping _ -> Response.EMPTY;
      case CreatePool _ -> {
        endpoint().create();
        yield Response.of(new PoolStatus(true));
      }
      case ReadInventory(var scope) -> {
        var inventory = system().inventory(scope);
        yield Response.of(InventoryPage.of(inventory, inventory.volumes()));
      }
      case MeasureSets(var sets) ->
          Response.of(new SetSizes(system().space().freedBytes(sets, ProgressMonitor.none())));
      case ReadDelta(var snapshot, var base, var begin, var limit) ->
          Response.of(system().data().delta(snapshot, base, begin, limit));
      case ReadUnmodified(var snapshot) ->
          Response.of(new UnmodifiedExtents(system().data().unmodifiedExtents(snapshot)));
      case ReadRecordedDigest(var volume, var ranges) ->
          Response.of(
              new RecordedDigest(system().data().recordedDigest(volume, ranges).orElse(null)));
      case Inspect(var inspection) ->
          Response.of(system().data().inspect(inspection, ProgressMonitor.none()));
      case PlanChange(var change) -> Response.of(remember(openEndpoint().plan(change)));
      case ApplyPlan(var plan, var reason) ->
          Response.of(openEndpoint().apply(takePlan(plan), reason));
      case OnChannel onChannel -> handleOnChannel(onChannel, data);
    };
  }

  /// Lets other commands have a pool that has no server. Requests that are still running keep it
  /// open themselves.
  synchronized void releaseIfUnusedFor(Duration time) throws IOException {
    var open = keptOpen;
    if (open != null && System.nanoTime() - usedNanos >= time.toNanos()) {
      keptOpen = null;
      open.close();
    }
  }

  @Override
  public void close() throws IOException {
    try {
      for (var channel : channels.values()) {
        channel.close();
      }
    } finally {
      releaseIfUnusedFor(Duration.ZERO);
    }
  }

  private synchronized PoolStatus hello(Path directory) throws IOException {
    if (endpoint != null) {
      throw new ProtocolException("the session has a pool already");
    }
    endpoint = opener.open(directory);
    return new PoolStatus(endpoint.exists());
  }

  private synchronized PoolEndpoint endpoint() throws ProtocolException {
    if (endpoint == null) {
      throw new ProtocolException("the session has no pool");
    }
    return endpoint;
  }

  /// Opening a pool costs more than most requests, so it stays open between them.
  private synchronized PoolEndpoint openEndpoint() throws IOException {
    if (keptOpen == null) {
      keptOpen = endpoint().system().keepOpen();
    }
    usedNanos = System.nanoTime();
    return endpoint();
  }

  private StorageSystem system() throws IOException {
    return openEndpoint().system();
  }

  private Plan remember(Plan plan) {
    synchronized (plans) {
      plans.put(plan.id(), plan);
      if (plans.size() > MAX_PLANS) {
        plans.pollFirstEntry();
      }
    }
    return plan;
  }

  private Plan takePlan(String id) throws StorageException {
    synchronized (plans) {
      var plan = plans.remove(id);
      if (plan == null) {
        throw new StorageException.StalePlan(
            "the connection was renewed after the change was planned; plan again");
      }
      return plan;
    }
  }

  private Response handleOnChannel(OnChannel request, ByteBuffer data) throws IOException {
    switch (request) {
      case OpenRanges open -> open(open);
      case ReadData(_, var position, var length) -> {
        return new Response(null, channel(request, position, length).read(position, length));
      }
      case WriteData(_, var position) ->
          channel(request, position, data.remaining()).write(position, data);
      case ZeroRanges _ -> channel(request, 0, 0).zero();
      case DigestRanges _ -> {
        return new Response(null, ByteBuffer.wrap(channel(request, 0, 0).digest()));
      }
      case CloseRanges(var number) -> {
        var channel = channel(request, 0, 0);
        channels.remove(number);
        var _ = openEndpoint();
        channel.close();
      }
    }
    return Response.EMPTY;
  }

  private void open(OpenRanges request) throws IOException {
    if (channels.containsKey(request.channel())) {
      throw new ProtocolException("the channel is open already");
    }
    if (channels.size() >= MAX_CHANNELS) {
      throw new StorageException.Busy(
          "this connection has %d volumes open; try again when a transfer has ended"
              .formatted(MAX_CHANNELS));
    }
    channels.put(
        request.channel(),
        system().data().open(request.volume(), request.ranges(), request.writable()));
  }

  /// Returns the channel of a request for this part of it.
  private VolumeRangeChannel channel(OnChannel request, long position, int lengthBytes)
      throws IOException {
    var channel = channels.get(request.channel());
    if (channel == null) {
      throw new ProtocolException("the channel is not open");
    }
    if (position < 0
        || lengthBytes < 0
        || lengthBytes > PoolFrame.MAX_DATA_BYTES
        || position > channel.sizeBytes() - lengthBytes) {
      throw new StorageException.OutOfRange(position, lengthBytes, channel.sizeBytes());
    }
    return channel;
  }
}
