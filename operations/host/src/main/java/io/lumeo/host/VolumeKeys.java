package io.lumeo.host;

import io.lumeo.block.StorageException;
import io.lumeo.filesystem.LuksHeader;
import io.lumeo.filesystem.LuksKeyRegistry;
import io.lumeo.problem.Message;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.VolumeTags;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// The keys that open an encrypted volume, snapshot or backup. They are read from its LUKS header,
/// so it does not matter which host or program has changed them.
public record VolumeKeys(LuksHeader header, Set<ByteBuffer> salts) {
  /// The part of a volume that [#parse] needs.
  public static final VolumeRange HEADER = new VolumeRange(0, LuksHeader.DESCRIPTOR_BYTES);

  /// Reads the key identities of a volume or snapshot; empty if its clients do not encrypt it, or
  /// it has no key yet.
  public static Optional<VolumeKeys> of(StorageSystem system, Volume volume)
      throws StorageException {
    if (!VolumeTags.isEncrypted(volume.tags())) {
      return Optional.empty();
    }
    try (var start = system.data().open(volume.uuid(), List.of(HEADER), false)) {
      return parse(start.read(0, LuksHeader.DESCRIPTOR_BYTES));
    }
  }

  /// Checks an encrypted volume before a client gets its raw device or address. An NBD server keeps
  /// plaintext out by itself, but the clients of other systems bypass Lumeo.
  ///
  /// @throws StorageException.Refused if it has no LUKS header with a key
  public static void requireKeyUnlessServed(StorageSystem system, Volume volume)
      throws StorageException {
    var address = volume.attributes().address();
    if (VolumeTags.isEncrypted(volume.tags())
        && address != null
        && !address.startsWith("nbd")
        && of(system, volume).isEmpty()) {
      throw new StorageException.Refused(
          "'%s' was created as encrypted, but has no key, so it would take plaintext; set one, or if it has been written, copy its data to a new volume"
              .formatted(volume.name()));
    }
  }

  /// Parses the start of a LUKS header. Empty if the bytes are not a header with a key.
  public static Optional<VolumeKeys> parse(ByteBuffer start) {
    return LuksHeader.parse(start)
        .filter(header -> header.uuid() != null)
        .map(header -> new VolumeKeys(header, LuksHeader.keySalts(start)));
  }

  /// Whether a key was replaced between the two, and not only added or removed.
  public boolean differFrom(VolumeKeys other) {
    return !salts.containsAll(other.salts) && !other.salts.containsAll(salts);
  }

  /// Names the key of a snapshot or backup, as far as this host knows it.
  public Message describe(Instant takenAt) {
    var key =
        Message.of(
            "the key that the volume had at %s, not its current key",
            takenAt.truncatedTo(ChronoUnit.SECONDS));
    try {
      var files =
          LuksKeyRegistry.SYSTEM.findAll(header).stream()
              .map(file ->
                  Files.exists(file)
                      ? Message.verbatim(file.toString())
                      : Message.of("%s, which is gone", file))
              .toList();
      return files.isEmpty()
          ? key
          : Message.of("%s (this host has used: %s)", key, Message.join(Message.of("; "), files));
    } catch (IOException _) {
      return key; // only a hint is lost
    }
  }
}
