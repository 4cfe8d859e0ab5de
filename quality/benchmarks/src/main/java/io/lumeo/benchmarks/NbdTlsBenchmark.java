package io.lumeo.benchmarks;

import io.lumeo.benchmarks.BenchmarkResult.Target;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// Compares Lumeo with qemu-nbd and nbdkit over loopback TCP, all with TLS and client certificates.
/// Each server chooses its cipher: AES-128-GCM for Lumeo, and AES-256-GCM for the peers.
final class NbdTlsBenchmark {
  private static final long SIZE_BYTES = 1L << 30;
  private static final int ROUNDS = 3;
  private static final int SECONDS = 3;

  /// Where libnbd finds the credentials of an ordinary user. fio has no option for them.
  private static final String CREDENTIALS = ".pki/libnbd";

  private static final String CREATE_CERTIFICATES =
      """
      cd "$1"
      new() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout $1-key.pem -out $1-cert.pem -subj /CN=$1 "${@:2}"; }
      new ca
      for role in server client; do
        new $role -CA ca-cert.pem -CAkey ca-key.pem -addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:localhost
      done
      """;

  /// The peers complete writes from their caches too. nbdkit ignores the name.
  private static final String EXPORT = "writeback/data";

  /// A running server with a fully written volume.
  private record Server(String name, int port, Path home) implements BenchmarkTarget {
    @Override
    public String serve(NbdWorkload.InitialState state, long sizeBytes) {
      return "nbds://localhost:%d/%s".formatted(port, EXPORT);
    }

    double run(NbdWorkload workload, int seconds) throws IOException, InterruptedException {
      var command =
          new ArrayList<>(List.of("unshare", "--map-user=1", "env", "HOME=" + home, "fio"));
      command.addAll(workload.options(serve(workload.ground, SIZE_BYTES), SIZE_BYTES, seconds));
      return FioProcess.run(command).perSecond();
    }

    @Override
    public void close() {} // the benchmark owns the process
  }

  private NbdTlsBenchmark() {}

  static List<BenchmarkResult> run(Path lumeo, Path scratch)
      throws IOException, InterruptedException {
    var ours = new Server("lumeo", freePort(), scratch.resolve("tls-lumeo"));
    var qemu = new Server("qemu-nbd raw", freePort(), scratch.resolve("tls-peers"));
    var nbdkit = new Server("nbdkit file", freePort(), qemu.home());
    var certificates = Files.createDirectories(qemu.home().resolve(CREDENTIALS));
    BenchmarkSubprocess.run("bash", "-ec", CREATE_CERTIFICATES, "bash", certificates.toString());
    try (var pool =
            LumeoUpTarget.start(
                lumeo, ours.home().resolve("pool"), "--nbd", "0.0.0.0:" + ours.port());
        var _ =
            startPeer(
                qemu,
                "qemu-nbd",
                "-t",
                "-b",
                "127.0.0.1",
                "-f",
                "raw",
                "-x",
                EXPORT,
                "--tls-creds=tls",
                "--object=tls-creds-x509,id=tls,endpoint=server,dir=" + certificates);
        var _ =
            startPeer(
                nbdkit,
                "nbdkit",
                "-f",
                "-i",
                "127.0.0.1",
                "--tls=require",
                "--tls-verify-peer",
                "--tls-certificates=" + certificates,
                "file")) {
      pool.lumeo("volume", "create", "data", Long.toString(SIZE_BYTES));
      var credentials = Files.createDirectories(ours.home().resolve(CREDENTIALS));
      pool.lumeo(
          "volume", "grant", "data", "--client", "fio", "--credentials", credentials.toString());
      var results = compare(ours, List.of(qemu, nbdkit));
      results.add(
          new BenchmarkResult(
              "TLS, peak resident memory of the server",
              "",
              ProcessStats.peakResidentBytes(pool.pid()) / (double) (1 << 20),
              "MiB",
              new Target.AtMost(400)));
      return results;
    }
  }

  private static List<BenchmarkResult> compare(Server ours, List<Server> peers)
      throws IOException, InterruptedException {
    for (var server : Stream.concat(Stream.of(ours), peers.stream()).toList()) {
      server.run(NbdWorkload.FIRST_SEQUENTIAL_WRITE, 600);
    }
    var results = new ArrayList<BenchmarkResult>();
    for (var workload : NbdWorkload.values()) {
      if (workload.ground == NbdWorkload.InitialState.MAPPED) {
        results.addAll(
            new InterleavedRunner(ours, peers, ROUNDS)
                .measure(
                    "TLS, " + workload.title,
                    one -> ((Server) one).run(workload, SECONDS),
                    _ -> new Target.AtLeast(1)));
      }
    }
    return results;
  }

  private static BenchmarkSubprocess startPeer(Server server, String... arguments)
      throws IOException, InterruptedException {
    var image = server.home().resolve(arguments[0] + ".raw");
    var pidFile = server.home().resolve(arguments[0] + ".pid");
    BenchmarkSubprocess.run("truncate", "--size=" + SIZE_BYTES, image.toString());
    var command = new ArrayList<>(List.of(arguments));
    command.addAll(1, List.of("--port=" + server.port(), "--pid-file=" + pidFile));
    command.add(image.toString());
    return BenchmarkSubprocess.start(
        pidFile, server.home().resolve(arguments[0] + ".log"), command);
  }

  private static int freePort() throws IOException {
    try (var socket = new ServerSocket(0)) {
      return socket.getLocalPort();
    }
  }
}
