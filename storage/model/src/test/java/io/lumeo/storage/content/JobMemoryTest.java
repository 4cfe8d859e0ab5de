package io.lumeo.storage.content;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class JobMemoryTest {
  /// Gives up as soon as it is told to wait.
  private static final class Impatient implements ProgressMonitor {
    private boolean hasWaited;

    @Override
    public void report(String activity, long done, long total) {}

    @Override
    public void waiting(String reason) {
      hasWaited = true;
    }

    @Override
    public boolean isCancelled() {
      return hasWaited;
    }
  }

  @Test
  void aJobWaitsForItsTurnAndCanBeCanceled() throws Exception {
    var budget = new JobMemory.Budget(10, Duration.ofDays(1));
    try (var _ = budget.acquire(6, new Impatient())) {
      budget.acquire(4, new Impatient()).close();
      assertThatThrownBy(() -> budget.acquire(5, new Impatient()))
          .isInstanceOf(StorageException.Cancelled.class);
    }
    budget.acquire(11, new Impatient()).close();
  }

  @Test
  void nobodyWaitsForAJobThatHangs() throws Exception {
    var budget = new JobMemory.Budget(10, Duration.ZERO);
    try (var _ = budget.acquire(10, new Impatient())) {
      budget.acquire(10, new Impatient()).close();
    }
  }
}
