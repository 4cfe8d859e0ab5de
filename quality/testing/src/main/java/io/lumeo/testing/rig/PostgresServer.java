package io.lumeo.testing.rig;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import io.lumeo.testing.ExternalTool;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.StringJoiner;
import java.util.stream.Stream;

/// A test server from Debian's PostgreSQL package, running in a temporary directory on a free
/// loopback port. It stops when this process exits for any reason.
///
/// ```
/// var address = PostgresServer.shared().newDatabase(); // postgresql://lumeo@127.0.0.1:40123/test1
/// ```
public final class PostgresServer {
  /// The password of the user `lumeo`, which owns all databases.
  public static final String PASSWORD = "of the tests";

  private static final Path VERSIONS = Path.of("/usr/lib/postgresql");

  /// PostgreSQL refuses to run as root.
  private static final String USER = "postgres";

  /// Nothing here has to survive a crash, and all of it is small.
  private static final String SETTINGS =
      Stream.of(
              "listen_addresses=127.0.0.1",
              "unix_socket_directories=",
              "shared_buffers=16MB",
              "fsync=off",
              "synchronous_commit=off",
              "full_page_writes=off",
              "wal_level=minimal",
              "max_wal_senders=0",
              "autovacuum=off")
          .map(setting -> " -c " + setting)
          .collect(joining());

  /// Runs statements in `psql` until end of input, which occurs when this process exits.
  private static final String SCRIPT =
      """
      set -e
      trap '' HUP INT TERM
      trap 'cd / && rm -rf "$1"' EXIT
      cd "$1"
      printf '%s\\n' "$4" >password
      "$2/initdb" --pgdata=data --username=lumeo --pwfile=password --auth=scram-sha-256 \\
        --encoding=UTF8 --locale=C.UTF-8 --no-sync >log 2>&1 || { cat log; exit 1; }
      "$2/pg_ctl" --pgdata=data --log=log --wait --options="-c port=$3 $5" start >started || { cat log; exit 1; }
      PGPASSWORD=$4 "$2/psql" --no-psqlrc --quiet --set=ON_ERROR_STOP=1 "host=127.0.0.1 port=$3 user=lumeo dbname=postgres" || true
      "$2/pg_ctl" --pgdata=data --mode=immediate stop >stopped
      """;

  private static final String DONE = "done";

  private final Path programs;
  private final int port;
  private final Process process;
  private final BufferedReader output;
  private int databases;

  /// Starts the server on first use.
  private static final class Shared {
    static final PostgresServer SERVER = start();
  }

  private PostgresServer(Path programs, int port, Process process) {
    this.programs = programs;
    this.port = port;
    this.process = process;
    this.output = process.inputReader(UTF_8);
  }

  /// The one server of this process.
  public static PostgresServer shared() {
    return Shared.SERVER;
  }

  private static PostgresServer start() {
    try {
      var programs = programs();
      var port = freePort();
      var directory = Files.createTempDirectory("lumeo-postgres-");
      var command = new ArrayList<String>();
      if (System.getProperty("user.name").equals("root")) {
        var user = directory.getFileSystem().getUserPrincipalLookupService();
        Files.setOwner(directory, user.lookupPrincipalByName(USER));
        command.addAll(
            List.of(
                ExternalTool.find("setpriv").toString(),
                "--reuid=" + USER,
                "--regid=" + USER,
                "--clear-groups"));
      }
      command.addAll(
          List.of(
              "/bin/sh",
              "-c",
              SCRIPT,
              "sh",
              directory.toString(),
              programs.toString(),
              Integer.toString(port),
              PASSWORD,
              SETTINGS));
      var process = new ProcessBuilder(command).redirectErrorStream(true).start();
      var server = new PostgresServer(programs, port, process);
      server.tell("");
      return server;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Executes a statement and waits for it to complete.
  private synchronized void tell(String statement) {
    try {
      var input = process.outputWriter(UTF_8);
      input.write("%s\n\\echo %s\n".formatted(statement, DONE));
      input.flush();
      var said = new StringJoiner("\n");
      for (var line = output.readLine(); !DONE.equals(line); line = output.readLine()) {
        if (line == null) {
          throw new AssertionError("PostgreSQL has ended: " + said);
        }
        said.add(line);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Debian installs each version in its own directory.
  private static Path programs() throws IOException {
    if (Files.notExists(VERSIONS)) {
      throw new AssertionError("PostgreSQL is missing; install the package postgresql");
    }
    try (var versions = Files.list(VERSIONS)) {
      return versions
          .map(version -> version.resolve("bin"))
          .filter(programs -> Files.isExecutable(programs.resolve("postgres")))
          .max(Comparator.comparing(Path::toString))
          .orElseThrow(() -> new AssertionError("there is no server in " + VERSIONS));
    }
  }

  private static int freePort() throws IOException {
    try (var socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return socket.getLocalPort();
    }
  }

  /// Creates a new, unshared database.
  public synchronized String newDatabase() {
    var name = "test" + ++databases;
    tell("CREATE DATABASE %s STRATEGY file_copy;".formatted(name));
    return address(name);
  }

  private String address(String database) {
    return "postgresql://lumeo@127.0.0.1:%d/%s".formatted(port, database);
  }

  /// Runs a statement with `psql` as the database owner and returns the output.
  public String sql(String database, String statement) {
    return ExternalTool.of(List.of(programs.resolve("psql").toString()))
        .with("PGPASSWORD", PASSWORD)
        .run("--no-psqlrc", "-qAt", "-v", "ON_ERROR_STOP=1", "-c", statement, address(database))
        .expectSuccess()
        .stdout()
        .strip();
  }
}
