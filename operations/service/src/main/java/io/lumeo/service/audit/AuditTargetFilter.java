package io.lumeo.service.audit;

import io.lumeo.block.StorageException;
import io.lumeo.configuration.Configuration;
import io.lumeo.service.audit.AuditService.AuditRow;
import io.lumeo.service.local.LocalServiceContext;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The argument of `audit list --target`. No system is contacted, so deleted objects are found too.
///
/// @param configuration the configuration whose audit log is read
/// @param system the storage system's name; empty for any
/// @param path an address without its SYSTEM, a UUID, or another audit target
record AuditTargetFilter(Configuration configuration, String system, String path) {
  /// @param text as it was typed; null gives null
  static @Nullable AuditTargetFilter of(@Nullable String text, LocalServiceContext context)
      throws IOException {
    if (text == null) {
      return null;
    }
    int colon = text.lastIndexOf(':');
    if (colon <= 0 || text.startsWith("s3://")) {
      return new AuditTargetFilter(context.configuration(), "", text);
    }
    if (text.endsWith(":")) {
      throw new StorageException.InvalidArgument(
          "--target names only a system; add a volume, snapshot or pool after the ':'");
    }
    var system = context.findConfiguredHost(text.substring(0, colon));
    return new AuditTargetFilter(system.configuration(), system.host(), text.substring(colon + 1));
  }

  /// The names under which records may refer to the target. Records hold the path of a pool but
  /// only the simple name of a volume or snapshot, so objects of that name in other pools match
  /// too.
  ///
  /// @param isRecorded whether records contain the exact path: `users/ada` is not a volume `ada`
  List<String> names(boolean isRecorded) {
    var name = path.substring(path.lastIndexOf('@') + 1);
    return isRecorded || !name.contains("/")
        ? List.of(name)
        : List.of(name, name.substring(name.lastIndexOf('/') + 1));
  }

  /// The targets to search for: the path, and the UUIDs of objects with one of its [#names].
  ///
  /// @param naming the records that mention those names or the [#volume]
  Stream<String> objects(List<String> names, List<AuditRow> naming) {
    var own =
        naming.stream().filter(line -> system.isEmpty() || line.system().equals(system)).toList();
    var excluded =
        volume().map(name -> AuditNameResolver.snapshotsOfOtherVolumes(name, own)).orElse(Set.of());
    return Stream.concat(
        Stream.of(path),
        names.stream()
            .flatMap(name -> AuditNameResolver.uuids(name, own))
            .filter(uuid -> !excluded.contains(uuid)));
  }

  /// `photos` in `pool/photos@monday`; empty if the path has no snapshot.
  Optional<String> volume() {
    int at = path.lastIndexOf('@');
    return at <= 0
        ? Optional.empty()
        : Optional.of(path.substring(path.lastIndexOf('/', at) + 1, at));
  }
}
