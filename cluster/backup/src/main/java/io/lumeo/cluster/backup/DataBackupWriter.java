package io.lumeo.cluster.backup;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.Stripe;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.Sha256;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.problem.RemedyAction;
import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.security.DigestOutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Writes a data backup: the masters freeze all volumes atomically, and one replica of each extent
/// is copied. Unchanged extents are shared with the previous backup.
final class DataBackupWriter {
  private static final System.Logger LOG = System.getLogger(DataBackupWriter.class.getName());

  private static final Duration RENEW_INTERVAL = Duration.ofSeconds(10);

  private final ClusterAdminClient admin;
  private final RepositoryBackupStore store;
  private final RepositoryBackupStore.PendingBackup pending;
  private final String id;
  private final ProgressMonitor progress;
  private final TreeMap<Long, BackupExtent> extents = new TreeMap<>();
  private final SortedMap<String, String> checksums = new TreeMap<>();
  private final Set<Long> skipped = new HashSet<>();
  private List<ClusterStatus.DatanodeInfo> datanodes = List.of();
  private long renewedNanos;
  private int linkedExtents;
  private long copiedBytes;

  private DataBackupWriter(
      ClusterAdminClient admin,
      RepositoryBackupStore store,
      RepositoryBackupStore.PendingBackup pending,
      String id,
      ProgressMonitor progress) {
    this.admin = admin;
    this.store = store;
    this.pending = pending;
    this.id = id;
    this.progress = progress;
  }

  /// The masters allow one backup at a time.
  static ClusterBackupSummary create(
      ClusterAdminClient admin, RepositoryBackupStore store, ProgressMonitor progress)
      throws IOException {
    var id = UUID.randomUUID().toString();
    try (var pending = store.begin(progress);
        var _ = (Closeable) () -> admin.call(new ClusterAdminRequest.HoldBackup(id, false));
        var timer =
            Executors.newSingleThreadScheduledExecutor(Thread.ofPlatform().daemon().factory())) {
      long seconds = RENEW_INTERVAL.toSeconds();
      var _ =
          timer.scheduleWithFixedDelay(
              () -> renewInBackground(admin, id), seconds, seconds, TimeUnit.SECONDS);
      var saved = MasterBackupContents.ofLeader(admin, id, true, progress);
      var writer = new DataBackupWriter(admin, store, pending, id, progress);
      writer.saveFile(MasterBackupContents.STATE_PATH, saved::copyTo);
      writer.saveExtents(saved);
      return writer.finish(saved);
    }
  }

  /// Reading the repository's index, or waiting for an upload, can take longer than the hold lasts.
  private static void renewInBackground(ClusterAdminClient admin, String id) {
    try {
      admin.call(new ClusterAdminRequest.HoldBackup(id, true));
    } catch (IOException _) {
      // If the hold is lost, the writer's own next renewal fails the backup.
    }
  }

  private void saveFile(String file, RepositoryBackupStore.ContentWriter content)
      throws IOException {
    var digest = Sha256.newDigest();
    pending.write(file, out -> content.writeTo(new DigestOutputStream(out, digest)));
    checksums.put(file, HexFormat.of().formatHex(digest.digest()));
  }

  private void saveExtents(MasterBackupContents saved) throws IOException {
    renew();
    var previous = previous(saved.description().cluster());
    var all = saved.state().writtenExtents();
    for (var extent : all) {
      progress.report("back up the extents", extents.size(), all.size());
      keepAlive();
      if (previous == null || !link(previous, extent)) {
        download(saved.state(), extent);
      }
    }
  }

  private @Nullable DataBackupReader previous(String cluster) throws IOException {
    for (var name : store.timeline(ClusterBackupKind.DATA).oldestFirst().reversed()) {
      try {
        var backup = new DataBackupReader(store, name);
        if (backup.cluster().equals(cluster)) {
          return backup;
        }
      } catch (IOException e) {
        LOG.log(
            Level.WARNING,
            "cannot use {0} as the base for an incremental backup: {1}",
            store.locationOf(name),
            e.getMessage());
      }
    }
    return null;
  }

  private void keepAlive() throws IOException {
    if (progress.isCancelled()) {
      throw new InterruptedIOException();
    }
    if (System.nanoTime() - renewedNanos > RENEW_INTERVAL.toNanos()) {
      renew();
    }
  }

