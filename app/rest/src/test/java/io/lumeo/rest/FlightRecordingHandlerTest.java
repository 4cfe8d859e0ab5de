package io.lumeo.rest;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.http.ApiResponse;
import io.lumeo.http.CallerIdentity;
import io.lumeo.http.RequestContext;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import jdk.jfr.Configuration;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FlightRecordingHandlerTest {
  @Test
  void aRecordingHoldsNoEnvironmentAndNoCommandLine(@TempDir Path directory) throws Exception {
    var secret = UUID.randomUUID().toString();
    var neighbor = new ProcessBuilder("grep", secret).start();
    try (var other = new Recording(Configuration.getConfiguration("default"))) {
      other.start();
      var bytes = record();

      var text = new String(bytes, StandardCharsets.ISO_8859_1);
      assertThat(List.of(secret, System.getenv("PATH"))).noneMatch(text::contains);
      assertThat(RecordingFile.readAllEvents(Files.write(directory.resolve("lumeo.jfr"), bytes)))
          .extracting(event -> event.getEventType().getName())
          .contains("jdk.GCConfiguration")
          .doesNotContain("jdk.InitialSystemProperty", "jdk.JVMInformation");
    } finally {
      neighbor.destroy();
    }
  }

  private static byte[] record() throws IOException {
    var call =
        RequestContext.internal(CallerIdentity.anonymous("::1"), Map.of(), Map.of("seconds", "1"));
    return ((ApiResponse.BufferedBody) new FlightRecordingHandler().handle(call).content()).bytes();
  }
}
