package io.lumeo.tuning;

import io.lumeo.block.StorageException;
import io.lumeo.commands.HostCommand;
import io.lumeo.lvm.HostCommandRunner;
import java.time.Duration;
import java.util.List;

/// Runs a workload on a device with fio. It bypasses the page cache, and the time includes the
/// final flush.
record FioRunner(HostCommandRunner host) {
  /// Extra time for startup, setup and the final flush.
  private static final Duration SLACK = Duration.ofMinutes(2);

  /// A fixed seed, so that compared runs do the same I/O.
  private static final String SEED = "--randseed=20";

  /// Checks that fio is installed.
  void check() throws StorageException {
    try {
      host.expectSuccess(HostCommand.of("fio", "--version"));
    } catch (StorageException.CommandFailed missing) {
      throw new StorageException.Unsupported(
          "fio is not available on %s; install fio first (%s)"
              .formatted(host.host(), missing.getMessage()));
    }
  }

  /// Runs a workload and returns its figures.
  ///
  /// @param totalBytes how much is written or read, at most once each place
  BenchmarkMetrics run(
      FioWorkload workload, String device, FioRange range, long totalBytes, Duration timeLimit)
      throws StorageException {
    var command =
        HostCommand.of(arguments(workload, device, range, totalBytes, timeLimit))
            .withTimeout(timeLimit.plus(SLACK));
    var result = host.run(command);
    if (!result.succeeded()) {
      throw host.toFailure(command, result);
    }
    return FioOutputParser.parse(result.stdout(), workload)
        .orElseThrow(() ->
            new StorageException.CommandFailed(
                "fio on %s reported no result for %s on %s: %s"
                    .formatted(host.host(), workload.label(), device, result.errorLine())));
  }

  private static List<String> arguments(
      FioWorkload workload, String device, FioRange range, long totalBytes, Duration timeLimit) {
    return List.of(
        "fio",
        "--name=" + workload.label(),
        "--filename=" + device,
        "--rw=" + workload.pattern(),
        "--bs=" + workload.blockBytes(),
        "--iodepth=" + workload.depth(),
        "--ioengine=libaio",
        "--direct=1",
        "--offset=" + range.offsetBytes(),
        "--size=" + range.sizeBytes(),
        "--io_size=" + totalBytes,
        "--runtime=" + timeLimit.toSeconds(),
        "--end_fsync=" + (workload.writes() ? "1" : "0"),
        "--allow_file_create=0",
        SEED,
        "--eta=never",
        "--output-format=json");
  }
}
