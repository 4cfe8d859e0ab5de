package io.lumeo.nbd.writer;

import io.lumeo.block.StorageException;
import io.lumeo.nbd.NbdAttachmentId;
import io.lumeo.nbd.NbdAttachmentStore.Takeover;
import io.lumeo.nbd.NbdExportPrefix;
import io.lumeo.nbd.writer.NbdWriterIdentity.Guest;
import io.lumeo.nbd.writer.NbdWriterIdentity.Local;
import io.lumeo.nbd.writer.NbdWriterIdentity.Remote;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/// Restricts one volume to one writer at a time. See `docs/design/nbd.md`. Thread-safe.
final class NbdWriterArbiter {
  private static final System.Logger LOG = System.getLogger(NbdWriterArbiter.class.getName());
  private static final long POLL_MILLIS = 50;

  /// Limits the tags that clients with a read-only grant can create.
  private static final int MAX_READERS = 64;

  private static final int MAX_READERS_PER_CLIENT = 8;

  /// A guest counts as idle after this fraction of the grace period.
  private static final int IDLE_DIVISOR = 5;

  /// A guest waits this many grace periods for an idle writer, which may be the source of its
  /// migration and about to exit.
  private static final int SOURCE_EXIT_PERIODS = 6;

  /// And this many for one of the same remote client, until keepalive has ended it if it is
  /// half-open.
  private static final int HALF_OPEN_PERIODS = 40;

  /// Finds the reason why a client must wait, if there is one.
  interface ObstacleFinder {
    Optional<String> find() throws IOException;
  }

  private final Duration grace;
  private final ObstacleFinder localWriter;

  /// The connections that may write, and those that were fenced and are still open.
  private final Set<FencedWriterDevice> writers = ConcurrentHashMap.newKeySet();

  /// @param grace how long a second writer waits, because a disconnect takes a moment to be noticed
  NbdWriterArbiter(Duration grace, ObstacleFinder localWriter) {
    this.grace = grace;
    this.localWriter = localWriter;
  }

  /// Makes a connection the writer, or fences it.
  ///
  /// @throws StorageException.Denied if the volume has another writer
  void admit(FencedWriterDevice writer) throws IOException {
    boolean continuesGuest = writer.mayContinueGuest();
    writer.store.acquireLease(
        continuesGuest || writer.identity instanceof Remote
            ? Takeover.FROM_IDLE_WRITERS
            : Takeover.FROM_READERS);
    synchronized (this) {
      awaitTurn(writer, continuesGuest).ifPresent(obstacle -> refuse(writer, obstacle));
      if (writer.identity instanceof Remote) {
        fenceIfReleased(writer, attachments(writer));
      }
      writer.requireNotFenced();
      writers.add(writer);
      awaitFenced();
    }
  }

  /// Returns the obstacle that remains after waiting.
  private Optional<String> awaitTurn(FencedWriterDevice writer, boolean continuesGuest)
      throws IOException {
    var counts =
        writers.stream()
            .filter(it -> !it.isFenced())
            .collect(Collectors.toMap(it -> it, FencedWriterDevice::changeCount));
    long idleAtNanos = System.nanoTime() + grace.toNanos() / IDLE_DIVISOR;
    int periods =
        counts.keySet().stream().mapToInt(it -> periodsToWait(writer, it)).max().orElse(1);
    return await(
        grace.multipliedBy(periods),
        () -> {
          if (continuesGuest && System.nanoTime() - idleAtNanos >= 0) {
            fenceIdleGuests(writer, counts);
          }
          var obstacle = obstacle(writer, List.of());
          if (writer.identity instanceof Guest && !continuesGuest) {
            // What it has read is out of date, even if the other writer has left since.
            counts.forEach((other, count) -> {
              if (other.changeCount() != count) {
                refuse(writer, beingWrittenBy(other));
              }
            });
            writer.requireNotFenced();
          }
          return obstacle;
        });
  }

  private static int periodsToWait(FencedWriterDevice writer, FencedWriterDevice holder) {
    if (!(writer.identity instanceof Guest && holder.identity instanceof Guest)) {
      return 1;
    }
    if (isSameRemoteClient(holder, writer)) {
      return HALF_OPEN_PERIODS;
    }
    return holder.isFlushed() ? SOURCE_EXIT_PERIODS : 1;
  }

