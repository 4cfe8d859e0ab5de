package io.lumeo.http;

import io.lumeo.common.json.Json;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/// Streams the progress of a long operation as JSON lines: periodic `{"done":…,"total":…}` lines,
/// then the `result` or the `problem`.
///
/// The response starts with the first line, so an earlier failure gets a normal error response. If
/// the client disconnects, the operation is canceled.
public final class JsonProgressStream implements ProgressListener {

  public static final String MEDIA_TYPE = "application/x-ndjson";

  private static final long MIN_INTERVAL_NANOS = Duration.ofMillis(100).toNanos();
  private static final Logger LOG = System.getLogger(JsonProgressStream.class.getName());

  private final OutputStream out;
  private boolean isStarted;
  private long lastNanos;
  private boolean disconnected;

  /// @param out the response body, which starts the response at its first write
  JsonProgressStream(OutputStream out) {
    this.out = out;
  }

  /// A line of progress.
  private record Line(long done, long total) {}

  @Override
  public synchronized boolean update(long done, long total) {
    long now = System.nanoTime();
    if (!isStarted || now - lastNanos >= MIN_INTERVAL_NANOS) {
      lastNanos = now;
      writeLine(Json.writeString(new Line(done, total)));
    }
    return !disconnected;
  }

  /// Returns whether the response has started.
  synchronized boolean isStarted() {
    return isStarted;
  }

  /// Writes the final line and closes the stream.
  synchronized void end(ApiResponse response) {
    var body =
        response.content() instanceof ApiResponse.BufferedBody(var bytes) && bytes.length > 0
            ? new String(bytes, StandardCharsets.UTF_8)
            : "null";
    writeLine("{\"%s\":%s}".formatted(response.status() < 400 ? "result" : "problem", body));
    write(OutputStream::close);
  }

  private void writeLine(String text) {
    write(stream -> {
      stream.write((text + "\n").getBytes(StandardCharsets.UTF_8));
      stream.flush();
    });
  }

  private interface StreamAction {
    void writeTo(OutputStream stream) throws IOException;
  }

  private void write(StreamAction action) {
    if (disconnected) {
      return;
    }
    try {
      isStarted = true;
      action.writeTo(out);
    } catch (IOException e) {
      LOG.log(Level.DEBUG, "the client disconnected from the progress stream", e);
      disconnected = true;
    }
  }
}
