package io.lumeo.host;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Something on this host that names a pool's directory, and must follow when the pool moves.
///
/// @param description such as `the fstab line of /home`
public record PoolReference(String description, boolean needsRoot, Update update) {
  /// Makes the reference name the new directory.
  @FunctionalInterface
  public interface Update {
    /// Applies the update.
    void apply() throws IOException, InterruptedException;
  }

  /// The fstab lines and the attached volumes of a pool.
  public static List<PoolReference> ofMounts(Path source, Path target) throws IOException {
    var references = new ArrayList<>(PersistentMounts.SYSTEM.referencesTo(source, target));
    for (var attachment :
        DeviceAttacher.SYSTEM.list(it -> source.toString().equals(it.directory())).keySet()) {
      references.add(
          new PoolReference(
              "the attachment of " + attachment.displayName(),
              true,
              () -> DeviceAttacher.SYSTEM.followPool(attachment, source, target)));
    }
    return references;
  }

  /// The path that a file has after its directory has moved. Other paths stay as they are.
  ///
  /// @param source a real path
  public static Path relocate(Path path, Path source, Path target) throws IOException {
    for (var parent = path; parent != null && path.isAbsolute(); parent = parent.getParent()) {
      if (parent.equals(source) || (Files.exists(parent) && parent.toRealPath().equals(source))) {
        return target.resolve(parent.relativize(path));
      }
    }
    return path;
  }
}
