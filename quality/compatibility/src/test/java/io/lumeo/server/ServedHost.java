package io.lumeo.server;

import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.service.local.ProcessEnvironment;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Optional;

/// `lumeo serve` in a test's own process, so that its hosts can be the test's. It is in the
/// server's package since nobody else starts one like this.
public final class ServedHost implements AutoCloseable {
  private final LumeoServer server;

  /// Serves what a configuration says and looks after its hosts.
  public ServedHost(Path configuration, ProcessEnvironment surroundings) throws IOException {
    var read = new ConfigurationFile(configuration).read();
    server =
        LumeoServer.start(
            read.state(),
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            pool -> Optional.of(ManagementRuntime.open(configuration, read, surroundings, pool)));
    server.startManagement();
  }

  /// As `http://127.0.0.1:9000`.
  public String address() {
    return "http://127.0.0.1:" + server.restAddress().getPort();
  }

  @Override
  public void close() throws IOException {
    server.close();
  }
}
