package io.lumeo.thin.repair;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.persistentdata.BTreeLoader;
import io.lumeo.persistentdata.TransactionManager;
import io.lumeo.problem.RemedyAction;
import io.lumeo.thin.PoolProgressMonitor;
import io.lumeo.thin.PoolShutdownRecord;
import io.lumeo.thin.ThinDeviceDetails;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.ThinPool;
import io.lumeo.thin.metadata.BlockMapping;
import io.lumeo.thin.metadata.DataBlockSize;
import io.lumeo.thin.metadata.PoolMetadata;
import io.lumeo.thin.metadata.Superblock;
import io.lumeo.thin.repair.MappingTreeNode.NodeBounds;
import io.lumeo.thin.repair.PoolMetadataRecoveryReport.RootCandidate;
import io.lumeo.thin.volume.VolumeCatalog;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Repairs a pool by copying every readable mapping from damaged metadata to new metadata. Shared
/// leaves stay shared. It does not read the old space maps, and drops any metadata snapshot.
final class PoolMetadataRepairer {
  private static final int CANDIDATES_SHOWN = 10;

  private final BlockDevice source;
  private final BlockDevice data;
  private final VolumeCatalog catalog;
  private final PoolProgressMonitor progress;
  private final ThinDeviceListSalvager trees;
  private final MappingTreeReader reader;
  private final MemorySegment firstBlock = MemorySegment.ofArray(new byte[Superblock.BLOCK_BYTES]);
  private final @Nullable Superblock superblock;
  private final long dataBlockBytes;
  private final long dataBlocks;
  private final RepairLossCollector losses;

  private final Map<ThinDeviceId, Long> roots = new TreeMap<>();
  private final Map<ThinDeviceId, ThinDeviceDetails> recorded = new TreeMap<>();
  private List<RootCandidate> candidates = List.of();
  private int candidateCount;

  /// The new leaf for each old leaf that was copied completely.
  private final BTreeLoader.@Nullable Node[] copies;

  private int latestTime;
  private long copied;
  private long toCopy;

  /// @param data used only for its size and its holes
  /// @param givenBlockBytes the data block size that the user specified, or 0
  PoolMetadataRepairer(
      BlockDevice source,
      VolumeCatalog catalog,
      BlockDevice data,
      long givenBlockBytes,
      PoolProgressMonitor progress)
      throws IOException {
    long blocks = PoolMetadata.usableBlocks(source);
    if (blocks == 0) {
      throw unrecoverable();
    }
    this.source = source;
    this.data = data;
    this.catalog = catalog;
    this.progress = progress;
    this.trees = new ThinDeviceListSalvager(source, blocks);
    this.reader = new MappingTreeReader(source, blocks);
    this.copies = new BTreeLoader.Node[(int) blocks];
    this.superblock = readSuperblock(source, firstBlock);
    this.dataBlockBytes =
        blockBytes(
            superblock == null
                ? catalog.dataBlockBytes()
                : (long) superblock.dataBlockSectors() * BlockDevice.SECTOR_BYTES,
            givenBlockBytes);
    long capacity = data.sizeBytes() / dataBlockBytes;
    long claimed = superblock == null ? 0 : superblock.dataMap().blockCount();
    this.dataBlocks = claimed > 0 && claimed < capacity ? claimed : capacity;
    this.losses = new RepairLossCollector(catalog, dataBlockBytes);
  }

  private static @Nullable Superblock readSuperblock(BlockDevice source, MemorySegment block)
      throws StorageException.Unsupported {
    try {
      source.read(0, block);
      return Superblock.read(block, 0, true);
    } catch (StorageException.Unsupported e) {
      throw e;
    } catch (IOException _) {
      return null; // that is the damage to be repaired
    }
  }

  /// Determines the data block size. It is never guessed: a wrong size would yield consistent
  /// metadata but garble every volume.
  private static long blockBytes(long known, long given) throws StorageException {
    if (known == 0 && given == 0) {
      throw new StorageException.InvalidArgument(
          "the data block size is unknown because the superblock is lost; pass the size"
              + " that the pool was created with as --block-size (64K by default)");
    }
    if (known != 0 && given != 0 && known != given) {
      throw new StorageException.InvalidArgument(
          "the pool's data block size is %d bytes, not %d; omit --block-size"
              .formatted(known, given));
    }
    return Math.max(known, given);
  }

  long dataBlockBytes() {
    return dataBlockBytes;
  }

  /// Returns the original size of the metadata, even if it has been truncated.
  long metadataBytes() {
    long blocks = superblock == null ? 0 : superblock.metadataMap().blockCount();
    return Math.max(
        source.sizeBytes(),
        blocks > TransactionManager.MAX_BLOCKS ? 0 : blocks * Superblock.BLOCK_BYTES);
  }

