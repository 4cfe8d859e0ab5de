package io.lumeo.pools;

import io.lumeo.block.StorageException;
import java.io.IOException;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The ancestry of volumes and snapshots, from the origins in the catalogue.
///
/// The format keeps no origin for a device made outside Lumeo, by the kernel or LVM. It may come
/// from anything, so it and its descendants count as related to everything: the user knows better.
public final class Lineage {
  /// One before it in line.
  ///
  /// @param gone whether it was deleted, and only its name is known
  private record Ancestor(String name, boolean gone) {}

  /// A volume, what it was made from, and so on to the first that is known.
  ///
  /// @param endsOutside whether that one was made outside Lumeo and may have come from others
  private record Line(Set<Ancestor> ancestors, boolean endsOutside) {
    boolean mayMeet(Line other) {
      return endsOutside || other.endsOutside || !Collections.disjoint(ancestors, other.ancestors);
    }
  }

  /// Finds a volume by its name.
  @FunctionalInterface
  private interface Lookup<E extends Exception> {
    @Nullable VolumeView find(String name) throws E;
  }

  private final VolumeService volumes;

  /// The lineage of the volumes of a pool.
  public Lineage(VolumeService volumes) {
    this.volumes = volumes;
  }

  /// Refuses a rollback to the snapshot of an unrelated volume: that would replace the content, not
  /// revert it.
  ///
  /// @throws StorageException.Unsupported if both lines are known and have no ancestor in common
  public void requireRelated(VolumeView volume, VolumeView snapshot) throws IOException {
    if (!line(volume, this::find).mayMeet(line(snapshot, this::find))) {
      var from = snapshot.origin() == null ? "" : "was taken of '" + snapshot.origin() + "' and ";
      throw new StorageException.Unsupported(
          "'%s' %shas nothing in common with '%s'; 'lumeo clone' makes a volume of it"
              .formatted(snapshot.name(), from, volume.name()));
    }
  }

  /// Whether two volumes of a pool that was looked at may have an ancestor in common.
  static boolean areRelated(PoolState state, VolumeView one, VolumeView other) {
    Lookup<RuntimeException> lookup = name -> state.named(name).orElse(null);
    return line(one, lookup).mayMeet(line(other, lookup));
  }

  private static <E extends Exception> Line line(VolumeView volume, Lookup<E> lookup) throws E {
    var line = new LinkedHashSet<Ancestor>();
    var at = volume;
    while (line.add(new Ancestor(at.name(), false)) && at.origin() != null) {
      var origin = lookup.find(at.origin());
      // A younger volume only has the name of an origin that is gone.
      if (origin == null || PoolState.isYounger(origin, at)) {
        line.add(new Ancestor(at.origin(), true));
        return new Line(line, false);
      }
      at = origin;
    }
    return new Line(line, at.origin() == null && at.createdAt() == null);
  }

  private @Nullable VolumeView find(String name) throws IOException {
    try {
      return volumes.get(name);
    } catch (StorageException.NotFound _) {
      return null;
    }
  }
}
