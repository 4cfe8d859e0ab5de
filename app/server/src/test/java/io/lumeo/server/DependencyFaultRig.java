package io.lumeo.server;

import static io.lumeo.server.ServerDependency.API_PORT;
import static io.lumeo.server.ServerDependency.CERTIFICATE;
import static io.lumeo.server.ServerDependency.CONFIGURATION;
import static io.lumeo.server.ServerDependency.CONFIGURATION_DROP_IN;
import static io.lumeo.server.ServerDependency.METRICS_PORT;
import static io.lumeo.server.ServerDependency.NBD_PORT;
import static io.lumeo.server.ServerDependency.NBD_SOCKET;
import static io.lumeo.server.ServerDependency.OTHER_SYSTEM;
import static io.lumeo.server.ServerDependency.POSTGRESQL;
import static io.lumeo.server.ServerDependency.REPOSITORY;
import static io.lumeo.server.ServerDependency.SECRET_FILE;
import static io.lumeo.server.ServerDependency.STATE_FILE;
import static io.lumeo.server.ServerDependency.TLS_PORT;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.lumeo.common.UnixSockets;
import io.lumeo.service.client.RunningServerInfo;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.PostgresServer;
import io.lumeo.testing.rig.SmallTmpfs;
import java.io.Closeable;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;

/// The surroundings of a server in which one dependency can fail. Needs root.
final class DependencyFaultRig implements Closeable {
  /// A FUSE mount without a daemon blocks every access, as a hard NFS mount does.
  private static final String DEAD_MOUNT =
      "exec 3<>/dev/fuse && mount -i -c -t fuse -o fd=3,rootmode=40000,user_id=0,group_id=0 dead \"$0\" && echo && read _; exec 3>&-; umount -i -c -l \"$0\"";

  /// Below the ephemeral range, in the test's own network namespace.
  private static final AtomicInteger NEXT_PORT = new AtomicInteger(10_000);

  final Path directory;

  /// The bodies of the notifications that have arrived.
  final Queue<String> notifications = new ConcurrentLinkedQueue<>();

  private final ServerDependency dependency;
  private final int port = NEXT_PORT.incrementAndGet();
  private final HttpServer receiver;
  private final FaultyEndpoint endpoint;
  private final String database;

