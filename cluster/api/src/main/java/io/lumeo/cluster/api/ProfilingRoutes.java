package io.lumeo.cluster.api;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.HttpBodyType;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordedFrame;
import jdk.jfr.consumer.RecordingStream;

/// REST routes that return `pprof` profiles recorded with JDK Flight Recorder. Profiles contain
/// method and class names, but no user data.
final class ProfilingRoutes {
  private static final String MEDIA_TYPE = "application/octet-stream";
  private static final String EXECUTION_SAMPLE_EVENT = "jdk.ExecutionSample";
  private static final String OBJECT_COUNT_EVENT = "jdk.ObjectCount";
  private static final Duration PERIOD = Duration.ofMillis(10);
  private static final int MAX_SECONDS = 300;

  /// There is one recorder per process.
  private static final Semaphore RECORDING_PERMIT = new Semaphore(1);

  private ProfilingRoutes() {}

  static List<ApiRoute> routes() {
    return List.of(
        ApiRoute.of(
                "GET",
                "/debug/pprof/profile",
                "Record a CPU profile of Java code in pprof format.",
                request ->
                    cpuProfile(Duration.ofSeconds(request.number("seconds", 1, MAX_SECONDS, 30))))
            .produces(HttpBodyType.other(MEDIA_TYPE))
            .withQuery("seconds", "Sampling time in seconds, 1 to 300 (default: 30)."),
        ApiRoute.of(
                "GET",
                "/debug/pprof/heap",
                "Get a heap profile in pprof format; triggers a full garbage collection.",
                _ -> heapProfile())
            .produces(HttpBodyType.other(MEDIA_TYPE)));
  }

  private static ApiResponse cpuProfile(Duration duration) throws IOException {
    var profile = new PprofWriter("samples", "count", "cpu", "nanoseconds");
    record(
        EXECUTION_SAMPLE_EVENT,
        PERIOD.toMillis() + " ms",
        duration,
        event -> {
          var stack = event.getStackTrace();
          if (stack != null) {
            profile.add(
                stack.getFrames().stream().map(ProfilingRoutes::frame).toList(),
                1,
                PERIOD.toNanos());
          }
        });
    return ApiResponse.of(200, MEDIA_TYPE, profile.gzipped(duration));
  }

  /// The recorder leaves out classes with less than half a percent of the heap.
  private static ApiResponse heapProfile() throws IOException {
    var profile = new PprofWriter("inuse_objects", "count", "inuse_space", "bytes");
    record(
        OBJECT_COUNT_EVENT,
        "endChunk",
        Duration.ZERO,
        event ->
            profile.add(
                List.of(new PprofWriter.Frame(event.getClass("objectClass").getName(), 0)),
                event.getLong("count"),
                event.getLong("totalSize")));
    return ApiResponse.of(200, MEDIA_TYPE, profile.gzipped(Duration.ZERO));
  }

  private static PprofWriter.Frame frame(RecordedFrame frame) {
    var method = frame.getMethod();
    return new PprofWriter.Frame(
        method.getType().getName() + "." + method.getName(), Math.max(0, frame.getLineNumber()));
  }

  private static void record(
      String kind, String period, Duration duration, Consumer<RecordedEvent> reader)
      throws IOException {
    if (!RECORDING_PERMIT.tryAcquire()) {
      throw new ClusterException(
          ClusterException.Code.BUSY, "another profile is being recorded; try again later");
    }
    try (var recording = new RecordingStream()) {
      recording.enable(kind).with("period", period);
      recording.onEvent(kind, reader);
      recording.startAsync();
      if (duration.isPositive()) {
        recording.awaitTermination(duration);
      }
      recording.stop(); // returns when all events have been read
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the profile was interrupted");
    } finally {
      RECORDING_PERMIT.release();
    }
  }
}
