package io.lumeo.reports;

import java.util.List;

/// The future capacity that a volume group needs, at P90.
///
/// @param host empty for the total
/// @param group the volume group's name; empty for the total
/// @param needs the requirements, nearest first
/// @param unknown the number of items with too little history; their current usage is assumed
public record CapacityPlan(
    String host, String group, double haveBytes, List<Need> needs, int unknown) {

  public CapacityPlan {
    needs = List.copyOf(needs);
  }

  /// The requirement after a number of months.
  ///
  /// @param missingBytes the shortfall, or 0
  public record Need(int months, double bytes, double missingBytes) {}
}
