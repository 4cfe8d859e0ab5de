package io.lumeo.block;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

class RangeLockTest {
  private final RangeLock lock = new RangeLock();
  private final List<String> granted = new CopyOnWriteArrayList<>();

  @Test
  void onlyOverlappingRangesWaitAndTheyKeepTheirOrder() throws InterruptedException {
    Thread wide;
    Thread behindWide;
    try (var _ = lock.lock(0, 10)) {
      request("adjacent", 10, 20);
      wide = request("wide", 9, 30);
      behindWide = request("behind wide", 29, 31);
      request("apart", 31, 40);
      assertThat(granted).containsExactly("adjacent", "apart");
    }
    wide.join();
    behindWide.join();
    assertThat(granted).containsExactly("adjacent", "apart", "wide", "behind wide");
  }

  /// Returns when the request has finished or is waiting.
  private Thread request(String name, long start, long end) {
    var thread =
        Thread.ofPlatform()
            .start(() -> {
              try (var _ = lock.lock(start, end)) {
                granted.add(name);
              }
            });
    while (thread.isAlive() && thread.getState() != Thread.State.WAITING) {
      Thread.yield();
    }
    return thread;
  }
}