  private static boolean isSameRemoteClient(FencedWriterDevice one, FencedWriterDevice other) {
    return one.connection.isRemote() && one.connection.peer().equals(other.connection.peer());
  }

  private static void refuse(FencedWriterDevice writer, String obstacle) {
    writer.fence(
        "%s; stop that writer first, or put '%s' before the export name"
            .formatted(obstacle, NbdExportPrefix.SHARED));
  }

  private static String beingWrittenBy(FencedWriterDevice writer) {
    return "'%s' is being written by %s".formatted(writer.volume, writer.connection.peer());
  }

  /// Like [#admit]. An attachment's new connection also fences its earlier ones, on which the
  /// network may still deliver old writes.
  void admitFirstChange(FencedWriterDevice writer) throws IOException {
    if (writer.identity instanceof Local || writer.identity instanceof Remote) {
      writers.stream()
          .filter(it ->
              it.identity.equals(writer.identity)
                  && it.connection.number() < writer.connection.number())
          .forEach(it -> it.fence("the client of '%s' has reconnected".formatted(it.volume)));
    }
    admit(writer);
  }

  /// Registers the connection of a read-only attachment.
  void admitReader(FencedWriterDevice reader) {
    reader.fence("'%s' is attached read-only".formatted(reader.volume));
    writers.add(reader);
  }

  void leave(FencedWriterDevice writer) {
    writers.remove(writer);
  }

  /// Records an attachment. It replaces one that the same machine left behind when it crashed.
  ///
  /// @param takeOver whether to displace any writer but an attachment on this host
  /// @throws StorageException.Busy if the volume has another writer
  synchronized void attach(FencedWriterDevice client, NbdAttachmentId wanted, boolean takeOver)
      throws IOException {
    if (takeOver) {
      // Another server gives up the lease only when the record is gone.
      var displaced =
          attachments(client).stream().filter(it -> it.writable() && !it.equals(wanted)).toList();
      if (!displaced.isEmpty()) {
        replace(client, displaced, List.of());
      }
      writers.stream()
          .filter(it -> !(it.identity instanceof Local) && !it.isFenced())
          .forEach(it -> displace(it, client));
    }

    if (wanted.writable()) {
      var refusal = await(grace, () -> obstacleWithLease(client, wanted, takeOver));
      if (refusal.isPresent()) {
        throw new StorageException.Busy(
            refusal.get()
                + (takeOver
                    ? "; stop that writer first"
                    : "; stop that writer first, or use --take-over if its machine is down"));
      }
    } else {
      requireReaderSlot(client, wanted);
    }
    replace(client, abandoned(client, wanted), List.of(wanted.toString()));
    LOG.log(Level.INFO, "{0} has attached volume {1}", wanted.owner(), client.volume);
  }

  /// The attachments that the machine of `wanted` seems to have left behind. That is certain for a
  /// writer only with the lease, which a reader does not acquire.
  private List<NbdAttachmentId> abandoned(FencedWriterDevice client, NbdAttachmentId wanted)
      throws IOException {
    return attachments(client).stream()
        .filter(it -> !it.equals(wanted) && it.hasSameOrigin(wanted))
        .filter(
            it -> (wanted.writable() || !it.writable()) && !isConnectedFromElsewhere(it, client))
        .toList();
  }

  private static void replace(
      FencedWriterDevice client, List<NbdAttachmentId> removed, List<String> added)
      throws IOException {
    client.store.update(added, removed.stream().map(NbdAttachmentId::toString).toList());
    for (var old : removed) {
      LOG.log(
          old.writable() ? Level.WARNING : Level.INFO,
          "{0} replaces {1} on volume {2}",
          client.connection.peer(),
          old.owner(),
          client.volume);
    }
  }

  private void requireReaderSlot(FencedWriterDevice client, NbdAttachmentId wanted)
      throws IOException {
    var abandoned = abandoned(client, wanted);
    var kept = attachments(client).stream().filter(it -> !abandoned.contains(it)).toList();
    long own = kept.stream().filter(it -> it.client().equals(wanted.client())).count();
    if (kept.size() >= MAX_READERS || own >= MAX_READERS_PER_CLIENT) {
      throw new StorageException.Busy(
          "'%s' has %d attachments already, %d of them by this client; detach one first"
              .formatted(client.volume, kept.size(), own));
    }
  }

