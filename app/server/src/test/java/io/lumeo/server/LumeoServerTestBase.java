package io.lumeo.server;

import io.lumeo.cli.ByteSize;
import io.lumeo.cli.pools.PoolFormatOptions;
import io.lumeo.thin.volume.PoolFiles;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/// Set-up shared by [LumeoServerTest] and [LumeoServerIT].
abstract class LumeoServerTestBase {

  @TempDir Path directory;

  LumeoServer start() throws IOException {
    return LumeoServer.start(ServerOptions.onFreePorts(directory));
  }

  static PoolFormatOptions format(String... arguments) {
    var format = new PoolFormatOptions();
    new CommandLine(format)
        .registerConverter(ByteSize.class, new ByteSize.Converter())
        .parseArgs(arguments);
    return format;
  }

  ServerOptions options(PoolFiles files, PoolFormatOptions format) {
    var free = ServerOptions.onFreePorts(directory);
    return new ServerOptions(directory, files, format, "vol0", 1 << 20, free.nbd(), free.rest());
  }

  static ServerOptions options(Path directory, InetSocketAddress nbd, InetSocketAddress rest) {
    return new ServerOptions(
        directory,
        PoolFiles.in(directory),
        new PoolFormatOptions(),
        "vol0",
        1 << 20,
        new NbdListeners(directory.resolve("s"), nbd),
        rest);
  }
}
