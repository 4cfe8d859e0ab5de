package io.lumeo.service.vm;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.service.ServiceFixture;
import io.lumeo.storage.ForwardingStorageSystem;
import io.lumeo.storage.Inventory;
import org.junit.jupiter.api.Test;

class DiskImageServiceTest extends ServiceFixture {
  @Test
  void temporarySnapshotIsKnownEvenIfTheSystemCannotBeListedAfterward() throws Exception {
    var system = context.open("a").host().system();
    var unlistable =
        new ForwardingStorageSystem(system) {
          @Override
          public Inventory basicInventory() throws StorageException {
            throw new StorageException.Unavailable("no answer");
          }
        };
    var before = names("a");

    var snapshot =
        new DiskImageService(context)
            .createSnapshot(
                (_, change) -> system.apply(system.plan(change), ProgressMonitor.none()),
                unlistable,
                before.inventory(),
                before.volume("db").uuid(),
                "export-1");

    assertThat(names("a").inventory().volume(snapshot).orElseThrow().name()).isEqualTo("export-1");
  }
}
