package io.lumeo.server;

import io.lumeo.nbd.client.NbdClient;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.rig.PrivateMountNamespace;
import java.lang.foreign.MemorySegment;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs a server whose every lookup of a user or group hangs, as with a dead LDAP server. Needs
/// root.
class HangingUserDatabaseIT {
  /// Asks for the list of exports, which needs the client's name, and stays connected.
  private static final String OTHER_USER =
      """
      import os, signal, socket, struct, sys
      os.setuid(4242)
      s = socket.socket(socket.AF_UNIX)
      s.connect(sys.argv[1])
      s.recv(18)
      s.sendall(struct.pack('>I8sII', 1, b'IHAVEOPT', 3, 0))
      print('asked', flush=True)
      signal.pause()
      """;

  @TempDir Path directory;

  /// Replaces the user database with a FIFO, and runs `lumeo`. The JVM itself looks up its user
  /// before that.
  static final class MainWithoutUserDatabase {
    private MainWithoutUserDatabase() {}

    public static void main(String[] arguments) throws Exception {
      var script =
          "mkfifo \"$0\" && mount --bind \"$0\" /etc/passwd && mount --bind \"$0\" /etc/group";
      if (new ProcessBuilder("sh", "-c", script, System.getenv("FIFO"))
              .inheritIO()
              .start()
              .waitFor()
          == 0) {
        Main.main(arguments);
      }
    }
  }

  @Test
  void poolOpensAndServesRootWhileAnotherUserWaits() throws Exception {
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
    var pool = directory.resolve("pool");
    var lumeo = ExternalTool.of(LumeoProcess.commandLine());
    try (var first = LumeoProcess.up(pool)) {
      lumeo.run("volume", "create", "disk", "--size", "16M", "--dir", pool).expectSuccess();
      first.signal("TERM");
    }
    Files.setPosixFilePermissions(pool, PosixFilePermissions.fromString("rwxr-xr-x"));
    var socket = pool.resolve("nbd.sock");
    var command =
        LumeoProcess.commandLine(
            MainWithoutUserDatabase.class, List.of("up", pool.toString(), "--rest", "0"));

    try (var server =
        ExternalTool.of(PrivateMountNamespace.keeping(directory))
            .with("FIFO", directory.resolve("fifo").toString())
            .start(command.toArray())) {
      server.await(() -> server.output().contains("Ctrl-C stops the server."));
      try (var other = ExternalTool.named("python3").start("-c", OTHER_USER, socket)) {
        other.await(() -> other.output().contains("asked"));
        try (var client = NbdClient.connect(UnixDomainSocketAddress.of(socket), "disk")) {
          client.write(0, MemorySegment.ofArray(new byte[4096]));
          client.flush();
        }
      }
    }
  }
}