  DependencyFaultRig(Path directory, ServerDependency dependency) throws IOException {
    this.directory = directory;
    this.dependency = dependency;
    for (var name : List.of("etc", "audit", "anchor", "secret")) {
      Files.createDirectories(directory.resolve(name));
    }
    if (!dependency.file.isEmpty()) {
      var _ = SmallTmpfs.mount(disk(), 64);
    }
    receiver = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    receiver.createContext(
        "/",
        exchange -> {
          try (exchange) {
            notifications.add(
                new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
            exchange.sendResponseHeaders(200, -1);
          }
        });
    receiver.start();
    var upstream =
        URI.create(
            dependency == POSTGRESQL
                ? PostgresServer.shared().newDatabase()
                : "http://127.0.0.1:" + receiver.getAddress().getPort());
    endpoint = new FaultyEndpoint(upstream.getPort());
    database = "postgresql://lumeo@127.0.0.1:" + endpoint.port() + upstream.getPath();
    createFiles();
    Files.writeString(file(), configuration().replace("DIR", directory.toString()));
  }

  Path file() {
    return directory.resolve(CONFIGURATION.file);
  }

  Path pool() {
    return directory.resolve("pool");
  }

  /// Makes the dependency fail until the result is closed.
  Closeable inject(ServerDependency.Cell cell) throws IOException {
    var fault = cell.fault();
    if (Set.of(API_PORT, TLS_PORT, NBD_PORT, METRICS_PORT).contains(dependency)) {
      return takePort(fault);
    }
    if (dependency == NBD_SOCKET) {
      shell(fault == ServerDependency.Fault.MISSING ? "rm $0" : "touch $0.new; mv $0.new $0");
      return () -> {
        shell("[ ! -f $0 ] || rm $0");
        Awaitility.await()
            .dontCatchUncaughtExceptions()
            .atMost(TestTimeouts.HANG)
            .until(() -> UnixSockets.isListening(directory.resolve(dependency.file)));
      };
    }
    if (dependency.file.isEmpty()) {
      return endpoint.inject(fault);
    }
    // Other processes change the files, because closing one here would drop the server's locks.
    return switch (fault) {
      case MISSING -> {
        // The server would replace the state within a second, too soon to observe the fault.
        boolean staysMissing = dependency == STATE_FILE && !cell.atStart();
        shell("mv $0 $0.saved" + (staysMissing ? "; ln -s absent/file $0" : ""));
        yield () -> shell("[ -e $0 ] || mv $0.saved $0");
      }
      case CORRUPT -> {
        shell(
            "for f in $(find $0* -type f ! -name '*.lock' ! -name '*-shm'); do cp -p $f $f.saved; head -c $(stat -c%s $f) /dev/urandom 1<>$f; echo >>$f; done; [ -e $0 ] || echo '{' >$0");
        yield () -> shell("for f in $(find $0* -name '*.saved'); do mv $f ${f%.saved}; done");
      }
      case FULL -> {
        var disk = new SmallTmpfs(disk());
        disk.fill();
        yield disk::free;
      }
      case HANGING -> hang();
    };
  }

  @Override
  public void close() throws IOException {
    endpoint.close();
    receiver.stop(0);
    if (!dependency.file.isEmpty()) {
      new SmallTmpfs(disk()).close();
    }
  }

  private Closeable takePort(ServerDependency.Fault fault) throws IOException {
    if (fault == ServerDependency.Fault.HANGING) {
      // What a power cut leaves behind; after the boot, another process has that PID.
      new RunningServerInfo("old", 1, "127.0.0.1", port, null, null, null, "0", Instant.EPOCH, null)
          .write(pool());
    }
    return Awaitility.await()
        .ignoreException(BindException.class)
        .until(
            () -> new ServerSocket(port, 50, InetAddress.getLoopbackAddress()),
            ServerSocket::isBound);
  }

  private Closeable hang() throws IOException {
    var holder =
        new ProcessBuilder("sh", "-c", DEAD_MOUNT, disk().toString())
            .redirectErrorStream(true)
            .start();
    assertThat(holder.inputReader().readLine()).isEmpty();
    return () -> {
      holder.getOutputStream().close();
      assertThat(holder.onExit().join().exitValue()).isZero();
    };
  }

  private Path disk() {
    return directory.resolve(Path.of(dependency.file).getName(0));
  }

  private void shell(String script) {
    ExternalTool.named("sh").run("-c", script, directory.resolve(dependency.file)).expectSuccess();
  }

  private void lumeo(String command) {
    var outcome = LumeoInProcess.run(command, directory);
    assertThat(outcome.exitCode()).as(outcome.output()).isZero();
  }

  private boolean hasTls() {
    return dependency == TLS_PORT || dependency == CERTIFICATE;
  }

  private void createFiles() throws IOException {
    lumeo("pool create --dir DIR/pool --data-size 32M --meta-size 8M");
    lumeo("volume create db 1M --dir DIR/pool");
    var secret =
        Files.writeString(
            directory.resolve(SECRET_FILE.file),
            PostgresServer.PASSWORD.repeat(dependency == POSTGRESQL ? 1 : 9));
    Files.setPosixFilePermissions(secret, PosixFilePermissions.fromString("rw-------"));
    if (dependency == CONFIGURATION_DROP_IN) {
      var target = Files.createDirectory(directory.resolve(dependency.file));
      Files.writeString(target.resolve("more.yaml"), "reports: []\n");
      Files.createSymbolicLink(file().resolveSibling("conf.d"), target);
    }
    if (dependency == ServerDependency.EXTERNAL_ORIGIN) {
      Files.write(directory.resolve(dependency.file), new byte[1 << 20]);
      lumeo(
          "volume create child 1M --external-origin DIR/%s --dir DIR/pool"
              .formatted(dependency.file));
    }

    if (dependency == OTHER_SYSTEM) {
      lumeo("pool create --dir DIR/other --data-size 8M --meta-size 1M");
    }
    if (dependency == REPOSITORY) {
      lumeo("backup create db DIR/backup/0 --dir DIR/pool");
      lumeo("backup create db DIR/backup/1 --dir DIR/pool");
    }
    if (dependency.file.startsWith("tls") || hasTls()) {
      var tls = Files.createDirectories(directory.resolve("tls"));
      ExternalTool.named("sh")
          .run(
              "-c",
              "cd $0 && openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost -keyout key.pem -out cert.pem",
              tls)
          .expectSuccess();
    }
  }

  /// Lines that begin with the name of a dependency are only for its row.
  private String configuration() {
    return """
    state: DIR/state
    POSTGRESQL database: %3$s
    POSTGRESQL databasePasswordFile: DIR/secret/token
    audit: {file: DIR/audit/audit.jsonl, anchor: DIR/anchor/anchor}
    metrics: {port: %5$d}
    server:
      listen: 127.0.0.1:%6$d
      %7$s
    IDENTITY_PROVIDER_CA   oidc: {name: x, issuer: 'https://127.0.0.1:%2$d', client: lumeo, roles: {viewer: [all]}, caCertificate: DIR/tls/cert.pem}
    IDENTITY_PROVIDER   oidc: {name: x, issuer: 'http://127.0.0.1:%2$d', client: lumeo, roles: {viewer: [all]}}
      pool:
        directory: DIR/pool
    NBD_PORT     nbd: localhost:%1$d
    hosts:
      - {name: main, kind: pool, directory: DIR/pool}
    OTHER_SYSTEM   - {name: other, kind: pool, directory: DIR/other}
    CHANNEL alerts: {rules: {pool-data-full: {warning: 1%%}}}
    channels:
      - {name: good, kind: alertmanager, url: 'http://127.0.0.1:%4$d'}
    SECRET_FILE   - {name: bad, kind: alertmanager, url: 'http://127.0.0.1:%2$d', tokenFile: DIR/secret/token}
    CHANNEL   - {name: bad, kind: alertmanager, url: 'http://127.0.0.1:%2$d', timeout: 1s}
    policies:
      - id: often
        volumes: [{host: main, name: db}]
        schedule: '* * * * *'
    REPOSITORY     backups: [{name: a, repository: DIR/backup/0}, {name: b, repository: DIR/backup/1}]
    """
        .formatted(
            port,
            endpoint.port(),
            database,
            receiver.getAddress().getPort(),
            dependency == METRICS_PORT ? port : 0,
            dependency == API_PORT || dependency == TLS_PORT ? port : 0,
            hasTls() ? "tls: {certificate: DIR/tls/cert.pem, key: DIR/tls/key.pem}" : "")
        .replaceAll("(?m)^" + dependency + " ", "")
        .replaceAll("(?m)^[A-Z].*\n", "");
  }
}
