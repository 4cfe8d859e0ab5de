package io.lumeo.cluster.consensus;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.consensus.workaround.RaftVoteFile;
import io.lumeo.cluster.consensus.workaround.SnapshotStagingDirectory;
import io.lumeo.cluster.network.ConsensusProvider;
import io.lumeo.common.DurableFiles;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;

/// A manifest of the files that a master's Raft directory must contain, stored next to it.
///
/// Ratis has no checksum for its term and vote, and treats a missing file as never written, so a
/// master could vote after losing its history. After a clean shutdown, the manifest has a checksum
/// for every file. While Ratis runs, and therefore after a crash, it lists only the files that are
/// never deleted.
final class RaftDirectoryManifest {
  private static final String ANY_CONTENT = "-";

  /// Holds no state, and Ratis deletes it on exit, after the manifest is written.
  private static final String LOCK = "in_use.lock";

  private static final String MEMBERS = "raft-meta.conf";
  private static final List<String> PERMANENT = List.of("raft-meta", MEMBERS);
  private static final Pattern LINE = Pattern.compile("(-|[0-9a-f]+) ([\\w./-]+)");

  /// Matches a closed log segment or a snapshot, whose name ends in its last index.
  private static final Pattern FINISHED = Pattern.compile("(?:log_\\d+-|snapshot\\.\\d+_)(\\d+)");

  private final Path directory;
  private final Path file;

  RaftDirectoryManifest(Path directory) {
    this.directory = directory;
    this.file = directory.resolveSibling(directory.getFileName() + ".seal");
  }

  /// Verifies the directory before Ratis opens it.
  ///
  /// @throws StorageException.Damaged if a file is missing or has changed
  void verify() throws IOException {
    if (Files.exists(file)) {
      for (var line : Files.readAllLines(file, StandardCharsets.ISO_8859_1)) {
        verify(line);
      }
    }
    var files = files();
    for (var each : files) {
      // Ratis stores the leader's configuration with the first chunk of a snapshot.
      if (each.endsWith(MEMBERS)
          && !new SnapshotStagingDirectory(each.resolveSibling("..")).exists()
          && files.stream().noneMatch(coversIndex(lastConfigurationIndex(each)))) {
        throw new StorageException.Damaged(
            "the end of the log in %s is missing".formatted(directory));
      }
    }
  }

  /// Records only the permanent files, so that Ratis may modify the directory. May be called while
  /// Ratis runs.
  void recordRunning(String group) throws IOException {
    var current = directory.resolve(group).resolve("current");
    var text = new StringBuilder();
    for (var name : PERMANENT) {
      if (Files.exists(current.resolve(name))) {
        text.append(line(ANY_CONTENT, current.resolve(name)));
      }
    }
    write(text);
  }

  /// Records the checksums of all files after Ratis has stopped.
  void recordShutdown() throws IOException {
    var text = new StringBuilder();
    for (var each : files()) {
      var line = line(checksum(each), each);
      if (LINE.matcher(line.strip()).matches()) { // otherwise it is not a Ratis file
        text.append(line);
      }
    }
    write(text);
  }

  /// Deletes the manifest of a directory that was emptied on purpose.
  void clear() throws IOException {
    Files.deleteIfExists(file);
  }

  /// Renames the directory to an unused sibling path, and returns that path.
  Path quarantine() throws IOException {
    Path target;
    int number = 0;
    do {
      target = directory.resolveSibling(quarantinePrefix() + ++number);
    } while (Files.exists(target));
    Files.createDirectories(directory);
    Files.move(directory, target);
    write("");
    return target;
  }

  List<String> listQuarantined() throws IOException {
    try (var siblings = Files.list(directory.toAbsolutePath().resolveSibling(""))) {
      return siblings
          .map(it -> String.valueOf(it.getFileName()))
          .filter(name -> name.startsWith(quarantinePrefix()))
          .sorted()
          .toList();
    }
  }

  private String quarantinePrefix() {
    return directory.getFileName() + ".damaged-";
  }

  private void verify(String line) throws IOException {
    var fields = LINE.matcher(line);
    if (!fields.matches()) {
      throw new StorageException.Damaged("%s is not a valid checksum list".formatted(file));
    }
    var listed = directory.resolve(fields.group(2));
    if (Files.notExists(listed)) {
      throw new StorageException.Damaged(
          "file %s is missing but is listed in the checksum file %s".formatted(listed, file));
    }
    if (!fields.group(1).equals(ANY_CONTENT) && !fields.group(1).equals(checksum(listed))) {
      throw new StorageException.Damaged(
          "%s does not match its checksum in %s".formatted(listed, file));
    }
  }

  /// Returns the index of the last configuration entry. Each term begins with one, in a new
  /// segment.
  private static long lastConfigurationIndex(Path members) throws IOException {
    try {
      return LogEntryProto.parseFrom(Files.readAllBytes(members)).getIndex();
    } catch (InvalidProtocolBufferException e) {
      throw new StorageException.Damaged("cannot read %s: %s".formatted(members, e.getMessage()));
    }
  }

  private static Predicate<Path> coversIndex(long index) {
    return each -> {
      var name = String.valueOf(each.getFileName());
      var finished = FINISHED.matcher(name);
      return finished.matches()
          ? Long.parseLong(finished.group(1)) >= index
          : name.startsWith("log_inprogress_");
    };
  }

  private List<Path> files() throws IOException {
    if (Files.notExists(directory)) {
      return List.of();
    }
    var files = new TreeSet<Path>();
    collect(directory, files);
    return List.copyOf(files);
  }

  /// Checkpoints have checksums of their own, and are too large to read at every start.
  private static void collect(Path path, Set<Path> files) throws IOException {
    var name = String.valueOf(path.getFileName());
    if (name.startsWith("checkpoint.")
        || name.equals(ConsensusProvider.WORK_DIRECTORY)
        || name.equals(SnapshotStagingDirectory.NAME)
        || name.equals(RaftVoteFile.SPARE)
        || name.equals(LOCK)) {
      return;
    }
    if (Files.isDirectory(path)) {
      try (var children = Files.newDirectoryStream(path)) {
        for (var child : children) {
          collect(child, files);
        }
      }
    } else if (Files.isRegularFile(path)) {
      files.add(path);
    }
  }

  private String line(String checksum, Path each) {
    return checksum + " " + directory.relativize(each) + "\n";
  }

  private static String checksum(Path each) throws IOException {
    try (var in = new CheckedInputStream(Files.newInputStream(each), new CRC32C())) {
      in.transferTo(OutputStream.nullOutputStream());
      return Long.toHexString(in.getChecksum().getValue());
    }
  }

  /// Writes atomically: on a full disk, a partial manifest would look like corruption.
  private void write(CharSequence text) throws IOException {
    var tempFile = file.resolveSibling(file.getFileName() + ".next");
    DurableFiles.sync(Files.writeString(tempFile, text, StandardCharsets.ISO_8859_1));
    Files.move(tempFile, file, StandardCopyOption.ATOMIC_MOVE);
    DurableFiles.sync(file.toAbsolutePath().resolveSibling("."));
  }
}
