package io.lumeo.service.remote;

import io.lumeo.block.StorageException;
import io.lumeo.common.process.TimeSource;
import io.lumeo.configuration.settings.BandwidthSchedule;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.service.remote.PoolRequest.PoolStatus;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// The connection of this process to one pool on another machine. It connects on demand, and again
/// after a failure. A [SshPoolStorageSystem] has it as an extension. Thread-safe.
public final class RemotePoolConnector implements AutoCloseable {
  private final HostSettings.RemotePool location;
  private final PoolTransport.Opener opener;
  private final TimeSource time;
  private volatile BandwidthLimiter limiter;

  // Guarded by this.
  private @Nullable PoolSession session;
  private @Nullable PendingSession pending;
  private boolean exists;

  private record PendingSession(PoolSession session, PoolSession.PendingReply hello) {}

  /// Creates a connector without connecting.
  public RemotePoolConnector(
      HostSettings.RemotePool location, PoolTransport.Opener opener, TimeSource time) {
    this.location = location;
    this.opener = opener;
    this.time = time;
    this.limiter = new BandwidthLimiter(location.bandwidth(), time);
  }

  /// Replaces the configured bandwidth limit.
  public void limitBandwidth(BandwidthSchedule schedule) {
    limiter = new BandwidthLimiter(schedule, time);
  }

  /// Starts to connect without waiting, so that both machines start up at the same time.
  public synchronized void prepare() throws StorageException {
    if (session == null && pending == null) {
      pending = start();
    }
  }

  /// Whether the directory has a pool.
  public synchronized boolean hasPool() throws StorageException {
    var _ = session();
    return exists;
  }

  /// Creates a pool in the directory, whose parent must exist.
  public synchronized void createPool() throws StorageException {
    exists = call(new PoolRequest.CreatePool(), PoolStatus.class, deadline()).exists();
  }

  /// Closes the connection. A later call opens a new one.
  @Override
  public synchronized void close() {
    if (session != null) {
      session.close();
    }
    if (pending != null) {
      pending.session.close();
      pending = null;
    }
  }

  <T> T call(PoolRequest request, Class<T> resultType, Duration timeout) throws StorageException {
    return session().send(request).result(resultType, timeout);
  }

  synchronized PoolSession session() throws StorageException {
    if (session == null || !session.renew()) {
      session = connect();
    }
    return session;
  }

  BandwidthLimiter limiter() {
    return limiter;
  }

  /// The timeout of a request whose work does not depend on the amount of data.
  Duration deadline() {
    return location.deadline();
  }

  private synchronized PoolSession connect() throws StorageException {
    var started = pending == null ? start() : pending;
    pending = null;
    try {
      exists = started.hello.result(PoolStatus.class, deadline()).exists();
      return started.session;
    } catch (StorageException e) {
      started.session.close();
      throw e;
    }
  }

  private PendingSession start() throws StorageException {
    try {
      var started = PoolSession.start(location.displayAddress(), opener.open());
      return new PendingSession(started, started.send(new PoolRequest.Hello(location.directory())));
    } catch (IOException e) {
      throw StorageException.from("connect to " + location.displayAddress(), e);
    }
  }
}
