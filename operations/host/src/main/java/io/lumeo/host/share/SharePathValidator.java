package io.lumeo.host.share;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.regex.Pattern;

/// Checks the paths that root writes into the configuration of a server.
public final class SharePathValidator {
  /// Samba expands `%` and collapses spaces, the automounter expands `$` and `&`, and each format
  /// has its own quotes and comments.
  private static final Pattern PLAIN =
      Pattern.compile("(?!.*(  | $))/[\\p{L}\\p{M}\\p{N} _.+@=/-]+");

  private static final int WRITABLE_BY_OTHERS = 0022;
  private static final int STICKY = 01000;

  private SharePathValidator() {}

  /// Checks that no other user can make a path lead elsewhere, as by renaming a parent and leaving
  /// a link to `/`. The path itself is not accessed, and its last components need not exist.
  ///
  /// @throws StorageException.Denied if a parent is a link, or another user can change it
  public static void requireProtected(Path path) throws IOException {
    for (var parent = path.getParent(); parent != null; parent = parent.getParent()) {
      if (Files.notExists(parent, LinkOption.NOFOLLOW_LINKS)) {
        continue;
      }
      var status = Files.readAttributes(parent, "unix:uid,mode", LinkOption.NOFOLLOW_LINKS);
      boolean isProtected =
          status.get("uid") instanceof Integer uid
              && uid == 0
              && status.get("mode") instanceof Integer mode
              && ((mode & WRITABLE_BY_OTHERS) == 0 || (mode & STICKY) != 0);
      if (!isProtected) {
        throw new StorageException.Denied(
            "users other than root can change %s; mount the volume below a directory such as /srv"
                .formatted(HumanFormat.sanitize(parent.toString())));
      }
    }
  }

  /// Checks that every server reads a path as it is written.
  static String requirePlain(String path) throws StorageException {
    if (!PLAIN.matcher(path).matches()) {
      throw new StorageException.InvalidArgument(
          "the path %s cannot be shared; use only letters, digits, single spaces and '_.+@=-'"
              .formatted(HumanFormat.sanitize(path)));
    }
    return path;
  }
}