  /// Finds the devices through the superblock where possible, and the rest by a root search.
  /// Returns the best candidates if a search ran.
  ///
  /// @param chosenRoot the candidate to use for all devices, or 0 for the best
  List<RootCandidate> findDevices(long chosenRoot) throws IOException {
    if (superblock == null) {
      search(chosenRoot, null);
      return candidates;
    }
    var lastRoots = trees.roots(superblock.mappingRoot());
    var lastDetails = trees.details(superblock.detailsRoot());
    if (chosenRoot != 0 || !lastRoots.isComplete()) {
      search(chosenRoot, lastDetails.isComplete() ? lastDetails.devices() : null);
    }
    if (chosenRoot == 0) {
      if (lastDetails.isComplete()) {
        roots.keySet().removeIf(id -> wasDeleted(recorded.get(id), lastDetails.devices().get(id)));
        recorded.clear();
      }
      roots.putAll(lastRoots.devices());
      recorded.putAll(lastDetails.devices());
    }
    return candidates;
  }

  /// How many roots [#findDevices] found.
  int candidateCount() {
    return candidateCount;
  }

  /// A deleted device's id may have been reused, and the new device must not inherit its mappings.
  private static boolean wasDeleted(
      @Nullable ThinDeviceDetails earlier, @Nullable ThinDeviceDetails last) {
    return last == null
        || (earlier != null
            && (earlier.creationTime() != last.creationTime()
                || earlier.transactionId() != last.transactionId()));
  }

  private void search(long chosenRoot, @Nullable Map<ThinDeviceId, ThinDeviceDetails> lastDetails)
      throws IOException {
    var named =
        catalog.entries().stream().map(entry -> entry.volume().id()).collect(Collectors.toSet());
    var evidence =
        new MetadataRootFinder.CommitEvidence(
            Superblock.uncheckedMappingRoot(firstBlock),
            validShutdownRecord(),
            lastDetails,
            named,
            catalog::countsAsDeleted);
    var ranked =
        new MetadataRootFinder(source, new DataHoleMap(data, dataBlockBytes), progress)
            .run(evidence);
    if (ranked.isEmpty()) {
      throw unrecoverable();
    }
    var selected =
        ranked.stream()
            .filter(found -> chosenRoot == 0 || found.candidate().block() == chosenRoot)
            .findFirst()
            .orElseThrow(() ->
                new StorageException.InvalidArgument(
                    ("metadata block %d is not a root candidate (a tree root that the"
                            + " repair can start from); the best candidate is block %d")
                        .formatted(chosenRoot, ranked.getFirst().candidate().block())));
    candidateCount = ranked.size();
    candidates =
        Stream.concat(Stream.of(selected), ranked.stream())
            .distinct()
            .limit(CANDIDATES_SHOWN)
            .map(MetadataRootFinder.RankedRoot::candidate)
            .toList();
    roots.putAll(trees.roots(selected.candidate().block()).devices());
    if (selected.detailsRoot() != 0) {
      recorded.putAll(trees.details(selected.detailsRoot()).devices());
    }
  }

  /// A readable superblock takes precedence over the shutdown record.
  private @Nullable PoolShutdownRecord validShutdownRecord() {
    var shutdownRecord = catalog.shutdownRecord();
    return superblock == null && shutdownRecord != null && shutdownRecord.matches(source)
        ? shutdownRecord
        : null;
  }

  private static StorageException unrecoverable() {
    return new StorageException.Damaged(
        "cannot repair the metadata: no list of thin devices was found",
        RemedyAction.RESTORE_POOL.of().withInstruction("restore it from a dump with '{command}'"));
  }

  /// Writes the devices that were found, and returns their losses.
  RepairLossCollector writeTo(BlockDevice target) throws IOException {
    var builder =
        new PoolMetadataBuilder(target, DataBlockSize.sectorsOf(dataBlockBytes), dataBlocks);
    toCopy = recorded.values().stream().mapToLong(ThinDeviceDetails::mappedBlocks).sum();
    var devices = new TreeMap<ThinDeviceId, ThinDeviceDetails>();
    for (var root : roots.entrySet()) {
      var id = root.getKey();
      var leaves = builder.leaves();
      new DeviceCopier(id, builder, leaves).copy(root.getValue(), NodeBounds.ROOT, null);
      devices.put(id, details(id, builder.addDevice(id, leaves)));
    }
    recorded.keySet().stream().filter(id -> !roots.containsKey(id)).forEach(losses::addMissing);
    losses.addMissingExcept(devices);
    finish(builder, devices.values());
    return losses;
  }