  private void renew() throws IOException {
    admin.call(new ClusterAdminRequest.HoldBackup(id, true));
    renewedNanos = System.nanoTime();
    datanodes = admin.call(new ClusterAdminRequest.GetStatus(false)).datanodes();
  }

  /// A file whose data is missing, or known to be damaged, is downloaded again.
  private boolean link(DataBackupReader previous, ExtentMetadata extent) throws IOException {
    var before =
        previous
            .extent(extent.pid())
            .filter(it -> it.generation() == extent.generation())
            .filter(it -> previous.parent(it).stream().allMatch(this::isSaved))
            .orElse(null);
    var checksum =
        before == null ? Optional.<String>empty() : previous.verifiedChecksum(before.file());
    if (before == null || checksum.isEmpty() || !pending.link(previous.name(), before.file())) {
      return false;
    }
    add(before, checksum.get());
    linkedExtents++;
    return true;
  }

  private boolean isSaved(BackupExtent extent) {
    var saved = extents.get(extent.pid());
    return saved != null && saved.generation() == extent.generation();
  }

  private @Nullable BackupExtent savedAncestor(ClusterState state, ExtentMetadata extent) {
    var ancestor = state.parent(extent.pid());
    while (ancestor.isPresent() && !extents.containsKey(ancestor.get().pid())) {
      ancestor = state.parent(ancestor.get().pid());
    }
    return ancestor.map(it -> extents.get(it.pid())).orElse(null);
  }

  /// Repair may have moved the extent, so all other datanodes are tried after its own. Stale
  /// replicas reject the read.
  private void download(ClusterState state, ExtentMetadata extent) throws IOException {
    var parent = savedAncestor(state, extent);
    var sources =
        datanodes.stream()
            .filter(ClusterStatus.DatanodeInfo::up)
            .map(ClusterStatus.DatanodeInfo::status)
            .sorted(Comparator.comparing(node -> !extent.current().contains(node.node())))
            .toList();
    var reasons = new ArrayList<String>();
    for (var source : sources) {
      try {
        var written =
            new ExtentDownloader(admin, source.address(), extent, this::keepAlive)
                .downloadTo(pending, parent);
        add(written.extent(), written.sha256());
        copiedBytes += written.sizeBytes();
        return;
      } catch (ClusterException e) {
        reasons.add(source.node() + ": " + e.getMessage());
        renew();
      }
    }
    var reason = reasons.isEmpty() ? "no datanode is up" : reasons.getFirst();
    skipped.add(extent.pid());
    if (state.stripes().ofFragment(extent.pid()).filter(this::isRecoverable).isEmpty()) {
      throw new StorageException.Unavailable(
          "backup failed: extent %d cannot be read (%s)".formatted(extent.pid(), reason),
          RemedyAction.SHOW_CLUSTER.of().withInstruction("see '{command}'"));
    }
    LOG.log(
        Level.WARNING,
        "skipping unreadable fragment %d, which can be rebuilt from the rest of its stripe (%s)"
            .formatted(extent.pid(), reason));
  }

  private boolean isRecoverable(Stripe stripe) {
    return stripe.fragments().stream().filter(it -> skipped.contains(it.pid())).count()
        <= stripe.parity();
  }

  private void add(BackupExtent extent, String sha256) {
    extents.put(extent.pid(), extent);
    checksums.put(extent.file(), sha256);
  }

  private ClusterBackupSummary finish(MasterBackupContents saved) throws IOException {
    saveFile(MasterBackupContents.DESCRIPTION_PATH, out -> out.write(saved.descriptionJson()));
    saveFile(
        DataBackupReader.MANIFEST,
        out -> out.write(Json.write(JsonRecordMapper.toTree(List.copyOf(extents.values())))));
    var lines = new StringBuilder();
    checksums.forEach(
        (name, checksum) -> lines.append(checksum).append("  ").append(name).append('\n'));
    pending.write(
        DataBackupReader.CHECKSUM_FILE,
        out -> out.write(lines.toString().getBytes(StandardCharsets.US_ASCII)));
    var takenAt = saved.description().takenAt();
    var name = ClusterBackupKind.DATA.nextName(store, takenAt);
    pending.commit(ClusterBackupKind.DATA, name, takenAt);
    return new ClusterBackupSummary(
        store.locationOf(name),
        takenAt,
        saved.state().volumeCount(),
        extents.size() - linkedExtents,
        linkedExtents,
        copiedBytes);
  }
}
