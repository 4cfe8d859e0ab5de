package io.lumeo.reports;

import java.util.List;

/// The future capacity that a group needs, at P90.
///
/// @param host empty for all of them together
/// @param group its name; empty for all of them
/// @param needs by how far they are ahead, the nearest first
/// @param unknown how much in it has too little history, and counts as full as it is now
public record CapacityPlan(
    String host, String group, double haveBytes, List<Need> needs, int unknown) {

  public CapacityPlan {
    needs = List.copyOf(needs);
  }

  /// What is needed then.
  ///
  /// @param missingBytes what has to be bought until then, 0 for nothing
  public record Need(int months, double bytes, double missingBytes) {}
}
