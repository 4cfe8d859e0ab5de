package io.lumeo.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.TestTimeouts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class AsyncLogWriterTest {
  private final List<String> written = Collections.synchronizedList(new ArrayList<>());
  private final CompletableFuture<Boolean> stalled = new CompletableFuture<>();
  private final CompletableFuture<Boolean> disk = new CompletableFuture<>();

  @Test
  void stalledDiskBlocksNoCallerAndTheLastRecordsSurvive() {
    try (var writer = writer(TestTimeouts.HANG)) {
      writer.write("first");
      stalled.join();
      for (int i = 0; i <= AsyncLogWriter.MAX_QUEUED_RECORDS; i++) {
        writer.write("record " + i);
      }
      writer.write("fatal");
      disk.complete(true);
    }
    assertThat(written).startsWith("first", "2 dropped, record 2").endsWith("fatal");
  }

  @Test
  void stalledDiskDoesNotPreventAnExit() {
    try (var writer = writer(Duration.ZERO)) {
      Thread.currentThread().interrupt();
      writer.write("fatal");
    }
    assertThat(Thread.interrupted()).isTrue();
    assertThat(written).isEmpty();
    disk.complete(true);
  }

  private AsyncLogWriter writer(Duration closeTimeout) {
    return new AsyncLogWriter(
        record -> {
          stalled.complete(true);
          disk.join();
          written.add(record);
        },
        count -> count + " dropped, ",
        closeTimeout);
  }
}
