package io.lumeo.nbd.writer;

import io.lumeo.block.StorageException;
import io.lumeo.block.TokenBucket;
import io.lumeo.block.holder.HolderRequest.RequestState;
import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.nbd.NbdControlRequest.RequestedHolder;
import io.lumeo.nbd.NbdExport;
import io.lumeo.nbd.NbdExportName;
import io.lumeo.nbd.NbdHolderStore;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/// Enforces the holders of all volumes of one server. See `docs/design/holders.md`. Thread-safe.
public final class HolderRegistry implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(HolderRegistry.class.getName());
  private static final long SWEEP_MILLIS = 250;
  private static final int SECONDS_PER_READER = 10;
  private static final Duration READER_BURST = Duration.ofMinutes(3);

  private final Map<String, VolumeArbiter> arbiters = new ConcurrentHashMap<>();
  private final Map<String, Integer> users = new HashMap<>(); // guarded by this
  private final Map<String, TokenBucket> readerRates = new HashMap<>(); // guarded by this
  private final CountDownLatch closed = new CountDownLatch(1);
  private final NbdHolderStore store;
  private final Duration grace;
  private final HalfOpenConnectionResetter resetter;
  private volatile boolean isLoaded;

  /// @param grace how long a second writer waits for the first to leave
  public HolderRegistry(NbdHolderStore store, Duration grace) {
    this.store = store;
    this.grace = grace;
    this.resetter = new HalfOpenConnectionResetter(store, closed);
  }

  /// Calls [#sweep] four times a second, until it is closed.
  public void start() {
    Thread.ofPlatform()
        .daemon()
        .name("nbd-holders")
        .start(() -> {
          try {
            while (!closed.await(SWEEP_MILLIS, TimeUnit.MILLISECONDS)) {
              sweep();
            }
          } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
          }
        });
  }

  /// Registers a connection that enters the transmission phase.
  public HolderConnection connect(NbdExport export, NbdExportName name, NbdPeer peer)
      throws IOException {
    var uuid = export.uuid().orElseThrow();
    if (peer.mayReconnect(name)) {
      export.expectReconnects();
    }
    var arbiter = retain(uuid);
    try {
      var connection =
          new HolderConnection(
              export,
              name,
              name.isGuest() && !export.readOnly(),
              peer,
              arbiter,
              () -> {
                unretain(uuid);
                resetter.start(uuid, peer.host(), name.isGuest() ? peer.endpoints() : null);
              });
      arbiter.join(connection);
      return connection;
    } catch (IOException | RuntimeException e) {
      unretain(uuid);
      throw e;
    }
  }

  /// Records an attachment.
  ///
  /// @throws StorageException.Busy if the volume has a writer, or this would be one beside a reader
  public void attach(NbdExport export, RequestedHolder requested, NbdPeer peer, boolean takesOver)
      throws IOException {
    var uuid = export.uuid().orElseThrow();
    var wanted = peer.asAttachment(requested, store.gateway());
    if (wanted.mayWrite() && export.readOnly()) {
      throw new StorageException.ReadOnly(
          "'%s' is read-only for this client; attach it read-only".formatted(export.name()));
    }
    if (!wanted.mayWrite() && !peer.isTrusted()) {
      chargeReader(uuid, peer.client());
    }
    try {
      retain(uuid).attach(export, wanted, peer, takesOver && wanted.mayWrite());
    } finally {
      unretain(uuid);
    }
  }

  /// Removes one of a peer's attachments, if it exists.
  public void release(String uuid, String id, NbdPeer peer) throws IOException {
    apply(uuid, holders -> holders.release(it -> it.id().equals(id) && peer.owns(it)));
  }

  /// Closes the connections of one of a peer's attachments, even if the store is unreachable.
  public void disconnect(String uuid, String id, NbdPeer peer) {
    var arbiter = arbiters.get(uuid);
    if (arbiter != null) {
      arbiter.disconnect(id, peer);
    }
  }

  /// Answers the request to one of a peer's attachments.
  public void answer(String uuid, String id, NbdPeer peer, RequestState step) throws IOException {
    apply(
        uuid,
        holders ->
            holders.request(
                it -> it.id().equals(id) && peer.owns(it), request -> request.answer(step)));
  }

  /// The current entry of one of a peer's attachments.
  ///
  /// @throws StorageException.NotFound if it has none with this ID
  public VolumeHolder attachment(String uuid, String id, NbdPeer peer) throws IOException {
    return store
        .read(uuid)
        .find(id)
        .filter(peer::owns)
        .orElseThrow(() -> new StorageException.NotFound("the attachment is no longer recorded"));
  }

  /// Removes the holders of this host that are gone, and disconnects detached ones. The next call
  /// repeats what fails.
  public void sweep() {
    try {
      arbiters.forEach((uuid, arbiter) -> {
        arbiter.sweep();
        forgetIfIdle(uuid);
      });
      if (!isLoaded) {
        load();
        isLoaded = true;
      }
    } catch (IOException | RuntimeException e) {
      LOG.log(e instanceof IOException ? Level.DEBUG : Level.ERROR, "Cannot check the holders", e);
    }
  }

  @Override
  public void close() {
    closed.countDown();
  }

  private void load() throws IOException {
    for (var volume : store.list().entrySet()) {
      var own = volume.getValue().select(it -> it.gateway().equals(store.gateway()));
      if (!own.isEmpty()) {
        apply(volume.getKey(), holders -> holders);
      }
      for (var holder : own) {
        if (holder instanceof VolumeHolder.RemoteGuest guest) {
          resetter.start(volume.getKey(), guest.host(), guest.endpoints());
        }
      }
    }
  }

  private void apply(String uuid, UnaryOperator<VolumeHolders> change) throws IOException {
    try {
      retain(uuid).apply(change);
    } finally {
      unretain(uuid);
    }
  }

  private synchronized VolumeArbiter retain(String uuid) {
    users.merge(uuid, 1, Integer::sum);
    return arbiters.computeIfAbsent(uuid, _ -> new VolumeArbiter(uuid, store, grace));
  }

  private synchronized void unretain(String uuid) {
    users.computeIfPresent(uuid, (_, count) -> count == 1 ? null : count - 1);
    forgetIfIdle(uuid);
  }

  private synchronized void forgetIfIdle(String uuid) {
    arbiters.computeIfPresent(
        uuid, (_, it) -> users.containsKey(uuid) || it.needsSweeps() ? it : null);
  }

  /// Limits the metadata writes that a client can cause without write access.
  private synchronized void chargeReader(String uuid, String client) throws StorageException {
    long nowNanos = System.nanoTime();
    readerRates.values().removeIf(it -> it.isFull(nowNanos));
    var bucket =
        readerRates.computeIfAbsent(
            uuid + "/" + client,
            _ -> new TokenBucket(1, READER_BURST, nowNanos - READER_BURST.toNanos()));
    if (bucket.reserve(0, nowNanos) > 0) {
      throw new StorageException.Busy(
          "client %s attaches this volume too often; try again in %d s"
              .formatted(client, SECONDS_PER_READER));
    }
    var _ = bucket.reserve(SECONDS_PER_READER, nowNanos);
  }
}
