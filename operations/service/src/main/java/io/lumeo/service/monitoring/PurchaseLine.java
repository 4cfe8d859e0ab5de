package io.lumeo.service.monitoring;

import io.lumeo.forecasts.Purchase;

/// How large a group must become, as `lumeo forecast --months` prints it. The last of several lines
/// is for all of them: host and group are empty there.
///
/// @param missingBytes what has to be bought; free space of one group helps no other
/// @param unknown how much in it has too little history, and counts as full as it is now
public record PurchaseLine(
    String host, String group, long haveBytes, long neededBytes, long missingBytes, int unknown) {

  static PurchaseLine of(String host, String group, Purchase purchase) {
    return new PurchaseLine(
        host,
        group,
        Math.round(purchase.haveBytes()),
        Math.round(purchase.neededBytes()),
        Math.round(purchase.missingBytes()),
        purchase.unknown());
  }
}