  /// Rebuilds lost details from the catalog, so that the device keeps its name.
  private ThinDeviceDetails details(ThinDeviceId id, long mapped) {
    var old = recorded.get(id);
    if (old != null) {
      if (old.mappedBlocks() != mapped) {
        losses.addCountMismatch(id);
      }
      if (isValidTime(old.creationTime()) && isValidTime(old.snapshotTime())) {
        return new ThinDeviceDetails(
            id, mapped, old.transactionId(), old.creationTime(), old.snapshotTime());
      }
    }
    var entry = catalog.entry(id);
    return entry == null
        ? new ThinDeviceDetails(id, mapped, 0, 0, 0)
        : new ThinDeviceDetails(id, mapped, entry.transactionId(), entry.creationTime(), 0);
  }

  private static boolean isValidTime(int time) {
    return time >= 0 && time <= BlockMapping.MAX_TIME;
  }

  /// Marks all devices as just snapshotted and commits. A mapping no older than its device's last
  /// snapshot is written in place, which would be unsafe if damage assigned the block to two
  /// devices.
  private void finish(PoolMetadataBuilder builder, Collection<ThinDeviceDetails> devices)
      throws IOException {
    long transactionId = 0;
    for (var device : devices) {
      latestTime = Math.max(latestTime, Math.max(device.creationTime(), device.snapshotTime()));
      transactionId = Math.max(transactionId, device.transactionId());
    }
    if (superblock != null) {
      transactionId = superblock.transactionId();
      latestTime = Math.max(latestTime, superblock.snapshotTime());
    }
    int now = Math.min(latestTime + 1, BlockMapping.MAX_TIME);
    builder.finish(
        devices.stream().map(old -> snapshotted(old, now)).toList(),
        now,
        transactionId,
        superblock == null ? 0 : superblock.checksumStamp());
  }

  /// Keeps the old snapshot time if it is still needed to resolve an interrupted rollback.
  private ThinDeviceDetails snapshotted(ThinDeviceDetails old, int now) {
    boolean undecided =
        catalog.rollbacks().stream().anyMatch(each -> each.entry().volume().id().equals(old.id()));
    return undecided && old.equals(recorded.get(old.id()))
        ? old
        : new ThinDeviceDetails(
            old.id(), old.mappedBlocks(), old.transactionId(), old.creationTime(), now);
  }

  private BTreeLoader.@Nullable Node copyOf(long block) {
    return block > 0 && block < copies.length ? copies[(int) block] : null;
  }

  /// Copies the mappings of one device.
  private final class DeviceCopier {
    private final ThinDeviceId id;
    private final PoolMetadataBuilder builder;
    private final BTreeLoader.Level leaves;

    DeviceCopier(ThinDeviceId id, PoolMetadataBuilder builder, BTreeLoader.Level leaves) {
      this.id = id;
      this.builder = builder;
      this.leaves = leaves;
    }

    void copy(long block, NodeBounds bounds, @Nullable MappingTreeNode readAhead)
        throws IOException {
      ThinPool.reportProgress(progress, copied, Math.max(copied, toCopy), "repairing the metadata");
      var known = copyOf(block);
      if (known != null && bounds.contains(known.firstKey(), known.lastKey())) {
        add(known);
        return;
      }
      MappingTreeNode node;
      try {
        node = reader.read(block, bounds, readAhead);
      } catch (IOException _) {
        losses.addUnmapped(
            id, bounds.begin(), bounds.end(), block); // checking the old file shows why
        return;
      }
      if (node.isLeaf) {
        copyLeaf(node);
        return;
      }
      var children = reader.children(node, child -> copyOf(child) == null);
      for (int i = 0; i < children.length; i++) {
        copy(node.values[i], bounds.child(node, i), children[i]);
      }
    }

    /// Copies a leaf, omitting mappings to nonexistent data blocks.
    private void copyLeaf(MappingTreeNode old) throws IOException {
      var entries = builder.leaves();
      for (int i = 0; i < old.keys.length; i++) {
        long valid =
            Math.clamp(dataBlocks - BlockMapping.dataBlock(old.values[i]), 0, old.lengths[i]);
        if (valid > 0) {
          builder.map(entries, old.keys[i], old.values[i], valid);
          latestTime = Math.max(latestTime, BlockMapping.time(old.values[i]));
        }
        if (valid < old.lengths[i]) {
          losses.addUnmapped(id, old.keys[i] + valid, old.keys[i] + old.lengths[i], old.block);
        }
      }
      for (var leaf : entries.finish()) {
        add(leaf);
        if (leaf.entryCount() == old.entryCount) {
          copies[(int) old.block] = leaf;
        }
      }
    }

    private void add(BTreeLoader.Node leaf) throws IOException {
      leaves.add(leaf);
      copied += leaf.entryCount();
    }
  }
}
