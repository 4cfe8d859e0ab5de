package io.lumeo.lvm.inspection;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Cancelled;
import io.lumeo.commands.CommandResult;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.filesystem.UntrustedFileCopy;
import io.lumeo.lvm.inspection.PrivateMount.MountFailedException;
import io.lumeo.lvm.plan.LvmPlanStep;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Reads files from an untrusted file system.
///
/// The host never follows its symlinks, which could lead to host files. They are read as text and
/// resolved here, as in a `chroot`. Each command costs a mount, so paths are batched.
final class SnapshotFileReader {
  /// Maximum components per path, links included; ends link loops.
  private static final int MAX_COMPONENTS = 256;

  private static final int MAX_PATH_LENGTH = 4095;
  private static final int BATCH_PATHS = 200;

  /// Over `ssh`, the entire command is one argument, limited to 128 KiB.
  private static final int BATCH_CHARACTERS = 16_000;

  private static final String ROOT = ".";
  private static final Pattern CHECKSUM_LINE =
      Pattern.compile("\\\\?(\\p{XDigit}+) .*", Pattern.DOTALL);

  private final PrivateMount mount;
  private final DiskContentType content;
  private final ProgressMonitor progress;
  private final Map<String, Optional<FileNode>> nodes = new HashMap<>();
  private final Map<String, String> checksums = new HashMap<>();

  /// A file of any type.
  ///
  /// @param path the resolved path from the root, such as `./etc/fstab`
  /// @param type the letter of `find -type`
  /// @param target the target of a symlink
  record FileNode(String path, String type, String target) {
    boolean isRegular() {
      return type.equals("f");
    }

    boolean isDirectory() {
      return type.equals("d");
    }

    boolean isLink() {
      return type.equals("l");
    }

    String name() {
      return path.substring(path.lastIndexOf('/') + 1);
    }
  }

  SnapshotFileReader(PrivateMount mount, DiskContentType content, ProgressMonitor progress) {
    this.mount = mount;
    this.content = content;
    this.progress = progress;
  }

  DiskContentType content() {
    return content;
  }

  /// Loads the entries needed to [#find] these paths.
  void load(List<String> paths) throws StorageException, MountFailedException {
    var unknown = new LinkedHashSet<String>();
    do {
      unknown.clear();
      paths.forEach(path -> walk(path, unknown));
      for (var batch : batches(unknown)) {
        list(batch);
      }
    } while (!unknown.isEmpty());
  }

  /// Resolves a [loaded][#load] path. The result is never a symlink or the root.
  Optional<FileNode> find(String path) {
    return walk(path, new LinkedHashSet<>());
  }

  /// @param unknown collects paths not yet loaded, which count as directories until then
  private Optional<FileNode> walk(String path, Set<String> unknown) {
    var remaining = new ArrayDeque<>(names(path));
    var at = ROOT;
    for (int step = 0; !remaining.isEmpty(); step++) {
      var name = remaining.removeFirst();
      var next = at + "/" + name;
      if (step == MAX_COMPONENTS || next.length() > MAX_PATH_LENGTH) {
        return Optional.empty();
      }
      var node = nodes.get(next);
      if (name.equals("..")) {
        at = at.equals(ROOT) ? ROOT : at.substring(0, at.lastIndexOf('/'));
      } else if (node == null) {
        unknown.add(next);
        at = next;
      } else if (node.isEmpty()) {
        return node;
      } else if (node.get().isLink()) {
        names(node.get().target()).reversed().forEach(remaining::addFirst);
        at = node.get().target().startsWith("/") ? ROOT : at;
      } else {
        at = next;
      }
    }
    return nodes.getOrDefault(at, Optional.empty());
  }

  private static List<String> names(String path) {
    return Stream.of(path.split("/")).filter(name -> !name.isEmpty() && !name.equals(".")).toList();
  }

  private void list(List<String> paths) throws StorageException, MountFailedException {
    var find = new ArrayList<>(List.of("find"));
    find.addAll(paths);
    find.addAll(List.of("-maxdepth", "0", "-printf", "%p\\0%y\\0%l\\0"));
    var fields = run(find).stdout().split("\0", -1);
    paths.forEach(path -> nodes.put(path, Optional.empty()));
    for (int i = 0; i + 2 < fields.length; i += 3) {
      nodes.put(fields[i], Optional.of(new FileNode(fields[i], fields[i + 1], fields[i + 2])));
    }
  }

