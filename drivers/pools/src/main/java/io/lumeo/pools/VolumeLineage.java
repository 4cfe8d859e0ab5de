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
/// @param hasExternalRoot whether the oldest ancestor was created outside Lumeo
record VolumeLineage(Set<Ancestor> ancestors, boolean hasExternalRoot) {
  /// @param deleted whether it was deleted, and only its name is known
  record Ancestor(String name, boolean deleted) {}

  static VolumeLineage of(PoolState state, ThinVolume volume) {
    var line = new HashSet<Ancestor>();
    var at = volume;
    while (line.add(new Ancestor(at.name(), false)) && at.origin() != null) {
      var parent = state.parent(at);
      if (parent.isEmpty()) {
        line.add(new Ancestor(at.origin(), true));
        return new VolumeLineage(line, false);
      }
      at = parent.get();
    }
    return new VolumeLineage(line, at.origin() == null && at.createdAt() == null);
  }

  /// Whether the two may have an ancestor in common.
  boolean mayShareAncestor(VolumeLineage other) {
    return hasExternalRoot
        || other.hasExternalRoot
        || !Collections.disjoint(ancestors, other.ancestors);
  }
}
