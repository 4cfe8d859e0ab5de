package io.lumeo.rest.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.alerts.StatusBoard;
import io.lumeo.testing.SampleDataPool;
import java.util.List;
import org.junit.jupiter.api.Test;

class PoolViewTest {
  @Test
  void whatIsPromisedIsShownInThePoolThatWillHoldIt() {
    var views = PoolView.of(SampleDataPool.inventory(), new StatusBoard(List.of(), List.of()));

    assertThat(views).extracting(PoolView::promisedBytes).containsExactly(0L, 1500L);
  }
}
