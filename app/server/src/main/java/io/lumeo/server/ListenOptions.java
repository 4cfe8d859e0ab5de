package io.lumeo.server;

import io.lumeo.service.client.RunningServerInfo;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The addresses of `lumeo up`, which `lumeo service install` passes on.
final class ListenOptions {
  @Option(
      names = "--nbd",
      paramLabel = "WHERE",
      description = {
        "Where to serve NBD: 'none', 'unix' (default; a socket for the owner and"
            + " for granted users), or that socket plus a TCP address such as "
            + ServerOptions.NBD_ADDRESS
            + ".",
        "On loopback, every local user can read and write the volumes. Any other address requires TLS and a grant; see 'lumeo volume grant'."
      },
      defaultValue = NbdListeners.UNIX)
  private String nbd = NbdListeners.UNIX;

  @Option(
      names = "--nbd-name",
      paramLabel = "HOST",
      description = "Add a name or address that NBD clients dial to the certificate; repeatable.")
  private List<String> nbdNames = new ArrayList<>();

  @Option(
      names = "--rest",
      paramLabel = "ADDRESS",
      description = "REST listen address (default: " + ServerOptions.REST_ADDRESS + ").",
      defaultValue = ServerOptions.REST_ADDRESS)
  private String rest = ServerOptions.REST_ADDRESS;

  @Option(
      names = "--socket",
      paramLabel = "FILE",
      description = "The Unix socket for NBD (default: DIR/nbd.sock).")
  private @Nullable Path socket;

  NbdListeners nbd(Path directory) throws IOException {
    return NbdListeners.of(
            nbd, socket == null ? directory.resolve(RunningServerInfo.SOCKET) : socket)
        .withNames(nbdNames);
  }

  InetSocketAddress rest() throws IOException {
    return ServerOptions.address(rest);
  }

  /// These options as command-line arguments that work in any directory.
  List<String> arguments() {
    var arguments = new ArrayList<>(List.of("--nbd=" + nbd, "--rest=" + rest));
    nbdNames.forEach(name -> arguments.add("--nbd-name=" + name));
    if (socket != null) {
      arguments.add("--socket=" + socket.toAbsolutePath());
    }
    return arguments;
  }
}
