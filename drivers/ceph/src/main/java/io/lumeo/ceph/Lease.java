package io.lumeo.ceph;

import io.lumeo.commands.HostCommand;
import io.lumeo.common.RetryWindow;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.StorageSystemException.Busy;
import io.lumeo.storage.StorageSystemException.NotFound;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;

/// An expiring advisory RADOS lock that keeps Lumeo on other hosts from changing a namespace. The
/// holder must also hold the lock in its own state directory. Not thread-safe.
final class Lease implements AutoCloseable {
  /// A step begins within this time, and a label is written in no more than
  /// [HostCommand#DEFAULT_TIMEOUT]: both well before the lock ends.
  static final Duration FRESH = Duration.ofMinutes(1);

  private static final Duration LASTS = Duration.ofMinutes(3);
  private static final Duration BETWEEN_TRIES = Duration.ofMillis(250);
  private static final String NAME = "lumeo";

  private final CephClient client;
  private final Namespace namespace;
  private final Holder holder;
  private final InstantSource clock;
  private Instant takenAt = Instant.MIN;

  /// @param cookie unique to one state directory on one machine, and shared by its processes
  /// @param patience how long to wait for another holder
  record Holder(String cookie, Duration patience) {}

  private Lease(CephClient client, Namespace namespace, Holder holder, InstantSource clock) {
    this.client = client;
    this.namespace = namespace;
    this.holder = holder;
    this.clock = clock;
  }

  /// @throws Busy if another host still holds the lease after the timeout
  static Lease take(CephClient client, Namespace namespace, Holder holder, InstantSource clock)
      throws StorageSystemException {
    var lease = new Lease(client, namespace, holder, clock);
    lease.take();
    return lease;
  }

  /// Reacquires the lease if it is older than [#FRESH], since `rados` cannot extend a lock.
  ///
  /// @return whether others may have changed the namespace meanwhile
  boolean renew() throws StorageSystemException {
    if (Duration.between(takenAt, clock.instant()).abs().compareTo(FRESH) < 0) {
      return false;
    }
    take();
    return true;
  }

  private void take() throws StorageSystemException {
    var waiting = new RetryWindow(holder.patience(), BETWEEN_TRIES);
    while (!tryToTake()) {
      if (!release() && !waiting.awaitNextAttempt()) {
        throw new Busy(
            ("%s is being changed by Lumeo on another host; try again, or wait %d minutes"
                + " if that process was killed")
                .formatted(HumanFormat.sanitize(namespace.spec()), LASTS.toMinutes()));
      }
    }
  }

  private boolean tryToTake() throws StorageSystemException {
    takenAt = clock.instant();
    try {
      run("get", "--lock-cookie", holder.cookie(), "--lock-duration", "" + LASTS.toSeconds());
      return true;
    } catch (Busy _) {
      return false;
    }
  }

  /// Releases the lock by breaking it, since each `rados` run is a new Ceph client. This also
  /// clears a lock left by a killed process of this state directory.
  ///
  /// @return whether the lock had this holder's cookie
  private boolean release() throws StorageSystemException {
    for (var locker : client.ask(line("info")).at("lockers").each()) {
      if (locker.at("cookie").text().equals(holder.cookie())) {
        try {
          run("break", locker.at("name").text(), "--lock-cookie", holder.cookie());
        } catch (NotFound _) {
          // The lock has just expired.
        }
        return true;
      }
    }
    return false;
  }

  private void run(String verb, String... more) throws StorageSystemException {
    client.expectSuccess(HostCommand.of(line(verb, more)));
  }

  private List<String> line(String verb, String... more) {
    var line = new ArrayList<>(client.rados(namespace, "lock", verb, Label.OBJECT, NAME));
    line.addAll(List.of(more));
    return line;
  }

  @Override
  public void close() {
    try {
      release();
    } catch (StorageSystemException _) {
      // The lock expires anyway, and this error must not hide the change's result.
    }
  }
}
