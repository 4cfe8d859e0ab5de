package io.lumeo.cluster.driver;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.network.NodeCredentials;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterAdminRequest.ExtentInfo;
import io.lumeo.cluster.protocol.ClusterAdminRequest.VolumePage;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import io.lumeo.problem.RemedyAction;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// A shared blocking connection to a cluster's masters. It connects lazily and closes after an idle
/// minute, because a [io.lumeo.storage.StorageSystem] is never closed. Thread-safe.
final class MasterConnection {
  private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(1);
  private static final int PAGE_SIZE = 1000;

  /// Long enough for the masters to elect a leader, if they can.
  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(4);

  /// How many times a listing is attempted if it changes between pages.
  private static final int MAX_LIST_ATTEMPTS = 3;

  private final Path directory;

  // Guarded by this.
  private @Nullable ClusterAdminClient client;
  private int users;
  private boolean wasUsed;

  /// @param directory of an administrator's credentials
  MasterConnection(Path directory) {
    this.directory = directory;
  }

  /// A task that uses a connected client.
  @FunctionalInterface
  interface ClientTask<T> {
    T run(ClusterAdminClient client) throws IOException;
  }

  /// @param action the action, for error messages: `list the volumes`
  <R extends Record> R call(String action, ClusterAdminRequest<R> request) throws StorageException {
    return withClient(action, open -> open.call(request));
  }

  <T> T withClient(String action, ClientTask<T> work) throws StorageException {
    var open = acquire();
    try {
      return work.run(open);
    } catch (IOException e) {
      throw ClusterErrorMapper.of(action, e);
    } finally {
      release();
    }
  }

  /// The cluster's uuid, as the credentials have it.
  String uuid() throws StorageException {
    return withClient("read the credentials", open -> open.credentials().clusterUuid());
  }

  /// The leader's status; without a leader that of any master, marked as stale.
  ClusterStatus status() throws StorageException {
    var action = "query the cluster's masters";
    try {
      return withClient(
          action,
          open ->
              open.call(
                  new ClusterAdminRequest.GetStatus(false), ELECTION_TIMEOUT, ELECTION_TIMEOUT));
    } catch (StorageException.Unavailable _) {
      // If no master answers at all, this fails in the same way.
      var any = call(action, new ClusterAdminRequest.GetStatus(true));
      return any.stale() && any.masters().leader() != null ? leaderStatusOr(any) : any;
    }
  }

  /// A master that knows a leader suggests that the first attempt was only slow.
  private ClusterStatus leaderStatusOr(ClusterStatus stale) throws StorageException {
    try {
      return call("query the cluster's masters", new ClusterAdminRequest.GetStatus(false));
    } catch (StorageException.Unavailable _) {
      return stale;
    }
  }

  /// Lists all volumes and snapshots. The result is consistent unless changes keep arriving; then
  /// each entry is valid at some point during the call, and the sequence is that of the first page.
  VolumePage volumes(boolean stale) throws StorageException {
    for (int attempt = 1; ; attempt++) {
      var first = page(null, stale);
      var all = new ArrayList<>(first.volumes());
      var last = first;
      var isStale = first.stale();
      while (last.volumes().size() >= PAGE_SIZE) {
        last = page(all.getLast().uuid(), stale);
        all.addAll(last.volumes());
        isStale |= last.stale();
      }
      if (last.sequence() == first.sequence() || attempt == MAX_LIST_ATTEMPTS) {
        return new VolumePage(all, first.sequence(), isStale);
      }
    }
  }

  private VolumePage page(@Nullable String after, boolean stale) throws StorageException {
    return call(
        "list the cluster's volumes", new ClusterAdminRequest.ListVolumes(after, PAGE_SIZE, stale));
  }

  /// Returns the given volumes and snapshots, skipping missing ones.
  VolumePage get(String... uuids) throws StorageException {
    return call("query the cluster's masters", new ClusterAdminRequest.GetVolumes(List.of(uuids)));
  }

  Optional<VolumeInfo> find(String uuid) throws StorageException {
    return get(uuid).volumes().stream().findFirst();
  }

  /// The whole table of a volume or snapshot.
  List<ExtentInfo> extents(String volume) throws StorageException {
    var all = new ArrayList<ExtentInfo>();
    while (true) {
      var page =
          call(
                  "list the extents of a volume",
                  new ClusterAdminRequest.ListExtents(volume, all.size(), PAGE_SIZE))
              .extents();
      all.addAll(page);
      if (page.size() < PAGE_SIZE) {
        return all;
      }
    }
  }

  private synchronized ClusterAdminClient acquire() throws StorageException {
    if (client == null) {
      if (Files.notExists(directory)
          || (Files.isReadable(directory) && !NodeCredentials.exist(directory))) {
        throw new StorageException.NotFound(
            "%s contains no administrator credentials".formatted(directory),
            RemedyAction.CREATE_CLUSTER
                .of()
                .withInstruction("specify the directory created by '{command}'"));
      }
      try {
        client = ClusterAdminClient.open(directory);
      } catch (AccessDeniedException e) {
        throw new StorageException.Denied(
            "cannot read the credentials in %s: permission denied; run this as their owner"
                .formatted(e.getFile()));
      } catch (IOException e) {
        throw ClusterErrorMapper.of("read the credentials in " + directory, e);
      }
      scheduleIdleCheck();
    }
    users++;
    return client;
  }

  private synchronized void release() {
    users--;
    wasUsed = true;
  }

  private void scheduleIdleCheck() {
    CompletableFuture.delayedExecutor(IDLE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .execute(this::closeIfIdle);
  }

  private synchronized void closeIfIdle() {
    if (users > 0 || wasUsed) {
      wasUsed = false;
      scheduleIdleCheck();
    } else if (client != null) {
      client.close();
      client = null;
    }
  }
}
