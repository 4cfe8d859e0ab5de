package io.lumeo.rest;

import io.lumeo.block.StorageException;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.RequestContext;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.text.ParseException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import jdk.jfr.Configuration;
import jdk.jfr.FlightRecorder;
import jdk.jfr.FlightRecorderListener;
import jdk.jfr.Recording;
import jdk.jfr.RecordingState;
import jdk.jfr.consumer.RecordingFile;

/// Serves JDK Flight Recorder recordings of this process, one at a time.
final class FlightRecordingHandler {
  static final String MEDIA_TYPE = "application/octet-stream";

  private static final int DEFAULT_SECONDS = 30;
  private static final int MAX_SECONDS = 300;

  /// Events that hold environments, command lines, properties or the messages of exceptions.
  /// Secrets are in all of these, and recordings are handed to others.
  private static final Set<String> CONFIDENTIAL =
      Set.of(
          "jdk.InitialEnvironmentVariable",
          "jdk.InitialSecurityProperty",
          "jdk.InitialSystemProperty",
          "jdk.JVMInformation",
          "jdk.JavaAgent",
          "jdk.JavaErrorThrow",
          "jdk.JavaExceptionThrow",
          "jdk.NativeAgent",
          "jdk.ProcessStart",
          "jdk.SecurityPropertyModification",
          "jdk.StringFlag",
          "jdk.StringFlagChanged",
          "jdk.SystemProcess");

  /// A recording is sent from memory; a larger one loses its oldest events.
  private static final long MAX_BYTES = 16 << 20;

  private final Semaphore permit = new Semaphore(1);

  /// Records for the requested duration, then sends the recording.
  ApiResponse handle(RequestContext call) throws IOException {
    var duration = Duration.ofSeconds(call.count("seconds", MAX_SECONDS).orElse(DEFAULT_SECONDS));
    if (!permit.tryAcquire()) {
      throw new StorageException.Busy("a recording is already in progress; wait for it to finish");
    }
    try {
      return ApiResponse.of(200, MEDIA_TYPE, record(duration))
          .withHeader("Content-Disposition", "attachment; filename=\"lumeo.jfr\"");
    } finally {
      permit.release();
    }
  }

  private static byte[] record(Duration duration) throws IOException {
    var file = Files.createTempFile("lumeo", ".jfr");
    var stopped = new CountDownLatch(1);
    try (var recording = new Recording(Configuration.getConfiguration("default"))) {
      FlightRecorder.addListener(
          new FlightRecorderListener() {
            @Override
            public void recordingStateChanged(Recording changed) {
              if (changed.equals(recording) && changed.getState() == RecordingState.STOPPED) {
                stopped.countDown();
                FlightRecorder.removeListener(this);
              }
            }
          });
      CONFIDENTIAL.forEach(recording::disable);
      recording.setMaxSize(MAX_BYTES);
      recording.setDuration(duration);
      recording.start();
      stopped.await();
      recording.dump(file);
      return redact(file);
    } catch (ParseException e) {
      throw new IOException("cannot read the JDK's flight recorder settings", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the recording was interrupted");
    } finally {
      Files.delete(file);
    }
  }

  /// A recording also gets the events that any other recording of the process has enabled.
  private static byte[] redact(Path file) throws IOException {
    var clean = Files.createTempFile("lumeo", ".jfr");
    try (var events = new RecordingFile(file)) {
      events.write(clean, event -> !CONFIDENTIAL.contains(event.getEventType().getName()));
      return Files.readAllBytes(clean);
    } finally {
      Files.delete(clean);
    }
  }
}
