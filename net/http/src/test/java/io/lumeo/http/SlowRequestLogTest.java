package io.lumeo.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class SlowRequestLogTest {

  @Test
  void theLastHundredSlowRequestsAreKept() {
    var slow = new SlowRequestLog(Duration.ofHours(1), 100);
    for (int i = 0; i <= 100; i++) {
      slow.record(
          HttpServerRequest::newId,
          "GET",
          "/" + i,
          System.nanoTime() - Duration.ofHours(1).toNanos());
    }
    slow.record(HttpServerRequest::newId, "GET", "/fast", System.nanoTime());

    assertThat(slow.list())
        .extracting(SlowRequestLog.SlowRequest::path)
        .hasSize(100)
        .startsWith("/100")
        .endsWith("/1");
  }
}
