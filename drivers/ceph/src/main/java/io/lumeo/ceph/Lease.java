package io.lumeo.ceph;

import io.lumeo.commands.Command;
import io.lumeo.common.RetryWindow;
import io.lumeo.common.text.Words;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.Busy;
import io.lumeo.storage.StorageFailure.NotFound;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;

/// Keeps the Lumeos of other hosts from changing a namespace: an advisory lock of RADOS that ends
/// by itself. Its holder must also have the lock of its own state directory. For one thread.
final class Lease implements AutoCloseable {
  /// A step begins within this time, and a label is written in no more than
  /// [Command#DEFAULT_DEADLINE]: both well before the lock ends.
  static final Duration FRESH = Duration.ofMinutes(1);

  private static final Duration LASTS = Duration.ofMinutes(3);
  private static final Duration BETWEEN_TRIES = Duration.ofMillis(250);
  private static final String NAME = "lumeo";

  private final CephClient client;
  private final Namespace namespace;
  private final Holder holder;
  private final InstantSource clock;
  private Instant takenAt = Instant.MIN;

  /// @param cookie the same for all processes of one state directory on one machine, and for no
  ///   other
  /// @param patience how long another is waited for
  record Holder(String cookie, Duration patience) {}

  private Lease(CephClient client, Namespace namespace, Holder holder, InstantSource clock) {
    this.client = client;
    this.namespace = namespace;
    this.holder = holder;
    this.clock = clock;
  }

  /// @throws Busy if another Lumeo goes on having it
  static Lease take(CephClient client, Namespace namespace, Holder holder, InstantSource clock)
      throws StorageFailure {
    var lease = new Lease(client, namespace, holder, clock);
    lease.take();
    return lease;
  }

  /// Takes it anew unless it is [#FRESH]: `rados` cannot prolong a lock.
  ///
  /// @return whether others may have changed the namespace meanwhile
  boolean renew() throws StorageFailure {
    if (Duration.between(takenAt, clock.instant()).abs().compareTo(FRESH) < 0) {
      return false;
    }
    take();
    return true;
  }

  private void take() throws StorageFailure {
    var waiting = new RetryWindow(holder.patience(), BETWEEN_TRIES);
    while (!tryToTake()) {
      if (!release() && !waiting.goesOn()) {
        throw new Busy(
            "%s is being changed by the Lumeo of another host; try again; if that one was killed, in %d minutes"
                .formatted(Words.printable(namespace.spec()), LASTS.toMinutes()));
      }
    }
  }

  private boolean tryToTake() throws StorageFailure {
    takenAt = clock.instant();
    try {
      run("get", "--lock-cookie", holder.cookie(), "--lock-duration", "" + LASTS.toSeconds());
      return true;
    } catch (Busy _) {
      return false;
    }
  }

  /// Each run of `rados` is another client to Ceph, so a lock is given up by breaking it: also one
  /// that a killed process of this state directory has left.
  ///
  /// @return whether it was ours
  private boolean release() throws StorageFailure {
    for (var locker : client.ask(line("info")).at("lockers").each()) {
      if (locker.at("cookie").text().equals(holder.cookie())) {
        try {
          run("break", locker.at("name").text(), "--lock-cookie", holder.cookie());
        } catch (NotFound _) {
          // It has just ended by itself.
        }
        return true;
      }
    }
    return false;
  }

  private void run(String verb, String... more) throws StorageFailure {
    client.expectSuccess(Command.of(line(verb, more)));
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
    } catch (StorageFailure _) {
      // It ends by itself, and what the change came to is not to be hidden by this.
    }
  }
}
