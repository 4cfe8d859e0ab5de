package io.lumeo.host.share;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.filesystem.FileSystemType;
import java.io.IOException;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// A request of a server, which may lack root, to mount a volume for sharing, or to unmount it. It
/// chooses neither the mount point nor any option.
///
/// @param directory of the volume's pool or cluster
/// @param fileSystem created if the volume is blank; or null
/// @param persistent whether to add its line to fstab; an unmount always removes that
public record MountRequest(
    Action action,
    String directory,
    String volume,
    @Nullable FileSystemType fileSystem,
    boolean persistent) {
  /// The parent of all mount points.
  public static final Path PARENT = Path.of("/mnt/lumeo");

  private static final Pattern NAME = Pattern.compile("(?!.*\\.snapshots$)\\w[\\w+.-]*");

  /// What is requested.
  public enum Action {
    MOUNT,
    UNMOUNT
  }

  /// Executes requests as root.
  @FunctionalInterface
  public interface Handler {
    /// Mounts or unmounts the volume.
    void execute(MountRequest request) throws IOException;
  }

  /// The directory in [#PARENT] with the volume's name.
  ///
  /// @throws StorageException.InvalidArgument if that name would lead elsewhere
  public Path mountPoint() throws StorageException {
    if (!NAME.matcher(volume).matches()) {
      throw new StorageException.InvalidArgument(
          "'%s' cannot name a directory in %s; rename the volume"
              .formatted(HumanFormat.sanitize(volume), PARENT));
    }
    return PARENT.resolve(volume);
  }
}
