package io.lumeo.server;

import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.service.environment.ProcessEnvironment;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Optional;

/// Runs `lumeo up --config` in the test's process, so that the test can supply the hosts. It is in
/// the server package to reach the internal startup code.
public final class ServedHost implements AutoCloseable {
  private final LumeoServer server;

  /// Serves and manages the configured systems.
  public ServedHost(Path configuration, ProcessEnvironment environment) throws IOException {
    var read = new ConfigurationFile(configuration).read();
    server =
        LumeoServer.start(
            read.state(),
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            pool -> Optional.of(ServerAgentRuntime.open(configuration, read, environment, pool)));
    server.startManagement();
  }

  /// Returns the base URL, such as `http://127.0.0.1:9000`.
  public String address() {
    return "http://127.0.0.1:" + server.restAddress().getPort();
  }

  @Override
  public void close() throws IOException {
    server.close();
  }
}