  /// Computes the [#checksum] of the regular files that these [loaded][#load] paths lead to.
  void loadChecksums(List<String> paths) throws StorageException, MountFailedException {
    var files = paths.stream().flatMap(path -> find(path).stream()).filter(FileNode::isRegular);
    var batches = batches(files.map(FileNode::path).distinct().toList());
    for (int done = 0; done < batches.size(); done++) {
      progress.report(content.label("compute checksums"), done, batches.size());
      computeChecksums(batches.get(done));
    }
  }

  /// Checksums are printed in file order. If one is missing, bisection finds which.
  private void computeChecksums(List<String> files) throws StorageException, MountFailedException {
    var result = run(Stream.concat(Stream.of("sha256sum", "--"), files.stream()).toList());
    var lines =
        Stream.of(result.stdout().split("\n"))
            .map(CHECKSUM_LINE::matcher)
            .filter(Matcher::matches)
            .toList();
    if (lines.size() == files.size()) {
      for (int i = 0; i < files.size(); i++) {
        checksums.put(files.get(i), lines.get(i).group(1));
      }
    } else if (!lines.isEmpty() && files.size() > 1) {
      computeChecksums(files.subList(0, files.size() / 2));
      computeChecksums(files.subList(files.size() / 2, files.size()));
    }
  }

  /// Returns the SHA-256 in hex; empty if the file is unreadable or not a regular file.
  Optional<String> checksum(FileNode file) {
    return Optional.ofNullable(checksums.get(file.path()));
  }

  /// Copies it into a directory of the host. Links in a directory stay links.
  CommandResult copy(FileNode file, Path directory, boolean keepsPrivileges)
      throws StorageException, MountFailedException {
    return run(
        UntrustedFileCopy.command(file.path(), directory.resolve(file.name()), keepsPrivileges));
  }

  /// Streams a regular file to a local file.
  ///
  /// @return an error message, or empty on success
  Optional<String> download(FileNode file, Path target)
      throws StorageException, MountFailedException {
    if (!file.isRegular()) {
      return Optional.of("not a regular file");
    }
    var stat = run(List.of("stat", "-c", "%s", "--", file.path()));
    var size = stat.stdout().strip();
    if (!size.matches("\\d{1,18}")) {
      return Optional.of(HumanFormat.sanitize(stat.errorLine()));
    }
    if (Long.parseLong(size) > SnapshotInspectionRequest.MAX_DOWNLOAD_BYTES) {
      return Optional.of(
          "the file is larger than %s"
              .formatted(HumanFormat.bytes(SnapshotInspectionRequest.MAX_DOWNLOAD_BYTES)));
    }
    try (var sink = FileChannel.open(target, StandardOpenOption.WRITE)) {
      var head = List.of("head", "-c", size, "--", file.path());
      mount.read(content, progress.timeLimit(LvmPlanStep.LONG_TIMEOUT), head, sink);
      // Both a read error and a full local disk show up as a size mismatch.
      return sink.size() == Long.parseLong(size)
          ? Optional.empty()
          : Optional.of("only %d of its %s bytes could be copied".formatted(sink.size(), size));
    } catch (StorageException e) {
      throw e;
    } catch (IOException e) {
      return Optional.of("cannot write %s: %s".formatted(target, e.getMessage()));
    }
  }

  private CommandResult run(List<String> program) throws StorageException, MountFailedException {
    if (progress.isCancelled()) {
      throw new Cancelled("the inspection was stopped before it had read all files");
    }
    return mount.read(content, progress.timeLimit(LvmPlanStep.LONG_TIMEOUT), program, null);
  }

  private static List<List<String>> batches(Collection<String> paths) {
    var batches = new ArrayList<List<String>>();
    int characters = 0;
    for (var path : paths) {
      if (batches.isEmpty()
          || batches.getLast().size() == BATCH_PATHS
          || characters > BATCH_CHARACTERS) {
        batches.add(new ArrayList<>());
        characters = 0;
      }
      batches.getLast().add(path);
      characters += path.length();
    }
    return batches;
  }
}
