package io.lumeo.cli.storage;

import io.lumeo.cli.Entry;
import io.lumeo.storage.Address;
import io.lumeo.storage.Change;
import io.lumeo.storage.NameResolver;
import io.lumeo.storage.Pool;
import io.lumeo.storage.SnapshotSelector;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Usage;
import io.lumeo.storage.Volume;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The commands that every kind of storage shares.

public final class StorageCommands {
  static final String VOLUME = "The volume: [SYSTEM:][POOL/]NAME.";
  static final String SNAPSHOT =
      "The snapshot: [SYSTEM:][POOL/]VOLUME@NAME, or its name alone. NAME may be a time: 'latest', 'yesterday', 2026-12-24.";

  private StorageCommands() {}

  /// Their entries.
  public static List<Entry> entries(StorageSession session) {
    var clone = "Makes a writable volume that begins as what a snapshot or volume holds now.";
    return List.of(
        new Entry("pool", "Make, watch, grow and check pools.", () -> new PoolCommands(session)),
        new Entry(
            "volume",
            "Make, list, resize, export and delete volumes.",
            () -> new VolumeCommands(session)),
        new Entry("volume clone", clone, () -> new CloneCommand(session)),
        new Entry(
            "snapshot",
            "Take, roll back to and delete snapshots.",
            () -> new SnapshotCommands(session)),
        new Entry("clone", clone, () -> new CloneCommand(session)),
        new Entry(
            "trash", "See, restore and purge what was deleted.", () -> new TrashCommands(session)),
        new Entry(
            "host",
            "Show all that one system has, and how it is.",
            () -> new HostCommands(session)),
        new Entry(
            "plan",
            "Finish or take back what was begun and not ended.",
            () -> new PlanCommands(session)));
  }

  /// The pool of that name; without a name, the only one that `wanted` accepts.
  ///
  /// @throws StorageFailure.Refused if there are several
  public static Pool pool(NameResolver names, String name, Predicate<Pool> wanted)
      throws StorageFailure {
    if (!name.isEmpty()) {
      return names.pool(name);
    }
    var pools = names.inventory().pools().stream().filter(wanted).toList();
    if (pools.size() == 1) {
      return pools.getFirst();
    }
    var system = names.systemName();
    if (pools.isEmpty()) {
      throw new StorageFailure.NotFound(
          "there is no such pool on %s; make one with 'lumeo up', or name its folder with --dir"
              .formatted(system));
    }
    throw new StorageFailure.Refused(
        "%s has several pools; name one of: %s"
            .formatted(
                system,
                pools.stream()
                    .map(pool -> names.address(pool).quoted())
                    .collect(Collectors.joining(", "))));
  }

  /// How full something is, as a table shows it: `81.3`.
  static @Nullable String percent(@Nullable Usage usage) {
    return usage == null ? null : String.format(Locale.ROOT, "%.1f", 100 * usage.ratio());
  }

  /// Refuses to harm a snapshot that was found by a time, unless a question will show which it is.
  /// Snapshots are often named after days, and a script that runs twice must not hit another one.
  static void requireShown(NameResolver names, Address address, Volume found, boolean asks)
      throws StorageFailure {
    int at = address.path().lastIndexOf('@');
    var word = address.path().substring(at + 1);
    if (!asks && at >= 0 && SnapshotSelector.isTime(word) && !word.equals(found.name())) {
      throw new StorageFailure.NotFound(
          "no snapshot is called %s, and none is changed by its time without a question; if you mean %s, write that"
              .formatted(address.quoted(), names.address(found).quoted()));
    }
  }

  /// The renaming of a volume or snapshot.
  static Request renaming(Volume volume, String newName) {
    return Request.of(new Change.Rename(volume.uuid(), newName))
        .saying(
            "%s '%s' is called '%s' now"
                .formatted(volume.isSnapshot() ? "snapshot" : "volume", volume.name(), newName));
  }
}
