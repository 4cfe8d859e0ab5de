package io.lumeo.server;

import io.lumeo.cli.Size;
import io.lumeo.cli.pools.PoolFormat;
import io.lumeo.thin.volume.PoolFiles;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/// Set-up shared by [ServerTest] and [ServerIT].
abstract class ServerTestBase {

  @TempDir Path directory;

  Server start() throws IOException {
    return Server.start(ServerOptions.onFreePorts(directory));
  }

  static PoolFormat format(String... words) {
    var format = new PoolFormat();
    new CommandLine(format).registerConverter(Size.class, new Size.Converter()).parseArgs(words);
    return format;
  }

  ServerOptions options(PoolFiles files, PoolFormat format) {
    var free = ServerOptions.onFreePorts(directory);
    return new ServerOptions(directory, files, format, "vol0", 1 << 20, free.nbd(), free.rest());
  }

  static ServerOptions options(Path directory, InetSocketAddress nbd, InetSocketAddress rest) {
    return new ServerOptions(
        directory,
        PoolFiles.in(directory),
        new PoolFormat(),
        "vol0",
        1 << 20,
        new NbdListeners(directory.resolve("s"), nbd),
        rest);
  }
}
