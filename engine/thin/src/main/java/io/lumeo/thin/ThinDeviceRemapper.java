package io.lumeo.thin;

import io.lumeo.thin.DataBlockAllocator.Reservation;
import io.lumeo.thin.ThinDevice.BlockFiller;
import io.lumeo.thin.ThinDevice.Replacement;
import io.lumeo.thin.ThinDevice.ReplacementFiller;
import io.lumeo.thin.metadata.BlockMapping;
import io.lumeo.thin.metadata.ThinDeviceState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// Maps blocks of a [ThinDevice] to new data blocks, which the caller fills. The caller holds their
/// stripes exclusively.
final class ThinDeviceRemapper {
  private final ThinPool pool;
  private final ThinDeviceState state;
  private final ThinDevice device;

  ThinDeviceRemapper(ThinPool pool, ThinDeviceState state, ThinDevice device) {
    this.pool = pool;
    this.state = state;
    this.device = device;
  }

  /// See [ThinDevice#relocate].
  boolean relocate(long virtualBlock, int maxOffers, BlockFiller filler) throws IOException {
    long mapping = device.requireMetadata().lookup(state, virtualBlock);
    if (!isExclusive(virtualBlock, mapping)) {
      return false;
    }
    for (int offers = 0; offers < maxOffers; offers++) {
      var reserved = pool.allocator.reserve(state, virtualBlock, List.of(false));
      int mapped = 0;
      try {
        if (reserved.isEmpty()) {
          return false;
        }
        if (filler.fill(reserved.getFirst().dataBlock())) {
          mapped = map(virtualBlock, mapping, reserved.getFirst()) ? 1 : 0;
          return mapped == 1;
        }
      } finally {
        cancel(reserved, mapped);
      }
    }
    return false;
  }

  /// See [ThinDevice#replace].
  List<Replacement> replace(long firstBlock, int blocks, ReplacementFiller filler)
      throws IOException {
    var mappings = new long[blocks];
    for (int i = 0; i < blocks; i++) {
      mappings[i] = device.requireMetadata().lookup(state, firstBlock + i);
    }
    var holes = Arrays.stream(mappings).mapToObj(it -> it == BlockMapping.HOLE).toList();
    var reserved = pool.allocator.reserve(state, firstBlock, holes);
    int mapped = 0;
    try {
      var offer = new ArrayList<Replacement>();
      for (int i = 0; i < reserved.size(); i++) {
        long old =
            isExclusive(firstBlock + i, mappings[i])
                ? BlockMapping.dataBlock(mappings[i])
                : Replacement.NONE;
        offer.add(new Replacement(reserved.get(i).dataBlock(), old));
      }
      if (offer.size() == blocks && filler.fill(offer)) {
        while (mapped < blocks
            && map(firstBlock + mapped, mappings[mapped], reserved.get(mapped))) {
          mapped++;
        }
      }
      return offer.subList(0, mapped);
    } finally {
      cancel(reserved, mapped);
    }
  }

  private boolean isExclusive(long virtualBlock, long mapping) throws IOException {
    return mapping != BlockMapping.HOLE
        && !device.requireMetadata().isShared(state, virtualBlock, mapping);
  }

  /// Returns false if the metadata is full.
  private boolean map(long virtualBlock, long mapping, Reservation reservation) throws IOException {
    pool.markDataDirty(state);
    return mapping == BlockMapping.HOLE
        ? pool.updates.provision(virtualBlock, reservation)
        : pool.updates.unshare(virtualBlock, reservation, BlockMapping.dataBlock(mapping));
  }

  private void cancel(List<Reservation> reserved, int mapped) {
    reserved.subList(mapped, reserved.size()).forEach(pool.allocator::cancel);
  }
}
