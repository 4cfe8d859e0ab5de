package io.lumeo.benchmarks.hosts;

import io.lumeo.benchmarks.BenchmarkProgressLog;
import io.lumeo.benchmarks.BenchmarkResult;
import io.lumeo.benchmarks.BenchmarkResult.Target;
import io.lumeo.benchmarks.BenchmarkSubprocess;
import io.lumeo.benchmarks.DirectoryCleaner;
import io.lumeo.benchmarks.Medians;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.SshCommandRunner;
import io.lumeo.storage.content.PaddedDigest;
import io.lumeo.storage.content.VolumeRangeChannel;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Pipe;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/// Measures the throughput of a verified snapshot transfer between two SSH hosts, against an
/// unverified `dd` pipe.
public final class SnapshotTransferBenchmark {
  private static final int BYTES = 256 << 20;
  private static final int ROUNDS = 9;

  private final Path from;
  private final Path to;

  private SnapshotTransferBenchmark(Path directory) {
    this.from = directory.resolve("from");
    this.to = directory.resolve("to");
  }

  public static List<BenchmarkResult> run(Path scratch) throws IOException, InterruptedException {
    var directory = Files.createDirectory(scratch.resolve("c"));
    var host = RecordedHost.create(scratch.resolve("transfer"), 1);
    try (var servers = SshServers.start(host, 2)) {
      var benchmark = new SnapshotTransferBenchmark(directory);
      var bytes = new byte[BYTES];
      new Random(1).nextBytes(bytes);
      Files.write(benchmark.from, bytes);
      var options = List.of("-F", host.directory().resolve("ssh_config").toString());
      return List.of(benchmark.measure(servers.names(), directory, options));
    } finally {
      DirectoryCleaner.delete(directory);
    }
  }

  private BenchmarkResult measure(List<String> hosts, Path sockets, List<String> options)
      throws IOException, InterruptedException {
    var ours = new ArrayList<Double>();
    var theirs = new ArrayList<Double>();
    try (var one = SshCommandRunner.forDestination(hosts.get(0), sockets).withOptions(options);
        var other = SshCommandRunner.forDestination(hosts.get(1), sockets).withOptions(options)) {
      for (int round = -1; round < ROUNDS; round++) {
        var our = mibPerSecond(() -> transfer(one, other));
        var their = mibPerSecond(() -> pipe(hosts, sockets, options));
        if (round >= 0) { // the first round establishes the connections
          ours.add(our);
          theirs.add(their);
        }
      }
    }
    return BenchmarkProgressLog.logged(
        new BenchmarkResult(
            "256 MiB transferred from host to host behind ssh : `dd` piped to `dd`",
            "%,.0f beside %,.0f MiB/s".formatted(Medians.median(ours), Medians.median(theirs)),
            Medians.ofRatios(ours, theirs),
            " ×",
            new Target.None()));
  }

  private interface TransferMethod {
    void go() throws IOException, InterruptedException;
  }

  private double mibPerSecond(TransferMethod way) throws IOException, InterruptedException {
    Files.deleteIfExists(to);
    var began = System.nanoTime();
    way.go();
    var seconds = (System.nanoTime() - began) / 1e9;
    if (Files.mismatch(from, to) >= 0) {
      throw new IOException("what arrived is not what was sent");
    }
    return BYTES / seconds / (1 << 20);
  }

  private List<String> read() {
    return List.of("dd", "if=" + from, "bs=1048576", "status=none");
  }

  private List<String> write() {
    return List.of("dd", "of=" + to, "bs=1048576", "iflag=fullblock", "status=none");
  }

  /// Transfers in chunks, as the LVM driver does.
  private void transfer(CommandRunner one, CommandRunner other)
      throws IOException, InterruptedException {
    var read = Pipe.open();
    var written = Pipe.open();
    var reading = begin(one, HostCommand.of(read()).withSink(read.sink()), read.sink());
    var writing =
        begin(other, HostCommand.of(write()).withSource(written.source()), written.source());
    var digest = new PaddedDigest();
    try (var source = read.source();
        var sink = written.sink()) {
      var piece = ByteBuffer.allocate(VolumeRangeChannel.MAX_IO_BYTES);
      for (int at = 0; at < BYTES; at += piece.capacity()) {
        piece.clear();
        for (int count = 0; piece.hasRemaining() && count >= 0; ) {
          count = source.read(piece);
        }
        digest.update(piece.flip());
        writeAll(piece, sink);
      }
    }
    digest.finish();
    await(reading);
    await(writing);
  }

  private static void writeAll(ByteBuffer piece, WritableByteChannel sink) throws IOException {
    while (piece.hasRemaining()) {
      sink.write(piece);
    }
  }

  private static FutureTask<Boolean> begin(
      CommandRunner commands, HostCommand command, AutoCloseable endOfPipe) {
    var task =
        new FutureTask<>(() -> {
          try (endOfPipe) {
            return commands.run(command).succeeded();
          }
        });
    Thread.ofPlatform().daemon().start(task);
    return task;
  }

  private static void await(FutureTask<Boolean> command) throws IOException, InterruptedException {
    try {
      if (!command.get()) {
        throw new IOException("dd has failed");
      }
    } catch (ExecutionException e) {
      throw new IOException(e.getCause());
    }
  }

  /// Reuses established connections, as Lumeo does.
  private void pipe(List<String> hosts, Path sockets, List<String> options)
      throws IOException, InterruptedException {
    var ssh = "ssh -T -x %s -o ControlPath='%s/%%C' ".formatted(String.join(" ", options), sockets);
    BenchmarkSubprocess.run(
        "sh",
        "-c",
        ssh
            + hosts.get(0)
            + " "
            + String.join(" ", read())
            + " | "
            + ssh
            + hosts.get(1)
            + " "
            + String.join(" ", write()));
  }
}
