package io.lumeo.benchmarks.scale;

import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ClusterMetadataCommandResult;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.MetadataLimits;
import io.lumeo.cluster.metadata.kv.KeyValueStore;
import io.lumeo.cluster.metadata.kv.MemoryKeyValueStore;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/// Builds a master's state by applying the commands that a cluster would commit. The state may
/// exceed [MetadataLimits#STANDARD].
final class SyntheticMetadata {
  private static final ExtentGeometry GEOMETRY = ExtentGeometry.STANDARD;
  private static final MetadataLimits NO_LIMITS =
      new MetadataLimits(Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE);

  private final ClusterState state;
  private final Instant now = Instant.now();

  SyntheticMetadata() {
    this(new MemoryKeyValueStore());
  }

  SyntheticMetadata(KeyValueStore store) {
    state = new ClusterState(GEOMETRY, NO_LIMITS, store);
    apply(new ClusterMetadataCommand.LiftFileLimit());
  }

  ClusterState state() {
    return state;
  }

  /// Adds a datanode that has joined with a token.
  SyntheticMetadata addDatanode(DatanodeStatus status) {
    var peer = new PeerIdentity(PeerIdentity.Role.DATANODE, status.node());
    apply(new ClusterMetadataCommand.AddToken(peer.id(), peer.role(), now.plusSeconds(1)));
    apply(new ClusterMetadataCommand.RedeemToken(peer.id(), peer, "key", now));
    apply(new ClusterMetadataCommand.ReportDatanode(status, 0, List.of()));
    return this;
  }

  /// Marks all datanodes as down for maintenance.
  SyntheticMetadata stopDatanodes() {
    for (var node : state.nodes()) {
      apply(new ClusterMetadataCommand.SetMode(node.id(), NodeMode.MAINTENANCE));
      apply(new ClusterMetadataCommand.SetLiveness(node.id(), false));
    }
    return this;
  }

  /// Adds thin volumes that were never written.
  SyntheticMetadata addVolumes(int count, int slots) {
    for (int number = 0; number < count; number++) {
      change(create(volume(number), slots));
    }
    return this;
  }

  /// Adds volumes of 100 extents each, and writes every extent.
  SyntheticMetadata addWrittenExtents(int count) {
    int slots = 100;
    addVolumes(count / slots, slots);
    for (int number = 0; number < count / slots; number++) {
      long epoch = attach(volume(number));
      for (int slot = 0; slot < slots; slot++) {
        write(volume(number), epoch, slot);
      }
      apply(new ClusterMetadataCommand.EndLease(volume(number), epoch));
    }
    return this;
  }

  /// Adds snapshots of the first volume.
  SyntheticMetadata addSnapshots(int count) {
    for (int number = 0; number < count; number++) {
      change(snapshot(uuid("snapshot-" + number)));
    }
    return this;
  }

  /// Adds files of one span each, in sealed segments.
  SyntheticMetadata addFiles(int count, int sizeBytes) {
    int strideBytes = sizeBytes + FileSpan.headerBytes(GEOMETRY);
    int chunks = Math.ceilDiv(sizeBytes, FileSpan.chunkBytes(GEOMETRY));
    for (int number = 0; number < count; ) {
      long segment =
          change(new ClusterFileChange.CreateSegment(DirectoryStorageRule.DEFAULT.redundancy()));
      long epoch = attach(FileSegment.volume(segment));
      for (int offset = 0;
          offset + strideBytes <= GEOMETRY.extentBytes() && number < count;
          offset += strideBytes) {
        var checksums = Collections.nCopies(chunks, ThreadLocalRandom.current().nextInt());
        var span = new FileSpan(segment, offset, sizeBytes, checksums);
        change(put(path(number++), new ClusterFileChange.WrittenSpan(span, epoch)));
      }
      apply(new ClusterMetadataCommand.EndLease(FileSegment.volume(segment), epoch));
      change(new ClusterFileChange.SealSegment(segment));
    }
    return this;
  }

  static DatanodeStatus datanode(int number, String address, long version) {
    var disk = new DatanodeStatus.DiskStatus("disk-1", false, 1L << 50, 0, null);
    var name = "datanode-" + number;
    return new DatanodeStatus(
        name, address, name, "zone-" + number % 3, 1, version, 0, List.of(disk), null);
  }

  /// Returns the uuid of a volume, which is also its name.
  static String volume(int number) {
    return uuid("volume-" + number);
  }

  /// Returns the path of a file, which has 39 characters. A directory has 1,000 files.
  static String path(int number) {
    return "bucket/dir-" + (1_000_000_000 + number / 1000) + "/object-" + (1_000_000_000 + number);
  }

  static ClusterVolumeChange create(String uuid, int slots) {
    var options = new ClusterVolumeChange.Options(3, 2, false, null, false);
    return new ClusterVolumeChange.Create(
        uuid, uuid, slots * GEOMETRY.extentBytes(), options, new TreeSet<>());
  }

  /// Returns a change that snapshots the first volume.
  static ClusterVolumeChange snapshot(String uuid) {
    return new ClusterVolumeChange.Snapshot(
        List.of(new ClusterVolumeChange.SnapshotSpec(volume(0), uuid, uuid, new TreeSet<>())));
  }

  static ClusterFileChange put(String path, ClusterFileChange.@Nullable WrittenSpan span) {
    var digest = new byte[16]; // random, so that it compresses no better than a real one
    ThreadLocalRandom.current().nextBytes(digest);
    var content = new ClusterFileChange.UploadContent(0, 0, span, HexFormat.of().formatHex(digest));
    return new ClusterFileChange.Put(path, content, new TreeMap<>(), FilePrecondition.NONE);
  }

  private static String uuid(String seed) {
    return UUID.nameUUIDFromBytes(seed.getBytes(StandardCharsets.UTF_8)).toString();
  }

  private long attach(String volume) {
    return apply(new ClusterMetadataCommand.GrantLease(volume, "gateway", "gateway:1", 1, 1))
        .commandIndex();
  }

  private void write(String volume, long epoch, int slot) {
    var begun = apply(new ClusterMetadataCommand.BeginOpen(volume, epoch, slot));
    long generation = begun.commandIndex();
    var nodes = state.extent(begun.pid()).orElseThrow().located();
    apply(
        new ClusterMetadataCommand.CommitOpen(volume, epoch, slot, begun.pid(), generation, nodes));
    apply(
        new ClusterMetadataCommand.CloseExtents(volume, epoch, begun.pids(), List.of(generation)));
  }

  private void change(ClusterVolumeChange change) {
    apply(new ClusterMetadataCommand.ChangeVolumes("id-" + state.lastCommandIndex(), change, now));
  }

  private long change(ClusterFileChange change) {
    return apply(new ClusterMetadataCommand.ChangeFiles(0, change, now)).commandIndex();
  }

  private ClusterMetadataCommandResult.Applied apply(ClusterMetadataCommand command) {
    var result = state.apply(command);
    if (result instanceof ClusterMetadataCommandResult.Applied applied) {
      return applied;
    }
    throw new IllegalStateException(command + " was not applied: " + result);
  }
}
