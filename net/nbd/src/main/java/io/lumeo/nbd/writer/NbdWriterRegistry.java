package io.lumeo.nbd.writer;

import io.lumeo.block.StorageException;
import io.lumeo.block.TokenBucket;
import io.lumeo.nbd.NbdLocalWriterLookup;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.concurrent.atomic.AtomicLong;

/// The [NbdWriterArbiter] of each volume that a server has open. Thread-safe.
public final class NbdWriterRegistry {
  private static final int SECONDS_PER_READER = 10;
  private static final Duration READER_BURST = Duration.ofMinutes(3);

  private record Entry(NbdWriterArbiter arbiter, int users) {}

  private final Map<String, Entry> volumes = new HashMap<>(); // guarded by this
  private final Map<String, TokenBucket> readerRates = new HashMap<>(); // guarded by this
  private final AtomicLong connections = new AtomicLong();
  private final Duration grace;
  private final NbdLocalWriterLookup localWriters;

  /// @param grace how long a second writer waits for the first to leave
  public NbdWriterRegistry(Duration grace, NbdLocalWriterLookup localWriters) {
    this.grace = grace;
    this.localWriters = localWriters;
  }

  /// Asks the implementation that is installed, if there is one.
  public static NbdLocalWriterLookup installedLookup() {
    return ServiceLoader.load(NbdLocalWriterLookup.class)
        .findFirst()
        .orElse((_, _) -> Optional.empty());
  }

  long nextConnectionNumber() {
    return connections.incrementAndGet();
  }

  /// Each call needs one of [#release].
  synchronized NbdWriterArbiter retain(String uuid, List<SocketAddress> server) {
    var found = volumes.get(uuid);
    var entry =
        found == null
            ? new Entry(
                new NbdWriterArbiter(grace, () -> localWriters.describeWriter(uuid, server)), 1)
            : new Entry(found.arbiter(), found.users() + 1);
    volumes.put(uuid, entry);
    return entry.arbiter();
  }

  synchronized void release(String uuid) {
    volumes.computeIfPresent(
        uuid, (_, it) -> it.users() == 1 ? null : new Entry(it.arbiter(), it.users() - 1));
  }

  /// Limits the metadata writes that a client can cause without write access.
  ///
  /// @throws StorageException.Busy if it attaches the volume too often
  synchronized void chargeReader(String uuid, String client) throws StorageException {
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