  /// Fences and disconnects a connection whose attachment is no longer recorded, and returns
  /// whether it did.
  static boolean fenceIfReleased(FencedWriterDevice writer, List<NbdAttachmentId> recorded) {
    if (writer.identity instanceof Remote(var attachment) && !recorded.contains(attachment)) {
      writer.fence(
          "'%s' is no longer attached by %s; mount it again"
              .formatted(writer.volume, attachment.owner()));
      writer.connection.disconnect().run();
      return true;
    }
    return false;
  }

  static List<NbdAttachmentId> attachments(FencedWriterDevice client) throws IOException {
    return client.store.attachments().stream()
        .flatMap(it -> NbdAttachmentId.parse(it).stream())
        .toList();
  }

  /// A clone of a virtual machine has the same name, machine ID and credentials.
  private boolean isConnectedFromElsewhere(NbdAttachmentId attachment, FencedWriterDevice client) {
    return writers.stream()
        .anyMatch(it ->
            it.identity.equals(new Remote(attachment))
                && !it.connection.peer().equals(client.connection.peer()));
  }

  /// Only the holder of the lease knows all writers.
  private Optional<String> obstacleWithLease(
      FencedWriterDevice client, NbdAttachmentId wanted, boolean handOver) throws IOException {
    try {
      client.store.acquireLease(handOver ? Takeover.FROM_IDLE_WRITERS : Takeover.FROM_READ_ONLY);
    } catch (StorageException.Busy e) {
      return obstacle(client, List.of()).or(() -> Optional.of(String.valueOf(e.getMessage())));
    }
    return obstacle(client, abandoned(client, wanted));
  }

  private Optional<String> obstacle(FencedWriterDevice client, List<NbdAttachmentId> abandoned)
      throws IOException {
    var recorded = attachments(client).stream().filter(it -> !abandoned.contains(it)).toList();
    for (var attachment : recorded) {
      if (attachment.writable() && !client.identity.equals(new Remote(attachment))) {
        return Optional.of("'%s' is attached by %s".formatted(client.volume, attachment.owner()));
      }
    }
    var local = client.identity instanceof Local ? Optional.<String>empty() : localWriter.find();
    if (local.isPresent()) {
      return client.connection.isRemote()
          ? Optional.of("'%s' is attached on its server".formatted(client.volume))
          : local;
    }
    for (var other : writers) {
      if (!other.identity.equals(client.identity)
          && !other.isFenced()
          && !fenceIfReleased(other, recorded)) {
        if (!other.store.hasLostLease()) {
          return Optional.of(beingWrittenBy(other));
        }
        displace(other, client);
      }
    }
    return Optional.empty();
  }

  /// The source of a live migration has flushed and writes no more. A connection that its client
  /// has lost may not have flushed.
  private static void fenceIdleGuests(
      FencedWriterDevice successor, Map<FencedWriterDevice, Long> counts) {
    counts.forEach((other, count) -> {
      if (successor.identity instanceof Guest(long later)
          && other.identity instanceof Guest(long earlier)
          && earlier < later
          && !other.isFenced()
          && other.changeCount() == count
          && (other.isFlushed() || isSameRemoteClient(other, successor))) {
        displace(other, successor);
      }
    });
  }

  private static void displace(FencedWriterDevice writer, FencedWriterDevice successor) {
    var reason = "'%s' was taken over by %s".formatted(writer.volume, successor.connection.peer());
    LOG.log(Level.INFO, "{0} from {1}", reason, writer.connection.peer());
    writer.fence(reason);
  }

  /// Returns the obstacle that remains after the timeout.
  private Optional<String> await(Duration timeout, ObstacleFinder finder) throws IOException {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    while (true) {
      boolean isLast = System.nanoTime() - deadlineNanos >= 0;
      var found = finder.find();
      if (found.isEmpty() || isLast) {
        return found;
      }
      pause();
    }
  }

  private void awaitFenced() throws InterruptedIOException {
    while (writers.stream().anyMatch(it -> it.isFenced() && it.hasChangeInFlight())) {
      pause();
    }
  }

  @SuppressWarnings("WaitNotInLoop") // the callers loop
  private synchronized void pause() throws InterruptedIOException {
    try {
      wait(POLL_MILLIS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for another writer");
    }
  }
}
