package io.lumeo.rest.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.alerts.HealthOverview;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.Pool;
import io.lumeo.storage.health.HealthStatus;
import io.lumeo.storage.health.HostShell;
import io.lumeo.storage.health.RemedyCommandTarget;
import io.lumeo.testing.RecordCopy;
import io.lumeo.testing.SampleDataPool;
import java.util.List;
import org.junit.jupiter.api.Test;

class StoragePoolViewTest {
  private static final HealthOverview STATUSES = new HealthOverview(List.of(), List.of());
  private static final RemedyCommandTarget DB1 =
      new RemedyCommandTarget(List.of("--system", "db1"), HostShell.LOCAL);

  @Test
  void theCommandInAReasonNamesItsSystem() {
    var inventory = SampleDataPool.inventory();
    var health =
        new HealthStatus(
            HealthStatus.State.FAILED,
            "it has failed",
            RemedyAction.LIST_POOLS.of().withInstruction("run '{command}'"));
    var failed = RecordCopy.of(inventory.pools().getFirst()).set(Pool::health).to(health).build();

    assertThat(StoragePoolView.of(inventory, failed, STATUSES, DB1).healthReason())
        .isEqualTo("it has failed; run '%s --system db1'", RemedyAction.LIST_POOLS.of().command());
  }

  @Test
  void provisionedSpaceCountsAgainstTheDataPool() {
    var inventory = SampleDataPool.inventory();
    var views =
        inventory.pools().stream()
            .map(pool -> StoragePoolView.of(inventory, pool, STATUSES, DB1))
            .toList();

    assertThat(views).extracting(StoragePoolView::provisionedBytes).containsExactly(0L, 1500L);
  }
}
