package io.lumeo.service.client;

import io.lumeo.pools.PoolStorageSystem;
import io.lumeo.storage.StorageSystem;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/// Exposes client internals to tests that use a real server.
public final class ClientTestAccess {
  private ClientTestAccess() {}

  public static PoolServerClient of(RunningServerInfo server, OwnerAccessToken token) {
    return new PoolServerClient(
        server, token, Duration.ofSeconds(3), TestTimeouts.HANG, TestTimeouts.HANG);
  }

  public static StorageSystem remote(PoolServerClient client, PoolStorageSystem here) {
    return new RemotePoolStorageSystem(
        here.name(), client, pool -> here.inspectionsThrough(pool, client::open));
  }

  public static HealthView health(InetSocketAddress address) throws IOException {
    return PoolServerClient.health(address, TestTimeouts.HANG);
  }

  public static Optional<RunningServerInfo> find(Path directory, Duration limit)
      throws IOException {
    return RunningServerInfo.find(directory, limit);
  }
}
