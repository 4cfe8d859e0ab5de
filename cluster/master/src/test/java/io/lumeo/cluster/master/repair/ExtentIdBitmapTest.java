package io.lumeo.cluster.master.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.SeededTest;
import java.util.Random;
import java.util.TreeSet;

class ExtentIdBitmapTest {
  @SeededTest(seeds = 3)
  void itBehavesAsASortedSet(Random random) {
    var pids = new ExtentIdBitmap();
    var model = new TreeSet<Long>();
    for (int step = 0; step < 3000; step++) {
      // Near chunk boundaries.
      long pid = (1 + random.nextInt(3)) * 4096L + random.nextInt(20) - 10;
      if (random.nextBoolean()) {
        pids.add(pid);
        model.add(pid);
      } else {
        pids.remove(pid);
        model.remove(pid);
      }
      int limit = random.nextInt(30);

      assertThat(pids.contains(pid + 1)).isEqualTo(model.contains(pid + 1));
      assertThat(pids.after(pid, limit))
          .isEqualTo(model.tailSet(pid, false).stream().limit(limit).toList());
    }
  }
}
