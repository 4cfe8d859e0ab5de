package io.lumeo.lvm;

import io.lumeo.block.StorageException;
import io.lumeo.lvm.transfer.DeviceChecksumReader;
import io.lumeo.lvm.transfer.ThinDeltaReader;
import io.lumeo.storage.ScrubAccess;
import io.lumeo.storage.content.DataChecksums;
import io.lumeo.storage.content.MappedRange;
import io.lumeo.storage.content.VolumeRange;
import java.util.List;
import java.util.function.Consumer;

/// Reads the mappings and checksums of LVM volumes for a scrub. Thread-safe.
final class LvmScrubAccess implements ScrubAccess {
  private final LvmDataAccess data;
  private final ThinDeltaReader thin;

  LvmScrubAccess(LvmDataAccess data, ThinDeltaReader thin) {
    this.data = data;
    this.thin = thin;
  }

  @Override
  public void mappings(String volume, VolumeRange range, Consumer<MappedRange> visitor)
      throws StorageException {
    data.withActivePool(
        volume,
        context -> {
          thin.mappings(context, volume, range, visitor);
          return true;
        });
  }

  @Override
  public List<String> checksums(String volume, List<VolumeRange> ranges, int unitBytes)
      throws StorageException {
    try (var channel = data.open(volume, ranges, false)) {
      return DeviceChecksumReader.read(channel, DataChecksums.units(ranges, unitBytes));
    }
  }
}
