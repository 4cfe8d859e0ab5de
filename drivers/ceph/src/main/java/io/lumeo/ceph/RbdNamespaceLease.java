package io.lumeo.ceph;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Busy;
import io.lumeo.block.StorageException.NotFound;
import io.lumeo.ceph.report.RbdNamespace;
import io.lumeo.commands.HostCommand;
import io.lumeo.common.RetryWindow;
import io.lumeo.common.text.HumanFormat;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;

/// An expiring advisory RADOS lock that keeps Lumeo on other hosts from changing a namespace. The
/// holder must also hold the lock in its own state directory. Not thread-safe.
final class RbdNamespaceLease implements AutoCloseable {
  /// A step begins within this time, and a label is written in no more than
  /// [HostCommand#DEFAULT_TIMEOUT]: both well before the lock ends.
  static final Duration RENEW_AFTER = Duration.ofMinutes(1);

  private static final Duration LOCK_DURATION = Duration.ofMinutes(3);
  private static final Duration RETRY_INTERVAL = Duration.ofMillis(250);
  private static final String NAME = "lumeo";

  private final CephClient client;
  private final RbdNamespace namespace;
  private final LeaseHolder holder;
  private final InstantSource clock;
  private Instant acquiredAt = Instant.MIN;

  /// @param cookie unique to one state directory on one machine, and shared by its processes
  /// @param timeout how long to wait for another holder
  record LeaseHolder(String cookie, Duration timeout) {}

  private RbdNamespaceLease(
      CephClient client, RbdNamespace namespace, LeaseHolder holder, InstantSource clock) {
    this.client = client;
    this.namespace = namespace;
    this.holder = holder;
    this.clock = clock;
  }

  /// @throws Busy if another host still holds the lease after the timeout
  static RbdNamespaceLease acquire(
      CephClient client, RbdNamespace namespace, LeaseHolder holder, InstantSource clock)
      throws StorageException {
    var lease = new RbdNamespaceLease(client, namespace, holder, clock);
    lease.acquire();
    return lease;
  }

  /// Reacquires the lease if it is older than [#RENEW_AFTER], since `rados` cannot extend a lock.
  ///
  /// @return whether others may have changed the namespace meanwhile
  boolean renew() throws StorageException {
    if (Duration.between(acquiredAt, clock.instant()).abs().compareTo(RENEW_AFTER) < 0) {
      return false;
    }
    acquire();
    return true;
  }

  private void acquire() throws StorageException {
    var retries = new RetryWindow(holder.timeout(), RETRY_INTERVAL);
    while (!tryAcquire()) {
      if (!release() && !retries.awaitNextAttempt()) {
        throw new Busy(
            ("%s is being changed by Lumeo on another host; try again, or wait %d minutes"
                    + " if that process was killed")
                .formatted(HumanFormat.sanitize(namespace.spec()), LOCK_DURATION.toMinutes()));
      }
    }
  }

  private boolean tryAcquire() throws StorageException {
    acquiredAt = clock.instant();
    try {
      run(
          "get",
          "--lock-cookie",
          holder.cookie(),
          "--lock-duration",
          "" + LOCK_DURATION.toSeconds());
      return true;
    } catch (Busy _) {
      return false;
    }
  }

  /// Releases the lock by breaking it, since each `rados` run is a new Ceph client. This also
  /// clears a lock left by a killed process of this state directory.
  ///
  /// @return whether the lock had this holder's cookie
  private boolean release() throws StorageException {
    for (var locker : client.queryJson(line("info")).at("lockers").elements()) {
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

  private void run(String verb, String... more) throws StorageException {
    client.expectSuccess(HostCommand.of(line(verb, more)));
  }

  private List<String> line(String verb, String... more) {
    var line = new ArrayList<>(client.rados(namespace, "lock", verb, RbdVolumeLabel.OBJECT, NAME));
    line.addAll(List.of(more));
    return line;
  }

  @Override
  public void close() {
    try {
      release();
    } catch (StorageException _) {
      // The lock expires anyway, and this error must not hide the change's result.
    }
  }
}
