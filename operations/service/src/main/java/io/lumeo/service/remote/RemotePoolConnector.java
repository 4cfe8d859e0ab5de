package io.lumeo.service.remote;

import io.lumeo.agent.process.TimeSource;
import io.lumeo.block.StorageException;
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
  private boolean exists;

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

  private PoolSession connect() throws StorageException {
    PoolSession started;
    try {
      started = PoolSession.start(location.displayAddress(), opener.open());
    } catch (IOException e) {
      throw StorageException.from("connect to " + location.displayAddress(), e);
    }
    try {
      var hello = started.send(new PoolRequest.Hello(location.directory()));
      exists = hello.result(PoolStatus.class, deadline()).exists();
      return started;
    } catch (StorageException e) {
      started.close();
      throw e;
    }
  }
}
