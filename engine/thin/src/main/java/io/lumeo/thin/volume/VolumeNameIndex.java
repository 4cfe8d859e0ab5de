package io.lumeo.thin.volume;

import io.lumeo.block.StorageException;
import io.lumeo.problem.RemedyAction;
import io.lumeo.thin.ThinId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// A two-way index of volume names and thin ids that also allocates ids. Every device has a name,
/// except those being deleted. Not thread-safe: callers hold the lock of [VolumeRegistry].
final class VolumeNameIndex {
  private final Map<String, ThinId> ids = new HashMap<>();
  private final Map<ThinId, String> names = new HashMap<>();
  private final Set<ThinId> unlinked = new HashSet<>();
  private int nextId;

  void bind(String name, ThinId id) {
    ids.put(name, id);
    names.put(id, name);
  }

  /// Removes the name but keeps the id in use.
  void unlink(ThinId id) {
    unbind(id);
    unlinked.add(id);
  }

  /// Returns whether the id is in use without a name.
  boolean isUnlinked(ThinId id) {
    return unlinked.contains(id);
  }

  void unbind(ThinId id) {
    unlinked.remove(id);
    var name = names.remove(id);
    if (name != null) {
      ids.remove(name);
    }
  }

  boolean contains(String name) {
    return ids.containsKey(name);
  }

  boolean contains(ThinId id) {
    return names.containsKey(id);
  }

  ThinId id(String name) throws StorageException {
    var id = ids.get(name);
    if (id == null) {
      throw new StorageException.NotFound(
          "volume or snapshot '%s' does not exist".formatted(VolumeValidator.printable(name)),
          RemedyAction.LIST_VOLUMES.of().withInstruction("run '{command}' to list volumes"));
    }
    return id;
  }

  @Nullable String name(ThinId id) {
    return names.get(id);
  }

  /// All ids, ascending.
  List<ThinId> ids() {
    var all = new ArrayList<>(names.keySet());
    all.sort(null);
    return all;
  }

  /// Records that an id is or was in use.
  void markUsed(ThinId id) {
    nextId = Math.max(nextId, id.value() + 1);
  }

  /// Allocates never-used ids or, once those are exhausted, the lowest free ones.
  List<ThinId> allocateIds(int count) throws StorageException {
    var free = new ArrayList<ThinId>(count);
    while (free.size() < count && nextId <= ThinId.MAX) {
      free.add(new ThinId(nextId++));
    }
    for (int value = 0; free.size() < count && value <= ThinId.MAX; value++) {
      var id = new ThinId(value);
      if (!names.containsKey(id) && !unlinked.contains(id) && !free.contains(id)) {
        free.add(id);
      }
    }
    if (free.size() < count) {
      throw new StorageException.OutOfSpace(
          "the pool has %d devices and no ids for %d more; delete some volumes or snapshots"
              .formatted(names.size(), count));
    }
    return free;
  }
}
