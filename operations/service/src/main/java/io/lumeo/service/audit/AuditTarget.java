package io.lumeo.service.audit;

import io.lumeo.block.StorageException;
import io.lumeo.configuration.Configuration;
import io.lumeo.service.audit.AuditService.Line;
import io.lumeo.service.local.LocalContext;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// What `audit list --target` names. No system is asked, so what is deleted is found too.
///
/// @param configuration whose record is read
/// @param system the name of its storage system; empty for any
/// @param path an address without its SYSTEM, a uuid, or another object as the records have it
record AuditTarget(Configuration configuration, String system, String path) {
  /// @param text as it was typed; null gives null
  static @Nullable AuditTarget of(@Nullable String text, LocalContext context)
      throws StorageFailure, IOException {
    if (text == null) {
      return null;
    }
    int colon = text.lastIndexOf(':');
    if (colon <= 0 || text.startsWith("s3://")) {
      return new AuditTarget(context.configuration(), "", text);
    }
    if (text.endsWith(":")) {
      throw new StorageException.InvalidArgument(
          "--target names only a system; write a volume, snapshot or pool after the ':'");
    }
    var system = context.covered(text.substring(0, colon));
    return new AuditTarget(system.configuration(), system.host(), text.substring(colon + 1));
  }

  /// What records may call it. They have the path of a pool, but only the own name of a volume or
  /// snapshot, so its namesakes in other pools are found too.
  ///
  /// @param isRecorded whether records have the path as it is: `users/ada` is no volume `ada`
  List<String> names(boolean isRecorded) {
    var name = path.substring(path.lastIndexOf('@') + 1);
    return isRecorded || !name.contains("/")
        ? List.of(name)
        : List.of(name, name.substring(name.lastIndexOf('/') + 1));
  }

  /// The objects to look for: the path, and the uuids of what has one of its [#names].
  ///
  /// @param naming the records that mention those
  Stream<String> objects(List<String> names, List<Line> naming) {
    var own =
        naming.stream().filter(line -> system.isEmpty() || line.system().equals(system)).toList();
    return Stream.concat(
        Stream.of(path), names.stream().flatMap(name -> AuditNames.uuids(name, own)));
  }
}
