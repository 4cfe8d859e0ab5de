package io.lumeo.server.generation;

import io.lumeo.block.holder.SerializedHolder;
import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.thin.volume.PoolFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// The record, outside a pool, of the generation that its clients have seen.
///
/// @param holders the [encoded][SerializedHolder#encode] holders of all volumes. An older copy does
///   not know those that came later
record ServedGeneration(PoolGeneration generation, FileIdentity files, List<String> holders) {
  /// Tells a pool's files from copies of them, until a reboot.
  ///
  /// @param dataInode 0 for a block device. The number of the file system is left out, because a
  ///   remount can change it
  /// @param changeNanos the change time of the [GenerationFile], which no program can preserve
  record FileIdentity(String boot, long dataInode, long changeNanos) {
    static FileIdentity of(PoolFiles files) throws IOException {
      var changed = (FileTime) Files.getAttribute(files.generations(), "unix:ctime");
      return new FileIdentity(
          currentBoot(),
          Files.isRegularFile(files.data())
              ? (Long) Files.getAttribute(files.data(), "unix:ino")
              : 0,
          changed.to(TimeUnit.NANOSECONDS));
    }

    private static String currentBoot() throws IOException {
      return Files.readAllLines(Path.of("/proc/sys/kernel/random/boot_id")).getFirst();
    }
  }

  /// Returns whether a pool has all writes that were completed in this generation.
  ///
  /// @param sessions the content of its [GenerationFile]
  boolean isContainedIn(PoolFiles pool, List<PoolGeneration> sessions) throws IOException {
    var found =
        sessions.stream()
            .filter(it -> it.session() == generation.session())
            .findFirst()
            .orElse(null);
    if (found == null || found.number() < generation.number()) {
      return false;
    }
    if (found.isFinal()) {
      return true;
    }
    // The server was killed, and no generation counts its last writes. Only its own files are
    // known to have them.
    var now = FileIdentity.of(pool);
    boolean isRewritten =
        generation.equals(sessions.getFirst()) && now.changeNanos > files.changeNanos;
    return !now.boot.equals(files.boot) || (now.dataInode == files.dataInode && !isRewritten);
  }

  /// Returns whether no client and no server can be left of this generation.
  boolean isObsolete() throws IOException {
    return !files.boot.equals(FileIdentity.currentBoot()) && livingHolders().isEmpty();
  }

  /// The holders that this host cannot prove to be gone.
  List<VolumeHolder> livingHolders() {
    return holders.stream()
        .map(text -> SerializedHolder.decode(text).resolve())
        .filter(holder -> !holder.hasEnded(""))
        .toList();
  }
}
