package io.lumeo.ceph;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.CommandFailed;
import io.lumeo.ceph.report.RbdNamespace;
import io.lumeo.common.Sha256;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.PoolLockManager;
import io.lumeo.storage.plan.StateFileWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

/// Serializes changes to a namespace: with lock files between the processes of one state directory,
/// and with a [RbdNamespaceLease] between hosts. Thread-safe.
///
/// @param directory the directory of the lock files
record RbdNamespaceLockManager(
    String system,
    CephClient client,
    PoolLockManager local,
    Path directory,
    MachineIdentity machine,
    InstantSource clock) {
  private static final Duration LEASE_TIMEOUT = Duration.ofSeconds(30);

  interface LockedAction<T> {
    T run(List<RbdNamespaceLease> leases) throws StorageException;
  }

  /// Takes no lease in a full pool, where it would block and no labels can be written.
  ///
  /// @param useLeases whether to take leases
  <T> T withLocks(List<RbdNamespace> namespaces, boolean useLeases, LockedAction<T> work)
      throws StorageException {
    if (namespaces.isEmpty()) {
      return work.run(List.of());
    }
    var first = Collections.min(namespaces, Comparator.comparing(RbdNamespace::uuid));
    try (var _ = local.acquire(first.uuid(), system);
        var lease = useLeases && !first.pool().isFull() ? lease(first) : null) {
      return withLocks(
          namespaces.stream().filter(it -> !it.equals(first)).toList(),
          useLeases,
          others -> work.run(Stream.concat(Stream.ofNullable(lease), others.stream()).toList()));
    }
  }

  /// The tag of this installation's inspection clones. Only this installation knows whether they
  /// are still in use.
  String inspectorTag() {
    return "lumeo.inspector="
        + Sha256.hex(machine.identity() + directory.toAbsolutePath().normalize()).substring(0, 16);
  }

  /// Whether a new plan needs leases. Additive changes write only new labels and need none.
  static boolean needsLease(Change change) {
    return switch (change) {
      case Change.CreateVolume _,
          Change.CreateSnapshot _,
          Change.CreateSnapshots _,
          Change.CreateClone _,
          Change.ExtendPoolData _ ->
          false;
      default -> true;
    };
  }

  private RbdNamespaceLease lease(RbdNamespace namespace) throws StorageException {
    return RbdNamespaceLease.acquire(
        client,
        namespace,
        new RbdNamespaceLease.LeaseHolder(cookie(namespace), LEASE_TIMEOUT),
        clock);
  }

  private String cookie(RbdNamespace namespace) throws CommandFailed {
    var file = directory.resolve(namespace.uuid() + ".cookie");
    try {
      var cookie = Files.exists(file) ? Files.readString(file, ISO_8859_1) : "";
      if (!cookie.matches("[0-9a-f][0-9a-f-]{35}")) {
        cookie = UUID.randomUUID().toString();
        StateFileWriter.write(file, cookie);
      }
      return Sha256.hex(cookie + machine.identity() + machine.bootId());
    } catch (IOException e) {
      throw new CommandFailed(
          "cannot lock %s using %s: %s; check that the state directory exists and is writable"
              .formatted(system, file, e.getMessage()),
          e);
    }
  }
}
