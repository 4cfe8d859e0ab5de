package io.lumeo.nbd.writer;

import io.lumeo.block.StorageException;
import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.block.holder.VolumeHolder.Access;
import io.lumeo.block.holder.VolumeHolder.Guest;
import io.lumeo.block.holder.VolumeHolder.HostAttachment;
import io.lumeo.block.holder.VolumeHolder.LocalAttachment;
import io.lumeo.block.holder.VolumeHolder.RemoteAttachment;
import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.nbd.NbdExport;
import io.lumeo.nbd.NbdHolderStore;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/// Applies the rules of [VolumeHolders] to one server's connections to one volume. A timeout here
/// only ever refuses a newcomer. Thread-safe.
final class VolumeArbiter {
  private static final System.Logger LOG = System.getLogger(VolumeArbiter.class.getName());
  private static final long POLL_MILLIS = 50;

  /// A guest waits this many grace periods for the source of its migration to exit.
  private static final int SOURCE_EXIT_PERIODS = 6;

  /// And this many for a connection from its own address, until keepalive has ended it if it is
  /// half-open.
  private static final int HALF_OPEN_PERIODS = 40;

  private interface HolderChange {
    VolumeHolders apply(VolumeHolders current) throws StorageException;
  }

  private interface Attempt {
    void run() throws IOException;
  }

  private final String uuid;
  private final NbdHolderStore store;
  private final Duration grace;

  /// Oldest first.
  private final List<HolderConnection> connections = new CopyOnWriteArrayList<>();

  /// The IDs of guests that have left, until the store has recorded that.
  private final Set<String> departed = ConcurrentHashMap.newKeySet();

  private volatile VolumeHolders known = VolumeHolders.NONE;

  VolumeArbiter(String uuid, NbdHolderStore store, Duration grace) {
    this.uuid = uuid;
    this.store = store;
    this.grace = grace;
  }

  synchronized void join(HolderConnection connection) throws IOException {
    if (connection.isGuest) {
      openGuest(connection);
    } else if (!connection.holder().isEmpty()) {
      // With the lease, an attachment reconnects even while the masters are down.
      var cached = connection.export.holders();
      connection.observe(
          !connection.export.hasLostLease() && cached.find(connection.holder()).isPresent()
              ? known.orNewer(cached)
              : reload());
    }
    connections.add(connection);
  }

  private void openGuest(HolderConnection connection) throws IOException {
    var volume = connection.export.name();
    var guest = connection.peer.asGuest(Access.WRITER, store.gateway());
    try {
      if (reload().resumedBy(guest, connected()).isEmpty()) {
        awaitTurn(
            grace,
            () -> {
              withoutGone(known).release(it -> it instanceof Guest).requireWritable(volume);
              requireNoConnection(it -> it.holder().isEmpty());
            });
      }
    } catch (StorageException.Busy _) {
      guest = connection.peer.asGuest(Access.READER, store.gateway());
    }
    var opened = guest;
    update(false, current -> current.open(volume, opened, connected()));
    connection.bind(known.resumedBy(opened, connected()).orElseThrow().id(), known);
  }

  /// Lets a connection write.
  ///
  /// @throws StorageException.Denied if it never can
  void admit(HolderConnection connection) throws IOException {
    try {
      long deadlineNanos = System.nanoTime() + grace.toNanos() * HALF_OPEN_PERIODS;
      while (!tryAdmit(connection, deadlineNanos)) {
        pause();
      }
    } catch (StorageException.Busy | StorageException.Denied e) {
      connection.fence(String.valueOf(e.getMessage()));
      update(
          false,
          current ->
              current.refuse(it ->
                  it.id().equals(connection.holder()) && it.gateway().equals(store.gateway())));
      connection.requireWritable();
    }
  }

  /// Returns false while the store is unavailable, or a half-open connection of the same remote
  /// writer may be keeping the lease at another gateway.
  private boolean tryAdmit(HolderConnection connection, long deadlineNanos) throws IOException {
    var own = latest(connection).find(connection.holder()).filter(VolumeHolder::mayWrite);
    try {
      if (own.isPresent()) {
        connection.export.acquireLease(); // fails if a client at another gateway keeps writing
      }
    } catch (StorageException.Busy e) {
      if (connection.peer.isRemote()
          && own.filter(it -> it.access() == Access.WRITER).isPresent()
          && System.nanoTime() - deadlineNanos < 0) {
        return false;
      }
      throw e;
    }
    try {
      awaitClaim(connection);
      admitWithLease(connection, connection.export.keepLease());
      return true;
    } catch (NbdHolderStore.StoreUnavailableException e) {
      LOG.log(Level.DEBUG, "A write waits", e);
      return false;
    }
  }

