package io.lumeo.forecasts;

import java.time.Instant;
import java.util.List;

/// The capacity that a volume group needs at a future date (P90), and the shortfall.
///
/// @param currentBytes the current size
/// @param neededBytes the size needed for every item's P90 usage plus headroom, without shrinking
///   any
/// @param missingBytes the shortfall, or 0
/// @param unknown the number of items with too little data; their current usage is assumed
public record CapacityRequirement(
    double currentBytes, double neededBytes, double missingBytes, int unknown) {

  /// A consumer of volume group space: a thin pool, or a volume with a file system.
  ///
  /// @param outlook its usage forecast
  /// @param sizeBytes its current allocation
  /// @param usedBytes its current usage
  public record Item(ForecastResult outlook, double sizeBytes, double usedBytes) {}

  /// Computes the requirement of one volume group.
  ///
  /// @param currentBytes its size
  /// @param allocatedBytes its total allocation, including the items
  /// @param headroom the fraction of each item to keep free, in [0, 1)
  public static CapacityRequirement until(
      Instant day, double currentBytes, double allocatedBytes, List<Item> items, double headroom) {
    if (headroom < 0 || headroom >= 1) {
      throw new IllegalArgumentException(
          "invalid headroom %s: must be at least 0 and less than 1".formatted(headroom));
    }
    var needed = allocatedBytes;
    var unknown = 0;
    for (var item : items) {
      var used = item.usedBytes();
      switch (item.outlook()) {
        case SeriesForecast forecast -> used = forecast.at(day).high();
        case ForecastResult.InsufficientData none -> unknown++;
      }
      needed += Math.max(0, used / (1 - headroom) - item.sizeBytes());
    }
    return new CapacityRequirement(
        currentBytes, needed, Math.max(0, needed - currentBytes), unknown);
  }

  /// Adds up several requirements. Free space in one volume group does not offset a shortfall in
  /// another.
  public static CapacityRequirement total(List<CapacityRequirement> purchases) {
    return new CapacityRequirement(
        purchases.stream().mapToDouble(CapacityRequirement::currentBytes).sum(),
        purchases.stream().mapToDouble(CapacityRequirement::neededBytes).sum(),
        purchases.stream().mapToDouble(CapacityRequirement::missingBytes).sum(),
        purchases.stream().mapToInt(CapacityRequirement::unknown).sum());
  }
}
