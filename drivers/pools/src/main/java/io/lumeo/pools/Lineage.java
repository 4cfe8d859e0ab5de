package io.lumeo.pools;

import io.lumeo.thin.volume.ThinVolume;
import java.util.Collections;
import java.util.HashSet;
import java.util.Set;

/// A volume and its known ancestors, derived from the origins in the catalog.
///
/// Devices created by the kernel or LVM have no recorded origin, so they and their descendants are
/// treated as possibly related to any volume.
///
/// @param endsOutside whether the oldest ancestor was created outside Lumeo
record Lineage(Set<Ancestor> ancestors, boolean endsOutside) {
  /// @param gone whether it was deleted, and only its name is known
  record Ancestor(String name, boolean gone) {}

  static Lineage of(PoolState state, ThinVolume volume) {
    var line = new HashSet<Ancestor>();
    var at = volume;
    while (line.add(new Ancestor(at.name(), false)) && at.origin() != null) {
      var parent = state.parent(at);
      if (parent.isEmpty()) {
        line.add(new Ancestor(at.origin(), true));
        return new Lineage(line, false);
      }
      at = parent.get();
    }
    return new Lineage(line, at.origin() == null && at.createdAt() == null);
  }

  /// Whether the two may have an ancestor in common.
  boolean mayMeet(Lineage other) {
    return endsOutside || other.endsOutside || !Collections.disjoint(ancestors, other.ancestors);
  }
}
