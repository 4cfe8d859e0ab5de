package io.lumeo.server.generation;

import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.DurableFiles;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.thin.volume.PoolFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/// Keeps the [ServedGeneration] of one pool at one path in a directory. Other users may share the
/// directory, so the file's name has a random end, which they cannot take first.
///
/// @param name the beginning of that name
record ServedGenerationStore(Path directory, String name) {
  private static final String PREFIX = "lumeo-pool.";

  static ServedGenerationStore of(Path directory, UUID pool, PoolFiles files) {
    var key = pool + " " + files.metadata().toAbsolutePath().normalize();
    return new ServedGenerationStore(
        directory, PREFIX + UUID.nameUUIDFromBytes(key.getBytes(StandardCharsets.UTF_8)));
  }

  /// Deletes the records that killed servers have left before the last reboot, for any pool.
  static void deleteObsolete(Path directory) throws IOException {
    for (var file : new ServedGenerationStore(directory, PREFIX + "*").files()) {
      if (read(file).isObsolete()) {
        Files.deleteIfExists(file);
      }
    }
  }

  /// The files with a record. There are two if both root and this user have served the pool.
  List<Path> files() throws IOException {
    var found = new ArrayList<Path>();
    try (var files = Files.newDirectoryStream(directory, name + ".*.json")) {
      for (var file : files) {
        if (TrustedDirectory.isOwnedByCallerOrRoot(file, LinkOption.NOFOLLOW_LINKS)
            && Files.isWritable(file)) {
          found.add(file);
        }
      }
    } catch (NoSuchFileException _) {
      // Nothing has been recorded yet.
    }
    return found;
  }

  static ServedGeneration read(Path file) throws IOException {
    return JsonRecordMapper.fromStoredTree(
        Json.read(file.toString(), Files.readAllBytes(file)), ServedGeneration.class);
  }

  /// Stores a record atomically and durably.
  void write(ServedGeneration served) throws IOException {
    var files = files();
    if (files.isEmpty()) {
      Files.createDirectories(
          directory,
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
      files = List.of(directory.resolve(name + "." + UUID.randomUUID() + ".json"));
    }
    var content = Json.write(served);
    for (var file : files) {
      DurableFiles.replace(file, TrustedDirectory.PRIVATE, out -> out.write(content));
    }
  }

  void delete() throws IOException {
    for (var file : files()) {
      Files.deleteIfExists(file);
    }
  }
}
