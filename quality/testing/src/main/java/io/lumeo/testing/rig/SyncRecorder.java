package io.lumeo.testing.rig;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;

/// Observes which files and directories this JVM syncs, through the flight recorder.
public final class SyncRecorder {
  private SyncRecorder() {}

  /// Runs an action, and returns the paths below `directory` that were synced meanwhile, in order.
  public static List<Path> during(Path directory, Runnable action) throws IOException {
    var dump = Files.createTempFile("syncs", ".jfr");
    try (var recording = new Recording()) {
      recording.enable("jdk.FileForce").withoutThreshold();
      recording.start();
      action.run();
      recording.stop();
      recording.dump(dump);
      return RecordingFile.readAllEvents(dump).stream()
          .filter(event -> event.getEventType().getName().equals("jdk.FileForce"))
          .sorted(Comparator.comparing(RecordedEvent::getStartTime))
          .map(event -> Path.of(String.valueOf(event.getString("path"))))
          .filter(path -> path.startsWith(directory))
          .toList();
    } finally {
      Files.delete(dump);
    }
  }
}
