package io.lumeo.host;

import io.lumeo.problem.Message;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.FileSystemInfo;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The current state of an [Attachment].
///
/// @param device such as `/dev/nbd0`
/// @param fileSystem null unless it is mounted in the host's namespace
/// @param controllable whether the caller can freeze, grow and trim it
/// @param growthObstacle the reason why its file system cannot grow while it is mounted, or null
public record AttachmentStatus(
    Attachment attachment,
    String device,
    @Nullable FileSystemInfo fileSystem,
    boolean controllable,
    @Nullable String growthObstacle) {

  public List<String> mountPoints() {
    return fileSystem == null ? List.of() : fileSystem.mountPoints();
  }

  boolean is(FileSystemInfo.MountState state) {
    return fileSystem != null && fileSystem.state() == state;
  }

  /// Describes the attachment: `'db' is mounted at /srv/db`, or `'db' is attached as /dev/nbd0`.
  public Message description() {
    return fileSystem == null
        ? Message.of("'%s' is attached as %s", attachment.displayName(), device)
        : Message.of(
            "'%s' is mounted at %s",
            attachment.displayName(), String.valueOf(fileSystem.mountPoint()));
  }

  /// Returns the remedy that ends the attachment, from any working directory.
  public Remedy releaseRemedy() {
    if (fileSystem == null) {
      return RemedyAction.DETACH_VOLUME
          .of(device)
          .withInstruction("detach it first with '{command}'");
    }
    var directory = attachment.directory();
    var unmount =
        directory == null
            ? RemedyAction.UNMOUNT_VOLUME.of(mountPoints().getFirst())
            : RemedyAction.UNMOUNT_VOLUME.of(attachment.displayName(), directory);
    return unmount.withInstruction("unmount it first with '{command}'");
  }
}
