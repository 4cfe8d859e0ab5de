package io.lumeo.benchmarks.hosts;

import io.lumeo.benchmarks.BenchmarkSubprocess;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Simulates SSH hosts with several local `sshd` processes. Each listens on many addresses, so that
/// every host has its own connection. All replay the same recorded host.
final class SshServers implements AutoCloseable {
  /// An `sshd` listens on at most sixteen addresses.
  private static final int SERVERS = 10;

  private final List<BenchmarkSubprocess> servers = new ArrayList<>();
  private final Path directory;
  private final int hosts;

  private SshServers(Path directory, int hosts) {
    this.directory = directory;
    this.hosts = hosts;
  }

  /// Starts the servers with new keys and makes them known to the recorded host.
  static SshServers start(RecordedHost host, int hosts) throws IOException, InterruptedException {
    var servers = new SshServers(Files.createDirectory(host.directory().resolve("ssh")), hosts);
    try {
      servers.start(host);
      return servers;
    } catch (IOException | InterruptedException e) {
      servers.close();
      throw e;
    }
  }

  private void start(RecordedHost host) throws IOException, InterruptedException {
    makeKey("host_key");
    makeKey("key");
    Files.writeString(
        directory.resolve("known_hosts"),
        "lumeo " + Files.readString(directory.resolve("host_key.pub")));
    var configuration = new StringBuilder();
    for (int server = 0; server < SERVERS; server++) {
      int port = freePort();
      servers.add(start(host, server, port));
      configuration.append(entries(server, port));
    }
    host.configureSsh(configuration + common());
  }

  private void makeKey(String name) throws IOException, InterruptedException {
    var file = directory.resolve(name).toString();
    BenchmarkSubprocess.run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", file);
  }

  private static int freePort() throws IOException {
    try (var socket = new ServerSocket(0)) {
      return socket.getLocalPort();
    }
  }

  /// Starts one server with default settings, except that it accepts ten simultaneous connections
  /// and skips shell startup files, which could dominate the measurement. With SHLVL set, bash
  /// assumes that it is nested and reads none.
  private BenchmarkSubprocess start(RecordedHost host, int server, int port)
      throws IOException, InterruptedException {
    var configuration = directory.resolve("sshd_config." + server);
    Files.writeString(
        configuration,
        """
        Port %2$d
        %3$s
        HostKey %1$s/host_key
        AuthorizedKeysFile %1$s/key.pub
        PidFile %1$s/sshd.%4$d.pid
        StrictModes no
        UsePAM no
        PasswordAuthentication no
        MaxStartups 200
        SetEnv SHLVL=1
        """
            .formatted(
                directory,
                port,
                ofServer(server)
                    .map(number -> "ListenAddress " + address(number))
                    .collect(Collectors.joining("\n")),
                server));
    return BenchmarkSubprocess.start(
        directory.resolve("sshd.%d.pid".formatted(server)),
        directory.resolve("sshd.%d.log".formatted(server)),
        host.on("/usr/sbin/sshd", "-D", "-e", "-f", configuration.toString()));
  }

  private Stream<Integer> ofServer(int server) {
    return IntStream.range(0, hosts).boxed().filter(number -> number % SERVERS == server);
  }

  private static String address(int number) {
    return "127.0.1." + (number + 1);
  }

  private String entries(int server, int port) {
    return ofServer(server)
        .map(number ->
            "Host %s\n  HostName %s\n  Port %d\n".formatted(name(number), address(number), port))
        .collect(Collectors.joining());
  }

  private String common() {
    return """
    Host *
      User root
      IdentityFile %1$s/key
      IdentitiesOnly yes
      UserKnownHostsFile %1$s/known_hosts
      GlobalKnownHostsFile /dev/null
      HostKeyAlias lumeo
      StrictHostKeyChecking yes
    """
        .formatted(directory);
  }

  /// Returns the SSH host names.
  List<String> names() {
    return IntStream.range(0, hosts).mapToObj(SshServers::name).toList();
  }

  private static String name(int number) {
    return "host-" + number;
  }

  @Override
  public void close() throws IOException {
    for (var server : servers) {
      server.close();
    }
  }
}
