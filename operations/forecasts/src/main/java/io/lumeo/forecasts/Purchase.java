package io.lumeo.forecasts;

import java.time.Instant;
import java.util.List;

/// The capacity that a group needs at a future date (P90), and how much of it has to be bought.
///
/// @param haveBytes how large it is
/// @param neededBytes how large it must be: all that fills in it has its use at P90, with the
///   headroom on top, and nothing is made smaller
/// @param missingBytes what has to be bought; 0 when what there is suffices
/// @param unknown how many of the things have too little data: they count as full as they are now
public record Purchase(double haveBytes, double neededBytes, double missingBytes, int unknown) {

  /// One thing that fills in the group: a thin pool, a volume with a file system.
  ///
  /// @param outlook of its use
  /// @param sizeBytes what it takes of the group now
  /// @param usedBytes how much of that is used now
  public record Item(Outlook outlook, double sizeBytes, double usedBytes) {}

  /// What one group needs.
  ///
  /// @param haveBytes how large it is
  /// @param allocatedBytes what is given out of it, to the items and to all else
  /// @param headroom the share of each item that is to stay free, 0 to less than 1
  public static Purchase until(
      Instant day, double haveBytes, double allocatedBytes, List<Item> items, double headroom) {
    if (headroom < 0 || headroom >= 1) {
      throw new IllegalArgumentException("a headroom of %s is not a share".formatted(headroom));
    }
    var needed = allocatedBytes;
    var unknown = 0;
    for (var item : items) {
      var used = item.usedBytes();
      switch (item.outlook()) {
        case Forecast forecast -> used = forecast.at(day).high();
        case Outlook.TooLittleData none -> unknown++;
      }
      needed += Math.max(0, used / (1 - headroom) - item.sizeBytes());
    }
    return new Purchase(haveBytes, needed, Math.max(0, needed - haveBytes), unknown);
  }

  /// What several need together. Free space of one does not help another, so what is missing adds
  /// up.
  public static Purchase sum(List<Purchase> purchases) {
    return new Purchase(
        purchases.stream().mapToDouble(Purchase::haveBytes).sum(),
        purchases.stream().mapToDouble(Purchase::neededBytes).sum(),
        purchases.stream().mapToDouble(Purchase::missingBytes).sum(),
        purchases.stream().mapToInt(Purchase::unknown).sum());
  }
}
