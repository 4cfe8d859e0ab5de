package io.lumeo.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class SlowRequestsTest {

  @Test
  void theLastHundredSlowRequestsAreKept() {
    var slow = new SlowRequests(Duration.ofHours(1), 100);
    for (int i = 0; i <= 100; i++) {
      slow.record(
          Request::newId, "GET", "/" + i, System.nanoTime() - Duration.ofHours(1).toNanos());
    }
    slow.record(Request::newId, "GET", "/fast", System.nanoTime());

    assertThat(slow.list())
        .extracting(SlowRequests.SlowRequest::path)
        .hasSize(100)
        .startsWith("/100")
        .endsWith("/1");
  }
}
