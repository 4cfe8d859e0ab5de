package io.lumeo.service;

import io.lumeo.block.StorageException;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.TimeExpression;
import io.lumeo.storage.naming.VolumeNameResolver;

/// The address of a volume or snapshot, and which of the two it may name.
public record VolumeLookup(StorageAddress address, Kind kind) {
  /// The kinds of object that an address may denote.
  public enum Kind {
    VOLUME,
    SNAPSHOT,
    ANY,
    /// A snapshot if the address has an `@`, otherwise a volume.
    BY_SYNTAX
  }

  public static VolumeLookup volume(StorageAddress address) {
    return new VolumeLookup(address, Kind.VOLUME);
  }

  public static VolumeLookup snapshot(StorageAddress address) {
    return new VolumeLookup(address, Kind.SNAPSHOT);
  }

  public static VolumeLookup any(StorageAddress address) {
    return new VolumeLookup(address, Kind.ANY);
  }

  public static VolumeLookup bySyntax(StorageAddress address) {
    return new VolumeLookup(address, Kind.BY_SYNTAX);
  }

  /// Checks an address that will be resolved on the system of the first, which may have a different
  /// object with the same name.
  ///
  /// @throws StorageException.InvalidArgument if it names another system
  public static void requireSameSystem(StorageAddress first, StorageAddress second)
      throws StorageException {
    if (!second.system().isEmpty() && !second.system().equals(first.system())) {
      throw new StorageException.InvalidArgument(
          "'%s' and '%s' name different systems; name the system in the first address"
              .formatted(first, second));
    }
  }

  public String system() {
    return address.system();
  }

  /// Finds the volume or snapshot at the address.
  ///
  /// @throws StorageException.NotFound if the inventory has nothing of this name and kind
  public Volume resolve(VolumeNameResolver names) throws StorageException {
    var path = address.path();
    return switch (kind) {
      case VOLUME -> names.volume(path);
      case SNAPSHOT -> names.snapshot(path);
      case ANY -> names.volumeOrSnapshot(path);
      case BY_SYNTAX -> path.contains("@") ? names.snapshot(path) : names.volume(path);
    };
  }

  /// Rejects changing a snapshot that was selected by time, unless a prompt will show which one it
  /// is. Snapshots are often named after dates, and a repeated script must not hit a different one.
  ///
  /// @throws StorageException if it was selected by time and there is no prompt
  public void requireExactNameOrPrompt(VolumeNameResolver names, Volume found, boolean prompts)
      throws StorageException {
    int at = address.path().lastIndexOf('@');
    var word = address.path().substring(at + 1);
    if (!prompts && at >= 0 && TimeExpression.matches(word) && !word.equals(found.name())) {
      throw new StorageException.NotFound(
          ("snapshot %s does not exist, and this command needs an exact name rather than a"
                  + " time; did you mean %s?")
              .formatted(address.quoted(), names.address(found).quoted()));
    }
  }
}
