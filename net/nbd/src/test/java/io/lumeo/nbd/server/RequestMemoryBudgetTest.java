package io.lumeo.nbd.server;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RequestMemoryBudgetTest {
  @Test
  void excessIsRejectedAndZeroAlwaysSucceeds() {
    var budget = new RequestMemoryBudget(10);
    assertThat(budget.tryAcquire(6)).isTrue();
    assertThat(budget.tryAcquire(5)).isFalse();
    assertThat(budget.tryAcquire(4)).isTrue();
    assertThat(budget.usedBytes()).isEqualTo(10);
    assertThat(budget.tryAcquire(0)).isTrue();
    budget.release(6);
    assertThat(budget.tryAcquire(7)).isFalse();
    assertThat(budget.tryAcquire(6)).isTrue();
  }
}
