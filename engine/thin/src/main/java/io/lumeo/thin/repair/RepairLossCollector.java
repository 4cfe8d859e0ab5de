package io.lumeo.thin.repair;

import io.lumeo.thin.ThinDeviceDetails;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.repair.PoolMetadataRecoveryReport.DataLoss;
import io.lumeo.thin.volume.LostRange;
import io.lumeo.thin.volume.VolumeCatalog;
import io.lumeo.thin.volume.VolumeRegistry;
import io.lumeo.thin.volume.VolumeValidator;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/// Collects the data lost in a metadata recovery, and reports it by volume name and byte range.
final class RepairLossCollector {
  private final VolumeCatalog catalog;
  private final long dataBlockBytes;
  private final SortedMap<ThinDeviceId, List<LostBlocks>> ranges = new TreeMap<>();
  private final Map<ThinDeviceId, List<LostRange>> unmapped = new TreeMap<>();

  /// The virtual blocks `[begin, end)`.
  private record LostBlocks(DataLoss.Kind kind, long begin, long end) {}

  RepairLossCollector(VolumeCatalog catalog, long dataBlockBytes) {
    this.catalog = catalog;
    this.dataBlockBytes = dataBlockBytes;
  }

  /// Records that the virtual blocks `[begin, end)` lost their mappings. Call in ascending order.
  ///
  /// @param node the metadata block that had them
  void addUnmapped(ThinDeviceId id, long begin, long end, long node) {
    // Another repair may lose other mappings in a block with the same number.
    long source = (catalog.changeCount() << Integer.SIZE) | node;
    unmapped
        .computeIfAbsent(id, _ -> new ArrayList<>())
        .add(
            new LostRange(
                offsetBytes(begin, Long.MAX_VALUE), offsetBytes(end, Long.MAX_VALUE), source));

    var lost = ranges.computeIfAbsent(id, _ -> new ArrayList<>());
    boolean continues = !lost.isEmpty() && lost.getLast().end() == begin;
    long from = continues ? lost.removeLast().begin() : begin;
    lost.add(new LostBlocks(DataLoss.Kind.UNMAPPED, from, end));
  }

  /// Records that a device's mapping count is wrong, unless a lost range already explains it.
  void addCountMismatch(ThinDeviceId id) {
    ranges.putIfAbsent(id, List.of(new LostBlocks(DataLoss.Kind.UNCERTAIN, 0, Long.MAX_VALUE)));
  }

  void addMissing(ThinDeviceId id) {
    ranges.put(id, List.of(new LostBlocks(DataLoss.Kind.GONE, 0, Long.MAX_VALUE)));
  }

  /// Records every catalog volume that is not in `devices` as lost.
  void addMissingExcept(Map<ThinDeviceId, ThinDeviceDetails> devices) {
    for (var entry : catalog.entries()) {
      if (!VolumeRegistry.matchesDevice(entry, devices.get(entry.volume().id()))) {
        addMissing(entry.volume().id());
      }
    }
  }

  /// Returns the losses, excluding devices that were being deleted.
  List<DataLoss> list() {
    return ranges.entrySet().stream()
        .filter(device -> !catalog.isBeingDeleted(device.getKey()))
        .flatMap(device -> device.getValue().stream().map(range -> loss(device.getKey(), range)))
        .toList();
  }

  /// Stores the unmapped ranges in the catalog, so that their zeroes are not taken for data.
  void record() throws IOException {
    for (var device : unmapped.entrySet()) {
      catalog.recordLosses(device.getKey(), device.getValue());
    }
  }

  private DataLoss loss(ThinDeviceId id, LostBlocks range) {
    var entry = catalog.entry(id);
    long sizeBytes = entry == null ? Long.MAX_VALUE : entry.volume().sizeBytes();
    long begin = offsetBytes(range.begin(), sizeBytes);
    long end = offsetBytes(range.end(), sizeBytes);
    var name = entry == null ? VolumeValidator.defaultName(id) : entry.volume().name();
    return new DataLoss(
        name, id.value(), range.kind(), begin, end == Long.MAX_VALUE ? null : end - begin);
  }

  private long offsetBytes(long virtualBlock, long sizeBytes) {
    return virtualBlock > sizeBytes / dataBlockBytes ? sizeBytes : virtualBlock * dataBlockBytes;
  }
}
