package io.lumeo.nbd.server;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ByteBudgetTest {
  @Test
  void whatIsNotThereIsNotTakenAndNothingAlwaysIs() {
    var budget = new ByteBudget(10);
    assertThat(budget.tryTake(6)).isTrue();
    assertThat(budget.tryTake(5)).isFalse();
    assertThat(budget.tryTake(4)).isTrue();
    assertThat(budget.taken()).isEqualTo(10);
    assertThat(budget.tryTake(0)).isTrue();
    budget.give(6);
    assertThat(budget.has(6)).isTrue();
    assertThat(budget.has(7)).isFalse();
  }
}
