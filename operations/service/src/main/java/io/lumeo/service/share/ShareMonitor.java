package io.lumeo.service.share;

import io.lumeo.block.StorageException;
import io.lumeo.common.supervisor.ComponentSupervisor;
import io.lumeo.host.Attachment;
import io.lumeo.host.AttachmentStatus;
import io.lumeo.host.DeviceAttacher;
import io.lumeo.host.GatewayDirectory;
import io.lumeo.host.LocalAttachmentController;
import io.lumeo.host.share.ShareManager;
import io.lumeo.host.share.ShareStatus;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.client.PoolServerClient;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/// The task of the host daemon that makes shares follow changes by other users, hosts and policies.
/// Each pool or cluster is polled on a thread of its own, because any may hang. While it does not
/// answer, its shares stay as they are. Only one thread may call [#tick].
public final class ShareMonitor {
  private static final System.Logger LOG = System.getLogger(ShareMonitor.class.getName());
  private static final ShareManager SHARES = ShareManager.SYSTEM;
  private static final int POLL_TICKS = 5;
  private static final int RETRY_TICKS = 30;

  private final ServiceContext context;
  private final Set<String> polling = ConcurrentHashMap.newKeySet();
  private long ticks;

  /// @param context reads the host's configuration and clusters, on any thread
  public ShareMonitor(ServiceContext context) {
    this.context = context;
  }

  /// Withdraws the shares of volumes that are no longer mounted, and starts the polls that are due.
  /// Called every second.
  public void tick() throws IOException {
    long now = ticks++;
    var shares = SHARES.list();
    boolean polls = now % POLL_TICKS == 0 && (!shares.isEmpty() || ShareManager.hasServers());
    if (shares.isEmpty() && !polls) {
      return;
    }
    var attached = LocalAttachmentController.SYSTEM.list(ShareReconciler::isShareable);
    if (polls) {
      SHARES.removeLeftovers();
      attached.stream()
          .filter(status -> status.fileSystem() != null)
          .map(AttachmentStatus::attachment)
          .filter(DeviceAttacher.SYSTEM::isSupervisedHere)
          .collect(Collectors.groupingBy(it -> Objects.requireNonNull(it.directory())))
          .forEach((directory, mounted) -> startPoll(directory, mounted, now % RETRY_TICKS == 0));
    }
    for (var status : shares) {
      if (!isMounted(status, attached)) {
        SHARES.withdraw(status.share().attachment());
      }
    }
  }

  /// The daemon of another namespace decides about its own mounts.
  private static boolean isMounted(ShareStatus status, List<AttachmentStatus> attached) {
    return attached.stream()
        .filter(it -> it.attachment().id().equals(status.share().attachment()))
        .anyMatch(it ->
            it.mountPoints().contains(status.share().mount().path())
                || !DeviceAttacher.SYSTEM.isSupervisedHere(it.attachment()));
  }

  private void startPoll(String directory, List<Attachment> mounted, boolean retries) {
    if (polling.add(directory)) {
      Thread.ofPlatform()
          .daemon()
          .name("share-poll")
          .start(() -> {
            try {
              poll(directory, mounted, retries);
            } catch (IOException e) {
              // The checks of the attachments report a server that does not answer.
              LOG.log(Level.DEBUG, "cannot poll {0}: {1}", directory, e.getMessage());
            } finally {
              polling.remove(directory);
            }
          });
    }
  }

  /// Reads the snapshots of only those volumes that show them.
  private void poll(String directory, List<Attachment> mounted, boolean retries)
      throws IOException {
    var uuids = mounted.stream().map(Attachment::volumeUuid).toList();
    var volumes = read(directory, InventoryScope.of(uuids));
    for (var attachment : mounted) {
      var volume = volumes.volume(attachment.volumeUuid()).orElse(null);
      var status = SHARES.find(attachment.id());
      if (status.isEmpty() && (volume == null || !ShareService.isRequested(volume.properties()))) {
        continue;
      }
      var scope = InventoryScope.of(attachment.volumeUuid()).to(InventoryScope.Depth.SNAPSHOTS);
      boolean needsSnapshots =
          volume != null
              && ShareReconciler.showsSnapshots(volume.properties())
              && !volumes.isComplete();
      var wanted =
          ShareReconciler.wanted(attachment, needsSnapshots ? read(directory, scope) : volumes);
      boolean isCurrent = wanted.isEmpty() ? status.isEmpty() : SHARES.isApplied(wanted.get());
      var known = status.map(ShareStatus::problems).orElse(List.of());
      if (!isCurrent || (retries && !known.isEmpty())) {
        reconcile(attachment, () -> read(directory, scope), known);
      }
    }
  }

  /// Logs the problems that are new. One volume must not keep the others from their shares.
  private static void reconcile(
      Attachment attachment,
      ShareReconciler.InventoryReader volume,
      List<ShareStatus.PartProblem> known) {
    try {
      ShareReconciler.reconcile(attachment, volume, ShareMonitor::warn).stream()
          .flatMap(status -> status.problems().stream())
          .filter(problem -> !known.contains(problem))
          .forEach(problem -> warn(problem.describe(attachment.displayName())));
    } catch (IOException e) {
      warn(
          "cannot update the shares of '%s': %s"
              .formatted(attachment.displayName(), ComponentSupervisor.reasonOf(e)));
    }
  }

  private static void warn(String message) {
    LOG.log(Level.WARNING, "{0}", message);
  }

  private Inventory read(String directory, InventoryScope scope) throws IOException {
    var gateway = GatewayDirectory.at(Path.of(directory));
    if (gateway.isEmpty()) {
      return PoolServerClient.find(Path.of(directory))
          .orElseThrow(() -> new StorageException.Unavailable("its server is not running"))
          .inventory(scope);
    }
    return gateway.get().hasCredentials()
        ? context.read(directory, scope, (_, names) -> names.inventory())
        : readConfiguredCluster(scope);
  }

  /// A gateway knows no properties, so they come from the configured cluster that has the volumes.
  private Inventory readConfiguredCluster(InventoryScope scope) throws IOException {
    IOException failure = new StorageException.NotFound("no configured cluster has its volumes");
    for (var host : context.configuration().hosts()) {
      if (host.location().mountDirectory().flatMap(GatewayDirectory::at).isPresent()) {
        try {
          var inventory = context.read(host.name(), scope, (_, names) -> names.inventory());
          if (scope.names().stream().anyMatch(uuid -> inventory.volume(uuid).isPresent())) {
            return inventory;
          }
        } catch (IOException e) {
          failure = e;
        }
      }
    }
    throw failure;
  }
}