  /// Includes what the connection's lease has brought.
  private synchronized VolumeHolders latest(HolderConnection connection) {
    var cached = connection.export.holders();
    if (cached.version() > known.version() || known.equals(VolumeHolders.NONE)) {
      observe(cached);
    }
    return known;
  }

  private synchronized void awaitClaim(HolderConnection connection) throws IOException {
    if (connection.isGuest && latest(connection).find(connection.holder()).isEmpty()) {
      openGuest(connection);
    }
    var rivals =
        connections.stream()
            .filter(it -> connection.isGuest && it.isGuest && !it.equals(connection))
            .collect(Collectors.toMap(it -> it, HolderConnection::changeCount));
    boolean mayBeHalfOpen =
        connection.peer.isRemote()
            && rivals.keySet().stream()
                .anyMatch(it -> it.peer.name().equals(connection.peer.name()));
    int periods = mayBeHalfOpen ? HALF_OPEN_PERIODS : connection.isGuest ? SOURCE_EXIT_PERIODS : 1;
    awaitTurn(
        grace.multipliedBy(periods),
        () -> {
          for (var rival : rivals.entrySet()) {
            // The source of a migration has stopped before its destination writes.
            if (!rival.getKey().isDetached() && rival.getKey().changeCount() != rival.getValue()) {
              throw new StorageException.Denied(beingWrittenBy(rival.getKey()));
            }
          }
          claim(connection);
        });
  }

  /// Checks again, because only the server with the lease knows all writers.
  private synchronized void admitWithLease(HolderConnection connection, Runnable release)
      throws IOException {
    try {
      claim(connection);
      while (connections.stream().anyMatch(HolderConnection::hasFencedChangeInFlight)) {
        pause();
        claim(connection);
      }
    } catch (IOException | RuntimeException e) {
      release.run();
      throw e;
    }
    connection.admit(release);
  }

  private void claim(HolderConnection connection) throws IOException {
    var volume = connection.export.name();
    var id = connection.holder();
    var _ = latest(connection);
    connection.requireWritable();
    if (!id.isEmpty()) {
      update(false, current -> current.claim(volume, id, store.gateway()));
    }
    if (connection.isShared) {
      return;
    }
    if (id.isEmpty()) {
      withoutGone(known).requireWritable(volume);
      // A multi-conn client looks like several programs.
      requireNoConnection(
          it -> !it.holder().isEmpty() || !it.peer.name().equals(connection.peer.name()));
    } else {
      // The network may still deliver old writes on the holder's earlier connections.
      connections.stream()
          .takeWhile(it -> !it.equals(connection))
          .filter(it -> it.holder().equals(id) && !it.isShared)
          .forEach(it -> it.fence("the client of '%s' has reconnected".formatted(volume)));
      requireNoConnection(_ -> true);
    }
  }

  /// Records an attachment. It replaces those that its machine has left behind.
  void attach(NbdExport export, HostAttachment wanted, NbdPeer peer, boolean takesOver)
      throws IOException {
    if (takesOver) {
      reload();
      update(
          true,
          current ->
              current
                  .detach(it ->
                      !it.equals(wanted)
                          && it.isRemote()
                          && (it.mayWrite() || it instanceof HostAttachment))
                  .attach(export.name(), wanted));
      connections.stream()
          .filter(it -> it.isWriting() && it.holder().isEmpty())
          .forEach(
              it -> it.fence("'%s' was taken over by %s".formatted(export.name(), wanted.name())));
      return;
    }
    HolderChange change =
        current -> {
          var next =
              current.release(it -> isPredecessor(it, wanted, peer)).attach(export.name(), wanted);
          requireNoConnection(it -> it.holder().isEmpty());
          return next;
        };
    reload();
    awaitTurn(grace, () -> change.apply(withoutGone(known)));
    if (!export.device().isReadOnly()) {
      // Fails if a client without an entry, or a clone of the machine, writes at another gateway.
      export.acquireLease();
    }
    update(false, change);
  }

  private static boolean hasOtherAddress(VolumeHolder old, HostAttachment wanted) {
    return old instanceof RemoteAttachment before
        && wanted instanceof RemoteAttachment now
        && before.address() != null
        && !before.address().equals(now.address());
  }

