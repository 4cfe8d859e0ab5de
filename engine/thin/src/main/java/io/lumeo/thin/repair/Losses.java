package io.lumeo.thin.repair;

import io.lumeo.thin.DeviceDetails;
import io.lumeo.thin.ThinId;
import io.lumeo.thin.repair.RecoveryReport.Loss;
import io.lumeo.thin.volume.Catalog;
import io.lumeo.thin.volume.VolumeRegistry;
import io.lumeo.thin.volume.VolumeRules;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/// Collects the data lost in a metadata recovery, and reports it by volume name and byte range.
final class Losses {
  private final Catalog catalog;
  private final long dataBlockBytes;
  private final SortedMap<ThinId, List<Range>> ranges = new TreeMap<>();

  /// The virtual blocks `[begin, end)`.
  private record Range(Loss.Kind kind, long begin, long end) {}

  Losses(Catalog catalog, long dataBlockBytes) {
    this.catalog = catalog;
    this.dataBlockBytes = dataBlockBytes;
  }

  /// Records that the virtual blocks `[begin, end)` lost their mappings. Call in ascending order.
  void unmapped(ThinId id, long begin, long end) {
    var lost = ranges.computeIfAbsent(id, _ -> new ArrayList<>());
    boolean continues = !lost.isEmpty() && lost.getLast().end() == begin;
    long from = continues ? lost.removeLast().begin() : begin;
    lost.add(new Range(Loss.Kind.UNMAPPED, from, end));
  }

  /// Records that a device's mapping count is wrong, unless a lost range already explains it.
  void miscounted(ThinId id) {
    ranges.putIfAbsent(id, List.of(new Range(Loss.Kind.UNCERTAIN, 0, Long.MAX_VALUE)));
  }

  void gone(ThinId id) {
    ranges.put(id, List.of(new Range(Loss.Kind.GONE, 0, Long.MAX_VALUE)));
  }

  /// Records every catalog volume that is not in `devices` as lost.
  void goneExcept(Map<ThinId, DeviceDetails> devices) {
    for (var entry : catalog.entries()) {
      if (!VolumeRegistry.isSame(entry, devices.get(entry.volume().id()))) {
        gone(entry.volume().id());
      }
    }
  }

  /// Returns the losses, excluding devices that were being deleted.
  List<Loss> list() {
    return ranges.entrySet().stream()
        .filter(device -> !catalog.isBeingDeleted(device.getKey()))
        .flatMap(device -> device.getValue().stream().map(range -> loss(device.getKey(), range)))
        .toList();
  }

  private Loss loss(ThinId id, Range range) {
    var entry = catalog.entry(id);
    long sizeBytes = entry == null ? Long.MAX_VALUE : entry.volume().sizeBytes();
    long begin = offsetBytes(range.begin(), sizeBytes);
    long end = offsetBytes(range.end(), sizeBytes);
    var name = entry == null ? VolumeRules.unnamed(id) : entry.volume().name();
    return new Loss(
        name, id.value(), range.kind(), begin, end == Long.MAX_VALUE ? null : end - begin);
  }

  private long offsetBytes(long virtualBlock, long sizeBytes) {
    return virtualBlock > sizeBytes / dataBlockBytes ? sizeBytes : virtualBlock * dataBlockBytes;
  }
}
