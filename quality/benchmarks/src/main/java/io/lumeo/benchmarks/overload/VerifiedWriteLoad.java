package io.lumeo.benchmarks.overload;

import static org.awaitility.Awaitility.await;

import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Objects;

/// Concurrent fio processes that write blocks with checksums until they are stopped. Not
/// thread-safe.
public final class VerifiedWriteLoad implements AutoCloseable {
  private final List<Job> jobs = new ArrayList<>();

  /// What one workload achieved.
  ///
  /// @param longestSeconds the latency of its slowest write or flush
  public record Result(
      WriteWorkload workload,
      long writtenBytes,
      double mebibytesPerSecond,
      double writesPerSecond,
      double longestSeconds) {
    String rates() {
      return "%.1f MiB/s, %.1f IOPS".formatted(mebibytesPerSecond, writesPerSecond);
    }

    @Override
    public String toString() {
      return "%s: %s, longest request %.2f s".formatted(workload.title(), rates(), longestSeconds);
    }
  }

  /// Creates a volume for each workload, and starts writing.
  public VerifiedWriteLoad(ThreeHostCluster cluster, WriteWorkload... workloads) {
    var commands = new EnumMap<WriteWorkload, ExternalTool>(WriteWorkload.class);
    for (var workload : workloads) {
      var name = JsonRecordMapper.enumName(workload);
      var command = new ArrayList<>(cluster.createVolume(name, workload.volumeBytes()));
      command.addAll(
          List.of("--name=" + name, "--thread", "--verify=crc32c", "--verify_state_save=0"));
      command.addAll(workload.fioOptions());
      commands.put(workload, ExternalTool.of(command));
    }
    commands.forEach((workload, fio) ->
        jobs.add(
            new Job(
                workload,
                fio,
                fio.start(
                    "--output-format=json", "--do_verify=0", "--time_based", "--runtime=1d"))));
  }

  /// Lets the load run for a time, and fails if a writer exits.
  public void runFor(Duration time) {
    await()
        .pollInSameThread()
        .during(time)
        .atMost(time.plus(TestTimeouts.HANG))
        .failFast(this::requireRunning)
        .until(() -> true);
  }

  /// Fails with its output if a writer has exited.
  public void requireRunning() {
    for (var job : jobs) {
      if (ProcessHandle.of(job.writer().pid()).isEmpty()) {
        throw new AssertionError("fio has exited: " + job.writer().output());
      }
    }
  }

  /// Stops writing, and waits for the requests in flight. Fails if any request has failed.
  public List<Result> stop() throws IOException {
    requireRunning();
    jobs.forEach(job -> ProcessHandle.of(job.writer().pid()).ifPresent(ProcessHandle::destroy));
    var results = new ArrayList<Result>();
    for (var job : jobs) {
      results.add(job.awaitResult());
    }
    return results;
  }

  /// Reads every written block after [#stop], and fails unless its checksum and offset match.
  public void verify() throws IOException {
    for (var job : jobs) {
      // fio repeats its sequence of offsets, and visits each block once before it starts over.
      long bytes = Math.min(job.awaitResult().writtenBytes(), job.workload().volumeBytes());
      var pattern = job.workload() == WriteWorkload.STREAM ? "read" : "randread";
      job.fio().run("--rw=" + pattern, "--io_size=" + bytes, "--verify_fatal=1").expectSuccess();
    }
  }

  @Override
  public void close() {
    jobs.forEach(job -> job.writer().close());
  }

  private record Job(WriteWorkload workload, ExternalTool fio, ExternalTool.Background writer) {
    Result awaitResult() throws IOException {
      writer.awaitEnd(); // the exit status reports only the signal
      var output = writer.output();
      int start = output.indexOf('{');
      if (start < 0
          || !(Json.at(
                  Json.readOutput("fio", output.substring(start, output.lastIndexOf('}') + 1)),
                  "jobs")
              instanceof List<?> reports)
          || number(reports.getFirst(), "error") != 0) {
        throw new AssertionError("fio has failed: " + output);
      }
      var report = reports.getFirst();
      return new Result(
          workload,
          (long) number(report, "write", "io_bytes"),
          number(report, "write", "bw_bytes") / (1 << 20),
          number(report, "write", "iops"),
          Math.max(
                  number(report, "write", "lat_ns", "max"), number(report, "sync", "lat_ns", "max"))
              / 1e9);
    }

    private static double number(Object report, String... path) {
      return ((Number) Objects.requireNonNull(Json.at(report, path))).doubleValue();
    }
  }
}