  /// A clone of a virtual machine has the same name, machine ID and credentials, but another
  /// address.
  private boolean isPredecessor(VolumeHolder old, HostAttachment wanted, NbdPeer peer) {
    return !old.equals(wanted)
        && old.hasSameOrigin(wanted)
        && !hasOtherAddress(old, wanted)
        && (wanted.mayWrite() || !old.mayWrite() || old instanceof LocalAttachment)
        && connections.stream()
            .noneMatch(it -> it.holder().equals(old.id()) && !it.peer.name().equals(peer.name()));
  }

  /// Applies a change to the stored record.
  void apply(UnaryOperator<VolumeHolders> change) throws IOException {
    reload();
    update(false, change::apply);
  }

  /// A guest keeps its entry unless it has disconnected on purpose.
  synchronized void leave(HolderConnection connection, boolean isClean) {
    connections.remove(connection);
    var id = connection.holder();
    if (connection.isGuest && isClean && isOfThisServer(id)) {
      departed.add(id);
    }
    if (connection.isGuest) {
      tryUpdate(current -> current.reconnect(id, connected()));
    }
    notifyAll();
  }

  /// Removes the holders that are gone, and closes the connections of detached ones: that of a dead
  /// machine would keep the volume open.
  void sweep() {
    connections.stream()
        .filter(it -> it.isDetached() || it.shouldReconnect())
        .forEach(it -> it.peer.disconnect().run());
    if (known.entries().stream().anyMatch(this::isGone)) {
      tryUpdate(current -> current);
    }
  }

  void disconnect(String holder, NbdPeer peer) {
    connections.stream()
        .filter(it -> it.holder().equals(holder))
        .filter(
            it -> known.orNewer(it.export.holders()).find(holder).filter(peer::owns).isPresent())
        .forEach(it -> it.peer.disconnect().run());
  }

  private void tryUpdate(HolderChange change) {
    try {
      update(false, change);
    } catch (IOException e) {
      LOG.log(Level.DEBUG, "Cannot release a holder of {0} yet: {1}", uuid, e.getMessage());
    }
  }

  /// Whether a later [#sweep] may have work, even without connections.
  boolean needsSweeps() {
    return known.entries().stream()
        .anyMatch(it ->
            isGone(it)
                || it.localLifetime()
                    .filter(own -> !own.hasEnded(true) || isOfThisServer(it.id()))
                    .isPresent());
  }

  synchronized VolumeHolders reload() throws IOException {
    observe(store.read(uuid));
    return known;
  }

  private synchronized void update(boolean isForced, HolderChange change) throws IOException {
    var next = change.apply(withoutGone(known));
    while (!next.equals(known) && !store.replace(uuid, known, next, isForced)) {
      var expected = known;
      if (reload().equals(expected)) {
        throw new StorageException.NotFound("volume %s has been deleted".formatted(uuid));
      }
      next = change.apply(withoutGone(known));
    }
    observe(next);
  }

  private void observe(VolumeHolders current) {
    known = current;
    departed.removeIf(id -> !isOfThisServer(id));
    connections.forEach(it -> it.observe(current));
  }

  /// Otherwise an indistinguishable guest at another gateway may still be using the entry.
  private boolean isOfThisServer(String id) {
    return known.find(id).filter(it -> it.gateway().equals(store.gateway())).isPresent();
  }

  private VolumeHolders withoutGone(VolumeHolders holders) {
    return holders.release(this::isGone);
  }

  /// A process may have passed its socket on, as `nbd-client` does to the kernel.
  private boolean isGone(VolumeHolder holder) {
    return (departed.contains(holder.id()) && holder.access() != Access.BLOCKED)
        || (!(holder instanceof Guest && connected().contains(holder.id()))
            && holder.hasEnded(store.gateway()));
  }

  private Set<String> connected() {
    return connections.stream().map(HolderConnection::holder).collect(Collectors.toSet());
  }

  private void requireNoConnection(Predicate<HolderConnection> isRival) throws StorageException {
    for (var other : connections) {
      if (other.isWriting() && isRival.test(other) && !other.export.hasLostLease()) {
        throw new StorageException.Busy(beingWrittenBy(other));
      }
    }
  }

  private static String beingWrittenBy(HolderConnection writer) {
    return "'%s' is being written by %s; stop that writer first"
        .formatted(writer.export.name(), writer.peer.name());
  }

  /// Repeats an attempt while the volume is busy, because a departure takes a moment to be noticed.
  private synchronized void awaitTurn(Duration timeout, Attempt attempt) throws IOException {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    for (boolean isLast = false; ; isLast = System.nanoTime() - deadlineNanos >= 0) {
      try {
        attempt.run();
        return;
      } catch (StorageException.Busy e) {
        if (isLast) {
          throw e;
        }
      }
      if (timeout.isPositive()) {
        pause();
      }
      reload();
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
