package io.lumeo.service.monitoring;

import io.lumeo.forecasts.CapacityRequirement;

/// One row of `lumeo forecast --months`: the capacity that a volume group will need. The last of
/// several rows is the total and has an empty host and group.
///
/// @param missingBytes the capacity to add; free space in one group does not offset another
/// @param unknown the number of objects with too little history, which count at their current usage
public record CapacityPlanRow(
    String host,
    String group,
    long capacityBytes,
    long neededBytes,
    long missingBytes,
    int unknown) {

  static CapacityPlanRow of(String host, String group, CapacityRequirement purchase) {
    return new CapacityPlanRow(
        host,
        group,
        Math.round(purchase.currentBytes()),
        Math.round(purchase.neededBytes()),
        Math.round(purchase.missingBytes()),
        purchase.unknown());
  }
}
