package io.lumeo.service.inventory;

import io.lumeo.host.VolumeKeys;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.plan.IncompleteCopyValidator;
import java.io.IOException;

/// Describes how clients on this machine connect to a volume.
public record VolumeExportService(LocalServiceContext context) {

  /// How a client or a virtual machine reaches a volume.
  ///
  /// @throws StorageException.Unavailable if none can now
  public VolumeExport export(StorageAddress address) throws IOException {
    var target = context.locator().locate(address.system());
    return context.read(
        target,
        InventoryScope.of(address.path()),
        (system, names) -> {
          var volume = IncompleteCopyValidator.check(names.volumeOrSnapshot(address.path()));
          VolumeKeys.requireKeyUnlessServed(system, volume);
          return VolumeExport.of(target, names, volume, context.selector());
        });
  }
}
