package io.lumeo.service.files;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.Utf8Text;
import io.lumeo.host.image.MountableImage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// A path or pattern on a disk, as users write it: `/etc/fstab`, or `2:/etc/fstab` in partition 2.
///
/// @param partition null for any
record DiskPath(@Nullable Integer partition, String path) {
  private static final Pattern IN_PARTITION = Pattern.compile("(\\d{1,9}):(/.*)", Pattern.DOTALL);

  static DiskPath parse(String text) {
    var numbered = IN_PARTITION.matcher(text);
    return numbered.matches()
        ? new DiskPath(Integer.valueOf(numbered.group(1)), numbered.group(2))
        : new DiskPath(null, text);
  }

  /// The path of a file below the root of a partition.
  static DiskPath of(MountableImage.Partition partition, Path root, Path file) {
    return new DiskPath(
        partition.number() == 0 ? null : partition.number(),
        "/" + Utf8Text.display(root.relativize(file)));
  }

  /// Mounts the partitions that it may be in, and returns their roots.
  ///
  /// @param unreadable is told why a partition that may hold files is left out
  Map<MountableImage.Partition, Path> mountPartitions(
      MountableImage image, Consumer<String> unreadable) throws IOException {
    var roots = new LinkedHashMap<MountableImage.Partition, Path>();
    for (var one : partition == null ? image.distinctPartitions() : image.partitions()) {
      if (!one.mayHoldFiles() || (partition != null && partition != one.number())) {
        continue;
      }
      try {
        roots.put(one, image.root(one));
        image.volumeFailures(one).forEach(unreadable);
      } catch (StorageException.InvalidArgument | StorageException.Unsupported e) {
        unreadable.accept(String.valueOf(e.getMessage()));
      }
    }
    return roots;
  }

  /// Returns the files at this path in all partitions and logical volumes, by their full paths.
  ///
  /// @param problems is told of the partitions and links that may hide further ones
  Map<DiskPath, Path> findIn(MountableImage image, Consumer<String> problems) throws IOException {
    var found = new LinkedHashMap<DiskPath, Path>();
    for (var root : mountPartitions(image, problems).entrySet()) {
      for (var prefix : image.fileSystemPaths(root.getKey())) {
        try {
          UntrustedPaths.find(root.getValue(), prefix.isEmpty() ? path : prefix + "/" + path)
              .ifPresent(file -> found.put(of(root.getKey(), root.getValue(), file), file));
        } catch (StorageException.InvalidArgument e) {
          problems.accept(String.valueOf(e.getMessage()));
        }
      }
    }
    return found;
  }

  /// The form that [#parse] accepts.
  @Override
  public String toString() {
    return partition == null ? path : partition + ":" + path;
  }
}
