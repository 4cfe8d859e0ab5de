package io.lumeo.commands;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;

/// A real local sshd with its own keys and configuration. Servers in one directory accept the same
/// client.
final class TestSshServer implements AutoCloseable {
  private final Path directory;
  private final String name;
  private final int port;
  private final Process process;

  private TestSshServer(Path directory, String name, int port, Process process) {
    this.directory = directory;
    this.name = name;
    this.port = port;
    this.process = process;
  }

  /// Starts a server with this `ssh` host alias.
  static TestSshServer start(Path directory, String name) throws IOException, InterruptedException {
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx------"));
    makeKey(directory.resolve("key"));
    makeKey(directory.resolve(name + ".host_key"));
    int port = freePort();
    var configuration = directory.resolve(name + ".sshd_config");
    // With SHLVL set, bash acts as a nested shell and skips the machine's startup files.
    Files.writeString(
        configuration,
        """
        Port %2$d
        ListenAddress 127.0.0.1
        HostKey %1$s/%3$s.host_key
        AuthorizedKeysFile %1$s/key.pub
        PidFile %1$s/%3$s.pid
        StrictModes no
        UsePAM no
        SetEnv SHLVL=1
        PasswordAuthentication no
        """
            .formatted(directory, port, name));
    Files.createDirectories(Path.of("/run/sshd"));
    var log = directory.resolve(name + ".log");
    var process =
        new ProcessBuilder("/usr/sbin/sshd", "-D", "-e", "-f", configuration.toString())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    await()
        .forever()
        .until(() -> !process.isAlive() || Files.readString(log).contains("listening"));
    assertThat(process.isAlive()).as(Files.readString(log)).isTrue();
    return new TestSshServer(directory, name, port, process);
  }

  private static void makeKey(Path file) throws IOException, InterruptedException {
    if (!Files.exists(file)) {
      var line =
          new String[] {"ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", file.toString()};
      assertThat(new ProcessBuilder(line).inheritIO().start().waitFor()).isZero();
    }
  }

  static int freePort() throws IOException {
    try (var socket = new ServerSocket(0)) {
      return socket.getLocalPort();
    }
  }

  /// A line of `known_hosts`.
  String knownHost() throws IOException {
    return name + " " + Files.readString(directory.resolve(name + ".host_key.pub"));
  }

  /// The server's `ssh_config` entry.
  String entry(Path knownHosts) {
    return """
    Host %1$s
      HostName 127.0.0.1
      Port %2$d
      HostKeyAlias %1$s
      IdentityFile %3$s/key
      IdentitiesOnly yes
      UserKnownHostsFile %4$s
      GlobalKnownHostsFile /dev/null
      StrictHostKeyChecking yes
    """
        .formatted(name, port, directory, knownHosts);
  }

  boolean isRunning() {
    return process.isAlive();
  }

  @Override
  public void close() {
    stop();
  }

  /// Simulates a host shutdown.
  void stop() {
    process.destroy();
  }
}
