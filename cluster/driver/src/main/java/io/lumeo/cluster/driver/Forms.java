package io.lumeo.cluster.driver;

import io.lumeo.storage.StorageFailure.InvalidArgument;
import io.lumeo.storage.Units;
import io.lumeo.storage.Words;
import java.util.Collection;
import java.util.regex.Pattern;

/// The forms of names, tags and sizes. The masters take more; these are what addresses, NBD clients
/// and the other systems take, which a snapshot may be copied to.
final class Forms {
  private static final Pattern NAME =
      Pattern.compile("(?!\\.\\.?$)[A-Za-z0-9+_.][A-Za-z0-9+_.-]{0,126}");
  private static final Pattern TAG = Pattern.compile("[A-Za-z0-9+_.:/=@-]{1,255}");

  private Forms() {}

  static void checkName(String name) throws InvalidArgument {
    if (!NAME.matcher(name).matches()) {
      throw new InvalidArgument(
          "'%s' is not a volume name; use 1 to 127 letters, digits, '+', '_', '.' and '-', not starting with '-'"
              .formatted(Words.printable(name)));
    }
  }

  static void checkTags(Collection<String> tags) throws InvalidArgument {
    for (var tag : tags) {
      if (!TAG.matcher(tag).matches()) {
        throw new InvalidArgument(
            "'%s' cannot be a tag: use 1 to 255 letters, digits and +_.:/=@-"
                .formatted(Words.printable(tag)));
      }
    }
  }

  static void checkSize(long bytes) throws InvalidArgument {
    if (bytes <= 0 || bytes % Units.SECTOR_BYTES != 0) {
      throw new InvalidArgument(
          "a volume cannot have %d bytes; give a positive multiple of 512".formatted(bytes));
    }
  }
}
