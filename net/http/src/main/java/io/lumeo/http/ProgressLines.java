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
public final class ProgressLines implements ProgressListener {

  public static final String MEDIA_TYPE = "application/x-ndjson";

  private static final long PAUSE_NANOS = Duration.ofMillis(100).toNanos();
  private static final Logger LOG = System.getLogger(ProgressLines.class.getName());

  private final OutputStream out;
  private boolean isBegun;
  private long lastNanos;
  private boolean gone;

  /// @param out the response body, which starts the response at its first write
  ProgressLines(OutputStream out) {
    this.out = out;
  }

  /// A line of progress.
  private record Line(long done, long total) {}

  @Override
  public synchronized boolean update(long done, long total) {
    long now = System.nanoTime();
    if (!isBegun || now - lastNanos >= PAUSE_NANOS) {
      lastNanos = now;
      line(Json.writeString(new Line(done, total)));
    }
    return !gone;
  }

  /// Returns whether the response has started.
  synchronized boolean isBegun() {
    return isBegun;
  }

  /// Writes the final line and closes the stream.
  synchronized void end(Answer answer) {
    var body =
        answer.content() instanceof Answer.Whole(var bytes) && bytes.length > 0
            ? new String(bytes, StandardCharsets.UTF_8)
            : "null";
    line("{\"%s\":%s}".formatted(answer.status() < 400 ? "result" : "problem", body));
    write(OutputStream::close);
  }

  private void line(String text) {
    write(stream -> {
      stream.write((text + "\n").getBytes(StandardCharsets.UTF_8));
      stream.flush();
    });
  }

  private interface Writing {
    void to(OutputStream stream) throws IOException;
  }

  private void write(Writing writing) {
    if (gone) {
      return;
    }
    try {
      isBegun = true;
      writing.to(out);
    } catch (IOException e) {
      LOG.log(Level.DEBUG, "the client disconnected from the progress stream", e);
      gone = true;
    }
  }
}
