package io.lumeo.thin.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ConcurrentIoTest {
  @Test
  void transfersBeyondTheLimitOfThreadsRunOnTheCaller() throws IOException {
    int count = 3 * ConcurrentIo.MAX_THREADS;
    var borrowed = new ArrayList<Runnable>();
    var ran = new AtomicInteger();
    var transfers =
        new ArrayList<ConcurrentIo.Transfer>(Collections.nCopies(count, ran::incrementAndGet));
    transfers.addFirst(() -> borrowed.forEach(Runnable::run)); // the caller runs it last

    ConcurrentIo.runAll(transfers, borrowed::add);

    assertThat(ran).hasValue(count);
    assertThat(borrowed).hasSizeBetween(1, ConcurrentIo.MAX_THREADS);
  }
}
