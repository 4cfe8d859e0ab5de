package io.lumeo.ceph;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.lumeo.storage.Change;
import io.lumeo.storage.ChangeLocks;
import io.lumeo.storage.StateFiles;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.CommandFailed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/// One change at a time in a namespace: by files among the processes of one state folder, and by a
/// [Lease] among hosts. Safe for use by several threads.
///
/// @param folder that of `local`
record Locks(
    String system, CephClient client, ChangeLocks local, Path folder, InstantSource clock) {
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  interface Work<T> {
    T run(@Nullable Lease lease) throws StorageFailure;
  }

  /// @param namespaces those of the change, that of its plan first
  <T> T holding(List<Namespace> namespaces, Change change, Work<T> work) throws StorageFailure {
    var own = namespaces.getFirst();
    return holding(
        namespaces.stream().map(Namespace::uuid).sorted().toList(),
        _ -> {
          try (var lease = needsLease(own, change) ? lease(own) : null) {
            return work.run(lease);
          }
        });
  }

  private <T> T holding(List<String> uuids, Work<T> work) throws StorageFailure {
    if (uuids.isEmpty()) {
      return work.run(null);
    }
    try (var _ = local.take(uuids.getFirst(), system)) {
      return holding(uuids.subList(1, uuids.size()), work);
    }
  }

  /// What only adds writes labels that nobody else has. In a full pool nobody writes any, and
  /// taking a lock would wait.
  private static boolean needsLease(Namespace namespace, Change change) {
    return switch (change) {
      case Change.CreateVolume _,
          Change.CreateSnapshot _,
          Change.CreateSnapshots _,
          Change.CreateClone _,
          Change.ExtendPoolData _ ->
          false;
      default -> !namespace.pool().isFull();
    };
  }

  private Lease lease(Namespace namespace) throws StorageFailure {
    return Lease.take(client, namespace, new Lease.Holder(cookie(namespace), PATIENCE), clock);
  }

  private String cookie(Namespace namespace) throws CommandFailed {
    var file = folder.resolve(namespace.uuid() + ".cookie");
    try {
      var cookie = Files.exists(file) ? Files.readString(file, ISO_8859_1) : "";
      if (!cookie.matches("[0-9a-f][0-9a-f-]{35}")) {
        cookie = UUID.randomUUID().toString();
        StateFiles.write(file, cookie);
      }
      return cookie;
    } catch (IOException e) {
      throw new CommandFailed(
          "cannot lock %s by %s: %s; check that the state folder is there and writable"
              .formatted(system, file, e.getMessage()),
          e);
    }
  }
}
